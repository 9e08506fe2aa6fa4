/** One seeded schedule: two users edit in two tabs under faults. Then all heals, and the oracles judge. */

import { tokenOf } from '../../../server/identity/tokens.ts';
import { Random } from '../../../simulation/random.ts';
import { Browser } from '../../../world/platform/browser.ts';
import type { Bundle } from '../../../world/platform/bundles.ts';
import { Page } from '../../../world/platform/page.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import type { App, start } from './app.ts';
import { Disk } from './disk.ts';
import { Gateway } from './gateway.ts';
import { type Edit, problemsOf } from './oracles.ts';
import { openServer, storedFor, type TroubleByTarget, tables, troubles, users } from './site.ts';

export type AppBundle = Bundle<{ start: typeof start }>;

export type Story = (schedule: Schedule) => Promise<unknown>;

interface Tab {
  readonly page: Page;
  readonly app: App;
  /** Those that the outbox stores. */
  readonly edits: Edit[];
  /** The user has changed, so the app reloads before the next edit. */
  isStale: boolean;
}

const faultNames = ['cut', 'slow', 'lossy', 'quota'] as const;
type Fault = (typeof faultNames)[number];

const steps = 40;
const mostEvents = 400_000;
/** A commit may wait for so many tasks of IndexedDB, as other transactions come first. */
const tasksToCommit = 100;

/** @param story takes the place of the random steps */
export async function runSchedule(
  load: AppBundle,
  seed: number,
  story?: Story,
): Promise<{ problems: string[]; trace: readonly string[] }> {
  await using world = await World.open({ seed, isTraced: true });
  const troubleByTarget: TroubleByTarget = new Map();
  const server = await openServer(world, troubleByTarget);
  const gateway = new Gateway(world, server, troubleByTarget);
  const schedule = new Schedule(load, seed, server, gateway);
  const problems = await schedule.run(story).catch((error: Error) => [`thrown: ${error.stack}`]);
  return { problems: [...new Set([...gateway.problems, ...problems])], trace: world.trace.lines };
}

export class Schedule {
  readonly gateway: Gateway;
  readonly #world = World.present;
  readonly #server: WorldServer;
  readonly #browser = new Browser(this.#world.scheduler);
  readonly #disk: Disk;
  readonly #diskMilliseconds: number;
  readonly #tokenByUser = new Map<string, string>();
  /** Draws what the browser and its line are like. */
  readonly #platform: Random;
  /** Draws only steps, so that a seed keeps its steps when the product changes. */
  readonly #random: Random;
  readonly #load: AppBundle;
  readonly #tabs: Tab[] = [];
  readonly #edits: Edit[] = [];
  /** Each schedule has only some kinds of steps, so that these meet more often. */
  readonly #faults: readonly Fault[];
  readonly #kinds: readonly string[];
  readonly #pauses: readonly number[];
  #user: string = users[0];
  #presentFaults: ReadonlySet<Fault> = new Set();
  #pages = 0;

  constructor(load: AppBundle, seed: number, server: WorldServer, gateway: Gateway) {
    this.#load = load;
    this.#server = server;
    this.gateway = gateway;
    this.#platform = new Random(seed);
    this.#browser.hasLocks = this.#platform.chance(0.6);
    this.#diskMilliseconds = this.#platform.pick([0.05, 0.3, 1]);
    this.#disk = new Disk(this.#world.scheduler, this.#diskMilliseconds, () => this.#presentFaults.has('quota'));
    this.#random = new Random(seed + 2 ** 40);
    const some = <Item>(count: number, items: readonly Item[]) =>
      Array.from({ length: count }, () => this.#random.pick(items));
    this.#faults = some(2, faultNames);
    this.#kinds = some(3, ['insert', 'add', 'type']);
    this.#pauses = some(4, [0, 3, 30, 100, 500, 1_000, 4_000]);
  }

  /** @returns the problems */
  async run(story?: Story): Promise<string[]> {
    this.#log(`Web Locks: ${this.#browser.hasLocks}, disk: ${this.#diskMilliseconds} ms`);
    for (const sub of users) this.#tokenByUser.set(sub, await tokenOf({ sub }));
    this.setFaults();
    this.#tabs.push(this.#open(), this.#open());
    await this.pass(3_000);
    await (story ? story(this) : this.#wander());
    this.setFaults();
    this.gateway.troubleByTarget.clear();
    this.#log('all heals');
    const problems = await this.#judge();
    this.changeUser();
    return [...problems, ...(await this.#judge())];
  }

  /** All other faults end. */
  setFaults(...faults: readonly Fault[]): void {
    const { gateway } = this;
    this.#presentFaults = new Set(faults);
    gateway.isSlow = faults.includes('slow');
    gateway.isLossy = faults.includes('lossy');
    if (faults.includes('cut')) gateway.line.cut();
    else gateway.line.heal();
    gateway.line.delay(this.#platform.within([1, 30]));
    this.#log(`faults: ${faults}`);
  }

  #log(line: string): void {
    this.#world.trace.add('schedule', () => line);
  }

  async #wander(): Promise<void> {
    for (let step = 0; step < steps; step += 1) {
      await this.#step(new Random(this.#random.below(2 ** 32)));
      await this.pass(this.#random.fraction() * this.#random.pick(this.#pauses));
    }
  }

  async pass(milliseconds: number): Promise<void> {
    await this.#world.pass(milliseconds);
    if (this.#world.scheduler.events > mostEvents) throw new Error('a page never rests');
  }

  async #step(random: Random): Promise<void> {
    const [tab, roll] = [random.pick(this.#tabs), random.below(100)];
    if (roll < 62) await (tab.isStale ? this.reload(tab, false) : this.#editAny(tab, random));
    else if (roll < 69) await this.reload(tab, random.chance(0.5));
    else if (roll < 71) this.changeUser();
    else if (roll < 75) {
      this.#log(`${tab.page.process.name} loses its connections to IndexedDB`);
      this.#disk.closeConnections(tab.page);
    } else if (roll < 87) {
      const fault = random.pick(this.#faults);
      const faults = new Set(this.#presentFaults);
      if (!faults.delete(fault)) faults.add(fault);
      this.setFaults(...faults);
    } else {
      const collection = random.pick([...tables, 'texts']);
      const { troubleByTarget } = this.gateway;
      if (!troubleByTarget.delete(collection)) troubleByTarget.set(collection, random.pick(troubles));
      this.#log(`troubles: ${[...troubleByTarget]}`);
    }
  }

  #editAny(tab: Tab, random: Random): void {
    const { app } = tab;
    const [kind, table] = [random.pick(this.#kinds), random.pick(tables)];
    const rows = kind === 'add' ? app[table].rows() : tables.flatMap((name) => app[name].rows());
    if (kind !== 'type' && app[table].rows().length === 0) return;
    const newest = rows.find(({ _id }) => _id === this.#edits.findLast(({ amount }) => amount === 1)?.id);
    const target = ((random.chance(0.5) && newest) || rows[random.below(rows.length)])?._id ?? `${this.#user}-tasks`;
    this.edit(tab, kind, table, target);
  }

  tab(index: 0 | 1): Tab {
    return this.#tabs[index] as Tab;
  }

  /** @param target the row or text to edit, or the row that an inserted row needs */
  edit(
    { app, page, edits }: Tab,
    kind: string,
    table: (typeof tables)[number],
    target = `${this.#user}-${table}`,
  ): void {
    const id = kind === 'insert' ? `${this.#user}-${table}-${this.#edits.length}` : target;
    const amount = kind === 'type' ? 0 : 4 ** this.#edits.filter((one) => one.id === id && one.amount).length;
    const mark = `<e${this.#edits.length}>`;
    const edit: Edit = { id, amount, mark, at: this.#world.now };
    this.#log(`${page.process.name} ${kind}s ${mark} ${id} ${amount} (needs ${target})`);
    this.#edits.push(edit);
    if (kind === 'type' || table === 'tasks') edits.push(edit);
    if (kind === 'type') return void app.text(id).insert(0, mark);
    // An edit is made once RxDB has resolved the app's call.
    edit.excuse = 'not yet taken';
    const taken =
      kind === 'add'
        ? app[table].add(id, amount, mark)
        : app[table].insert({ _id: id, owner: this.#user, count: amount, mark, needs: target });
    taken.then(
      () => Object.assign(edit, { excuse: undefined }),
      (error) => this.#log(`${mark} throws ${String(error).slice(0, 200)}`),
    );
  }

  #open(): Tab {
    this.#browser.channelMilliseconds = this.#platform.pick([0.2, 2, 20]);
    const page = new Page(this.#world, this.#browser, `page${++this.#pages}`);
    const loaded = this.#load({ ...page.globals, ...this.#disk.globalsOf(page) });
    const app = loaded.start(`${this.gateway.line.url}/graphql`, this.#user, () => this.#tokenByUser.get(this.#user));
    return { page, app, edits: [], isStale: false };
  }

  async reload(tab: Tab, isKilled: boolean): Promise<void> {
    // fake-indexeddb cannot give up a request to open.
    await this.#world.until(() => this.#disk.opening === 0, 1_000);
    if (!isKilled) tab.page.dispatchEvent(new Event('pagehide'));
    await this.pass(0);
    const shown = tab.app.status.get().error?.errors.map(({ extensions }) => extensions?.code);
    // With `pagehide` or Web Locks, a full disk is no excuse: `localStorage` never fails here.
    for (const edit of isKilled ? tab.edits : []) {
      if (this.#disk.committed.has(edit.mark)) continue;
      if (shown?.includes('STORAGE_FAILED') && !this.#browser.hasLocks) edit.excuse = 'STORAGE_FAILED';
      else if (this.#world.now - edit.at < tasksToCommit * this.#diskMilliseconds) edit.excuse = 'killed';
    }
    tab.page.kill();
    this.#disk.end(tab.page, this.#platform.chance(0.5));
    this.#log(
      `${tab.page.process.name} is ${isKilled ? 'killed' : 'left'} showing ${shown}, page${this.#pages + 1} opens`,
    );
    this.#tabs[this.#tabs.indexOf(tab)] = this.#open();
  }

  changeUser(): void {
    this.#user = this.#user === users[0] ? users[1] : users[0];
    this.#log(`${this.#user} signs in`);
    for (const tab of this.#tabs) tab.isStale = true;
  }

  async #judge(): Promise<string[]> {
    const edits = this.#edits.filter(({ id }) => id.startsWith(this.#user));
    if (edits.length === 0) return [];
    for (const tab of this.#tabs) if (tab.isStale) await this.reload(tab, false);
    let problems: string[] = [];
    // It must hold twice in a row, as a delayed request may still arrive.
    for (let [round, clean] = [0, 0]; round < 12 && clean < 2; round += 1) {
      await this.pass(6_000);
      const stored = await storedFor(this.#server, this.#user);
      problems = this.#tabs.flatMap(({ app, page }) =>
        Array.from(problemsOf(stored, edits, app), (one) => `${one} (${page.process.name})`),
      );
      clean = problems.length === 0 ? clean + 1 : 0;
    }
    return problems;
  }
}

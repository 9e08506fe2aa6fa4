/** One seeded schedule: two users edit in two tabs under faults. Then all heals, and the oracles judge. */
import { setMaxListeners } from 'node:events';
import { Random } from '../../../simulation/random.ts';
import type { Bundle } from '../../../world/platform/bundles.ts';
import type { App, start } from './app.ts';
import { faultNames, Page, World } from './browser.ts';
import { type Edit, problemsOf } from './oracles.ts';
import { tables, tokenOf, troubles, users } from './site.ts';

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

const steps = 40;
/** A commit may wait for so many tasks of IndexedDB, as other transactions come first. */
const tasksToCommit = 100;

export class Schedule {
  readonly world: World;
  /** Not the world's, so that a seed keeps its steps when the product changes. */
  readonly #random: Random;
  readonly #load: AppBundle;
  readonly #tabs: Tab[] = [];
  readonly #edits: Edit[] = [];
  /** Each schedule has only some kinds of steps, so that these meet more often. */
  readonly #faults: readonly (typeof faultNames)[number][];
  readonly #kinds: readonly string[];
  readonly #pauses: readonly number[];
  #user: string = users[0];
  #pages = 0;

  constructor(load: AppBundle, seed: number) {
    this.#load = load;
    this.world = new World(seed);
    this.#random = new Random(seed + 2 ** 40);
    const some = <Item>(count: number, items: readonly Item[]) =>
      Array.from({ length: count }, () => this.#random.pick(items));
    this.#faults = some(2, faultNames);
    this.#kinds = some(3, ['insert', 'add', 'type']);
    this.#pauses = some(4, [0, 3, 30, 100, 500, 1_000, 4_000]);
  }

  /** @param story takes the place of the random steps */
  async run(story?: Story): Promise<{ problems: string[]; trace: string[] }> {
    const { site, faults, trace } = this.world;
    try {
      this.#tabs.push(this.#open(), this.#open());
      await this.pass(3_000);
      await (story ? story(this) : this.#wander());
      faults.clear();
      site.troubleByCollection.clear();
      this.world.log('all heals');
      await this.#judge();
      this.changeUser();
      await this.#judge();
    } catch (error) {
      site.problems.push(`thrown: ${Object(error).stack}`);
    }
    return { problems: [...new Set(site.problems)], trace };
  }

  async #wander(): Promise<void> {
    for (let step = 0; step < steps; step += 1) {
      await this.#step(new Random(this.#random.below(2 ** 32)));
      await this.pass(this.#random.fraction() * this.#random.pick(this.#pauses));
    }
  }

  pass(milliseconds: number): Promise<boolean> {
    return this.world.scheduler.run(() => false, milliseconds);
  }

  async #step(random: Random): Promise<void> {
    const world = this.world;
    const [tab, roll] = [random.pick(this.#tabs), random.below(100)];
    if (roll < 62) await (tab.isStale ? this.reload(tab, false) : this.#editAny(tab, random));
    else if (roll < 69) await this.reload(tab, random.chance(0.5));
    else if (roll < 71) this.changeUser();
    else if (roll < 75) {
      world.log(`${tab.page.name} loses its connections to IndexedDB`);
      world.disk.closeConnections(tab.page);
    } else if (roll < 87) {
      const fault = random.pick(this.#faults);
      if (!world.faults.delete(fault)) world.faults.add(fault);
      if (world.faults.has('cut')) for (const cut of world.cuts.splice(0)) cut();
      world.log(`faults: ${[...world.faults]}`);
    } else {
      const [collection, { troubleByCollection }] = [random.pick([...tables, 'texts']), world.site];
      if (!troubleByCollection.delete(collection)) troubleByCollection.set(collection, random.pick(troubles));
      world.log(`troubles: ${[...troubleByCollection]}`);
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
    const edit: Edit = { id, amount, mark, at: this.world.scheduler.now };
    this.world.log(`${page.name} ${kind}s ${mark} ${id} ${amount} (needs ${target})`);
    this.#edits.push(edit);
    if (kind === 'type' || table === 'tasks') edits.push(edit);
    if (kind === 'type') return void app.text(id).insert(0, mark);
    // An edit is made once RxDB has resolved the app's call.
    edit.excuse = 'not yet taken';
    const taken =
      kind === 'add'
        ? app[table].add(id, amount, mark)
        : app[table].insert({ _id: id, count: amount, mark, needs: target });
    taken.then(
      () => Object.assign(edit, { excuse: undefined }),
      (error) => this.world.log(`${mark} throws ${String(error).slice(0, 200)}`),
    );
  }

  #open(): Tab {
    const page = new Page(this.world, `page${++this.#pages}`);
    setMaxListeners(0, page);
    const app = this.#load(page.globals()).start(this.#user, () => tokenOf(this.#user));
    return { page, app, edits: [], isStale: false };
  }

  async reload(tab: Tab, isKilled: boolean): Promise<void> {
    const { scheduler, disk, diskMilliseconds } = this.world;
    // fake-indexeddb cannot give up a request to open.
    await scheduler.run(() => disk.opening === 0, 1_000);
    if (!isKilled) tab.page.dispatchEvent(new Event('pagehide'));
    await scheduler.run(() => true, 0);
    const shown = tab.app.status.get().error?.errors.map(({ extensions }) => extensions?.code);
    // With `pagehide` or Web Locks, a full disk is no excuse: `localStorage` never fails here.
    for (const edit of isKilled ? tab.edits : []) {
      if (disk.committed.has(edit.mark)) continue;
      if (shown?.includes('STORAGE_FAILED') && !this.world.hasLocks) edit.excuse = 'STORAGE_FAILED';
      else if (scheduler.now - edit.at < tasksToCommit * diskMilliseconds) edit.excuse = 'killed';
    }
    tab.page.end();
    this.world.log(
      `${tab.page.name} is ${isKilled ? 'killed' : 'left'} showing ${shown}, page${this.#pages + 1} opens`,
    );
    this.#tabs[this.#tabs.indexOf(tab)] = this.#open();
  }

  changeUser(): void {
    this.#user = this.#user === users[0] ? users[1] : users[0];
    this.world.log(`${this.#user} signs in`);
    for (const tab of this.#tabs) tab.isStale = true;
  }

  async #judge(): Promise<void> {
    const { site } = this.world;
    const edits = this.#edits.filter(({ id }) => id.startsWith(this.#user));
    if (edits.length === 0) return;
    for (const tab of this.#tabs) if (tab.isStale) await this.reload(tab, false);
    let problems: string[] = [];
    // It must hold twice in a row, as a delayed request may still arrive.
    for (let [round, clean] = [0, 0]; round < 12 && clean < 2; round += 1) {
      await this.pass(6_000);
      problems = this.#tabs.flatMap(({ app, page }) =>
        Array.from(problemsOf(site, this.#user, edits, app), (one) => `${one} (${page.name})`),
      );
      clean = problems.length === 0 ? clean + 1 : 0;
    }
    site.problems.push(...problems);
  }
}

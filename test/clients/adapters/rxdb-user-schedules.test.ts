/**
 * Random schedules: two browsers and a program write to one collection of a site with two replicas, while networks lose
 * requests and answers, browsers crash and migrate their schema, tokens expire, another user signs in, edits are
 * refused, and a server restarts. In the end all copies are equal, and every increment counts once.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { Random } from '../../simulation/random.ts';
import type { WorldServer } from '../../world/server.ts';
import type { World } from '../../world/world.ts';
import { type Account, addMember, asAdmin, closedSite, type Member, notesOf, upsert } from './members.ts';
import { type Note, TestBrowser } from './rxdb-browser.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

const runs = scaled(8);
const schedulesPerRestart = 8;

let world: World;
let a: WorldServer;
let b: WorldServer;
beforeAll(async () => {
  world = await openWorld();
  const site = await world.openSite({ settings: closedSite, replicas: 2 });
  a = site.at(0);
  b = site.at(1);
});
afterAll(closeWorld);

/** Documents that nobody removes. */
const counted = ['a', 'b', 'c'];
const removable = ['x', 'y'];
/** The server refuses what browsers write to this one, so that only the program counts. */
const refused = 'r';

class Schedule {
  /** The beginning of all ids. */
  readonly #prefix: string;
  readonly #ann: Member;
  readonly #bob: Member;
  readonly #accounts = new Map<TestBrowser, Account>();
  readonly #random: Random;
  readonly #browsers: readonly TestBrowser[];
  /** What each counter must be in the end. */
  readonly #counts = new Map<string, number>();
  #refusals = 0;

  constructor(seed: number, ann: Member, bob: Member) {
    this.#prefix = `${seed}-`;
    this.#ann = ann;
    this.#bob = bob;
    this.#random = new Random(seed);
    this.#browsers = ['one', 'two'].map((name) => {
      const account: Account = { token: ann.token };
      const options = { where: { path: '_id', startsWith: this.#prefix }, accessToken: () => account.token };
      const browser = new TestBrowser(`${name}-${seed}`, 'notes', this.#random, options);
      this.#accounts.set(browser, account);
      return browser;
    });
  }

  async run(): Promise<void> {
    await upsert(a, 'notes', { _id: `${this.#prefix}secret`, project: this.#bob.name });
    await world.settled();
    for (const browser of this.#browsers) {
      await browser.open(this.#anyServer());
      await this.#edit(browser);
    }
    for (let steps = 10 + this.#random.below(30); steps > 0; steps -= 1) await this.#step();
    for (const account of this.#accounts.values()) account.token = this.#ann.token;
    for (const browser of this.#browsers) browser.network = 'online';
    await world.pass(retryMilliseconds);
    const [first, ...others] = await this.#copies();
    for (const copy of others) expect(copy).toStrictEqual(first);
    const documents = await notesOf(a, this.#ann);
    const counts = documents.map(({ _id, visits = 0 }) => [_id.slice(this.#prefix.length), visits] as const);
    const kept = counts.filter(([name]) => !removable.includes(name));
    expect(new Map(kept)).toEqual(new Map([...this.#counts].sort()));
    for (const browser of this.#browsers) await browser.close();
  }

  #anyServer = () => this.#random.pick([a, b]).url;

  async #step(): Promise<void> {
    const browser = this.#random.pick(this.#browsers);
    const account = this.#accounts.get(browser) ?? { token: undefined };
    expect((await browser.shown()).filter(({ project }) => project !== this.#ann.name)).toEqual([]);
    if (account.token === this.#bob.token && this.#random.chance(0.5)) {
      const note = { _id: `${this.#prefix}by-bob`, project: this.#bob.name };
      return await expect(browser.notes.insert(note)).rejects.toThrow('belongs to another user');
    }
    const kind = this.#random.below(15);
    // Ann is back for her edits, and to open her database.
    if ((kind === 1 || kind === 14 || (kind > 4 && kind < 12)) && account.token === this.#bob.token)
      account.token = this.#ann.token;
    switch (kind) {
      case 0:
        browser.network = this.#random.pick(['online', 'offline', 'lossy']);
        return;
      case 1:
        browser.crash();
        return await browser.open(this.#anyServer());
      case 2:
      case 3:
        return await this.#writeByProgram();
      case 4:
        return await world.pass(this.#random.below(50));
      case 5:
        return await this.#remove(browser);
      case 6:
        return await this.#editInVain(browser);
      case 12:
      case 13:
        account.token = this.#random.pick([this.#ann.token, this.#ann.expired, '', this.#bob.token]) || undefined;
        return;
      case 14:
        browser.crash();
        // It counts on a field of each note, also of a removed one.
        browser.migrations.push((note) => ({ ...note, project: String(note.project?.trim() ?? expect.unreachable()) }));
        return await browser.open(this.#anyServer());
      default:
        return await this.#edit(browser);
    }
  }

  async #edit(browser: TestBrowser): Promise<void> {
    const id = this.#random.pick([...counted, ...removable]);
    const by = this.#random.below(8) - 3;
    const text = `text ${this.#random.below(100)}`;
    const tag = this.#random.pick(['red', 'green', 'blue']);
    const isCounted = this.#random.chance(0.6);
    const change = (note: Note): Note => {
      if (isCounted) return { ...note, visits: (note.visits ?? 0) + by };
      return { ...note, text, tags: { ...note.tags, [tag]: by } };
    };
    await this.#change(browser, id, change);
    this.#count(id, isCounted ? by : 0);
  }

  async #editInVain(browser: TestBrowser): Promise<void> {
    this.#refusals += 1;
    const fault = this.#random.pick<Partial<Note>>([
      { text: `the long text ${this.#refusals}` },
      { text: `NO_${String.fromCharCode(65 + (this.#refusals % 26))}` },
      { tags: { bad: Number.NaN } },
      { tags: { bad: 2n ** 70n } },
    ]);
    const edit = this.#change(browser, refused, (note) => ({ ...note, ...fault, visits: (note.visits ?? 0) + 3 }));
    await (fault.tags === undefined ? edit : expect(edit).rejects.toMatchObject({ code: 'BAD_USER_INPUT' }));
  }

  async #change({ notes }: TestBrowser, name: string, change: (note: Note) => Note): Promise<void> {
    const _id = `${this.#prefix}${name}`;
    const note = await notes.findOne(_id).exec();
    if (note === null) await notes.insert(change({ _id, project: this.#ann.name }));
    else await note.incrementalModify(change);
  }

  async #remove({ notes }: TestBrowser): Promise<void> {
    await (await notes.findOne(`${this.#prefix}${this.#random.pick(removable)}`).exec())?.incrementalRemove();
  }

  async #writeByProgram(): Promise<void> {
    const name = this.#random.pick([...counted, ...removable, refused]);
    const id = `${this.#prefix}${name}`;
    const by = this.#random.below(8) - 3;
    const variables = { id, by, document: { _id: id, project: this.#ann.name, tags: { black: by } } };
    await asAdmin(
      this.#random.pick([a, b]),
      `mutation ($id: ID!, $by: Float!, $document: JSON!) {
        upsert(collection: "notes", document: $document) { document { _id } }
        update(collection: "notes", id: $id, operations: [{ increment: { path: "visits", by: $by } }]) { document { _id } }
      }`,
      variables,
    );
    this.#count(name, by);
  }

  #count(id: string, by: number): void {
    if (!removable.includes(id)) this.#counts.set(id, (this.#counts.get(id) ?? 0) + by);
  }

  /** The documents in both browsers and at both servers. */
  #copies(): Promise<(readonly object[])[]> {
    const inBrowsers = this.#browsers.map((browser) => browser.shown());
    return Promise.all([...inBrowsers, notesOf(a, this.#ann), notesOf(b, this.#ann)]);
  }
}

it(`ends with equal copies and exact counters in ${runs} random schedules`, {
  timeout: 20_000 + runs * 10_000,
}, async () => {
  for (let seed = firstSeed; seed < firstSeed + runs; seed += 1) {
    if (seed % schedulesPerRestart === 0) {
      await b.stop();
      b.wipe();
      await b.start();
    }
    await new Schedule(seed, await addMember(a, 'ann'), await addMember(a, 'bob')).run().catch((cause) => {
      throw new Error(`the schedule fails that is the first of TEST_SEED=${seed}`, { cause });
    });
  }
});

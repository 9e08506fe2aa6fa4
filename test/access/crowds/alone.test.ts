/** Sharing is invisible. `npm run soak -- access` runs more scenarios. */
import { existsSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Principal } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { Subscription } from '../../../server/subscriptions/subscription.ts';
import { type Api, openApi } from '../../schema/api.ts';
import { scaled, seed } from '../../seed.ts';
import { TestReader } from '../../server/subscriptions/test-reader.ts';
import { there } from '../../servers/there.ts';
import { operator } from '../rights.ts';
import { type Asked, clubs, mutationOf, names, scenarioOf, type Write } from './scenario.ts';

type Row = { readonly _id: string };

/** What the scenarios select. The test's reader gives its answers no type. */
interface Answer {
  readonly data?: {
    readonly rows: {
      readonly initial: boolean;
      readonly token: string;
      readonly nodes?: readonly Row[];
      readonly inserted?: readonly { readonly node: Row }[];
      readonly updated?: readonly { readonly node: Row }[];
      readonly removed?: readonly Row[];
    };
  };
  readonly errors?: unknown;
  readonly extensions: { readonly causality: { readonly token: string } };
}

/** One subscription over all its connections, and the rows that its events give. */
class Follower {
  readonly api: Api;
  readonly principal: Principal;
  readonly isSlow: boolean;
  readonly asked: Asked;
  readonly events: unknown[] = [];
  #rows = new Map();
  #token: string | undefined;
  #open: { reader: TestReader; subscription: Subscription } | undefined;

  constructor(api: Api, principal: Principal, isSlow: boolean, asked: Asked) {
    this.api = api;
    this.principal = principal;
    this.isSlow = isSlow;
    this.asked = asked;
  }

  async open() {
    if (this.#open) return;
    const reader = new TestReader({ unsentBytes: this.isSlow ? 1 : 2 ** 30 });
    const subscription = await this.api
      .as(this.principal)
      .open(this.asked.subscription, { after: this.#token }, reader);
    if (subscription instanceof Subscription) this.#open = { reader, subscription };
    else expect(JSON.stringify(subscription)).toContain('you may not read secret');
  }

  close() {
    this.#open?.subscription.leave();
    this.#open = undefined;
  }

  async read() {
    const reader = this.#open?.reader;
    while (reader && (reader.unread.length > 0 || reader.connection.hasWaiting)) {
      const answer = reader.read()?.answer;
      if (answer === undefined) await setImmediate();
      else this.#take(answer as Answer);
    }
    expect(reader?.error).toBeUndefined();
  }

  #take({ data, errors, extensions }: Answer) {
    // The runs of a scenario differ in their positions, but not in their tags.
    this.events.push({ ...data?.rows, errors, token: data?.rows.token.split('.')[1] });
    // Events that were sent behind a failed one change a result which this reader never got.
    if (errors || !this.#open) return this.close();
    const { initial, token, nodes, inserted = [], updated = [], removed = [] } = there(data, 'data').rows;
    expect(extensions.causality.token).toBe(token);
    this.#token = token;
    if (initial || nodes) this.#rows = new Map(nodes?.map((node) => [node._id, node]));
    for (const { _id } of removed) expect(this.#rows.delete(_id)).toBe(true);
    for (const { node } of inserted) expect(this.#rows.has(node._id)).toBe(false);
    for (const { node } of updated) expect(this.#rows.has(node._id)).toBe(true);
    for (const { node } of [...inserted, ...updated]) this.#rows.set(node._id, node);
  }

  async check() {
    await this.read();
    if (!this.#open) return;
    const { rows } = (await this.api.as(this.principal).run(this.asked.query)) as { rows: { nodes: Row[] } };
    const fresh = Object.fromEntries(rows.nodes.map((node) => [node._id, node]));
    expect(Object.fromEntries(this.#rows), `${this.principal.subject}: ${this.asked.subscription}`).toEqual(fresh);
  }
}

const write = (api: Api, writes: readonly Write[], causality?: object) =>
  api.as(operator, causality).run(mutationOf(writes));

let rightsOf = rightsByRules(clubs());
let calm: Api;
let rushed: Api;
beforeAll(async () => {
  const options = {
    rightsOf: (one: Principal) => rightsOf(one),
    parentFolder: existsSync('/dev/shm') ? '/dev/shm' : undefined,
  };
  calm = await openApi(clubs(), { ...options, turnMilliseconds: Number.POSITIVE_INFINITY });
  rushed = await openApi(clubs(), { ...options, turnMilliseconds: 0 });
});
afterAll(() => Promise.all([calm, rushed].map((api) => api[Symbol.asyncDispose]())));

/** @param only the one reader who takes part @returns the events of each reader */
async function play(api: Api, { definitions, asked, readers, steps }: ReturnType<typeof scenarioOf>, only?: number) {
  rightsOf = rightsByRules(definitions);
  const removals = names.map(
    (name) => `${name}: removeMany(collection: "${name}", where: {}, all: true) { __typename }`,
  );
  await api.as(operator).run(`mutation { ${removals.join(' ')} }`);
  const basedOn = api.replica.token;
  const all = readers.map(({ principal, isSlow }, place) =>
    place === (only ?? place) ? asked.map((one) => new Follower(api, principal, isSlow, one)) : [],
  );
  try {
    for (const step of steps) {
      if (step.kind === 'write') await write(api, step.writes, step.isBlind ? { basedOn, writtenAt: 1e12 } : {});
      else for (const follower of there(all[step.reader], 'reader')) await follower[step.kind]();
      if (api === rushed) continue;
      await setImmediate();
      for (const follower of all.flat())
        if (!follower.isSlow) await (only === undefined ? follower.read() : follower.check());
    }
    for (const follower of all.flat()) await follower.check();
  } finally {
    for (const follower of all.flat()) follower.close();
  }
  expect(api.replica.watches).toHaveProperty('sizes', []);
  return all.map((followers) => followers.map(({ asked, events }) => ({ asked, events })));
}

const seeds = Array.from({ length: scaled(20) }, (_, n) => seed + n);

/** A slow reader shares a topic with a fast one. */
const slowBesideFast = [41, 123];

it.each([...seeds, ...slowBesideFast])(
  'among others, each reader gets exactly the events that they get alone (seed %i)',
  async (one) => {
    const scenario = scenarioOf(one);

    const together = await play(calm, scenario);

    for (const reader of [0, 1, 2, 3, 4])
      expect(together[reader]).toEqual((await play(calm, scenario, reader))[reader]);
  },
);

it.each(seeds)('the same holds for the members of a topic (seed %i)', async (one) => {
  const scenario = scenarioOf(one, true);

  const together = await play(calm, scenario);

  for (const reader of [0, 1, 2, 3, 4]) expect(together[reader]).toEqual((await play(calm, scenario, reader))[reader]);
});

it.each(seeds)('all readers end with their own rows, if writes overtake executions (seed %i)', async (one) => {
  for (const isTeam of [false, true]) await play(rushed, scenarioOf(one, isTeam));
});

/** Random operations run on a device and on a real server. */
import { describe, expect, it } from 'vitest';
import type { LocalAnswer } from '../../clients/device/engine-types.ts';
import { Subscription } from '../../server/subscriptions/subscription.ts';
import { operator } from '../access/rights.ts';
import { scaled, seed } from '../seed.ts';
import { TestReader } from '../server/subscriptions/test-reader.ts';
import { Random } from '../simulation/random.ts';
import { ann, asJson, Device, operation, outcomeOf, resultOf, type Site, type TestOperation } from './device.ts';
import { ownFields, tasks, World } from './world.ts';

interface Scene {
  readonly random: Random;
  readonly world: World;
  readonly site: Site;
  readonly device: Device;
}

/** A round has one set of rules and scopes, which may leave the device little. So a share needs at least two. */
const rounds = Array.from({ length: Math.max(2, scaled(6)) }, (_, round) => round);

interface Series {
  /** The device itself must answer more than this share of the operations of all rounds. */
  readonly share: number;
  readonly hasWindows?: boolean;
}

let shortPages = 0;

/** Defines a test for each round. @param play says for each operation whether the device had data for it */
function inWorlds({ share, hasWindows = false }: Series, play: (scene: Scene) => AsyncIterable<boolean>): void {
  const outcomes: boolean[] = [];

  it.each(rounds)('round %i', async (round) => {
    const random = new Random(seed * 1_000 + round);
    const world = new World(random, hasWindows);
    await using site = await world.open();
    const device = new Device(site, world.scopes);
    await device.sync();
    for await (const isLocal of play({ random, world, site, device })) outcomes.push(isLocal);
  });

  it('the device had data for enough operations of these rounds', () => {
    expect(outcomes.filter(Boolean).length / outcomes.length).toBeGreaterThan(share);
    if (hasWindows) expect(shortPages).toBeGreaterThan(0);
  });
}

const about = ({ text, variables }: TestOperation, { scopes }: Device) =>
  `${text} ${JSON.stringify({ variables, scopes })}`;

/** A short page begins as the server's does, and is right that more follows. */
function expectShortPage(short: unknown, whole: unknown, { variables }: TestOperation): void {
  const [own, theirs] = [Object(short).tasks, Object(whole).tasks];
  const outward = variables.last ? 'hasPreviousPage' : 'hasNextPage';
  const start = variables.last ? theirs.edges.length - own.edges.length : 0;
  shortPages += 1;
  expect(own.edges).toStrictEqual(theirs.edges.slice(start, start + own.edges.length));
  expect([own.pageInfo[outward], theirs.edges.length > own.edges.length]).toEqual([true, true]);
}

async function compare(query: TestOperation, { site, device }: Scene): Promise<LocalAnswer> {
  const answer = device.engine.query(query);
  if (answer.kind === 'answered') expect(answer.result, about(query, device)).toStrictEqual(await site.send(query));
  else if (answer.offline.data) expectShortPage(answer.offline.data, (await site.send(query)).data, query);
  else expect(answer.offline.errors?.[0]?.message, about(query, device)).toContain('add the scope');
  return answer;
}

describe('answers a query as the server does, or not at all', () => {
  inWorlds({ share: 0.4 }, async function* (scene) {
    for (let count = 0; count < 40; count++) {
      const query = scene.world.query();
      const answer = await compare(query, scene);
      const cursors = JSON.stringify(answer).match(/(?<="cursor":")[^"]+/g);
      if (cursors) await compare(scene.world.page(query, cursors), scene);
      yield outcomeOf(answer) === 'answered';
    }
  });
});

/** No device gets a document that lacks a required field, so only the server can say what a write does to it. */
async function namesIncomplete({ text }: TestOperation, site: Site): Promise<boolean> {
  for (const [, id] of text.matchAll(/Task\(id: ("\w+")/g)) {
    const both = `{ task(id: ${id}) { _id } document(collection: "tasks", id: ${id}) { _id } }`;
    const { data } = await site.send(operation(both), operator);
    if (data?.document && !data.task) return true;
  }
  return false;
}

describe('answers a mutation as the server does, and shows what the server then has', () => {
  inWorlds({ share: 0.3 }, async function* ({ world, site, device }) {
    for (let count = 0; count < 20; count++) {
      const mutation = world.mutation();
      const { _id = 'none' } = Object(mutation.variables.task);
      // The typed API hides a document that lacks a required field, but an upsert still merges into it.
      const stored = await site.send(operation(`{ document(collection: "tasks", id: "${_id}") { value } }`), operator);
      // The device takes such a document for new.
      if (mutation.text.includes('upsert') && stored.data?.document && !device.has('tasks', _id)) continue;
      if (await namesIncomplete(mutation, site)) continue;

      const trial = device.mutate(mutation);
      const sent = await site.send({ ...mutation, matched: trial.matched });

      const lacking = trial.result.errors ?? trial.holes;
      if (trial.kind !== 'answered' && lacking)
        expect(lacking[0]?.message, about(mutation, device)).toContain('add the scope');
      else if (sent.errors?.[0]?.extensions?.code !== 'FORBIDDEN') {
        expect(trial.result, about(mutation, device)).toStrictEqual(sent);
        const all: { _id: string }[] = Object((await site.send(operation(`{ tasks { nodes { ${ownFields} } } }`))).data)
          .tasks.nodes;
        const nodes = all.filter((task) => device.has('tasks', task._id));
        const text = `query($ids: [ID!]) { tasks(where: { _id: { in: $ids } }) { nodes { ${ownFields} } } }`;
        const shown = device.engine.query(operation(text, { ids: nodes.map((task) => task._id) }));
        expect(resultOf(shown), about(mutation, device)).toEqual({ data: { tasks: { nodes } } });
      }
      device.outbox = [];
      await device.sync();
      yield outcomeOf(trial) === 'answered';
    }
  });
});

describe('answers a page within a window as the server does once it has the outbox, or not at all', () => {
  inWorlds({ share: 0.3, hasWindows: true }, async function* ({ random, world, site, device }) {
    for (let count = 0; count < 6; count++) {
      world.chooseScopes();
      [device.scopes, device.outbox] = [world.scopes, []];
      await device.sync();
      const watches = Array.from({ length: 8 }, () => {
        const [query, answers] = [world.pageOfWindow(), [] as LocalAnswer[]];
        return { query, answers, stop: device.engine.watch(query, (answer) => answers.push(answer)) };
      });
      const move = () => world.move(random.pick([...tasks.filter((id) => device.has('tasks', id)), 'none']));
      await site.send(move());
      await device.sync();
      for (let moves = count % 3; moves > 0; moves--) device.mutate(move());
      for (const queued of device.outbox) await site.send(queued);

      for (const { query, answers, stop } of watches) {
        stop();
        const answer = await compare(query, { random, world, site, device });
        expect(answers.at(-1), about(query, device)).toEqual(answer);
        const all = await site.send(operation(query.text, { ...query.variables, first: null, last: null }));
        const cursors = JSON.stringify(all).match(/(?<="cursor":")[^"]+/g);
        const near = cursors && (query.variables.last ? cursors.slice(-12) : cursors.slice(0, 12));
        for (let pages = 0; near && pages < 4; pages++)
          await compare(world.page(query, near), { random, world, site, device });
        await compare(world.query(), { random, world, site, device });
        yield outcomeOf(answer) === 'answered';
      }
    }
  });
});

describe('begins a subscription with the event that the server sends', () => {
  inWorlds({ share: 0.4 }, async function* ({ world, site, device }) {
    for (let count = 0; count < 12; count++) {
      const subscription = world.subscription();
      const answer = device.engine.query(subscription);
      yield outcomeOf(answer) === 'answered';
      if (answer.kind === 'uncovered') continue;

      const reader = new TestReader();
      const opened = await site.api.as(ann).open(subscription.text, subscription.variables, reader);
      const first = opened instanceof Subscription ? await reader.next() : asJson(opened);
      if (opened instanceof Subscription) opened.leave();

      expect(answer.result, about(subscription, device)).toEqual({ data: first?.data, errors: first?.errors });
    }
  });
});

interface ListEvent {
  readonly initial: boolean;
  readonly nodes: readonly unknown[];
  readonly inserted: readonly { index: number; node: unknown }[];
  readonly updated: readonly { index: number; node: unknown }[];
  readonly removed: readonly { index: number }[];
  readonly moved: readonly { from: number; to: number }[];
}

/** As the schema tells clients to. */
function edited(before: readonly unknown[], { inserted, updated, removed, moved }: ListEvent): readonly unknown[] {
  const gone = [...removed.map(({ index }) => index), ...moved.map(({ from }) => from)];
  const nodes = before.filter((_, index) => !gone.includes(index));
  const placed = [...inserted, ...moved.map(({ from, to }) => ({ index: to, node: before[from] }))];
  for (const { index, node } of placed.sort((a, b) => a.index - b.index)) nodes.splice(index, 0, node);
  for (const { index, node } of updated) nodes[index] = node;
  return nodes;
}

const withoutEdits = (answer: unknown): unknown =>
  JSON.parse(JSON.stringify(answer), (key, value) =>
    /^(initial|inserted|updated|removed|moved|changed)$/.test(key) ? undefined : value,
  );

describe('keeps each watch equal to the answer of a restarted engine, whatever happens to rows and outbox', () => {
  inWorlds({ share: 0.3 }, async function* ({ random, world, site, device }) {
    const watches = Array.from({ length: 12 }, (_, place) => {
      const [request, answers] = [place % 3 ? world.query() : world.subscription(), [] as LocalAnswer[]];
      device.engine.watch(request, (answer) => answers.push(answer));
      return { request, answers };
    });
    for (let count = 0; count < 24; count++) {
      const step = random.pick(['write', 'write', 'write', 'write', 'confirm', 'refuse', 'other', 'other'] as const);
      const leaving =
        step === 'confirm'
          ? device.outbox[0]
          : step === 'refuse'
            ? device.outbox.find(() => random.chance(0.4))
            : undefined;
      if (step === 'confirm' && leaving) await site.send(leaving);
      if (step === 'other') await site.send(world.mutation(), operator);
      if (step === 'other' && random.chance(0.15)) world.chooseScopes();
      device.scopes = world.scopes;
      device.outbox = device.outbox.filter((queued) => queued !== leaving);
      if (step === 'write') device.mutate(world.mutation());
      else await device.sync();

      const restarted = device.restarted();
      for (const { request, answers } of watches) {
        const fresh = restarted.query(request);
        expect(withoutEdits(answers.at(-1)), about(request, device)).toEqual(withoutEdits(fresh));
        yield outcomeOf(fresh) === 'answered';
      }
    }
    for (const { request, answers } of watches) {
      const events: (ListEvent | undefined)[] = answers.map((answer) => Object(resultOf(answer).data).live);
      for (const [place, event] of events.entries()) {
        if (event?.nodes)
          expect(edited((!event.initial && events[place - 1]?.nodes) || [], event)).toEqual(event.nodes);
        if (!request.text.startsWith('subscription')) expect(answers[place]).not.toEqual(answers[place - 1]);
      }
    }
  });
});

/** S22. A spoke that misbehaves harms nobody else. All tests share one hub, whose shops must go on. */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Delta } from '../../../replica/crdt/delta.ts';
import type { Message } from '../../../replica/sites/messages.ts';
import { encodeDelta } from '../../replica/encoders.ts';
import { scaled } from '../../seed.ts';
import { upserting } from '../site.ts';
import { lowered } from './limits.ts';
import { deltaOf, pushOf, ScriptedSpoke } from './scripted-spoke.ts';
import { incrementing, removing, type Shops, shops, shown } from './shops.ts';

let world: Shops;
let tests = 0;

beforeAll(async () => {
  world = await shops(11);
  await world.write(world.hub, upserting('stock', { _id: 'tests' }), upserting('orders', { _id: 'o', store: 'east' }));
  await world.settle();
});

afterEach(async () => {
  const { network, east, west, write, settle } = world;
  await write(east, incrementing('stock', 'tests', 1));
  await settle();
  expect(shown(west.nodes[1], 'stock').tests).toEqual({ n: ++tests });
  expect([east.line.problems, west.line.problems, network.bugs]).toEqual([[], [], []]);
});

async function welcomed(name?: string): Promise<ScriptedSpoke> {
  const spoke = new ScriptedSpoke(world.hub.nodes[0], name);
  await world.network.until('a welcome', () => spoke.count('welcome') > 0);
  return spoke;
}

/** The writes of a spoke that no other test uses. */
const by = (name: string, delta: Delta): Delta => ({ ...delta, origin: `${name}.spoke.a.00000000` });
const atHub = (collection: string) => shown(world.hub.nodes[1], collection);
const open: Message = { kind: 'open', cursor: undefined, wantsMarks: undefined };
const write = deltaOf(1, 'stock', 'forged');
const long = 'x'.repeat(2_000);
const comparing = (...starts: readonly string[]): Message => ({
  ...{ kind: 'compare', collection: 'stock', listsAll: false },
  ranges: starts.map((after) => ({ after, upTo: 'z', digest: '' })),
});

describe('a hub', () => {
  it.for<readonly [string, string, readonly Message[]]>([
    ["another spoke's origin", 'no write of its own', [pushOf(by('east', write))]],
    ["the hub's origin", 'no write of its own', [pushOf({ ...write, origin: 'a.00000000' })]],
    ['a gap in its numbers', 'has lost writes', [pushOf(deltaOf(2, 'stock', 'forged'))]],
    [
      'a page',
      'out of its turn',
      [{ kind: 'page', documents: [], untouched: [], end: undefined, atCursor: undefined, marks: undefined }],
    ],
    ['a second beginning', 'out of its turn', [open, open]],
    ['credit for nothing', 'never sent', [{ kind: 'took', messages: 2 ** 40 }]],
    ['too long an id', 'too long', [open, comparing(long)]],
    ['ranges that overlap', 'out of order', [open, comparing('a', 'b')]],
    ['too large a message', 'more at once', [{ kind: 'ended', problem: 'x'.repeat(siteLimits.messageBytes) }]],
    ['too many writes at once', 'more at once', Array.from({ length: siteLimits.pushesAtOnce + 2 }, () => pushOf())],
    ['too many requests at once', 'more at once', Array.from({ length: 10_002 }, () => open)],
  ])('S22: ends the connection of a spoke that sends %s', async ([, problem, messages]) => {
    const spoke = await welcomed();

    spoke.send(...messages);
    await world.network.until('its end', () => spoke.problem !== undefined);

    expect([spoke.problem, atHub('stock').forged]).toEqual([expect.stringContaining(problem), undefined]);
  });

  it('S7, S22: refuses writes to system collections, to those of others, and to their documents', async () => {
    const spoke = await welcomed('south');
    const names = ['__endedSessions', '__refusedWrites', '__hub', 'wages', 'menu', 'orders'];

    spoke.send(pushOf(...names.map((name, at) => by('south', deltaOf(at + 1, name, 'o', { store: 'south' })))));
    await world.network.until('an answer', () => spoke.count('pushed') > 0);
    await world.settle();

    expect(names.map((name) => atHub(name).o)).toEqual([...Array(5), { store: 'east' }]);
    expect(Object.values(atHub('__refusedWrites')).filter((one) => one.spoke === 'south')).toHaveLength(names.length);
  });

  it('S1: sends no document outside the scope, whichever the spoke wants', async () => {
    const spoke = await welcomed();
    await world.write(world.hub, upserting('wages', { _id: 'w' }));
    spoke.send(open);
    await world.network.until('an answer', () => spoke.count('opened') > 0);

    const documents = [
      { collection: 'orders', id: 'o' },
      { collection: 'wages', id: 'w' },
    ];
    spoke.send({ kind: 'want', documents });
    await world.network.until('a page', () => spoke.count('page') > 0);

    expect(spoke.received.at(-1)).toMatchObject({ documents: documents.map((one) => ({ ...one, listed: 'LEFT' })) });
  });

  it('S22: keeps only so many refused writes of a spoke, and takes the next once some are dismissed', async () => {
    using _ = lowered({ refusedWrites: 2 });
    const push = async (number: number) => {
      const spoke = await welcomed('full');
      spoke.send(pushOf(by('full', deltaOf(number, 'menu', 'tea'))));
      await world.network.until('an answer', () => spoke.count('pushed') > 0 || spoke.problem !== undefined);
      return spoke.problem;
    };

    const problems = [await push(1), await push(2), await push(3)];
    await world.write(world.hub, removing('__refusedWrites', 'full.spoke.a.00000000:1'));

    expect([...problems, await push(3)]).toEqual([undefined, undefined, expect.stringContaining('dismiss'), undefined]);
  });

  it('S22: takes only so many writes of a spoke in a second, however often it connects', async () => {
    using _ = lowered({ transactionsPerSecond: 1 });
    const { scheduler } = world.network;
    const began = scheduler.now;

    for (let number = 1; number <= 8; number += 1) {
      const spoke = await welcomed('fast');
      spoke.send(pushOf(by('fast', deltaOf(number, 'orders', 'fast', { store: 'fast' }))));
      await world.network.until('an answer', () => spoke.count('pushed') > 0);
    }

    expect(scheduler.now - began).toBeGreaterThan(6_000);
  });

  it('S22: takes or refuses damaged messages and writes, and all its replicas go on', async () => {
    const { network } = world;
    const { random } = network;
    const fields = { store: 'noise', list: [1, 'two', { three: null }] };
    const problems: (string | undefined)[] = [];
    for (let round = 0; round < scaled(200); round += 1) {
      const spoke = await welcomed('noise');
      const origin = `noise.spoke.a.${round}`;
      const bytes = encodeDelta({ ...deltaOf(1, 'orders', `n${round % 5}`, fields), origin, subject: 'ann' });
      bytes[random.below(bytes.length)] = random.pick([0, 1, 255, random.below(256)]);
      if (round % 4 === 0) spoke.session.receive(Uint8Array.of(random.below(22), ...random.bytes(round % 17)));
      spoke.send(pushOf(bytes));
      await network.until('an answer', () => spoke.count('pushed') > 0 || spoke.problem !== undefined);
      problems.push(spoke.problem);
    }
    await world.settle();

    expect(problems).toContain(undefined);
    expect(problems.filter((problem) => problem?.includes('unexpected'))).toEqual([]);
    expect(atHub('orders')).toEqual(shown(world.hub.nodes[0], 'orders'));
  });
});

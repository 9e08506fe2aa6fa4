/** The stored events of a simulated site: one scenario per test. delivery.test.ts has random schedules. */
import { describe, expect, it } from 'vitest';
import { eventLimits } from '../../common/limits/sinks.ts';
import type { EventConsumer } from '../../replica/events.ts';
import { decodeEntry, deltasOf } from '../../replica/log/entry.ts';
import { there } from '../servers/there.ts';
import { emptyServer } from './server.ts';
import { everything, idsOf, linesOf, mail, siteWith, storedAt } from './sinks.ts';
import { fresh, type SimulatedReplica, simulate, upserting } from './site.ts';
import { coding } from './tickets.ts';
import type { World } from './world.ts';

const minute = 60_000;
const hour = 60 * minute;

/** Delivers what is waiting, and saves the cursor. */
async function deliver(world: World, consumer: EventConsumer): Promise<readonly string[]> {
  const events = consumer.peek(everything);
  for (const event of events) consumer.pass(event);
  await world.until(consumer.save());
  return idsOf(events);
}

async function insert(at: SimulatedReplica, ...ids: readonly string[]): Promise<void> {
  for (const _id of ids) await at.upsert('cars', { _id });
}

/** Sets all clocks forward, and lets the replicas make a few rounds of upkeep. */
async function later(world: World, milliseconds: number): Promise<void> {
  for (const { clock } of world.machines) clock.jump(milliseconds);
  await world.run(() => false, 3 * minute + 1_000);
}

describe('an event', () => {
  it('has the values as they were then, in the order of the log, alike at every replica', async () => {
    const { a, b, world, settle } = await siteWith(mail, { seed: 1 });

    await b.waitFor(await a.upsert('cars', { _id: 'vw', doors: 4 }));
    await a.waitFor(await b.upsert('cars', { _id: 'vw', doors: 2 }));
    await a.upsert('boats', { _id: 'ark' });
    const requests = [upserting('boats', { _id: 'raft' }), upserting('cars', { _id: 'bmw' })];
    await world.until(a.send(...requests, (writer) => (writer.remove('cars', 'vw') ? ['vw'] : [])));
    await settle();

    expect(linesOf(storedAt(a))).toEqual([
      'vw created - {"doors":4}',
      'vw updated {"doors":4} {"doors":2}',
      'bmw created - {}, vw removed {"doors":2} -',
    ]);
    expect(storedAt(a)[1]).toMatchObject({ changes: [{ collection: 'cars', paths: ['doors'] }] });
    expect(storedAt(b)).toEqual(storedAt(a));
  });

  it('is made once its journaled write is in the log, and for one write of a key only', async () => {
    const { a, b, world, settle } = await siteWith(mail, { seed: 2 });
    const send = async ({ replica }: SimulatedReplica, doors: number) => {
      const transaction = await replica.beginOnce({ key: '1'.repeat(32), fingerprint: '2'.repeat(8) });
      if ('token' in transaction) throw new Error('the key is known');
      transaction.request(upserting('cars', { _id: 'vw', doors }));
      await replica.commit(transaction);
    };
    await b.cutOff();
    await world.until(send(b, 2));
    await insert(b, 'bmw');
    await world.until(send(a, 4));
    expect(storedAt(b)).toEqual([]);

    b.mend();
    await settle();

    expect(linesOf(storedAt(b))).toEqual(['vw created - {"doors":4}', 'bmw created - {}']);
  });

  it('is not made by a transaction whose condition fails in the log', async () => {
    const { a, b, world, settle } = await siteWith({ ...mail, collections: undefined }, { seed: 19 });
    const { position } = world.oracle;

    await world.until(Promise.allSettled([a.send(coding('t1', 'x')), b.send(coding('t2', 'x'))]));
    await settle();

    expect([world.oracle.position - position, storedAt(a).length]).toEqual([2, 1]);
  });

  it('has the subject of its author, which the log does not get without a sink', async () => {
    const { a, b, world, settle } = await siteWith(mail, { seed: 18 });
    const writeAsAda = async (_id: string) => {
      const transaction = a.replica.begin();
      transaction.request(upserting('cars', { _id }));
      await world.until(a.replica.commit(transaction, 'a'.repeat(16), undefined, 'ada'));
      await settle();
      return deltasOf(decodeEntry(there(world.server.redis.stream.at(-1), 'entry').bytes))[0]?.subject;
    };
    expect(await writeAsAda('vw')).toBe('ada');
    expect(storedAt(b)).toMatchObject([{ subject: 'ada', author: 'a'.repeat(16) }]);

    for (const { replica } of [a, b]) await world.until(replica.events.declare([]));
    await later(world, 25 * hour);

    expect(await writeAsAda('bmw')).toBeUndefined();
  });

  it('says where it has left values out', async () => {
    const { a, world } = await siteWith({ ...mail, before: false }, { seed: 3 });
    const text = 'x'.repeat(0.4 * eventLimits.valueBytes);

    await world.until(a.send(...['a', 'b', 'c'].map((_id) => upserting('cars', { _id, text: _id + text }))));

    const whole = { kind: 'created', paths: ['text'], after: expect.anything(), valuesLeftOut: false };
    expect(storedAt(a)).toMatchObject([
      { changes: [whole, whole, { ...whole, id: 'c', after: undefined, valuesLeftOut: true }] },
    ]);
  });

  it('O3: has its values at a replica that loads a snapshot which was written while writes went on', async () => {
    const snapshots = { snapshotMinimumBytes: 1, chunkDocuments: 1, leaseMilliseconds: 500, newLogKeepMilliseconds: 0 };
    const { a, world, pass, settle } = await siteWith({ ...mail, keptBytes: 3_000 }, { seed: 4, snapshots });
    for (let doors = 0; world.server.redis.snapshots.named < 2; doors += 1) {
      await a.upsert('cars', { _id: `car${doors % 5}`, doors });
      await pass(10);
    }
    await settle();

    const c = await fresh(world);

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(0);
    expect(storedAt(c).length).toBeGreaterThan(3);
    expect(linesOf(storedAt(c))).toEqual(linesOf(storedAt(a)));
    expect(c.replica.events.status('mail')).toEqual(a.replica.events.status('mail'));
  });
});

describe('a sink', () => {
  it('gets nothing from before its registration, and all from after it', async () => {
    const { a, b, world, settle } = await simulate({ seed: 5 });
    await world.until(a.replica.events.declare([]));
    await insert(a, 'early');
    expect(world.oracle.position).toBe(1);

    await world.until(a.replica.events.declare([mail]));
    await insert(b, 'late');
    await settle();

    expect(idsOf(storedAt(a))).toEqual(['late']);
  });

  it('misses no write of a replica that was cut off when it registered the sink', async () => {
    const { a, b, world, settle } = await siteWith(mail, { seed: 16 });
    await b.cutOff();

    await world.until(b.replica.events.declare([{ ...mail, name: 'new' }]));
    await insert(b, 'vw');
    b.mend();
    await settle();

    expect(idsOf(storedAt(a, 'new'))).toEqual(['vw']);
  });

  it('is hidden from lists of collections, counts and the feed of transactions', async () => {
    const { a, world } = await siteWith(mail, { seed: 17 });
    const told: string[] = [];
    using _ = a.replica.transactions(undefined, {
      next: ({ changes }) => told.push(changes.map(({ collection }) => collection).join()),
      ended: () => {},
    });

    await insert(a, 'vw');
    await deliver(world, a.replica.events.consumer('mail'));

    using view = a.replica.read();
    // The API hides each system collection that is listed here.
    expect([...view.collections()]).toEqual(['__sinkCommands', 'cars']);
    expect([told, a.replica.status.documentCount]).toEqual([['cars'], 1]);
  });

  it('makes no event by moving its cursor, even if it selects all collections', async () => {
    const { a, world } = await siteWith({ ...mail, collections: undefined }, { seed: 6 });
    const consumer = a.replica.events.consumer('mail');
    await insert(a, 'vw');

    expect([await deliver(world, consumer), await deliver(world, consumer)]).toEqual([['vw'], []]);
    expect(a.replica.events.status('mail')).toMatchObject({ waiting: 0, waitingSince: undefined, storedEvents: 1 });
  });

  it('keeps its cursor and the ids of its events when Redis is wiped', async () => {
    const { a, b, world, settle } = await siteWith(mail, { seed: 7, disks: false });
    await insert(a, 'delivered');
    await deliver(world, a.replica.events.consumer('mail'));
    await insert(b, 'waiting');
    await settle();
    const ids = storedAt(a).map(({ id }) => id);

    world.rollBack(emptyServer);
    await settle();

    const c = await fresh(world);
    expect(storedAt(c).map(({ id }) => id)).toEqual(ids);
    expect(await deliver(world, c.replica.events.consumer('mail'))).toEqual(['waiting']);
  });

  it('skips nothing if healing puts other events before those that it has delivered', async () => {
    const { a, b, world, pass, settle } = await siteWith(mail, { seed: 8 });
    world.split((machine) => machine === b.machine);
    await pass(3_000);
    const branches = [];
    for (const [at, ids] of [[a, ['a1', 'a2']] as const, [b, ['b1', 'b2']] as const]) {
      const consumer = at.replica.events.consumer('mail');
      await insert(at, ...ids);
      await deliver(world, consumer);
      branches.push({ ids, consumer, cursor: there(at.replica.events.status('mail'), 'sink').cursor });
    }

    world.unite(world.server);
    await pass(10_000);
    await settle();

    const appended = there(
      branches.find(({ ids }) => ids[0] !== idsOf(storedAt(a))[0]),
      'second branch',
    );
    // Its acknowledgement was of two events, and those are others in the healed log.
    expect(await deliver(world, appended.consumer)).toEqual(appended.ids);
    expect(() => a.replica.events.read('mail', appended.cursor, everything)).toThrow(
      expect.objectContaining({ code: 'HISTORY_UNAVAILABLE' }),
    );
  });

  it('returns to the place of a replay, which a late acknowledgement does not undo', async () => {
    const { a, b, world, pass, settle } = await siteWith(mail, { seed: 9 });
    const consumer = a.replica.events.consumer('mail');
    await insert(a, 'first');
    await pass(1_000);
    const since = a.machine.clock.now();
    await insert(a, 'second');
    await deliver(world, consumer);
    await insert(a, 'third');
    await settle();
    await a.cutOff();

    await world.until(b.replica.events.replay('mail', there(b.replica.events.cursorAt('mail', since), 'cursor')));
    await deliver(world, consumer);
    a.mend();
    await settle();

    expect(await deliver(world, consumer)).toEqual(['second', 'third']);
  });

  it('wakes its watchers when it has an event, and not for other writes', async () => {
    const { a, b, settle } = await siteWith(mail, { seed: 10 });
    const seen: (number | undefined)[] = [];
    using _ = b.replica.events.watch('mail', () => seen.push(b.replica.events.status('mail')?.waiting));

    await a.upsert('boats', { _id: 'ark' });
    await insert(a, 'vw');
    await settle();

    expect(seen).toEqual([1]);
  });

  it('refuses what is not a cursor, and has no events after one that is still to come', async () => {
    const { a, b } = await siteWith(mail, { seed: 11 });
    await b.cutOff();
    await insert(a, 'vw');

    expect(b.replica.events.read('mail', there(storedAt(a)[0], 'event').cursor, everything)).toBeUndefined();
    expect(() => b.replica.events.read('mail', '1-x', everything)).toThrow(
      expect.objectContaining({ code: 'BAD_USER_INPUT' }),
    );
  });
});

describe('retention', () => {
  it('drops the oldest events past the limit of bytes, and tells the sink how many it missed', async () => {
    const { a, world } = await siteWith({ ...mail, keptBytes: 2_500 }, { seed: 12 });
    const consumer = a.replica.events.consumer('mail');

    for (const _id of ['1', '2', '3', '4', '5']) await a.upsert('cars', { _id, text: 'x'.repeat(600) });

    expect([await deliver(world, consumer), await deliver(world, consumer)]).toEqual([['gap of 3', '4', '5'], []]);
  });

  it('drops delivered events after a day, and keeps the others', async () => {
    const { a, b, world } = await siteWith(mail, { seed: 13 });
    await world.until(a.replica.events.declare([mail, { ...mail, name: 'feed', isPulled: true }]));
    await insert(a, 'delivered');
    await deliver(world, a.replica.events.consumer('mail'));
    await insert(a, 'waiting');

    await later(world, 23 * hour);
    expect(idsOf(storedAt(b))).toEqual(['delivered', 'waiting']);
    await later(world, hour);

    expect([idsOf(storedAt(b)), idsOf(storedAt(b, 'feed'))]).toEqual([['waiting'], []]);
  });

  it('stores for old and new definitions side by side, and then for those that are left', async () => {
    const { a, b, world, settle } = await simulate({ seed: 14 });
    const older = [mail, { ...mail, name: 'dropped' }];
    await world.until(a.replica.events.declare([{ ...mail, collections: ['boats'] }]));
    await world.until(b.replica.events.declare(older));
    const writeBoth = (_id: string) =>
      world.until(a.send(upserting('cars', { _id: `car${_id}` }), upserting('boats', { _id: `boat${_id}` })));
    await settle();
    const { position } = world.oracle;

    await later(world, 0);
    expect(world.oracle.position).toBe(position);
    await writeBoth('1');
    await world.until(world.stop(b.machine));
    await later(world, 25 * hour);
    await writeBoth('2');

    expect(idsOf(storedAt(a))).toEqual(['car1,boat1', 'boat2']);
    expect(a.replica.events.sinks()).toEqual(['mail']);
  });
});

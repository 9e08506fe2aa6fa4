/** Transactions with conditions: one scenario per test. Every fifth random schedule has them, too. */
import { describe, expect, it } from 'vitest';
import { logLimits } from '../../common/limits/log.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { IdempotencyKey } from '../../replica/replica.ts';
import type { DocumentWriter, Request, RequestResult } from '../../replica/transaction.ts';
import { there } from '../servers/there.ts';
import { emptyServer } from './server.ts';
import { evicting, fresh, type SimulatedReplica, type SiteOptions, simulate, upserting } from './site.ts';
import { CodeTakenError, coding, numbering, problemOfTickets } from './tickets.ts';

const noCounters = () => false;
const key: IdempotencyKey = { key: '00112233445566778899aabbccddeeff', fingerprint: '00000000' };

/** A site that has the format of conditions, and a ticket with the number 1. */
async function site(options: SiteOptions) {
  const simulated = await simulate(options);
  await simulated.world.until(simulated.a.send(numbering('first')));
  await simulated.settle();
  await simulated.pass(logLimits.heartbeatMilliseconds);
  return simulated;
}

function problemAt({ replica }: SimulatedReplica) {
  using view = replica.read();
  return problemOfTickets(view);
}

/** It learns of its peers' writes only when it appends, or at its next heartbeat. */
function deafen({ machine }: SimulatedReplica): void {
  machine.link.conditions.lostMessages = 1;
}

async function sendOnce({ replica }: SimulatedReplica, request: Request<RequestResult>) {
  const begun = await replica.beginOnce(key);
  if (!('token' in begun)) begun.request(request);
  const { again, replay, write } = 'token' in begun ? begun : await replica.commit(begun);
  again?.close();
  replay?.view.close();
  return { write, isReplayed: replay !== undefined };
}

const counting = (by: number) => (writer: DocumentWriter) => {
  writer.upsert('cars', 'vw', {}, 'MERGE', noCounters);
  return writer.update('cars', 'vw', [{ kind: 'increment', path: ['n'], by }], noCounters);
};

describe('a conditional transaction', () => {
  it('C1: counts once if two replicas take one value, and the other one is told why', async () => {
    const { a, b, world, settle } = await site({ seed: 1 });

    const answers = await world.until(Promise.allSettled([a.send(coding('t1', 'x')), b.send(coding('t2', 'x'))]));
    await settle();

    expect(answers.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(answers.find((one) => one.status === 'rejected')?.reason).toBeInstanceOf(CodeTakenError);
    expect([a, b].map(problemAt)).toEqual([undefined, undefined]);
  });

  it.each([
    ['sets a field', { kind: 'set', path: ['doors'], value: 5, as: undefined }, { doors: 5, make: 'VW' }],
    ['removes a field', { kind: 'remove', path: ['doors'] }, { make: 'VW' }],
  ] as const)('C1: notices a peer that %s just before a write of its own replica', async (_, operation, expected) => {
    const { a, b, world } = await site({ seed: 2 });
    await a.waitFor(await b.upsert('cars', { _id: 'vw', doors: 4 }));
    deafen(a);
    await world.until(b.send((writer) => writer.update('cars', 'vw', [operation], noCounters)));
    const copying = (writer: DocumentWriter) => {
      writer.require('cars', 'vw');
      const { state } = there(writer.stored('cars', 'vw'), 'car');
      return writer.upsert('copies', 'vw', documentValue(state), 'MERGE', noCounters);
    };

    await world.until(Promise.all([a.send(upserting('cars', { _id: 'vw', make: 'VW' })), a.send(copying)]));

    expect(a.read('copies', 'vw')).toEqual(expected);
  });

  it('C1: takes no idempotency key while it is void, and counts nothing', async () => {
    const { a, b, world, settle } = await site({ seed: 3 });
    await b.waitFor(await world.until(a.send(counting(1))));
    deafen(a);
    await world.until(b.send(numbering('other')));
    const request = (writer: DocumentWriter) => [counting(10)(writer), numbering('mine')(writer)];

    const first = await world.until(sendOnce(a, request));
    await settle();
    const second = await world.until(sendOnce(b, request));

    expect([first.isReplayed, second]).toEqual([false, { write: first.write, isReplayed: true }]);
    expect([b.read('tickets', 'mine'), b.read('cars', 'vw')]).toEqual([{ sequence: 'main', number: 3 }, { n: 11 }]);
  });

  it('C2: is answered as its repetition that counted at another replica, not refused because of it', async () => {
    const { a, b, world } = await site({ seed: 4 });
    deafen(a);
    const taking = (writer: DocumentWriter) => {
      writer.require('codes', 'x');
      if (writer.stored('codes', 'x')) throw new CodeTakenError('code', 'x is taken');
      return writer.upsert('codes', 'x', {}, 'MERGE', noCounters);
    };

    const first = await world.until(sendOnce(b, taking));

    expect(await world.until(sendOnce(a, taking))).toEqual({ write: first.write, isReplayed: true });
  });

  it('C1: finds a document that is evicted at its replica', async () => {
    const { a, world } = await site({ seed: 5 });
    await world.until(a.send(evicting('sequences', 'main')));

    await world.until(a.send(numbering('second')));

    expect(a.read('tickets', 'second')).toEqual({ sequence: 'main', number: 2 });
  });

  it('C2: is refused by a replica that is cut off, which takes other writes', async () => {
    const { a, b, world, settle } = await site({ seed: 6 });
    const refusal = { code: 'STORE_UNAVAILABLE', details: { retry: 'same' } };
    world.server.redis.isFull = true;
    await expect(world.until(a.send(numbering('t')))).rejects.toMatchObject(refusal);
    await a.cutOff();
    world.server.redis.isFull = false;

    await expect(world.until(a.send(numbering('t')))).rejects.toMatchObject(refusal);
    await a.upsert('tickets', { _id: 'first', title: 'still open' });
    a.mend();
    await settle();

    expect([b.read('tickets', 't'), b.read('tickets', 'first')]).toMatchObject([undefined, { title: 'still open' }]);
  });

  it.each(['lostAnswers', 'lostRequests'] as const)(
    'C2: with %s has an unknown outcome, and holds up no journaled write',
    async (fault) => {
      const { a, b, world, pass, settle } = await site({ seed: 7 });
      await world.until(a.send(counting(1)));
      Object.assign(a.machine.link.conditions, { [fault]: 1, lostMessages: 1 });

      const sent = [a.send(counting(10), numbering('t')), a.send(counting(100))];
      const answers = await world.until(Promise.allSettled(sent));
      expect(answers).toMatchObject([{ reason: { code: 'OUTCOME_UNKNOWN' } }, { status: 'fulfilled' }]);
      expect([a.read('tickets', 't'), a.read('cars', 'vw')]).toEqual([undefined, { n: 101 }]);
      expect(a.machine.disk?.contents.transactions).toHaveLength(1);
      a.crash();
      Object.assign(a.machine.link.conditions, { [fault]: 0, lostMessages: 0 });
      a.start();
      await pass(2_000);

      expect(b.read('cars', 'vw')).toEqual({ n: fault === 'lostAnswers' ? 111 : 101 });
      await settle();
    },
  );

  it('is not built on by an ordinary write, which runs after it is decided', async () => {
    const { a, b, world } = await site({ seed: 8 });
    deafen(a);
    await world.until(b.send(coding('other', 'x')));
    const listing = (writer: DocumentWriter) => {
      const owners = Array.from(writer.all('codes'), ({ state }) => documentValue(state).ticket ?? null);
      return writer.upsert('lists', 'owners', { owners }, 'MERGE', noCounters);
    };

    await world.until(Promise.allSettled([a.send(coding('mine', 'x')), a.send(listing)]));

    expect([a.read('lists', 'owners'), a.read('tickets', 'mine')]).toEqual([{ owners: ['other'] }, undefined]);
  });

  it('refuses nobody because of a write that turns out void', async () => {
    const { a, b, world } = await site({ seed: 9 });
    deafen(a);
    await world.until(b.send(coding('other', 'y')));

    const sent = [a.send(coding('both', 'x'), coding('one', 'y')), a.send(coding('mine', 'x'))];

    expect(await world.until(Promise.allSettled(sent))).toMatchObject([
      { status: 'rejected' },
      { status: 'fulfilled' },
    ]);
    expect(a.read('codes', 'x')).toEqual({ ticket: 'mine' });
  });

  it('goes to the log in one append with those that build on it', async () => {
    const { a, world } = await site({ seed: 30 });
    const { appends } = a.replica.counters;

    await world.until(Promise.all(Array.from({ length: 10 }, (_, index) => a.send(numbering(`t${index}`)))));

    expect([a.replica.counters.appends - appends, a.read('sequences', 'main')]).toEqual([1, { last: 11 }]);
  });

  it.each([
    ['as near', [0.2, 2]],
    ['thirty times as far', [30, 35]],
  ] as const)('gets its turn at a sequence from a replica %s as its busy peer', async (_, delay) => {
    const { a, b, world, settle } = await site({ seed: 11 });
    Object.assign(a.machine.link.conditions, { latency: delay, messageDelay: delay });
    const taken = new Map([a, b].map((replica) => [replica, 0]));
    let tickets = 0;
    const writer = async (replica: SimulatedReplica) => {
      while (Math.min(...taken.values()) < 8 && tickets < 500) {
        await replica.send(numbering(`t${tickets++}`));
        taken.set(replica, (taken.get(replica) ?? 0) + 1);
      }
    };

    await world.until(Promise.all([a, a, a, a, b].map(writer)));
    await settle();

    expect([a, b].map(problemAt)).toEqual([undefined, undefined]);
    expect(tickets).toBeLessThan(500);
  });

  it('gives up if ordinary writes keep changing what it requires', async () => {
    const { a, b, world } = await site({ seed: 12 });
    Object.assign(a.machine.link.conditions, { latency: [300, 300], lostMessages: 1 });
    let isAnswered = false;
    const disturb = async () => {
      while (!isAnswered) {
        await b.send(upserting('sequences', { _id: 'main', at: world.scheduler.now }));
        await new Promise<void>((resolve) => world.scheduler.after(200, resolve));
      }
    };
    void disturb();

    await expect(world.until(a.send(numbering('t')))).rejects.toMatchObject({ code: 'TRANSACTION_CONFLICT' });
    isAnswered = true;
  });
});

describe('the ruling on a conditional transaction', () => {
  it('C5: is known to a feed at a replica that has only loaded a snapshot', async () => {
    const { a, b, world, pass } = await site({ seed: 13 });
    const { token } = a.replica;
    deafen(a);
    await world.until(b.send(coding('other', 'x')));
    await expect(world.until(a.send(coding('mine', 'x')))).rejects.toThrow(CodeTakenError);
    world.snapshotTiming = { snapshotMinimumBytes: 1 };
    await fresh(world);
    await world.run(() => world.server.redis.snapshots.named > 0, 10_000);
    const c = await fresh(world);
    const told: string[] = [];

    using _ = c.replica.transactions(token, {
      next: ({ changes }) => told.push(...changes.map(({ collection, id }) => `${collection} ${id}`)),
      ended: ({ message }) => told.push(message),
    });
    await pass(100);

    expect([world.server.redis.snapshots.named, told]).toEqual([1, ['codes x', 'tickets other']]);
  });

  it.each([0, 1])('C11: is reported if it changes with the log: master %i stays', async (staying) => {
    const { a, b, world, pass, settle } = await site({ seed: 14 });
    world.split((machine) => machine === b.machine);
    await pass(3_000);
    await world.until(Promise.all([a.send(numbering('ofA'), coding('ofA', 'a')), b.send(numbering('ofB'))]));
    await world.until(Promise.all([a.send(coding('freeA', 'x')), b.send(coding('freeB', 'y'))]));

    world.unite(there([...world.servers][staying], 'master'));
    await pass(10_000);
    await settle();

    const [lost, ...others] = ['ofA', 'ofB'].filter((id) => a.read('tickets', id) === undefined);
    expect([others, [...world.reportedLate].filter((name) => name.startsWith('tickets'))]).toEqual([
      [],
      [`tickets ${lost}`],
    ]);
    expect(a.replica.counters.transactionsLate + b.replica.counters.transactionsLate).toBe(1);
    expect(['x', 'y'].map((code) => b.read('codes', code))).toEqual([{ ticket: 'freeA' }, { ticket: 'freeB' }]);
    expect([a, b].map(problemAt)).toEqual([undefined, undefined]);
  });

  it('C11: is reported if it changes with the log, and a snapshot has passed it since', async () => {
    const { a, b, world, pass, settle } = await site({ seed: 20, snapshots: { snapshotMinimumBytes: 20_000 } });
    await world.until(a.send(numbering('overwritten')));
    await world.until(a.send(coding('overwritten', 'early')));
    await world.until(a.send(coding('overwritten', 'late')));
    await settle();
    world.split((machine) => machine === b.machine);
    await pass(3_000);
    await world.until(Promise.all([a.send(numbering('ofA')), b.send(numbering('ofB'))]));
    await world.until(a.send(coding('free', 'x')));
    await a.cutOff();
    world.unite(a.machine.link.server);
    await pass(10_000);
    await b.upsert('cars', { _id: 'vw', manual: 'x'.repeat(30_000) });
    await pass(5_000);
    expect(world.server.redis.snapshots.manifest()?.generation.begin.position).toBeGreaterThan(2);

    a.mend();
    await pass(10_000);
    await settle();

    expect(['ofA', 'free'].map((id) => a.read('tickets', id))).toEqual([undefined, { code: 'x' }]);
    expect([...world.reportedLate].sort()).toEqual(['sequences main', 'tickets ofA']);
  });

  it('C11: stays void when it is appended again, although the write that beat it is void then', async () => {
    const { a, b, world, pass, settle } = await site({ seed: 15 });
    const c = await fresh(world);
    world.split((machine) => machine === c.machine);
    await pass(3_000);
    await world.until(c.send(numbering('ofC')));
    for (const id of ['1', '2', '3']) await c.upsert('cars', { _id: id });
    deafen(a);
    await world.until(b.send(numbering('ofB'), coding('ofB', 'x')));
    await expect(world.until(a.send(coding('refused', 'x')))).rejects.toThrow(CodeTakenError);
    a.machine.link.conditions.lostMessages = 0;
    for (const replica of [a, b]) await replica.cutOff();

    world.unite(world.server);
    world.rollBack(emptyServer);
    await pass(10_000);
    for (const replica of [a, b]) replica.mend();
    await pass(10_000);
    await settle();

    expect(['ofC', 'ofB', 'refused'].map((id) => c.read('tickets', id) !== undefined)).toEqual([true, false, false]);
    expect(world.reportedLate).not.toContain('tickets refused');
  });
});

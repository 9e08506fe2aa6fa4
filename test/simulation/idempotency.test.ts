/**
 * Requests with idempotency keys, sent again to the same replica or another one. The random schedules
 * have more of them.
 */
import { describe, expect, it } from 'vitest';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { Committed, IdempotencyKey } from '../../replica/replica.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { type SimulatedReplica, simulate } from './site.ts';

const noCounters = () => false;
const key: IdempotencyKey = { key: '00112233445566778899aabbccddeeff', fingerprint: '00000000' };

/** Counts at one document, and creates another. @returns the names of both, and who wrote them */
async function order({ replica }: SimulatedReplica, asked = key) {
  const begun = await replica.beginOnce(asked);
  if ('token' in begun) return answerOf(begun, []);
  const results = [
    begun.request((writer) => writer.update('cars', 'vw', [{ kind: 'increment', path: ['n'], by: 1 }], noCounters)),
    begun.request((writer, newId) =>
      writer.upsert('orders', newId(), objectFromJson({ of: 'vw' }, 'order'), 'MERGE', noCounters),
    ),
  ];
  return answerOf(await replica.commit(begun), results);
}

function answerOf({ token, write, replay }: Committed, results: readonly DocumentName[]) {
  const recorded = replay?.results?.flatMap((result) => (result.kind === 'IDS' ? [] : result.documents));
  replay?.view.close();
  const names = (recorded ?? results).map(({ collection, id }) => `${collection} ${id}`);
  return { names, token, write, isReplayed: replay !== undefined };
}

describe('a request with an idempotency key', () => {
  it('counts once though two replicas carried it out, one of them cut off', async () => {
    const { a, b, world, settle } = await simulate({ seed: 1 });
    await a.upsert('cars', { _id: 'vw' });
    await settle();
    await a.cutOff();
    const first = await world.until(order(a));
    const second = await world.until(order(b));
    await a.increment('cars', 'vw', 10);
    a.mend();
    await settle();

    expect([first.isReplayed, second.isReplayed, second.names]).toEqual([false, false, first.names]);
    expect([a, b].map((one) => one.read('cars', 'vw'))).toEqual([{ n: 11 }, { n: 11 }]);
    expect([a, b].map((one) => one.replica.status.documentCount)).toEqual([2, 2]);
    const third = await world.until(order(a));
    expect(third).toMatchObject({ names: first.names, isReplayed: true, write: second.write });
  });

  it('M28: counts once though one attempt was lost with a log, and its replica went on counting', async () => {
    const { a, b, world, pass, settle } = await simulate({ seed: 7, keepsPrefix: false });
    await a.upsert('cars', { _id: 'vw' });
    await b.waitFor(await a.increment('cars', 'vw', 100));
    const saved = world.server.save();
    await b.cutOff();
    await world.until(order(a));
    await a.cutOff();
    await a.increment('cars', 'vw', 10);
    a.crash();
    // No machine has the first attempt any more.
    world.rollBack(saved);
    b.mend();
    await world.until(order(b));
    a.mend();
    a.start();
    await pass(80_000);
    await settle();

    expect([a, b].map((one) => one.read('cars', 'vw'))).toEqual([{ n: 111 }, { n: 111 }]);
  });

  it('is carried out once at a time, and the others get its answer', async () => {
    const { a, b, world } = await simulate({ seed: 2 });
    await a.upsert('cars', { _id: 'vw' });
    const answers = await world.until(Promise.all([order(a), order(a), order(a)]));
    expect(answers.map(({ isReplayed }) => isReplayed)).toEqual([false, true, true]);
    expect(new Set(answers.map(({ names, write }) => `${names} ${write}`)).size).toBe(1);
    await b.waitFor(answers[0].token);
    expect(b.read('cars', 'vw')).toEqual({ n: 1 });
  });

  it('is answered from the journal while the site is away, and after a crash', async () => {
    const { a, world, settle } = await simulate({ seed: 3 });
    await a.upsert('cars', { _id: 'vw' });
    await a.cutOff();
    const first = await world.until(order(a));
    const second = await world.until(order(a));
    a.crash();
    a.start();
    await world.run(() => a.machine.serving !== undefined, 10_000);
    const third = await world.until(order(a));
    a.mend();
    await settle();

    expect([second, third]).toMatchObject(
      [0, 1].map(() => ({ names: first.names, write: first.write, isReplayed: true })),
    );
    expect(a.read('cars', 'vw')).toEqual({ n: 1 });
  });

  it('is refused if the key came with another request', async () => {
    const { a, b, world } = await simulate({ seed: 4 });
    await a.upsert('cars', { _id: 'vw' });
    await b.waitFor((await world.until(order(a))).token);
    const other = world.until(order(b, { ...key, fingerprint: '00000001' }));
    await expect(other).rejects.toMatchObject({ code: 'IDEMPOTENCY_MISMATCH' });
  });
});

/** What forgetting costs a site that then loses its Redis. */
import { expect, it } from 'vitest';
import { forgettingLimits } from '../../common/limits/erasure.ts';
import { emptyServer } from './server.ts';
import { type SimulatedReplica, simulate } from './site.ts';
import type { World } from './world.ts';

async function forget(world: World, { replica: { forgetting } }: SimulatedReplica): Promise<void> {
  const request = await world.until(forgetting.request());
  expect(await world.run(() => forgetting.status(request).isDone, 30_000)).toBe(true);
}

const cases = ['is wiped', 'fails over'].flatMap((fault) =>
  ['runs', 'is cut off', 'is back first'].map((other) => [fault, other]),
);

it.each(cases)('loses no write if Redis %s after a request, and the other replica %s', async (fault, other) => {
  const { a, b, world, settle } = await simulate({ seed: 1 });
  await b.upsert('cars', { _id: 'first' });
  await settle();
  const saved = world.server.save();
  if (other !== 'runs') await b.cutOff();
  await a.upsert('cars', { _id: 'of a' });
  await b.upsert('cars', { _id: 'of b' });
  await forget(world, a);

  if (other === 'is back first') await a.cutOff();
  world.rollBack(fault === 'is wiped' ? emptyServer : saved);
  for (const one of [b, a]) {
    one.mend();
    await world.run(() => false, 15_000);
  }

  for (const one of [a, b]) {
    expect(['first', 'of a', 'of b'].map((id) => one.read('cars', id))).toEqual([{}, {}, {}]);
    expect([one.replica.status.connected, one.replica.forgetting.status(1).isDone]).toEqual([true, true]);
  }
});

it('a replica keeps its writes, and names the remedy, if two masters have both forgotten', async () => {
  const { a, b, world, settle, pass } = await simulate({ seed: 1 });
  await b.upsert('cars', { _id: 'first' });
  await forget(world, a);
  await settle();
  world.split(({ name }) => name === b.machine.name);
  await pass(15_000);
  for (const one of [a, b]) {
    await one.upsert('cars', { _id: one === a ? 'of a' : 'of b' });
    await forget(world, one);
  }

  world.unite(world.server);
  await pass(8_000);
  await b.upsert('cars', { _id: 'later' });
  b.crash();
  b.start();
  await pass(8_000);

  expect(['first', 'of a'].map((id) => a.read('cars', id))).toEqual([{}, {}]);
  expect(['first', 'of b', 'later'].map((id) => b.read('cars', id))).toEqual([{}, {}, {}]);
  expect(a.replica.status).toMatchObject({ connected: true, problem: undefined });
  expect(b.replica.status.problem).toMatch(/stopped taking part.*Export its documents.*repeat.*erasures/);
});

it('takes a replica for retired that has missed a request for a week', async () => {
  const { a, b, world } = await simulate({ seed: 1 });
  const states = () => a.replica.forgetting.status().replicas.map(({ state }) => state);
  await b.upsert('cars', { _id: 'vw' });
  b.crash();
  await forget(world, a);
  await world.run(() => false, 70_000);
  expect(states()).toEqual(['DONE', 'AWAY']);

  a.machine.clock.jump(forgettingLimits.retiredMilliseconds);

  expect(states()).toEqual(['DONE']);
});

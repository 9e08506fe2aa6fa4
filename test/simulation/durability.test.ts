/** P34. A site whose Redis may lose writes: one scenario per test. Four of seven random schedules have one, too. */
import { expect, it } from 'vitest';
import { logLimits } from '../../common/limits/log.ts';
import type { IdempotencyKey } from '../../replica/replica.ts';
import { there } from '../servers/there.ts';
import { emptyServer } from './server.ts';
import { type SimulatedReplica, simulate, upserting } from './site.ts';
import { coding, numbering } from './tickets.ts';

const key: IdempotencyKey = { key: '00112233445566778899aabbccddeeff', fingerprint: '00000000' };
const hourMilliseconds = 3_600_000;

/** A site with the format of conditions, whose replicas write no checkpoint unless they must. */
async function site(seed: number) {
  const simulated = await simulate({ seed, isRedisVolatile: true, snapshots: { keepMilliseconds: hourMilliseconds } });
  const { a, b, world, settle, pass } = simulated;
  await world.until(a.send(numbering('first')));
  await b.upsert('cars', { _id: 'first' });
  await settle();
  await pass(logLimits.heartbeatMilliseconds);
  const restartOnly = async (...replicas: readonly SimulatedReplica[]) => {
    world.losePower(emptyServer);
    for (const replica of replicas) replica.start();
    await world.run(() => replicas.every(({ machine }) => machine.serving?.replica.status.connected), 60_000);
    await settle();
  };
  return { ...simulated, restartOnly };
}

const diskOf = ({ machine }: SimulatedReplica) => there(machine.disk, 'disk');

async function sendOnce({ replica }: SimulatedReplica) {
  const begun = await replica.beginOnce(key);
  if (!('token' in begun)) begun.request(upserting('cars', { _id: 'vw', doors: 4 }));
  const { replay } = 'token' in begun ? begun : await replica.commit(begun);
  replay?.view.close();
  return replay ? 'replayed' : 'committed';
}

it('P34: keeps the answered writes of each replica after a power loss', async () => {
  const { a, b, world, restartOnly } = await site(1);
  await a.upsert('cars', { _id: 'vw', doors: 4 });
  await world.until(a.send(coding('t1', 'x')));
  await world.until(b.send(numbering('t2')));
  await b.increment('cars', 'first', 3);

  await restartOnly(a, b);

  for (const replica of [a, b]) {
    expect([replica.read('cars', 'vw'), replica.read('cars', 'first')]).toEqual([{ doors: 4 }, { n: 3 }]);
    expect(replica.read('tickets', 't1')).toEqual({ code: 'x' });
    expect(replica.read('tickets', 't2')).toEqual({ sequence: 'main', number: 2 });
  }
});

it('P34: keeps the unanswered write of another replica on which an answered one builds', async () => {
  const { a, b, world, restartOnly } = await site(2);
  diskOf(a).flushMilliseconds = [hourMilliseconds, hourMilliseconds];
  void a.send(numbering('unanswered'));
  await world.run(() => b.read('tickets', 'unanswered') !== undefined, 1_000);
  await world.until(b.send(numbering('answered')));

  await restartOnly(b);

  expect(b.read('tickets', 'answered')).toEqual({ sequence: 'main', number: 3 });
});

it('P34: flushes a write before it repeats the answer for its key, at whichever replica', async () => {
  const { a, b, world, restartOnly } = await site(3);
  diskOf(a).flushMilliseconds = [hourMilliseconds, hourMilliseconds];
  void sendOnce(a);
  await world.run(() => b.read('cars', 'vw') !== undefined, 1_000);
  expect(await world.until(sendOnce(b))).toBe('replayed');

  await restartOnly(b);

  expect(b.read('cars', 'vw')).toEqual({ doors: 4 });
});

it('P34: keeps a write in the journal until the disk has its entry', async () => {
  const { a, world, restartOnly } = await site(4);
  await a.cutOff();
  await a.upsert('cars', { _id: 'vw', doors: 4 });
  a.mend();
  await world.run(() => diskOf(a).contents.transactions.length === 0, 10_000);

  await restartOnly(a);

  expect(a.read('cars', 'vw')).toEqual({ doors: 4 });
});

it('P34: keeps its former table until a loaded log has all writes of that table again', async () => {
  const { a, b, world, restartOnly, pass } = await site(5);
  b.crash();
  await a.upsert('cars', { _id: 'vw', doors: 4 });
  await restartOnly(b);
  const { number } = diskOf(a).contents.kept;
  a.start();
  world.server.redis.isFull = true;
  await world.run(() => a.machine.serving?.replica.status.unsent === 1, 10_000);
  await pass(5_000);
  expect(diskOf(a).contents.kept.number).toBe(number);

  world.server.redis.isFull = false;
  await restartOnly(a, b);

  expect([a.read('cars', 'vw'), b.read('cars', 'vw')]).toEqual([{ doors: 4 }, { doors: 4 }]);
});

it('P34: writes a checkpoint before it answers if it has dropped entries that its disk lacks', async () => {
  const { a, b, world, restartOnly, settle } = await site(9);
  const text = 'x'.repeat(logLimits.keptEntryBytes / 32);
  for (let index = 0; index < 33; index += 1) await b.upsert('cars', { _id: 'large', text: `${index}${text}` });
  await settle();
  await world.until(a.send(numbering('last')));

  await restartOnly(a);

  expect(a.read('tickets', 'last')).toEqual({ sequence: 'main', number: 2 });
});

it('P34: flushes concurrent writes in groups', async () => {
  const { a, world } = await site(6);
  diskOf(a).flushMilliseconds = [100, 100];
  const before = diskOf(a).contents.kept.runs.length;

  const answers = Array.from({ length: 50 }, async (_, index) => {
    await there(a.machine.running, 'process').process.sleep(index);
    await a.send(upserting('cars', { _id: `${index}` }));
  });
  await world.until(Promise.all(answers));

  expect(diskOf(a).contents.kept.runs.length - before).toBe(2);
});

it('P34: answers no write that its disk does not take, and refuses further ones until it works', async () => {
  const { a, world, pass } = await simulate({ seed: 7, isRedisVolatile: true });
  await a.upsert('cars', { _id: 'first' });
  diskOf(a).isFailing = true;

  await expect(a.upsert('cars', { _id: 'vw' })).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  await expect(a.upsert('cars', { _id: 'bmw' })).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
  diskOf(a).isFailing = false;
  await pass(2_000);

  await a.upsert('cars', { _id: 'audi' });
  expect(world.oracle.everExisted('cars', 'bmw')).toBe(false);
});

it('P34: does not wait for its disk if Redis is durable', async () => {
  const { a } = await simulate({ seed: 8 });
  diskOf(a).flushMilliseconds = [hourMilliseconds, hourMilliseconds];

  await a.upsert('cars', { _id: 'vw', doors: 4 });

  expect(diskOf(a).contents.kept.runs).toEqual([]);
});

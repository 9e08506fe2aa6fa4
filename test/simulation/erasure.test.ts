/** Tombstones under journals, healing and loads. */
import { expect, it } from 'vitest';
import { nextRound, putRecord } from '../../access/erasure.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { tombstoneId, tombstonesCollection } from '../../replica/erasure/tombstones.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { emptyServer } from './server.ts';
import { fresh, simulate, upserting } from './site.ts';

const erasing = (collection: string, id: string) => (writer: DocumentWriter) => {
  nextRound(writer, 'e');
  putRecord(writer, tombstonesCollection, tombstoneId({ collection, id }), { erasure: 'e', time: writer.time });
  writer.redo(collection, id, { kind: 'makeMap', path: [], isDefault: false });
  writer.redo(collection, id, { kind: 'remove', path: [] });
  return [];
};

it.each([false, true])('X3: drops a journaled write, and keeps a new document; Redis is wiped: %s', async (isWiped) => {
  const { a, b, world, settle } = await simulate({ seed: 1 });
  await b.waitFor(await a.upsert('users', { _id: 'ada', name: 'Lovelace' }));
  await b.cutOff();
  await world.until(a.send(erasing('users', 'ada')));
  await a.upsert('users', { _id: 'ada', title: 'Countess' });
  await world.until(b.send(upserting('users', { _id: 'ada', name: 'Byron' }), upserting('users', { _id: 'bob' })));

  if (isWiped) world.rollBack(emptyServer);
  b.mend();
  await settle();

  for (const one of [a, b, await fresh(world)])
    expect([one.read('users', 'ada'), one.read('users', 'bob')]).toEqual([{ title: 'Countess' }, {}]);
  if (!isWiped) expect([...b.replica.erasures.lateWrites.keys()]).toEqual(['e']);
});

it('X3: replicas agree that load a snapshot from the midst of erasures', async () => {
  const snapshots = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, leaseMilliseconds: 500, chunkDocuments: 1 };
  const { a, b, world, settle, pass } = await simulate({ seed: 1, snapshots });
  // The chunks of one collection come before those of the tombstones, and the other's after them.
  const names = ['Early', 'late'].flatMap((collection) => ['x', 'y', 'z'].map((id) => [collection, id] as const));
  const replicas = [a, b];
  for (let round = 0; round < 40; round += 1) {
    for (const [index, [collection, _id]] of names.entries()) {
      const witnessing = (writer: DocumentWriter) => {
        writer.require(collection, _id);
        return upserting('Audit', { _id: 'all', [`${round} ${index}`]: writer.stored(collection, _id) !== undefined })(
          writer,
        );
      };
      const first = (round + index) % 4 === 0 ? erasing(collection, _id) : witnessing;
      await world.until(Promise.all([a.send(first), b.send(upserting(collection, { _id, [`r${round}`]: index }))]));
      await pass(10);
    }
    if (round % 10 !== 9) continue;
    replicas.push(await fresh(world));
    await settle();
    const [expected, ...others] = replicas.map((one) => [
      one.read('Audit', 'all'),
      ...names.map((name) => one.read(...name)),
    ]);
    for (const shown of others) expect(shown).toEqual(expected);
  }
  expect(world.server.redis.trimmedUpTo).toBeGreaterThan(0);
});

it.each([0, 60_000])('knows of a late write after a crash %i ms later', async (milliseconds) => {
  const { a, b, world, settle, pass } = await simulate({ seed: 2 });
  await b.cutOff();
  await world.until(a.send(erasing('users', 'ada')));
  const late = await b.upsert('users', { _id: 'ada', name: 'Byron' });
  b.mend();
  await a.waitFor(late);
  await pass(milliseconds);

  a.crash();
  a.start();
  await settle();
  atOnce(a.replica.erasures.recover());

  expect([...a.replica.erasures.lateWrites.keys()]).toEqual(['e']);
});

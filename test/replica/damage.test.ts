/**
 * Random bytes in each key and on each channel of a site. Running replicas drop or repair them, never fail, and
 * never apply them.
 */
import { describe, expect, it } from 'vitest';
import { seed } from '../seed.ts';
import { startRedis } from '../servers/redis.ts';
import { there } from '../servers/there.ts';
import { eventually } from '../servers/wait.ts';
import { Random } from '../simulation/random.ts';
import { type Damage, damagesBesideLog, damagesOfLog, damagesThatDecode } from './damages.ts';
import { type OpenReplica, openOnRedis, readAll, temporaryFolder, upsert } from './replicas.ts';

/** A snapshot as soon as the log has an entry, and a log that is trimmed at once. */
const timing = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, leaseMilliseconds: 1_000 };

/** No snapshot within a test, and a start that waits only briefly for its site. */
const early = { siteMilliseconds: 500 };

const kinds: Readonly<Record<string, (random: Random) => Buffer>> = {
  'no bytes': () => Buffer.alloc(0),
  // The zero byte occurs in no field of ours. Without it, the bytes might be a valid value of another log.
  'a few bytes': (random) => Buffer.concat([Buffer.alloc(1), random.bytes(random.below(40))]),
  'many bytes': (random) => Buffer.concat([Buffer.alloc(1), random.bytes(5_000)]),
};

describe.concurrent('bad bytes in a site', () => {
  it.each(Object.entries(kinds))(
    'P2: %s, in any key or channel, are never applied and stop no replica',
    async (_, bytesFrom) => {
      await using redis = await startRedis();
      await using folder = await temporaryFolder();
      const open = (name: string, path?: string) => openOnRedis({ url: redis.url, name, path, timing });
      await using a = await open('a', folder.path);
      await using b = await open('b');
      const written: Record<string, unknown> = {};
      const random = new Random(seed);
      const bytes = () => bytesFrom(random);

      for (const [where, damage] of Object.entries({ ...damagesBesideLog, ...damagesOfLog })) {
        const log = there(a.replica.status.version[0], 'log').log;
        await upsert(a, 'cars', { _id: `before ${where}` });
        await damage({ client: redis.client, namespace: 'test', log }, bytes);
        await write(a, `${where} by a`);
        await write(b, `${where} by b`);
        for (const id of [`before ${where}`, `${where} by a`, `${where} by b`]) written[id] = {};

        await eventually(`both go on after bad bytes in ${where}: ${problemsOf(a, b)}`, () =>
          [a, b].every((one) => isWell(one)),
        );
        await eventually(`both have all after bad bytes in ${where}`, () =>
          [a, b].every((one) => Object.keys(readAll(one, 'cars')).length === Object.keys(written).length),
        );
        await using fresh = await open('c');
        // A fresh replica stops before an entry that does not decode, until the others have written a snapshot past it.
        await eventually(
          `a fresh one has all after ${where}`,
          () => Object.keys(readAll(fresh, 'cars')).length >= Object.keys(written).length,
        );
        expect(readAll(fresh, 'cars')).toEqual(written);
      }
      expect([readAll(a, 'cars'), readAll(b, 'cars')]).toEqual([written, written]);
      expect(a.replica.counters.malformedMessages).toBeGreaterThan(0);
    },
  );

  const ofHead = ['the mark of the head', 'the position of the head', 'the id of the head', 'all of the head'] as const;
  it.each(ofHead)(
    'P33: %s, damaged while no replica runs, is repaired by a replica that starts from its disk',
    async (where) => {
      await using redis = await startRedis();
      await using folder = await temporaryFolder();
      const open = (name: string, path?: string) => openOnRedis({ url: redis.url, name, path, timing: early });
      let log = '';
      {
        await using a = await open('a', folder.path);
        await upsert(a, 'cars', { _id: 'before' });
        log = there(a.replica.status.version[0], 'log').log;
      }
      await there(damagesBesideLog[where], where)({ client: redis.client, namespace: 'test', log }, () =>
        Buffer.from('\0'),
      );

      await using again = await open('a', folder.path);
      await eventually(`it goes on: ${problemsOf(again)}`, () => isWell(again));
      await upsert(again, 'cars', { _id: 'after' });
      await eventually('it is in the log', () => isWell(again));
      await using fresh = await open('b');

      expect(readAll(fresh, 'cars')).toEqual({ before: {}, after: {} });
      expect(fresh.replica.status.version[0]?.log).toBe(log);
    },
  );

  it.each(ofHead)('%s of an empty log is repaired', async (where) => {
    await using redis = await startRedis();
    await using a = await openOnRedis({ url: redis.url, name: 'a', path: undefined, timing });
    const log = there(a.replica.status.version[0], 'log').log;
    await there(damagesBesideLog[where], where)({ client: redis.client, namespace: 'test', log }, () =>
      Buffer.from('\0'),
    );

    await using b = await openOnRedis({ url: redis.url, name: 'b', path: undefined, timing });
    await write(a, 'vw');
    await eventually(`it is written here, too: ${problemsOf(a, b)}`, () => 'vw' in readAll(b, 'cars'));
    await eventually('both go on', () => [a, b].every(isWell));

    for (const one of [a, b]) expect(one.replica.status.version).toEqual([{ log, position: 1 }]);
  });

  it.each(ofHead)(
    '%s, damaged while no replica runs or has a disk, is repaired if a snapshot names the log',
    async (where) => {
      await using redis = await startRedis();
      const open = (name: string) => openOnRedis({ url: redis.url, name, path: undefined, timing });
      let log = '';
      {
        await using a = await open('a');
        await upsert(a, 'cars', { _id: 'before' });
        await eventually('a snapshot is written', () => a.replica.counters.snapshotsWritten > 0);
        log = there(a.replica.status.version[0], 'log').log;
      }
      await there(damagesBesideLog[where], where)({ client: redis.client, namespace: 'test', log }, () =>
        Buffer.from('\0'),
      );

      await using again = await open('a');
      await eventually(`it goes on: ${problemsOf(again)}`, () => isWell(again));
      await upsert(again, 'cars', { _id: 'after' });

      expect(readAll(again, 'cars')).toEqual({ before: {}, after: {} });
      expect(again.replica.status.version[0]?.log).toBe(log);
    },
  );
});

describe.concurrent('values beside the log that decode but do not match it', () => {
  const damages: [string, Damage][] = Object.entries(damagesThatDecode);
  const nothing = () => Buffer.alloc(0);

  describe.each([
    ['with snapshots', timing],
    ['without a snapshot', early],
  ])('%s', (_, timing) => {
    it.each(damages)('%s is repaired by running replicas, and a fresh one starts', async (_, damage) => {
      await using redis = await startRedis();
      await using folder = await temporaryFolder();
      const open = (name: string, path?: string) => openOnRedis({ url: redis.url, name, path, timing });
      await using a = await open('a', folder.path);
      await using b = await open('b');
      for (let index = 0; index < 5; index += 1) await upsert(a, 'cars', { _id: `before ${index}` });
      const log = there(a.replica.status.version[0], 'log').log;

      await damage({ client: redis.client, namespace: 'test', log }, nothing);
      await using fresh = await open('c');
      await write(a, 'by a');
      await write(b, 'by b');
      await write(fresh, 'by c');

      await eventually(`all go on: ${problemsOf(a, b, fresh)}`, () => [a, b, fresh].every(isWell));
      await eventually('all have all', () =>
        [a, b, fresh].every((one) => Object.keys(readAll(one, 'cars')).length === 8),
      );
      for (const one of [a, b, fresh]) expect(one.replica.status.version).toEqual([{ log, position: 8 }]);
    });

    it.each(damages)(
      'P33: %s, damaged while no replica runs, is repaired by a replica that starts from its disk',
      async (_, damage) => {
        await using redis = await startRedis();
        await using folder = await temporaryFolder();
        const open = (name: string, path?: string) => openOnRedis({ url: redis.url, name, path, timing });
        let log = '';
        {
          await using a = await open('a', folder.path);
          for (let index = 0; index < 5; index += 1) await upsert(a, 'cars', { _id: `before ${index}` });
          log = there(a.replica.status.version[0], 'log').log;
        }
        await damage({ client: redis.client, namespace: 'test', log }, nothing);

        await using again = await open('a', folder.path);
        await write(again, 'after');
        await eventually(`it goes on: ${problemsOf(again)}`, () => isWell(again));
        await using fresh = await open('b');

        expect(Object.keys(readAll(fresh, 'cars'))).toHaveLength(6);
        expect(fresh.replica.status.version).toEqual([{ log, position: 6 }]);
      },
    );
  });

  it('without another source for the head, a fresh replica says what to do', async () => {
    await using redis = await startRedis();
    {
      await using a = await openOnRedis({ url: redis.url, name: 'a', path: undefined, timing: early });
      await upsert(a, 'cars', { _id: 'before' });
    }
    await redis.client.set('{test}:log', 'mine');

    await using fresh = await openOnRedis({ url: redis.url, name: 'b', path: undefined, early: true, timing: early });
    await eventually('it says what to do', () => fresh.replica.status.problem?.includes('{test}:log') === true);
    expect(fresh.replica.status.problem).toContain('restore that key');
  });

  it('P44: a log that was restored to an older state is not mistaken for a damaged head', async () => {
    await using redis = await startRedis();
    await using a = await openOnRedis({ url: redis.url, name: 'a', path: undefined, timing: early });
    await upsert(a, 'cars', { _id: 'first' });
    const keys = ['{test}:log', '{test}:origins', `{test}:log:${a.replica.status.version[0]?.log}`];
    const dumps = await Promise.all(keys.map((key) => redis.client.dumpBuffer(key)));
    await upsert(a, 'cars', { _id: 'second' });
    for (const [index, key] of keys.entries())
      await redis.client.restore(key, 0, dumps[index] ?? Buffer.alloc(0), 'REPLACE');
    const log = a.replica.status.version[0]?.log;

    await eventually('it begins another log', () => a.replica.status.version[0]?.log !== log && isWell(a));
    expect(readAll(a, 'cars')).toEqual({ first: {}, second: {} });
  });
});

const isWell = ({ replica }: OpenReplica) =>
  replica.status.connected && replica.status.unsent === 0 && replica.status.problem === undefined;

const problemsOf = (...replicas: readonly OpenReplica[]) =>
  replicas.map(({ replica }) => JSON.stringify(replica.status)).join();

/** Writes, and tries again after a refusal: replica b has no disk, so it may refuse. */
const write = (replica: OpenReplica, id: string) =>
  eventually(`${id} is written`, () => upsert(replica, 'cars', { _id: id }).then(Boolean, () => false));

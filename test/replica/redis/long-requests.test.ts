/** Replicas on a Redis with the lowest limits that Redis allows, which does not tell them. */
import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { transferLimits } from '../../../common/limits/transfers.ts';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { eventually } from '../../servers/wait.ts';
import { openOnRedis, readAll, temporaryFolder, upsert } from '../replicas.ts';
import { connected, documentedRights, quiet } from './sites.ts';

let redis: RedisServer;
const urlAt = (port: number) => `redis://tide:password@127.0.0.1:${port}`;
beforeAll(async () => {
  redis = await startRedis({
    appendOnly: false,
    settings: { 'proto-max-bulk-len': '1mb', 'client-query-buffer-limit': '1mb' },
  });
  await redis.client.acl('SETUSER', 'tide', ...documentedRights('test'));
});
afterAll(() => redis[Symbol.asyncDispose]());

const timing = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0 };
const text = randomBytes(1_200_000).toString('hex');

describe('a Redis that takes requests of 1 MiB at most', { timeout: 60_000 }, () => {
  it('gets larger writes and batches from a journal, and their snapshot, also after it was wiped', async () => {
    await using proxy = await startProxy(redis);
    await using folder = await temporaryFolder();
    const open = () => openOnRedis({ url: urlAt(proxy.port), name: 'a', path: folder.path, timing });
    {
      await using away = await open();
      await upsert(away, 'notes', { _id: 'first' });
      proxy.cut();
      await upsert(away, 'notes', { _id: 'large', text });
      const small = Array.from({ length: 600 }, (_, at) => ({ _id: `${at}`, text: text.slice(at, at + 2_000) }));
      await Promise.all(small.map((note) => upsert(away, 'small', note)));
      expect(away.replica.status.unsent).toBe(601);
    }
    proxy.heal();
    await using a = await open();
    await eventually('the journal is empty', () => a.replica.status.unsent === 0);
    await upsert(a, 'notes', { _id: 'later', text });
    expect(a.replica.status).toMatchObject({ connected: true, unsent: 0 });

    await redis.wipe();
    await eventually('the log is healed', async () => (await redis.client.exists('{test}:snapshot')) === 1);
    await using b = await openOnRedis({ url: urlAt(redis.port), name: 'b', path: undefined });

    expect(readAll(b, 'notes')).toEqual({ first: {}, large: { text }, later: { text } });
    expect(readAll(b, 'small')).toEqual(readAll(a, 'small'));
    await eventually('no piece is left', async () => (await redis.client.keys('*:piece:*')).length === 0);
    // The documented rights lack CONFIG GET, by which a replica asks whether Redis is durable.
    expect(await redis.client.acl('LOG')).toEqual([expect.arrayContaining(['config|get'])]);
  });

  it('carries the largest messages about attachments, many at once', async () => {
    const site = openRedisSite({ url: urlAt(redis.port), namespace: 'test', logger: quiet });
    await connected(site.log);
    const lengths: number[] = [];
    await site.channel('a.1').subscribe(({ length }) => lengths.push(length));
    const message = randomBytes(transferLimits.transferChunkBytes + 1_000);

    await Promise.all(Array.from({ length: 8 }, () => site.channel('b.1').send('a.1', message)));

    await expect.poll(() => lengths).toEqual(Array(8).fill(message.length));
    await site.close();
  });
});

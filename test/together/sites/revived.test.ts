/** A restore that loses nothing but a removal. These definitions have no schedule, whose lost runs would pause the link too. */
import { expect, it } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import { admin, fileOf, openShops, put } from '../../server/sites/files.ts';
import { quickRetries } from '../../server/sites/shop.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedis } from '../../servers/redis.ts';
import { openServer } from '../../servers/tideline.ts';
import { restoredCopyOf } from './restored-copy.ts';

it.each(['embedded', 'in Redis'])(
  'S37: a shop that opened after a removal pauses for it, at a hub %s',
  async (kind) => {
    allowLoggedError('the hub has documents or values again that were removed or moved away');
    await using folder = await temporaryFolder();
    await using lostRedis = kind === 'in Redis' ? await startRedis() : undefined;
    await using newRedis = lostRedis && (await startRedis());
    const PORT = `${await freePort()}`;
    const first = await openShops({ redisUrl: lostRedis?.url, environment: { PORT } });
    await put(first, '7a', null);
    await first.ask('mutation { removeTeam(id: "t") { __typename } }', {}, admin);
    await first.ask('mutation { upsertTeam(team: { _id: "t", member: "eve" }) { __typename } }', {}, admin);
    expect(await fileOf(first, '7a', 'eve')).toBeNull();
    const moved = newRedis ? { REDIS_URL: newRedis.url } : undefined;
    const DATA_DIR = await restoredCopyOf(first, folder.path, moved);
    await first.ask('mutation { removeTeam(id: "t") { __typename } }', {}, admin);
    await using spoke = await first.openSpoke('store-7', { system: { linkLimits: quickRetries } });
    spoke.link.cut();
    await first[Symbol.asyncDispose]();

    const environment = { ...first.environment, ...moved };
    await using hub = await openServer({ ...environment, DATA_DIR, PORT: newRedis ? '0' : PORT });
    expect(await put(hub, '7new', null, 'eve')).toEqual([]);
    await using _second = newRedis && (await openServer({ ...environment, REPLICA_ID: 'second' }));
    spoke.link.heal();

    await expect
      .poll(async () => (await spoke.ask('{ replica { hub { state problem } } }', {}, admin)).data)
      .toEqual({ replica: { hub: { state: 'PAUSED', problem: expect.stringMatching(/ in teams "t"$/) } } });
    expect(await fileOf(spoke, '7a', 'eve')).toBeUndefined();
  },
);

/** What sites say of disks that take nothing for a while. test/server/full-disk.test.ts has a limit of the system. */
import { expect, it, vi } from 'vitest';
import { StoreUnavailableError } from '../../../common/errors.ts';
import { Store } from '../../../replica/lmdb/store.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startRedis } from '../../servers/redis.ts';
import { openHub } from '../../servers/sites.ts';
import { healthAt, idsAt, order, quickRetries } from './shop.ts';
import { replicaAt, soon } from './watched.ts';

it('a spoke after a cut, and its hub on Redis, blame their full disks until there is room', async () => {
  allowLoggedError('the disk of DATA_DIR is full or failing');
  allowLoggedError('cut off from its site');
  await using redis = await startRedis();
  await using hub = await openHub({ redisUrl: redis.url, system: { linkLimits: quickRetries } });
  await using spoke = await hub.openSpoke('store-7', { system: { linkLimits: quickRetries } });
  const status = () => soon(() => replicaAt(spoke, 'hub { state backlog problem }'));
  spoke.link.cut();
  await order(spoke, 'a', '7');
  await status().toMatchObject({ hub: { state: 'OFFLINE', problem: expect.any(String) } });

  {
    const full = new StoreUnavailableError('the disk of DATA_DIR is full or failing');
    using _ = vi.spyOn(Store.prototype, 'commit').mockRejectedValue(full);
    spoke.link.heal();

    await soon(() => idsAt(hub)).toEqual(['a']);
    await status().toMatchObject({
      hub: { problem: expect.stringMatching(/hub may have .* disk of DATA_DIR is full/) },
    });
    const text = expect.stringContaining('disk of DATA_DIR is full');
    await soon(() => healthAt(hub)).toMatchObject({ ready: true, problem: text });
    expect(await replicaAt(hub, 'inspection { problem findings { kind text } }')).toEqual({
      inspection: { problem: text, findings: expect.arrayContaining([{ kind: 'fault', text }]) },
    });
  }

  await status().toMatchObject({ hub: { state: 'FOLLOWING', backlog: 0 } });
  for (const site of [hub, spoke]) await soon(() => healthAt(site)).toMatchObject({ problem: null });
});

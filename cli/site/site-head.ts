/** Looks into the Redis of a site without being one of its replicas. */
import { LogUnavailableError } from '../../common/errors.ts';
import { backupLimits } from '../../common/limits/backups.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import type { Head } from '../../replica/crdt/version.ts';
import { pause } from '../../replica/environment/timers.ts';
import type { Log } from '../../replica/log/log.ts';
import { openRedisSite } from '../../replica/redis/site.ts';
import type { System } from '../../server/system.ts';

/** The end of the site's log; undefined if Redis has no site. @throws {LogUnavailableError} */
export async function siteHead(
  url: string,
  namespace: string,
  { timers, logger }: Pick<System, 'timers' | 'logger'>,
): Promise<Head | undefined> {
  const site = openRedisSite({ url, namespace, logger });
  try {
    return await headOf(site.log, timers);
  } finally {
    await site.close();
  }
}

/** Tries again for a while, because the connection may not be open yet. @throws {LogUnavailableError} */
export async function headOf(log: Log, timers: System['timers']): Promise<Head | undefined> {
  for (
    const until = timers.now() + snapshotLimits.siteMilliseconds;
    ;
    await pause(timers, backupLimits.backupLookMilliseconds)
  ) {
    try {
      return await log.head();
    } catch (error) {
      if (!(error instanceof LogUnavailableError) || timers.now() >= until) throw error;
    }
  }
}

/**
 * Moves an embedded site into a Redis that holds no log yet. The site's table becomes that of a replica. That replica
 * then starts against an empty Redis and begins a log with its state.
 */
import { ConfigurationError, LogUnavailableError, StoreUnavailableError } from '../../common/errors.ts';
import { redisLimits } from '../../common/limits/redis.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import type { Logger } from '../../common/logger.ts';
import type { Head } from '../crdt/version.ts';
import { pause, type Timers } from '../environment/timers.ts';
import type { Turns } from '../environment/turns.ts';
import type { EmbeddedSite, Log } from '../log/log.ts';
import type { Snapshots } from '../log/snapshots.ts';
import type { IndexOption } from '../query/indexes/index-shape.ts';
import { loadStored, readTail } from '../sync/snapshots/load.ts';
import { loadKept } from '../sync/start/start-from-disk.ts';
import { TableWriter } from '../sync/table-writer.ts';
import type { Tables } from '../table/table.ts';

export interface MoveInParts {
  readonly embedded: EmbeddedSite;
  readonly tables: Tables;
  readonly recentDocumentBytes: number;
  readonly indexes: readonly IndexOption[];
  /** The log in the Redis to move into. */
  readonly log: Log;
  readonly snapshots: Snapshots;
  readonly timers: Timers;
  readonly turns: Turns;
  readonly logger: Logger;
}

/**
 * Can be repeated after a failure: the folder belongs to the embedded site until everything is in its place.
 * @throws {ConfigurationError} Redis holds another site, or cannot be reached to look for one; nothing was changed
 * @throws {StoreUnavailableError} the disk is full or failing
 */
export async function moveIn(parts: MoveInParts): Promise<void> {
  const { embedded } = parts;
  const head = await embedded.log.head();
  await checkRoom(parts, head);
  if (head) await writeTable(parts, head);
  await embedded.moved();
}

/** Brings the folder's table up to the end of its log. @throws {StoreUnavailableError} */
async function writeTable(parts: MoveInParts, head: Head): Promise<void> {
  const { embedded, tables, timers, turns, logger } = parts;
  const { keepMilliseconds: intervalMilliseconds } = snapshotLimits;
  const tableWriter = new TableWriter({ tables, timers, turns, logger, intervalMilliseconds });
  const load = { ...parts, log: embedded.log, snapshots: undefined, tableWriter };
  const kept = await loadKept(load);
  if (kept) await readTail(load, kept);
  else tableWriter.begin((await loadStored(load, head)).prefix, false);
  await tableWriter.rest();
  await tableWriter.stop();
  if ((await tables.load())?.head.position !== head.position)
    throw new StoreUnavailableError('the site in DATA_DIR could not be written as a whole: see the lines before');
}

/** Whether Redis holds no log yet, or one that began with this site's state. */
async function checkRoom(parts: MoveInParts, own: Head | undefined): Promise<void> {
  const there = await reached(parts, () => parts.log.head());
  if (there === undefined) return;
  const manifest = await reached(parts, () => parts.snapshots.manifest());
  const grewFromOwn =
    manifest?.generation.begin.log === there.log && manifest.closedLogs.some(({ log }) => log === own?.log);
  if (grewFromOwn && !parts.embedded.isDetached) return;
  throw new ConfigurationError([
    (name) =>
      `${name('REDIS_URL')}: that Redis holds another site under this ${name('NAMESPACE')}, and ${name('DATA_DIR')} a site of its own, which moves only into an empty one: take its documents along (start it without ${name('REDIS_URL')} and run npx tideline export; then with ${name('REDIS_URL')} and a fresh ${name('DATA_DIR')} npx tideline import), or set another ${name('NAMESPACE')}`,
  ]);
}

/** Tries again for a while, because the connection may not be open yet. */
async function reached<Result>({ timers }: MoveInParts, ask: () => Promise<Result>): Promise<Result> {
  const until = timers.now() + snapshotLimits.siteMilliseconds;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof LogUnavailableError)) throw error;
      if (timers.now() >= until)
        throw new ConfigurationError([
          (name) =>
            `${name('REDIS_URL')}: ${name('DATA_DIR')} holds a site of its own, which moves into that Redis only where it can see that no other is there, and it cannot be reached (${error.message}): start Redis first`,
        ]);
    }
    await pause(timers, redisLimits.redisProbeMilliseconds);
  }
}

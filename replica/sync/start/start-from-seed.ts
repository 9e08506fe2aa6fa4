/** Starts from the table of a peer or of a backup, which spares decoding documents and building indexes. */
import { LogReplacedError, SeedUnusableError } from '../../../common/errors.ts';
import type { Head } from '../../crdt/version.ts';
import { checkSeen } from '../../log/following.ts';
import { checkFormat } from '../../log/formats.ts';
import type { Log } from '../../log/log.ts';
import type { Seed } from '../../table/seed.ts';
import { completeCopy, type LoadedPrefix, readManifest } from '../snapshots/load.ts';
import { type DiskStartParts, prefixOfTable } from './start-from-disk.ts';

/**
 * @param retried tries again until the site answers
 * @returns undefined if the copy cannot be used, or the replica is closed
 */
export async function startFromSeed(
  parts: Omit<DiskStartParts, 'journaled'>,
  seed: Seed,
  retried: <Result>(attempt: () => Promise<Result>) => Promise<Result>,
): Promise<LoadedPrefix | undefined> {
  const { log, logger, host, signal } = parts;
  try {
    host.waitsFor('copying the tables of SEED_FROM');
    const copy = await seed((head) => retried(() => checkHistory(log, head)), signal);
    const prefix = await prefixOfTable(parts, copy);
    await retried(() => completeCopy(parts, prefix));
    const manifest = await retried(() => readManifest(parts));
    checkFormat(log.format, parts.reads);
    logger.info({ position: copy.head.position }, 'the replica starts from the copy of SEED_FROM');
    return { prefix, manifest, missing: undefined, isReached: true };
  } catch (err) {
    // The site has all that the copy has, so no failure of a copy needs to end the start.
    if (!signal.aborted) logger.warn({ err }, 'SEED_FROM gave no usable copy: the state is loaded from the site');
    host.waitsFor("loading the site's state");
    return undefined;
  }
}

/** Unlike a replica's own checkpoint, a copy must never heal the site with what the log lacks. */
async function checkHistory(log: Log, head: Head): Promise<void> {
  try {
    const end = await log.head();
    const [next] = await log.read(head.log, head.position, 1);
    checkSeen(end, head, () => next);
  } catch (error) {
    if (!(error instanceof LogReplacedError)) throw error;
    throw new SeedUnusableError('the copy is too old, or of another site or history', { cause: error });
  }
}

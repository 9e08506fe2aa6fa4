/**
 * How a replica starts. It finds its site's log or makes one, loads the prefix up to the log's end, and takes over the
 * transactions in its journal. It has the prefix in its own table and the log's tail, or loads the site's snapshot.
 */
import { BucketUnavailableError, LogUnavailableError, MalformedBytesError } from '../../../common/errors.ts';
import { decodeDelta } from '../../codec/delta-codec.ts';
import type { Head, Origin } from '../../crdt/version.ts';
import type { Random } from '../../environment/random.ts';
import { Backoff, pause } from '../../environment/timers.ts';
import type { SeenHistories } from '../../history/contexts.ts';
import { recut, type StagedTransaction } from '../../history/staged.ts';
import { type Bucket, copiesFolder } from '../../log/bucket.ts';
import { baseFormat, checkFormat } from '../../log/formats.ts';
import { newLogId, newSecret } from '../../log/ids.ts';
import type { Journal, JournaledTransaction } from '../../log/journal.ts';
import type { Log } from '../../log/log.ts';
import { needsDisk } from '../../log/needs-disk.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Seed } from '../../table/seed.ts';
import type { Durability } from '../durability.ts';
import type { Peers } from '../peers.ts';
import type { SiteFormat } from '../site-format.ts';
import { type LoadedPrefix, LoadInterrupted, loadStored, readTail } from '../snapshots/load.ts';
import { type DiskStartParts, type StartHost, startFromDisk } from './start-from-disk.ts';
import { startFromSeed } from './start-from-seed.ts';

export interface StartOptions extends Omit<DiskStartParts, 'journaled'> {
  readonly name: string;
  readonly journal: Journal | undefined;
  readonly seed?: Seed | undefined;
  readonly random: Random;
  readonly heartbeatMilliseconds: number;
  readonly newLogKeepMilliseconds: number;
  readonly snapshotBucket?: Bucket | undefined;
  readonly formerSnapshotBucket?: Bucket | undefined;
  readonly peers: Pick<Peers, 'anyKnowsLog' | 'notReading'>;
  readonly host: StartHost;
}

/**
 * Heartbeats to wait for a peer that knows a log, before making one; the second number if the journal holds
 * transactions.
 */
const heartbeatsWithoutLog = [3, 10] as const;

/** If its own heartbeats do not come back within so many, the replica has lost Redis, and starts without it. */
const heartbeatsToListen = 10;

export class StartAborted extends Error {}

/** Opens the first prefix: from the replica's checkpoint, from a copy of another's, or from the site. */
export async function openPrefix(
  options: StartOptions,
  journaled: readonly JournaledTransaction[],
): Promise<LoadedPrefix> {
  const { retryMilliseconds, timers, tableWriter, seed } = options;
  if (options.journal === undefined) await retried(options, async () => checkDurable(options.log));
  const own = await startFromDisk({ ...options, journaled });
  if (own) return own;
  if (seed) {
    await findLog(options, journaled.length > 0);
    const copied = await startFromSeed(options, seed, (attempt) => retried(options, attempt));
    if (copied) {
      tableWriter.begin(copied.prefix, false);
      return copied;
    }
  }
  const backoff = new Backoff(retryMilliseconds);
  for (;;) {
    const head = await findLog(options, journaled.length > 0);
    try {
      const loaded = await retried(options, () => loadStored(options, head));
      tableWriter.begin(loaded.prefix, false);
      return loaded;
    } catch (error) {
      if (!(error instanceof LoadInterrupted)) throw error;
      if (error.missing !== undefined) options.host.missing(error.missing);
      options.host.waitsFor(`the site's state cannot be loaded yet: ${error.message}`);
    }
    await pause(timers, backoff.next());
  }
}

/** P34. @throws {ConfigurationError} the log may lose writes @throws {LogUnavailableError} it has not told yet */
function checkDurable({ durability }: Log): void {
  if (durability.kind === 'unknown') throw new LogUnavailableError('its settings are not known yet', true);
  if (durability.kind === 'volatile') throw needsDisk(durability.cause);
}

async function findLog(options: StartOptions, journalHoldsAny: boolean): Promise<Head> {
  const { log, timers, heartbeatMilliseconds, random } = options;
  const heartbeats = log.storage === 'EMBEDDED' ? 0 : heartbeatsWithoutLog[journalHoldsAny ? 1 : 0];
  let said: string | undefined;
  for (let waited = 0; ; waited += 1) {
    const head = await retried(options, () => log.head());
    checkFormat(log.format, options.reads);
    if (head) return head;
    const problem = await whyNoNewLog(options, waited >= heartbeats);
    if (problem === undefined) {
      const [, newest] = options.reads;
      const format = options.peers.notReading(newest).length === 0 ? newest : baseFormat;
      return retried(options, () => log.create(newLogId(random), options.newLogKeepMilliseconds, format));
    }
    options.host.waitsFor(problem);
    if (waited >= heartbeats && problem !== said) {
      said = problem;
      options.logger.warn({ problem }, 'the replica cannot start yet');
    }
    await pause(timers, heartbeatMilliseconds);
    if (options.signal.aborted) throw new StartAborted();
  }
}

/** @param hasListened whether a peer that knows a log would have been heard by now */
async function whyNoNewLog(options: StartOptions, hasListened: boolean): Promise<string | undefined> {
  if (options.peers.anyKnowsLog)
    return 'Redis holds no log, and a running replica knows one: it is not this one that may make another';
  if (!hasListened) return 'Redis holds no log yet: listening a moment for running replicas of this site';
  // After the loss of Redis and all disks, an orchestrator starts empty replicas before an operator arrives. They must
  // not begin an empty site while the bucket has one (N3).
  for (const bucket of [options.snapshotBucket, options.formerSnapshotBucket]) {
    try {
      for await (const _ of bucket?.list(copiesFolder) ?? [])
        return `Redis holds no log, but ${bucket?.address} has snapshots of this site: run npx tideline recover; to begin an empty site instead, give SNAPSHOT_STORE another prefix (docs/guide/snapshots.md)`;
    } catch (error) {
      if (!(error instanceof BucketUnavailableError)) throw error;
      return `Redis holds no log, and a new site begins only if its bucket has none, but ${error.message}`;
    }
  }
  return undefined;
}

/**
 * Brings the site to the format that this replica writes.
 * @throws {ConfigurationError} a running replica cannot read it
 */
export async function adoptFormat(options: StartOptions, format: SiteFormat, loaded: LoadedPrefix): Promise<void> {
  const { prefix, isReached } = loaded;
  if (isReached && format.isListening) await listen(options, format, prefix);
  await format.adopt(isReached ? prefix.head.log : undefined);
}

/** Waits until the running replicas are heard, and reads what they have written meanwhile. */
async function listen(options: StartOptions, format: SiteFormat, prefix: Prefix): Promise<void> {
  options.host.waitsFor('the site has an older format: listening a moment for running replicas of this site');
  for (let waited = 0; format.isListening && waited < heartbeatsToListen; waited += 1) {
    await pause(options.timers, options.heartbeatMilliseconds);
    if (options.signal.aborted) throw new StartAborted();
  }
  await readTail(options, prefix).catch((error: unknown) => {
    // The running replica meets these too, and rejoins or journals.
    if (!(error instanceof LoadInterrupted || error instanceof LogUnavailableError)) throw error;
  });
}

/** Tries again until the site answers. */
async function retried<Result>(options: StartOptions, attempt: () => Promise<Result>): Promise<Result> {
  const backoff = new Backoff(options.retryMilliseconds);
  for (;;) {
    if (options.signal.aborted) throw new StartAborted();
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof LogUnavailableError)) throw error;
      options.host.waitsFor(`waiting for Redis: ${options.log.problem ?? error.message}`);
      await pause(options.timers, backoff.next());
    }
  }
}

/**
 * The journaled transactions that the log lacks, oldest first, with their contexts translated for this log.
 * @throws {MalformedBytesError} a journaled transaction does not decode
 */
export async function unsentOf(
  journal: Journal,
  prefix: Prefix,
  seen: SeenHistories,
  durability: Pick<Durability, 'flushed'>,
): Promise<readonly StagedTransaction[]> {
  const unsent: StagedTransaction[] = [];
  const returned = new Map<Origin, number>();
  const late: JournaledTransaction[] = [];
  const { bases, entries } = await journal.known();
  for (const { mark, origins } of bases) seen.addBase(mark, origins);
  seen.addEntries(entries);
  const cut = seen.cutterFor(prefix.history);
  for (const transaction of await journal.load()) {
    const { origin, number } = transaction;
    if (prefix.wentOnWithout(origin, number)) {
      late.push(transaction);
      continue;
    }
    if (number <= (prefix.origins.get(origin) ?? 0)) {
      returned.set(origin, number);
      continue;
    }
    const delta = decodeDelta(transaction.bytes);
    if (delta.origin !== origin || delta.number !== number)
      throw new MalformedBytesError(`the journal holds ${delta.origin} ${delta.number} as ${origin} ${number}`);
    unsent.push(recut({ ...transaction, delta }, cut));
  }
  if (late.length > 0) await journal.setAside(late);
  if (returned.size > 0) await durability.flushed();
  for (const [origin, number] of returned) await journal.removeUpTo(origin, number);
  return unsent;
}

/**
 * Claims the origin of a process that closed cleanly, if the log agrees.
 * @param fresh the new origin to use otherwise
 * @param isReached whether the site answers now; if not, the clean mark stays for a later process
 */
export async function chooseOrigin(
  options: StartOptions,
  fresh: Origin,
  isReached: boolean,
): Promise<{ readonly origin: Origin; readonly secret: string }> {
  const { journal, log, name, random } = options;
  const secret = newSecret(random);
  if (!isReached) return { origin: fresh, secret };
  const clean = await journal?.takeCleanMark();
  if (clean?.origin.slice(0, -originSuffixCharacters) === name) {
    const claimed = await retried(options, () => log.claimOrigin({ ...clean, nextSecret: secret }));
    if (claimed) return { origin: clean.origin, secret };
  }
  return { origin: fresh, secret };
}

const originSuffixCharacters = 9;

/**
 * `POST /backup`: sends the admin a consistent copy of the store. The copy is made on disk first, because LMDB cannot
 * reuse pages while a reader is open, and a slow download would let the store grow.
 */
import { createHash } from 'node:crypto';
import { type FileHandle, mkdir, mkdtemp, open, rm, stat, statfs } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { everyRight } from '../../access/rules.ts';
import {
  BadUserInputError,
  ConfigurationError,
  hiddenMessage,
  RateLimitedError,
  StoreUnavailableError,
  TidelineError,
} from '../../common/errors.ts';
import { answerError, answerThrown } from '../../common/http/answers.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { backupLimits } from '../../common/limits/backups.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { pause, type Timers } from '../../replica/environment/timers.ts';
import type { CopiedFolder } from '../../replica/lmdb/copied-folder.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Store } from '../../replica/store/store.ts';
import { searchOf } from '../http/request-target.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import type { Sender } from '../traffic/clients.ts';
import { backupMediaType, type Preamble } from './answer.ts';
import { awaitWrites } from './await-writes.ts';

export interface BackupsOptions {
  readonly store: Store;
  readonly dataFolder: string | undefined;
  readonly definitions: Definitions;
  readonly audit: AuditLog | undefined;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface Asked {
  readonly waitMilliseconds: number;
  readonly allowsIncomplete: boolean;
}

/** In the data folder: the temporary folder of a container is often small, in memory, or read-only. */
const copiesFolder = 'outgoing-backups';
const retrySeconds = 10;

export class Backups {
  readonly #options: BackupsOptions;
  /** Deletes the copy of a process that died while it made one. */
  readonly #tidied: Promise<void>;
  #running = 0;

  constructor(options: BackupsOptions) {
    const { dataFolder, logger } = options;
    this.#options = options;
    const tidy = async () => dataFolder && (await rm(join(dataFolder, copiesFolder), { recursive: true, force: true }));
    this.#tidied = tidy().then(
      () => undefined,
      (err: unknown) => logger.warn({ err }, 'the copy for an interrupted backup could not be deleted'),
    );
  }

  async answer(request: IncomingMessage, response: ServerResponse, sender: Sender): Promise<void> {
    const { store, dataFolder, audit, logger } = this.#options;
    if (store.folder === undefined || dataFolder === undefined)
      return answerError(response, 'NOT_FOUND', 'this replica has no DATA_DIR to copy: ask one that has');
    try {
      const asked = askedIn(searchOf(request));
      if (!store.replica.status.ready) throw new StoreUnavailableError('this replica is not ready', {}, 'read');
      if (this.#running >= backupLimits.backupsAtOnce)
        throw new RateLimitedError('this replica is sending another backup', retrySeconds);
      this.#running += 1;
      await this.#send(store.folder, dataFolder, asked, response, sender).finally(() => {
        this.#running -= 1;
      });
    } catch (error) {
      audit?.backup(sender, error);
      if (!response.headersSent) return answerThrown(response, error, logger);
      const isExpected = error instanceof TidelineError || response.destroyed;
      logger[isExpected ? 'warn' : 'error']({ err: error }, 'a backup was not sent');
      if (!response.destroyed) response.end(lineOf({ problem: publicProblemOf(error) }));
    }
  }

  async #send(folder: CopiedFolder, path: string, asked: Asked, response: ServerResponse, sender: Sender) {
    const { audit, logger } = this.#options;
    const definitions = everyRight(this.#options.definitions).key;
    const left = new AbortController();
    response.once('close', () => left.abort());
    response.writeHead(200, {
      'Content-Type': backupMediaType,
      'Cache-Control': 'no-store',
      'X-Accel-Buffering': 'no',
    });
    using signs = signsOfLife(response, this.#options.timers);
    const gaps = [...(await this.#awaitWrites(folder, asked, left.signal))];
    if (gaps.length > 0 && !asked.allowsIncomplete) {
      audit?.backup(sender, new StoreUnavailableError('the copy would lack writes'));
      return void response.end(lineOf({ definitions, gaps }));
    }
    await this.#awaitForgetting(asked, left.signal);
    await this.#tidied;
    await using copy = await openCopy(folder, path);
    const { size: bytes } = await copy.stat();
    signs[Symbol.dispose]();
    audit?.backup(sender);
    logger.info({ bytes, client: sender.address }, 'a backup is sent');
    await pipeline(bodyOf({ definitions, gaps, bytes }, copy), response).catch((err: unknown) => {
      logger.warn({ err }, 'the download of a backup broke off');
    });
  }

  /** X25. A backup with erased bytes is better than no backup, so a problem ends the wait. */
  async #awaitForgetting({ waitMilliseconds }: Asked, signal: AbortSignal): Promise<void> {
    const { store, timers } = this.#options;
    const isWorking = ([own] = store.replica.forgetting.status().replicas) => own?.state === 'WORKING' && !own.problem;
    for (const until = timers.now() + waitMilliseconds; isWorking() && timers.now() < until; signal.throwIfAborted())
      await pause(timers, backupLimits.backupLookMilliseconds);
  }

  async #awaitWrites(folder: CopiedFolder, { waitMilliseconds }: Asked, signal: AbortSignal) {
    const { store, timers } = this.#options;
    const { siteHead, replica } = store;
    // An embedded site has a write in its folder before it answers.
    if (siteHead === undefined) return [];
    const hasJournaled = async () => decodeToken(replica.token, 'token').journaled.size > 0;
    return await awaitWrites({ siteHead, hasJournaled, folderHead: folder.head }, { timers, waitMilliseconds, signal });
  }
}

/** @throws {BadUserInputError} */
function askedIn(parameters: URLSearchParams): Asked {
  const wait = parameters.get('wait') ?? String(backupLimits.backupWaitMilliseconds / 1_000);
  if (!/^\d{1,5}$/.test(wait)) throw new BadUserInputError('wait', 'must be a whole number of seconds, below 100000');
  return { waitMilliseconds: Number(wait) * 1_000, allowsIncomplete: parameters.has('allow-incomplete') };
}

function signsOfLife(response: ServerResponse, timers: Timers): Disposable {
  let next: Disposable;
  const send = () => {
    response.write('\n');
    next = timers.after(backupLimits.backupSignOfLifeMilliseconds, send);
  };
  send();
  return { [Symbol.dispose]: () => next[Symbol.dispose]() };
}

/** @returns a file without a name, whose room is free again once it is closed */
async function openCopy(folder: CopiedFolder, dataFolder: string): Promise<FileHandle> {
  const [{ bavail, bsize }, { size }] = await Promise.all([statfs(dataFolder), stat(join(dataFolder, storeFile))]);
  // A backup must not fill the disk that takes the site's writes.
  if (bavail * bsize < size) {
    const needed = `${Math.ceil(size / 1e6)} MB`;
    throw new ConfigurationError([`its DATA_DIR lacks the ${needed} for a copy of the store: make room on that disk`]);
  }
  await mkdir(join(dataFolder, copiesFolder), { recursive: true });
  const target = await mkdtemp(join(dataFolder, copiesFolder, 'copy-'));
  try {
    await folder.copyTo(target);
    return await open(join(target, storeFile));
  } finally {
    await rm(target, { recursive: true, force: true });
  }
}

/** The message of a system's error has the server's paths. Its code, such as ENOSPC, has none. */
function publicProblemOf(error: unknown): string {
  if (error instanceof TidelineError) return error.message;
  const code = error instanceof Error && 'code' in error ? ` (${error.code})` : '';
  return `${hiddenMessage}${code}: see the server's log`;
}

async function* bodyOf(preamble: Preamble, copy: FileHandle): AsyncGenerator<Uint8Array | string> {
  yield lineOf(preamble);
  const hash = createHash('sha256');
  for await (const bytes of copy.createReadStream({
    autoClose: false,
    highWaterMark: attachmentLimits.downloadPieceBytes,
  })) {
    hash.update(bytes);
    yield bytes;
  }
  yield hash.digest('hex');
}

const lineOf = (preamble: Preamble): string => `${JSON.stringify(preamble)}\n`;

/** Makes consistent copies of this server's store, for `POST /backup` and for scheduled backups. */
import { mkdir, mkdtemp, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { privateFolder } from '../../common/files/private.ts';
import { backupLimits } from '../../common/limits/backups.ts';
import type { Logger } from '../../common/logger.ts';
import { pause, type Timers } from '../../replica/environment/timers.ts';
import type { CopiedFolder } from '../../replica/lmdb/copied-folder.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Store } from '../../replica/store/store.ts';
import { awaitWrites } from './await-writes.ts';

interface StoreCopiesOptions {
  readonly store: Store;
  readonly folder: CopiedFolder;
  readonly dataFolder: string;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** An empty folder, which is deleted with its content. */
export interface Scratch extends AsyncDisposable {
  readonly path: string;
}

/** In the data folder: the temporary folder of a container is often small, in memory, or read-only. */
const copiesFolder = 'outgoing-backups';

/** @returns undefined if the server has no data folder */
export function storeCopiesOf(
  store: Store,
  dataFolder: string | undefined,
  { timers, logger }: Pick<StoreCopiesOptions, 'timers' | 'logger'>,
): StoreCopies | undefined {
  const { folder } = store;
  if (folder === undefined || dataFolder === undefined) return undefined;
  return new StoreCopies({ store, folder, dataFolder, timers, logger });
}

export class StoreCopies {
  readonly #options: StoreCopiesOptions;
  readonly #parent: string;
  /** Deletes the copy of a process that died while it made one. */
  readonly #tidied: Promise<void>;

  constructor(options: StoreCopiesOptions) {
    this.#options = options;
    this.#parent = join(options.dataFolder, copiesFolder);
    this.#tidied = this.#remove(this.#parent);
  }

  async scratch(): Promise<Scratch> {
    await this.#tidied;
    await mkdir(this.#parent, { ...privateFolder, recursive: true });
    const path = await mkdtemp(join(this.#parent, 'copy-'));
    return { path, [Symbol.asyncDispose]: () => this.#remove(path) };
  }

  /** @returns a line for each reason why a copy may lack writes that were answered before this call */
  async awaitWrites(waitMilliseconds: number, signal: AbortSignal): Promise<readonly string[]> {
    const { store, folder, timers } = this.#options;
    const { siteHead, replica } = store;
    // An embedded site has a write in its folder before it answers.
    if (siteHead === undefined) return [];
    const hasJournaled = async () => decodeToken(replica.token, 'token').journaled.size > 0;
    return await awaitWrites({ siteHead, hasJournaled, folderHead: folder.head }, { timers, waitMilliseconds, signal });
  }

  /**
   * @param target an existing folder without a store
   * @param setting names the disk of the target in errors
   * @throws {ConfigurationError} that disk lacks the room
   */
  async copyTo(target: string, setting: string, waitMilliseconds: number, signal: AbortSignal): Promise<void> {
    const { folder, dataFolder } = this.#options;
    await this.#awaitForgetting(waitMilliseconds, signal);
    const [{ bavail, bsize }, { size }] = await Promise.all([statfs(target), stat(join(dataFolder, storeFile))]);
    // A backup must not fill the disk that takes the site's writes.
    if (bavail * bsize < size) {
      const needed = `${Math.ceil(size / 1e6)} MB`;
      throw new ConfigurationError([
        `its ${setting} lacks the ${needed} for a copy of the store: make room on that disk`,
      ]);
    }
    await folder.copyTo(target);
  }

  /**
   * Waits until the replica has deleted the bytes of erased documents. A backup with such bytes is better than none, so
   * a problem ends the wait.
   */
  async #awaitForgetting(waitMilliseconds: number, signal: AbortSignal): Promise<void> {
    const { store, timers } = this.#options;
    const isWorking = ([own] = store.replica.forgetting.status().replicas) => own?.state === 'WORKING' && !own.problem;
    for (const until = timers.now() + waitMilliseconds; isWorking() && timers.now() < until; signal.throwIfAborted())
      await pause(timers, backupLimits.backupLookMilliseconds);
  }

  /** The next start deletes what stays, so a failure does not spoil a backup. */
  async #remove(path: string): Promise<void> {
    await rm(path, { recursive: true, force: true }).catch((err: unknown) => {
      this.#options.logger.warn({ err }, 'the copy for a backup could not be deleted');
    });
  }
}

/** `client.files`: it passes each call to the files of the user who is signed in. */

import { isAttachmentId } from '../../../common/attachment-names.ts';
import { ignore } from '../../../common/ignore.ts';
import { badInput } from '../../connection/request-error.ts';
import { throwIfAborted, unlessAborted } from '../../connection/signals.ts';
import { guarded, type Store, storeOf, WritableStore } from '../../connection/store.ts';
import type { FileContent } from '../../files/download.ts';
import type { AddOptions, FileInfo, FileState, Files, FilesStatus, GetOptions } from '../../files/file-types.ts';
import { joined } from '../../files/joined.ts';
import type { PauseChoice } from '../../files/transfer-gate.ts';
import type { UserFiles } from '../../files/user-files.ts';

const idleStatus: FilesStatus = { uploads: [], downloads: [], error: undefined };

const unknown: FileInfo = { state: 'NONE', progress: undefined, error: undefined };

/** Runs work on the present user's files. It rejects if no user is known, or if the storage keeps hanging. */
type WithFiles = <Result>(work: (files: UserFiles) => Promise<Result>) => Promise<Result>;

export class ClientFiles implements Files {
  readonly status: Store<FilesStatus>;
  /** The app pauses transfers because of the network, so the choice outlasts a change of the user. */
  readonly pauseChoice = new WritableStore<PauseChoice>({ isPaused: false, at: 0 });
  readonly #asCaller: WithFiles;
  readonly #readAsPresent: WithFiles;
  /** Subscribers get only this count of changes, so the status is built only if somebody reads it. */
  readonly #changes = new WritableStore(0);
  /** By file id, the function that refreshes each watch. */
  readonly #watches = new Map<string, Set<() => void>>();
  #files: UserFiles | undefined;
  #status: FilesStatus | undefined;
  #notifying: Promise<void> | undefined;
  #unsubscribe: () => void = ignore;

  /** @param readAsPresent runs the work again if the user has changed meanwhile */
  constructor(asCaller: WithFiles, readAsPresent: WithFiles) {
    this.#readAsPresent = readAsPresent;
    this.#asCaller = asCaller;
    const get = () => {
      this.#status ??= this.#newStatus();
      return this.#status;
    };
    this.status = storeOf(get, this.#changes.subscribe);
    this.pauseChoice.subscribe(() => this.#changed([]));
  }

  /** @param files those of the user who is signed in now; undefined while nobody's are open */
  follow(files: UserFiles | undefined): void {
    if (files === this.#files) return;
    this.#unsubscribe();
    this.#files = files;
    this.#unsubscribe = files?.subscribe((id) => this.#changed([id])) ?? ignore;
    this.lookAgain();
  }

  /** Refreshes all watches. Call it after a reconnection: the sync brings no news of a file that no row names. */
  lookAgain(): void {
    this.#changed([...this.#watches.keys()]);
  }

  readonly add = async (content: Blob | Uint8Array, options: AddOptions = {}) =>
    await this.#asCaller((files) => files.add(content, options));

  readonly get = async (id: string, options?: GetOptions): Promise<Blob> => {
    const { type, chunks } = await this.#read(id, options);
    return new Blob([...chunks], { type });
  };

  readonly bytes = async (id: string, options?: GetOptions): Promise<Uint8Array> => {
    const { chunks } = await this.#read(id, options);
    return joined(chunks);
  };

  readonly pause = (): void => this.#choose(true);

  readonly resume = (): void => this.#choose(false);

  readonly state = async (id: string): Promise<FileState> => await this.#asCaller((files) => files.state(id));

  readonly evict = async (id: string, { force = false } = {}): Promise<void> =>
    await this.#asCaller((files) => files.evict(id, force));

  readonly watch = (id: string, listener: (info: FileInfo) => void): (() => void) => {
    const watches = this.#watches.get(id) ?? new Set();
    // One read runs at a time. A change during that read makes it stale, and so causes one more.
    let state: 'idle' | 'reading' | 'stale' = 'idle';
    let last: string | undefined;
    const refresh = async () => {
      const isReading = state !== 'idle';
      state = 'stale';
      while (!isReading && state === 'stale') {
        state = 'reading';
        const files = this.#files;
        const info = (await files?.info(id)) ?? unknown;
        const text = JSON.stringify([info.state, info.progress, info.error?.message]);
        if (files !== this.#files || !watches.has(refresh)) continue;
        if (text !== last) guarded(() => listener(info));
        last = text;
      }
      if (!isReading) state = 'idle';
    };
    this.#watches.set(id, watches.add(refresh));
    void this.#asCaller(async () => undefined).then(refresh, refresh);
    return () => {
      if (watches.delete(refresh) && watches.size === 0) this.#watches.delete(id);
    };
  };

  async #read(id: string, { width, signal }: GetOptions = {}): Promise<FileContent> {
    if (!isAttachmentId(id)) throw badInput('files: pass the id of an attachment, which begins with attachment_');
    if (width !== undefined && !(Number.isFinite(width) && width > 0)) throw badInput('width: pass a number of pixels');
    if (signal && typeof signal.aborted !== 'boolean') throw badInput('signal: pass the signal of an AbortController');
    throwIfAborted(signal);
    const read = this.#readAsPresent(({ reads }) => reads.read(id, width && Math.ceil(width), signal));
    return await (signal ? unlessAborted(read, signal) : read);
  }

  #choose(isPaused: boolean): void {
    this.pauseChoice.set({ isPaused, at: Math.max(Date.now(), this.pauseChoice.get().at + 1) });
  }

  #newStatus(): FilesStatus {
    const status = this.#files?.status ?? idleStatus;
    return this.pauseChoice.get().isPaused ? { ...status, isPaused: true } : status;
  }

  #changed(ids: readonly string[]): void {
    this.#status = undefined;
    // A first load changes thousands of files at once, so subscribers are notified once for all of them.
    this.#notifying ??= Promise.resolve().then(() => {
      this.#notifying = undefined;
      this.#changes.set(this.#changes.get() + 1);
    });
    for (const id of ids) for (const refresh of this.#watches.get(id) ?? []) refresh();
  }
}

/** `client.files`: it passes each call to the files of the user who is signed in. */
import { isAttachmentId } from '../../../uploads/records/attachments.ts';
import { badInput } from '../../connection/request-error.ts';
import { throwIfAborted, unlessAborted } from '../../connection/signals.ts';
import { guarded, type Store, storeOf, WritableStore } from '../../connection/store.ts';
import type { FileContent } from '../../files/download.ts';
import type { AddOptions, FileInfo, FileState, Files, FilesStatus, GetOptions } from '../../files/file-types.ts';
import { joined } from '../../files/joined.ts';
import type { PauseChoice } from '../../files/transfer-gate.ts';
import type { UserFiles } from '../../files/user-files.ts';

const quiet: FilesStatus = { uploads: [], downloads: [], error: undefined };

const unknown: FileInfo = { state: 'NONE', progress: undefined, error: undefined };

/** Runs a read for the user who is signed in when it ends. */
type ReadAsPresent = (read: (files: UserFiles) => Promise<FileContent>) => Promise<FileContent>;

export class ClientFiles implements Files {
  readonly status: Store<FilesStatus>;
  /** A pause is about the line, so it outlasts a change of the user. */
  readonly pauseChoice = new WritableStore<PauseChoice>({ isPaused: false, at: 0 });
  readonly #present: () => Promise<UserFiles>;
  readonly #readAsPresent: ReadAsPresent;
  /** Counts the changes, so that the lists of the status are made only for a reader. */
  readonly #changes = new WritableStore(0);
  /** By id, what makes each watch look again. */
  readonly #watches = new Map<string, Set<() => void>>();
  #files: UserFiles | undefined;
  #status: FilesStatus | undefined;
  #telling: Promise<void> | undefined;
  #leave = () => {};

  /** @param present rejects if no user is known */
  constructor(present: () => Promise<UserFiles>, readAsPresent: ReadAsPresent) {
    this.#readAsPresent = readAsPresent;
    this.#present = present;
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
    this.#leave();
    this.#files = files;
    this.#leave = files?.subscribe((id) => this.#changed([id])) ?? (() => {});
    this.lookAgain();
  }

  /** Only the server knows of a file that no row names, so its state may differ after a lost connection. */
  lookAgain(): void {
    this.#changed([...this.#watches.keys()]);
  }

  readonly add = async (content: Blob | Uint8Array, options: AddOptions = {}) =>
    await (await this.#present()).add(content, options);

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

  readonly state = async (id: string): Promise<FileState> => await (await this.#present()).state(id);

  readonly evict = async (id: string, { force = false } = {}): Promise<void> =>
    await (await this.#present()).evict(id, force);

  readonly watch = (id: string, listener: (info: FileInfo) => void): (() => void) => {
    const watches = this.#watches.get(id) ?? new Set();
    let [state, last]: ['idle' | 'looking' | 'stale', string?] = ['idle'];
    const look = async () => {
      const isLooking = state !== 'idle';
      state = 'stale';
      while (!isLooking && state === 'stale') {
        state = 'looking';
        const files = this.#files;
        const info = (await files?.info(id)) ?? unknown;
        const text = JSON.stringify([info.state, info.progress, info.error?.message]);
        if (files !== this.#files || !watches.has(look)) continue;
        if (text !== last) guarded(() => listener(info));
        last = text;
      }
      if (!isLooking) state = 'idle';
    };
    this.#watches.set(id, watches.add(look));
    void this.#present().then(look, look);
    return () => {
      if (watches.delete(look) && watches.size === 0) this.#watches.delete(id);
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
    const status = this.#files?.status ?? quiet;
    return this.pauseChoice.get().isPaused ? { ...status, isPaused: true } : status;
  }

  #changed(ids: readonly string[]): void {
    this.#status = undefined;
    // A first load changes thousands of files in one turn.
    this.#telling ??= Promise.resolve().then(() => {
      this.#telling = undefined;
      this.#changes.set(this.#changes.get() + 1);
    });
    for (const id of ids) for (const look of this.#watches.get(id) ?? []) look();
  }
}

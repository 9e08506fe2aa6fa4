/** Opens the files of a session's user, and tells them when the rows, the tab's role or the connection change. */

import { ignore } from '../../../common/ignore.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import type { RecordFields } from '../../../uploads/records/attachments.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { Status } from '../../connection/status.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { type FileSettings, UserFiles } from '../../files/user-files.ts';
import { type DeviceStorage, StorageError } from '../../storage/storage.ts';
import type { FileVariable } from '../api/requests.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { isOnline, patienceMilliseconds } from '../link/server-operations.ts';
import type { OperationQueue } from '../queue/operation-queue.ts';
import type { ConfirmedCopy } from '../rows/confirmed-copy.ts';
import { filesOf } from '../rows/lost-pages.ts';
import type { LostStore } from '../rows/lost-store.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import type { ShownState } from '../rows/shown-state.ts';
import { storageOf } from '../storage/user-storage.ts';
import { FileUrls } from './file-urls.ts';
import { OperationFiles } from './operation-files.ts';
import { VisitorFiles } from './visitor-files.ts';

const probeMilliseconds = 3_000;

export interface FilesContext {
  readonly link: OnlineLink;
  readonly signal: AbortSignal;
  readonly status: Status;
  readonly queue: OperationQueue;
  readonly shown: Pick<ShownState, 'basedOn' | 'attachments' | 'engine' | 'files'>;
  readonly store: { readonly copy: Pick<ConfirmedCopy, 'has' | 'rowsOf'>; readonly lost: Pick<LostStore, 'pages'> };
  /** The loaded scopes whose attachments the app wants offline. */
  readonly filesScopes: readonly KeyedScope[];
  /** Makes this tab the leader. */
  lead(): Promise<void>;
  /** Resolves once the condition holds, or the session ends. */
  until(holds: () => boolean): Promise<boolean>;
}

export class SessionFiles {
  readonly userFiles: UserFiles;
  readonly operations: OperationFiles;
  readonly #urls: FileUrls;
  readonly #context: FilesContext;
  #scopeKeys = '';
  /** False until the files of all rows are known. A clean-up before that would delete them as unused. */
  #isOpen = false;

  constructor(context: FilesContext, storage: DeviceStorage, name: string, settings: FileSettings) {
    const { status, queue, shown } = context;
    const { connection, user } = context.link;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([context.signal]);
    this.#context = context;
    this.userFiles = new UserFiles({
      connection,
      user,
      signal,
      status,
      name,
      ...settings,
      storage: storageOf(storage, user, name, signal),
      isLeader: () => this.#isOpen && queue.isReady(),
      token: () => shown.basedOn || undefined,
    });
    this.operations = new OperationFiles(queue, this.userFiles);
    this.#urls = new FileUrls({
      files: this.userFiles,
      signal: anySignal([context.signal]),
      isConnected: () => connection.status.get().isConnected,
      changed: (ids) => shown.engine?.showFiles(ids),
      watched: () => shown.engine?.watchedReads() ?? [],
    });
  }

  async open(): Promise<this> {
    const { pages } = this.#context.store.lost;
    const keepLost = () => this.operations.keepLost(new Map([...pages.get().values()].flatMap(filesOf)));
    pages.subscribe(keepLost);
    keepLost();
    await this.userFiles.store.load().catch(ignore);
    this.rowsChanged(this.#context.shown.attachments);
    this.#isOpen = true;
    void this.#follow();
    const { shown } = this.#context;
    const blanks = shown.files.attach(this.#urls);
    shown.engine?.showFiles(blanks);
    return this;
  }

  /** @param storage the visitor's part */
  ofVisitor(storage: DeviceStorage): VisitorFiles {
    return new VisitorFiles(storage, this.userFiles.store);
  }

  rowsChanged(changes: readonly RowUpdate[]): void {
    for (const [collection, id, row] of changes) {
      // The cast is safe, because `RowAttachments` makes the rows of this collection from records.
      if (collection === attachmentsCollection) this.userFiles.rowsChanged(id, row?.value as RecordFields | undefined);
    }
    const scopes = this.#context.filesScopes;
    const keys = scopes.map(({ key }) => key).join();
    // Other scopes want other files, so the whole set is then replaced.
    const isAll = keys !== this.#scopeKeys;
    this.#scopeKeys = keys;
    const wanted = isAll ? this.#allFilesIn(scopes) : this.#changedFilesIn(scopes, changes);
    this.userFiles.prefetcher.want(new Set(wanted), isAll);
  }

  /**
   * Stores the files in a mutation's variables, and puts their ids there.
   * @param held until this signal ends, the files stay although no operation in the outbox names them
   * @param mustStay keeps the files after that, as if the app had added them
   * @returns false if the storage does not take them @throws {RequestError}
   */
  async storeVariables(variables: readonly FileVariable[], held: AbortSignal, mustStay: boolean): Promise<boolean> {
    const releases: (() => void)[] = [];
    const hold = (id: string) => void releases.push(this.operations.hold(id));
    const releaseAll = () => {
      for (const release of releases) release();
    };
    try {
      for (const { file, setId } of variables) {
        const { id } = await this.userFiles.add(file, {}, mustStay ? undefined : hold);
        releases.push(this.#urls.offer(id, file));
        setId(id);
      }
      return true;
    } catch (error) {
      if (error instanceof StorageError) return false;
      throw error;
    } finally {
      if (held.aborted) releaseAll();
      else held.addEventListener('abort', releaseAll);
    }
  }

  /** Returns those of these files that were added on this device, whether they are uploaded yet or not. */
  ownAmong(ids: readonly string[]): readonly string[] {
    return ids.filter((id) => this.userFiles.store.entries.get(id)?.own);
  }

  /** Waits for these uploads as long as the server answers. @throws {RequestError} if the server refuses one */
  async uploaded(ids: readonly string[]): Promise<void> {
    const context = this.#context;
    const { operations } = this;
    const isOver = () => operations.refusalOf(ids) !== undefined || !ids.some((id) => operations.lacks(id));
    while (await isOnline(context.link)) {
      await this.#until(isOver, timeoutSignal(probeMilliseconds));
      const refusal = operations.refusalOf(ids);
      if (refusal) throw refusal;
      if (context.signal.aborted) return;
      if (isOver() && (await operations.join(ids, timeoutSignal(patienceMilliseconds)).catch(() => false))) return;
    }
  }

  /**
   * Takes the lead, because only the leader knows which transfers have failed. Resolves once no file waits for the
   * network, or the tab has lost the lead again.
   */
  async idle(): Promise<void> {
    const context = this.#context;
    const files = this.userFiles;
    await context.lead();
    while (!files.isIdle && context.queue.isReady() && !context.signal.aborted)
      await this.#until(() => files.isIdle, timeoutSignal(probeMilliseconds));
  }

  *#allFilesIn(scopes: readonly KeyedScope[]): Generator<string> {
    for (const { key } of scopes)
      for (const { attachments = {} } of this.#context.store.copy.rowsOf(key)) yield* Object.keys(attachments);
  }

  *#changedFilesIn(scopes: readonly KeyedScope[], changes: readonly RowUpdate[]): Generator<string> {
    const { copy } = this.#context.store;
    for (const [collection, id, row] of changes) {
      if (row?.attachments === undefined) continue;
      const isInScopes = scopes.some((scope) => scope.collection === collection && copy.has(scope.key, id));
      if (isInScopes) yield* Object.keys(row.attachments);
    }
  }

  /** Resolves once a condition on the files holds, or the signal ends. */
  async #until(holds: () => boolean, given: AbortSignal): Promise<void> {
    const signal = anySignal([given, this.#context.signal]);
    let leave: () => void = ignore;
    await new Promise<void>((resolve) => {
      const check = () => (holds() || signal.aborted) && resolve();
      const unsubscribe = this.userFiles.subscribe(check);
      signal.addEventListener('abort', check);
      leave = () => {
        unsubscribe();
        signal.removeEventListener('abort', check);
      };
      check();
    });
    leave();
  }

  /** Only the leader transfers files. It resumes that work when it takes the lead, and when its connection changes. */
  async #follow(): Promise<void> {
    const { queue, link } = this.#context;
    const role = () => `${queue.isReady()} ${link.connection.status.get().isConnected}`;
    for (let last = ''; await this.#context.until(() => role() !== last);) {
      if (this.#context.signal.aborted) return;
      last = role();
      if (link.connection.status.get().isConnected) this.#urls.retry();
      if (queue.isReady()) await this.userFiles.resume();
    }
  }
}

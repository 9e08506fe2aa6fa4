/** Opens the files of a session's user, and tells them when the rows, the tab's role or the connection change. */

import { ignore } from '../../../common/ignore.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import type { RecordFields } from '../../../uploads/records/attachments.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { type FileSettings, UserFiles } from '../../files/user-files.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { isOnline, patienceMilliseconds } from '../link/server-operations.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import type { Session } from '../session/session.ts';
import { storageOf } from '../storage/user-storage.ts';
import { OperationFiles } from './operation-files.ts';

const probeMilliseconds = 3_000;

export class SessionFiles {
  readonly userFiles: UserFiles;
  readonly operations: OperationFiles;
  readonly #session: Session;
  #scopeKeys = '';
  /** False until the files of all rows are known. A clean-up before that would delete them as unused. */
  #isOpen = false;

  constructor(session: Session, storage: DeviceStorage, name: string, settings: FileSettings) {
    const { connection, user, status, queue, shown } = session;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([session.signal]);
    this.#session = session;
    this.userFiles = new UserFiles({
      ...{ connection, user, signal, status, name },
      ...settings,
      storage: storageOf(storage, user, name, signal),
      isLeader: () => this.#isOpen && queue.isReady(),
      token: () => shown.basedOn || undefined,
    });
    this.operations = new OperationFiles(queue, this.userFiles);
  }

  async open(): Promise<void> {
    await this.userFiles.store.load().catch(ignore);
    this.rowsChanged(this.#session.shown.attachments);
    this.#isOpen = true;
    void this.#follow();
  }

  rowsChanged(changes: readonly RowUpdate[]): void {
    for (const [collection, id, row] of changes) {
      // The cast is safe, because `RowAttachments` makes the rows of this collection from records.
      if (collection === attachmentsCollection) this.userFiles.rowsChanged(id, row?.value as RecordFields | undefined);
    }
    const scopes = this.#session.filesScopes;
    const keys = scopes.map(({ key }) => key).join();
    // Other scopes want other files, so the whole set is then replaced.
    const isAll = keys !== this.#scopeKeys;
    this.#scopeKeys = keys;
    const wanted = isAll ? this.#allFilesIn(scopes) : this.#changedFilesIn(scopes, changes);
    this.userFiles.prefetcher.want(new Set(wanted), isAll);
  }

  /** Returns those of these files that were added on this device, whether they are uploaded yet or not. */
  ownAmong(ids: readonly string[]): readonly string[] {
    return ids.filter((id) => this.userFiles.store.entries.get(id)?.own);
  }

  /** Waits for these uploads as long as the server answers. @throws {RequestError} if the server refuses one */
  async uploaded(ids: readonly string[]): Promise<void> {
    const session = this.#session;
    const { operations } = this;
    const isOver = () => operations.refusalOf(ids) !== undefined || !ids.some((id) => operations.lacks(id));
    while (await isOnline(session.link)) {
      await this.#until(isOver, timeoutSignal(probeMilliseconds));
      const refusal = operations.refusalOf(ids);
      if (refusal) throw refusal;
      if (session.signal.aborted) return;
      if (isOver() && (await operations.join(ids, timeoutSignal(patienceMilliseconds)).catch(() => false))) return;
    }
  }

  /**
   * Takes the lead, because only the leader knows which transfers have failed. Resolves once no file waits for the
   * network, or the tab has lost the lead again.
   */
  async idle(): Promise<void> {
    const session = this.#session;
    const files = this.userFiles;
    await session.lead();
    while (!files.isIdle && session.queue.isReady() && !session.signal.aborted)
      await this.#until(() => files.isIdle, timeoutSignal(probeMilliseconds));
  }

  *#allFilesIn(scopes: readonly KeyedScope[]): Generator<string> {
    for (const { key } of scopes)
      for (const { attachments = {} } of this.#session.store.copy.rowsOf(key)) yield* Object.keys(attachments);
  }

  *#changedFilesIn(scopes: readonly KeyedScope[], changes: readonly RowUpdate[]): Generator<string> {
    const { copy } = this.#session.store;
    for (const [collection, id, row] of changes) {
      if (row?.attachments === undefined) continue;
      const isInScopes = scopes.some((scope) => scope.collection === collection && copy.has(scope.key, id));
      if (isInScopes) yield* Object.keys(row.attachments);
    }
  }

  /** Resolves once a condition on the files holds, or the signal ends. */
  async #until(holds: () => boolean, given: AbortSignal): Promise<void> {
    const signal = anySignal([given, this.#session.signal]);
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
    const { queue, connection } = this.#session;
    const role = () => `${queue.isReady()} ${connection.status.get().isConnected}`;
    for (let last = ''; await this.#session.until(() => role() !== last); ) {
      if (this.#session.signal.aborted) return;
      last = role();
      if (queue.isReady()) await this.userFiles.resume();
    }
  }
}

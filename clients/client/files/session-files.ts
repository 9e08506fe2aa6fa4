/** Gives a session its files, and tells them of its rows, its lead and its connection. */

import { attachmentsCollection } from '../../../replica/values/collections.ts';
import type { RecordFields } from '../../../uploads/records/attachments.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { type FileSettings, UserFiles } from '../../files/user-files.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { isOnline, patienceMilliseconds } from '../link/server-operations.ts';
import type { Session } from '../session/session.ts';
import { storageOf } from '../storage/user-storage.ts';
import { OperationFiles } from './operation-files.ts';

const probeMilliseconds = 3_000;

export class SessionFiles {
  readonly userFiles: UserFiles;
  readonly operations: OperationFiles;
  readonly #session: Session;
  #scopeKeys = '';
  /** Until then, a sweep would take the files of rows for unused. */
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
    await this.userFiles.store.load().catch(() => undefined);
    this.rowsChanged(this.#session.shown.attachments);
    this.#isOpen = true;
    void this.#follow();
  }

  rowsChanged(changes: readonly RowUpdate[]): void {
    const [{ filesScopes, store }, wanted] = [this.#session, new Set<string>()];
    for (const [collection, id, row] of changes) {
      // `RowAttachments` has made these rows of records.
      if (collection === attachmentsCollection) this.userFiles.rowsChanged(id, row?.value as RecordFields | undefined);
      else if (
        row?.attachments &&
        filesScopes.some((one) => one.collection === collection && store.copy.has(one.key, id))
      )
        for (const attachment of Object.keys(row.attachments)) wanted.add(attachment);
    }
    const keys = filesScopes.map(({ key }) => key).join();
    const isAll = keys !== this.#scopeKeys;
    this.#scopeKeys = keys;
    for (const { key } of isAll ? filesScopes : [])
      for (const { attachments = {} } of store.copy.rowsOf(key))
        for (const id of Object.keys(attachments)) wanted.add(id);
    this.userFiles.prefetcher.want(wanted, isAll);
  }

  /** Those of these files that the device has uploaded, or has to. */
  ownAmong(ids: readonly string[]): readonly string[] {
    return ids.filter((id) => this.userFiles.store.entries.get(id)?.own);
  }

  /** Waits for uploads as long as the server answers. @throws {RequestError} one of them is refused */
  async uploaded(ids: readonly string[]): Promise<void> {
    const [session, { operations }] = [this.#session, this];
    const isOver = () => operations.refusalOf(ids) !== undefined || !ids.some((id) => operations.lacks(id));
    while (await isOnline(session.link)) {
      await this.#until(isOver, timeoutSignal(probeMilliseconds));
      const refusal = operations.refusalOf(ids);
      if (refusal) throw refusal;
      if (session.signal.aborted) return;
      if (isOver() && (await operations.join(ids, timeoutSignal(patienceMilliseconds)).catch(() => false))) return;
    }
  }

  /** Resolves once no file waits for the network, or the tab has lost the lead: only the leader knows what failed. */
  async idle(): Promise<void> {
    const [session, { userFiles: files }] = [this.#session, this];
    await session.lead();
    while (!files.isIdle && session.queue.isReady() && !session.signal.aborted)
      await this.#until(() => files.isIdle, timeoutSignal(probeMilliseconds));
  }

  /** Resolves once a condition on the files holds, or the signal ends. */
  async #until(holds: () => boolean, given: AbortSignal): Promise<void> {
    const signal = anySignal([given, this.#session.signal]);
    let leave = () => {};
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

/**
 * When a user signs in again, this lists in `status.refused` the mutations that failed while they had no token.
 * A visitor may have made those mutations. So any that are still queued are sent without a token, and only the app's
 * call of `retry` sends one as the user.
 */

import { ignore } from '../../../common/ignore.ts';
import { attachmentIdsIn } from '../../../uploads/records/attachments.ts';
import { Lock } from '../../connection/lock.ts';
import { anySignal, unlessAborted } from '../../connection/signals.ts';
import { Status } from '../../connection/status.ts';
import { nobody, type User } from '../../connection/users.ts';
import { isJudged, nothingSeen, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isCancelled } from '../../outbox/transitions.ts';
import { WriteStore } from '../../outbox/write-store.ts';
import { type DeviceStorage, StorageError } from '../../storage/storage.ts';
import type { SessionFiles } from '../files/session-files.ts';
import type { VisitorFiles } from '../files/visitor-files.ts';
import { Cancellations } from '../queue/cancellations.ts';
import { fileIdsOf, OperationQueue, type OperationWrite, operationIn } from '../queue/operation-queue.ts';
import { basisKeys, ConfirmedCopy } from '../rows/confirmed-copy.ts';
import { partOf } from '../storage/user-storage.ts';
import type { Absence, FailedMutation } from './absence.ts';

interface ReturningUser {
  readonly user: User;
  readonly signal: AbortSignal;
  readonly queue: OperationQueue;
}

export class HandBack {
  readonly #session: ReturningUser;
  readonly #absence: Absence;
  readonly #visitorFiles: () => Promise<VisitorFiles>;
  readonly #visitorWrites: WriteStore;
  /** By key, the visitor's refused writes that the user is yet to get. */
  readonly #refused = new Map<string, OutboxWrite>();
  readonly #tasks = new Lock();
  #sent: Promise<void> | undefined;

  /** @param openFiles is called only for a mutation that names a file */
  constructor(
    session: ReturningUser,
    openFiles: () => Promise<SessionFiles>,
    storage: DeviceStorage,
    absence: Absence,
  ) {
    // The storage has no way to remove a listener, so one that is added here would outlive the session.
    const part = { ...partOf(storage, nobody), onEnd: ignore };
    this.#session = session;
    this.#absence = absence;
    this.#visitorFiles = async () => (await unlessAborted(openFiles(), session.signal)).ofVisitor(part);
    this.#visitorWrites = new WriteStore(part, ignore);
    this.#inTurn(() => this.#followVisitor());
    this.takeFailed();
  }

  takeFailed(): void {
    this.#inTurn(() => this.#absence.end(this.#session.user, (failed) => this.#list(failed)));
  }

  /** Resolves once each mutation is accepted or listed, or the server holds them up, or the session has ended. */
  async settled(): Promise<void> {
    await this.#tasks.settled();
    await this.#sent;
    await this.#tasks.settled();
  }

  /** A failure of the storage or of a download is ignored, because the user's next session repeats the task. */
  #inTurn(task: () => Promise<void>): void {
    this.#tasks.run(() => (this.#session.signal.aborted ? undefined : task())).catch(ignore);
  }

  async #followVisitor(): Promise<void> {
    const { user } = this.#session;
    const waiting = new Set<string>();
    let end: () => void = ignore;
    const note = (key: string, write: OutboxWrite | undefined) => {
      waiting.delete(key);
      if (write?.formerUser !== user) return;
      if (!isJudged(write)) waiting.add(key);
      if (write.state === 'refused' && !isCancelled(write)) this.#refused.set(key, write);
    };
    await this.#visitorWrites.load();
    this.#visitorWrites.subscribe((changes) => {
      for (const [key, write] of changes) note(key, write);
      if (this.#refused.size > 0) this.#inTurn(() => this.#takeRefused());
      if (waiting.size === 0) end();
    });
    if (waiting.size === 0 || this.#session.signal.aborted) return;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([this.#session.signal]);
    this.#sent = new Promise((resolve) => {
      end = resolve;
    });
    signal.addEventListener('abort', end);
    const status = new Status();
    status.subscribe(() => status.get().error && end());
    this.#sendAsVisitor(status, signal);
  }

  #sendAsVisitor(status: Status, signal: AbortSignal): void {
    const { outbox, customMutations } = this.#session.queue;
    const store = this.#visitorWrites;
    // Another tab may still sync the visitor's rows. It must learn that mutations were sent before it stores more (V4).
    store.companion = { names: basisKeys, change: (found) => new ConfirmedCopy().noteSending(found) };
    const queue = new OperationQueue({
      customMutations,
      outbox,
      store,
      status,
      user: nobody,
      isLeader: () => true,
      shownVersion: () => nothingSeen,
      answered: ignore,
    });
    new Cancellations(queue, signal).follow();
    outbox.add(store, signal);
    outbox.attach(queue, signal);
    outbox.serve(nobody);
  }

  async #takeRefused(): Promise<void> {
    const failed = Array.from(this.#refused, ([key, write]) => ({
      key,
      body: operationIn(write),
      headers: write.request?.headers,
      writtenAt: write.made.last,
      errors: write.errors ?? [],
    }));
    this.#refused.clear();
    await this.#list(failed);
  }

  /**
   * Moves mutations, with their files, into the user's part of the storage.
   * @throws {StorageError} @throws {RequestError}
   */
  async #list(failed: readonly FailedMutation[]): Promise<void> {
    if (failed.length === 0) return;
    const { queue } = this.#session;
    const writes: OperationWrite[] = [];
    for (const { key, body, headers, writtenAt, errors } of failed) {
      const ids = [...attachmentIdsIn(JSON.stringify(body))];
      const files = ids.length === 0 ? {} : await (await this.#visitorFiles()).copy(ids, errors);
      const write = queue.writeOf({ body, headers }, { basedOn: nothingSeen, writtenAt }, writtenAt, { files });
      writes.push({ ...write, key, errors, state: 'refused' });
    }
    let isStored = false;
    const stored = () => {
      isStored = true;
    };
    await queue.store.adopt(writes, stored, { mustStore: true });
    if (!isStored) throw new StorageError('the refused mutations are not stored');
    await this.#visitorWrites.commit(new Map(writes.map(({ key }) => [key, undefined])));
    const copied = writes.flatMap(fileIdsOf);
    if (copied.length === 0) return;
    const named = new Set([...this.#visitorWrites.writes.values()].flatMap(fileIdsOf));
    const visitorFiles = await this.#visitorFiles();
    for (const id of copied) if (!named.has(id)) await visitorFiles.delete(id);
  }
}

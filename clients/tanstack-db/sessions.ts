/** Whose rows and writes a collection shows. When another user signs in, the session ends and a new one begins. */

import { type Collection, deepEquals, type SyncConfigRes, type Transaction } from '@tanstack/db';
import type { Connection } from '../connection/connection.ts';
import type { HasEnded } from '../connection/ended-sessions.ts';
import { withValueAt } from '../connection/keypath.ts';
import type { Renamed } from '../connection/renamed.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import { type Status, statusOf } from '../connection/status.ts';
import { onEndedSessions } from '../connection/token-sessions.ts';
import { isSomebody, nobody, type User } from '../connection/users.ts';
import { mayInherit } from '../outbox/last-user.ts';
import { rowOf } from './changes.ts';
import type { CollectionWrites, Unsent } from './collection-writes.ts';
import type { Copies } from './copies.ts';
import { forgetCopiesOfEndedSessions, forgetEndedCopies } from './ended-copies.ts';
import type { Batch, Sink } from './live-rows.ts';
import { Overlay } from './overlay.ts';
import type { Seen } from './seen.ts';
import type { Sync } from './sync.ts';
import { type Basis, type ChangedRow, changedRow, type Identified, pinned, sendableRow } from './write.ts';

export interface SessionsOptions<Row extends Identified> {
  readonly connection: Connection;
  readonly collection: string;
  readonly copies: Copies;
  readonly writes: CollectionWrites<Row>;
  readonly seen: Seen;
  readonly status: Status<Row>;
  readonly renamed: Renamed | undefined;
  readonly counters: readonly string[] | undefined;
  /** Whether the collection stays with its user while there is no token: an app stores data under a user's name. */
  readonly keepsUser: boolean;
  sync(sink: Sink<Row>): Sync;
}

/** From the start of a collection to its cleanup. */
interface Run<Row extends Identified> {
  readonly collection: Collection<Row, string>;
  /** Resolves with the newest session's user, once there is a session; undefined until the collection has a user. */
  user: Promise<User | undefined>;
  /** How many have ended. */
  sessions: number;
  showWrites(): Promise<void>;
  letThrough(): void;
}

export class Sessions<Row extends Identified> {
  readonly #options: SessionsOptions<Row>;
  readonly #overlay: Overlay<Row>;
  #run: Run<Row> | undefined;

  constructor(options: SessionsOptions<Row>) {
    this.#options = options;
    this.#overlay = new Overlay(options.seen, options.counters, options.renamed);
  }

  start(sink: Omit<Sink<Row>, 'saw'>): SyncConfigRes {
    const { connection, copies, writes, seen, status } = this.#options;
    statusOf(connection).add(status);
    const letThrough = () => this.#overlay.letThrough(sink.collection);
    let batch: Batch | undefined;
    const saw = (next: Batch) => {
      batch = next;
    };
    const commit: Sink<Row>['commit'] = (signal) => {
      const told = batch;
      batch = undefined;
      const receipt = told ? seen.commit(told, () => sink.commit(signal)) : sink.commit(signal);
      if (receipt !== true) queueMicrotask(letThrough);
      return receipt;
    };
    const { begin, ...loading } = this.#options.sync({ ...sink, saw, commit });
    const ended = new AbortController();
    let closed: AbortController | undefined;
    let present: User | undefined;

    const open = (user: User | undefined) => {
      if (ended.signal.aborted) return;
      if (closed !== undefined) {
        run.sessions += 1;
        this.#overlay.clear();
      }
      seen.clear();
      writes.present(user);
      closed?.abort();
      closed = new AbortController();
      const { signal } = closed;
      present = user;
      run.user = Promise.resolve(user);
      run.showWrites = async () => {
        await writes.loaded;
        if (!signal.aborted) this.show(writes.toShow());
      };
      begin({ user: user ?? nobody, signal, showWrites: run.showWrites });
    };
    const meet = (met: User) => {
      const user = this.#userAfter(present, met);
      if (user !== present) open(user);
    };
    // A session has its rows in memory, and would show and store them again.
    const leave = async (hasEnded: HasEnded) => {
      if (present === undefined || !hasEnded(present)) return;
      const left = closed;
      left?.abort();
      await forgetEndedCopies(hasEnded);
      if (closed === left) open(present);
    };
    const first = async () => {
      const [met, resident] = await Promise.all([connection.user(), copies.resident()]);
      const presumed = mayInherit(resident, writes.lastUser) ? resident : undefined;
      const user = isSomebody(met) ? met : presumed;
      open(user);
      connection.onUser(meet, ended.signal);
      forgetCopiesOfEndedSessions(connection);
      onEndedSessions(connection, (hasEnded) => void leave(hasEnded), ended.signal);
      // The user may have changed while the storage was read.
      void connection.user();
      return user;
    };
    const run: Run<Row> = {
      collection: sink.collection,
      sessions: 0,
      user: first(),
      showWrites: async () => undefined,
      letThrough,
    };
    this.#run = run;
    writes.run(ended.signal);
    const cleanup = () => {
      ended.abort();
      closed?.abort();
      this.#overlay.clear();
      seen.clear();
      status.close();
      // An app may leave the page after a cleanup. A collection cannot restart during one, so it waits only if needed.
      return writes.storing();
    };
    return { ...loading, cleanup };
  }

  /** Resolves once the server has the write, and live queries show it. @throws {RequestError} it is refused */
  write(transaction: Transaction<Row>): Promise<void> {
    const { seen } = this.#options;
    const letThrough = () => this.letThrough();
    transaction.isPersisted.promise.then(letThrough, letThrough);
    return this.#overlay.hold(transaction, () => {
      const rows = transaction.mutations.map((mutation) => changedRow(mutation));
      const { basedOn } = Object(transaction.mutations[0]?.metadata);
      const isGiven = typeof basedOn === 'string';
      const unsent = this.#add(rows, isGiven ? pinned(basedOn) : seen.basisOfWrite(rows));
      if (isGiven) seen.cover(unsent.write, () => undefined);
      return unsent;
    });
  }

  /**
   * Resolves a conflict by writing a value. The promise settles once the write is stored.
   * @throws {RequestError} there is no such row, or no such path
   */
  async settle(id: string, path: string, value: unknown): Promise<void> {
    const collection = this.#run?.collection;
    const row = collection && rowOf(collection, id);
    if (collection === undefined || row === undefined) {
      const problem = `the collection ${this.#options.collection} shows no row ${JSON.stringify(id)}`;
      throw new RequestError(finalErrors('DOCUMENT_NOT_FOUND', `${problem}: settle a conflict that it lists`));
    }
    const settled = { assumedMasterState: row, newDocumentState: withValueAt(row, path, value), settles: [path] };
    const unsent = this.#add([sendableRow(settled, deepEquals)], this.#options.seen.basisOfListed(id));
    this.#overlay.show(collection, [unsent]);
    await this.#options.writes.storing();
  }

  #add(rows: readonly ChangedRow<Row>[], basis: Basis): Unsent<Row> {
    const { connection, writes } = this.#options;
    const run = this.#run;
    const [sessions, shown] = [run?.sessions, run?.user];
    const { lastUser } = writes;
    const maker = connection.user().then(async (seen) => {
      if (isSomebody(seen)) return seen;
      const user = this.#userAfter(await shown, seen) ?? (await run?.user);
      // Another user may have signed in while `accessToken` was running, and must not inherit the write.
      return user === nobody || mayInherit(user, lastUser) ? user : undefined;
    });
    const unsent = writes.add(rows, basis, maker);
    // The collection has changed its user since the write was made, perhaps to the one who made it.
    void maker.then(() => (run?.sessions === sessions ? undefined : run?.showWrites()));
    return unsent;
  }

  show(writes: readonly Unsent<Row>[]): void {
    if (this.#run !== undefined) this.#overlay.show(this.#run.collection, writes);
  }

  /** Shows the changes of the server that wait only for deferred writes. */
  letThrough(): void {
    this.#run?.letThrough();
  }

  /** @param seen undefined if it is not known who is signed in */
  #userAfter(former: User | undefined, seen: User | undefined): User | undefined {
    if (isSomebody(seen)) return seen;
    return seen === nobody && former !== undefined && !this.#options.keepsUser ? nobody : former;
  }
}

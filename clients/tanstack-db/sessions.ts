/** Whose rows and writes a collection shows. When another user signs in, the session ends and a new one begins. */
import type { SyncConfigRes, Transaction } from '@tanstack/db';
import type { Connection } from '../connection/connection.ts';
import { announce, backlogsOf } from '../connection/lane.ts';
import { isSomebody, nobody, type User } from '../connection/users.ts';
import type { Copies } from './copies.ts';
import type { Sink } from './live-rows.ts';
import type { Outbox } from './outbox.ts';
import { Overlay } from './overlay.ts';
import type { Sync } from './sync.ts';
import { changedRow, type Identified } from './write.ts';

export interface SessionsOptions<Row extends Identified> {
  readonly connection: Connection;
  readonly collection: string;
  readonly copies: Copies<Row>;
  readonly outbox: Outbox<Row>;
  /** Whether the collection stays with its user while there is no token: an app stores data under a user's name. */
  readonly keepsUser: boolean;
  sync(sink: Sink<Row>): Sync;
}

/** From the start of a collection to its cleanup. */
interface Run {
  /** Resolves with the newest session's user, once there is a session; undefined until the collection has a user. */
  user: Promise<User | undefined>;
  showWrites(): Promise<void>;
  letThrough(): void;
}

export class Sessions<Row extends Identified> {
  readonly #options: SessionsOptions<Row>;
  readonly #overlay = new Overlay<Row>();
  #run: Run | undefined;
  /** Each resolves once a new write is stored. */
  readonly #storing = new Set<Promise<unknown>>();
  /** Writes enter the outbox in the order in which they were made, however long it takes to learn their user. */
  #added: Promise<unknown> = Promise.resolve();
  /** When the writes were made that are not in the outbox yet. Other collections are told of the oldest. */
  readonly #adding = new Set<number>();
  #withdraw: (() => void) | undefined;

  constructor(options: SessionsOptions<Row>) {
    this.#options = options;
  }

  start(sink: Sink<Row>): SyncConfigRes {
    const { connection, collection, copies, outbox } = this.#options;
    const letThrough = () => this.#overlay.letThrough(sink.collection);
    const commit: Sink<Row>['commit'] = (signal) => {
      const receipt = sink.commit(signal);
      if (receipt !== true) queueMicrotask(letThrough);
      return receipt;
    };
    const { begin, ...loading } = this.#options.sync({ ...sink, commit });
    const ended = new AbortController();
    let closed: AbortController | undefined;
    let present: User | undefined;

    const open = (user: User | undefined, isSignedIn: boolean) => {
      if (ended.signal.aborted) return;
      if (user !== undefined && isSignedIn && present === undefined) outbox.adopt(user);
      if (closed !== undefined) this.#overlay.clear();
      closed?.abort();
      closed = new AbortController();
      const { signal } = closed;
      present = user;
      run.user = Promise.resolve(user);
      const resumed = announce(connection, collection);
      signal.addEventListener('abort', resumed);
      run.showWrites = async () => {
        const writes = await outbox.resume(user, isSignedIn).finally(resumed);
        if (!signal.aborted) this.#overlay.show(sink.collection, writes);
      };
      begin({ user: user ?? nobody, signal, showWrites: run.showWrites });
    };
    const meet = (seen: User) => {
      const user = this.#userAfter(present, seen);
      if (user !== present) open(user, isSomebody(seen));
    };
    const first = async () => {
      const [seen, resident] = await Promise.all([connection.user(), copies.resident().catch(() => undefined)]);
      const user = isSomebody(seen) ? seen : resident;
      open(user, isSomebody(seen));
      connection.onUser(meet, ended.signal);
      // The user may have changed while the storage was read.
      void connection.user();
      return user;
    };
    const run: Run = {
      user: first().finally(announce(connection, collection)),
      showWrites: async () => undefined,
      letThrough,
    };
    this.#run = run;
    outbox.run(ended.signal);
    const { reminded } = backlogsOf(connection);
    const remind = (awaited: string) => {
      if (awaited === collection) run.showWrites().catch(() => undefined);
    };
    reminded.add(remind);
    const cleanup = () => {
      reminded.delete(remind);
      ended.abort();
      closed?.abort();
      this.#overlay.clear();
      // An app may leave the page after a cleanup. A collection cannot restart during one, so it waits only if needed.
      return this.#storing.size > 0 ? Promise.all(this.#storing).then(() => undefined) : undefined;
    };
    return { ...loading, cleanup };
  }

  /** Resolves once the server has the write, and live queries show it. @throws {RequestError} it is refused */
  write(transaction: Transaction<Row>): Promise<void> {
    const { connection, outbox } = this.#options;
    const run = this.#run;
    const letThrough = () => this.letThrough();
    transaction.isPersisted.promise.then(letThrough, letThrough);
    return this.#overlay.hold(transaction, () => {
      const rows = transaction.mutations.map((mutation) => changedRow(mutation));
      const time = backlogsOf(connection).now();
      const added = this.#announce(time);
      const adding = Promise.all([run?.user, connection.user(), this.#added]).then(async ([shown, seen]) => {
        const unsent = outbox.add(rows, time, this.#userAfter(shown, seen) ?? (await run?.user));
        // The collection has changed its user since the write was made, perhaps to the one who made it.
        if (transaction.state !== 'persisting') run?.showWrites().catch(() => undefined);
        return unsent;
      });
      this.#added = adding.then(added, added);
      const storing: Promise<unknown> = adding
        .then(
          ({ stored }) => stored,
          () => undefined,
        )
        .then(() => this.#storing.delete(storing));
      this.#storing.add(storing);
      return adding;
    });
  }

  /** Shows the changes of the server that wait only for writes which stand aside. */
  letThrough(): void {
    this.#run?.letThrough();
  }

  /** @returns a function to call once the write of this time is in the outbox */
  #announce(time: number): () => void {
    const { connection, collection } = this.#options;
    this.#adding.add(time);
    this.#withdraw ??= announce(connection, collection, time);
    return () => {
      this.#adding.delete(time);
      const [[next], withdraw] = [this.#adding, this.#withdraw];
      this.#withdraw = next === undefined ? undefined : announce(connection, collection, next);
      withdraw?.();
    };
  }

  /** @param seen undefined if it is not known who is signed in */
  #userAfter(former: User | undefined, seen: User | undefined): User | undefined {
    if (isSomebody(seen)) return seen;
    return seen === nobody && former !== undefined && !this.#options.keepsUser ? nobody : former;
  }
}

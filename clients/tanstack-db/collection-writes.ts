/** A collection's part of the outbox: it adds the app's writes, and follows those of all tabs to their end. */

import { deepEquals } from '@tanstack/db';
import { ignore } from '../../common/ignore.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { newKey } from '../connection/random.ts';
import type { Source } from '../connection/reader.ts';
import { refusedRowsOf } from '../connection/refused-writes.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import { shownTokens } from '../connection/shown-tokens.ts';
import type { Status } from '../connection/status.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { migrateTanStackWrites } from '../migrations/tanstack-writes.ts';
import { lastUserOf, storeLastUser } from '../outbox/last-user.ts';
import { Outbox } from '../outbox/outbox.ts';
import type { OutboxWrite } from '../outbox/outbox-write.ts';
import type { Verdict } from '../outbox/transitions.ts';
import { presentClaims } from '../outbox/write-claims.ts';
import { inOrder, shareDocuments } from '../outbox/write-queue.ts';
import type { Turn, WriteSource } from '../outbox/write-source.ts';
import { WriteStatus } from '../outbox/write-status.ts';
import type { WriteChanges, WriteStore } from '../outbox/write-store.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';
import { LeaveGuard } from '../storage/leave-guard.ts';
import type { Reports } from './reports.ts';
import { joined, type RowWrite, rowWriteOf } from './row-write.ts';
import type { Basis, ChangedRow, Identified, Write } from './write.ts';

export interface CollectionWritesOptions<Row extends Identified> extends Source {
  readonly offline?: string;
  readonly counters?: readonly string[];
  /** May have the writes of a released adapter. */
  readonly database: CacheDatabase | undefined;
  readonly reports: Reports<Row>;
  /** Another tab has made writes. */
  arrived(writes: readonly Unsent<Row>[]): void;
  rested(): void;
}

export interface Unsent<Row> {
  readonly write: Write<Row>;
  /** Resolves once the server has the write, and live queries show it. Rejects with a RequestError if it is refused. */
  readonly sent: Promise<void>;
  /** Whether its answer may be long in coming. */
  isDeferred(): boolean;
}

interface Followed<Row> extends Unsent<Row> {
  joinedInto?: Unsent<Row>;
  end(outcome: Promise<void>): void;
}

/** For so many milliseconds, the tab that made a write may hand its refusal to the app. */
const reportDelay = 500;

export class CollectionWrites<Row extends Identified> implements WriteSource {
  readonly name: string;
  readonly rested: () => void;
  /** Resolves once the writes of earlier pages are read. */
  loaded: Promise<unknown>;
  readonly #options: CollectionWritesOptions<Row>;
  readonly #outbox: Outbox;
  readonly #store: WriteStore;
  readonly #where: string | undefined;
  readonly #ownStatus: Status<Row>;
  readonly #storedStatus: WriteStatus<Row>;
  readonly #followed = new Map<string, Followed<Row>>();
  /** The keys of the writes that other tabs have made while this page was open. */
  readonly #foreign = new Set<string>();
  /** The rows of this page's writes as the app gave them, by key. */
  readonly #given = new Map<string, readonly ChangedRow<Row>[]>();
  /** By `_id`, the client of a released write. Later edits of its row must not conflict with it. */
  readonly #clients = new Map<string, string>();
  /** Each resolves once a new write knows its user, and is in the store. */
  readonly #entering = new Set<Promise<void>>();
  readonly #leaving = new LeaveGuard();
  #report: Waiting;
  #user: User | null = null;
  #state: 'stopped' | 'starting' | 'showing' = 'stopped';
  #unsubscribe: (() => void) | undefined;

  constructor(options: CollectionWritesOptions<Row>) {
    const { connection, collection, offline, where, reports } = options;
    this.name = offline === undefined ? newKey() : `${collection} ${offline}`;
    this.rested = options.rested;
    this.#options = options;
    this.#outbox = Outbox.of(connection);
    ({ store: this.#store, loaded: this.loaded } = this.#outbox.open(offline));
    this.#where = where && JSON.stringify(where);
    this.#report = reports.waiting();
    this.#ownStatus = reports.status.part();
    this.#storedStatus = new WriteStatus(reports.status.part(), (key) => this.#outbox.dismiss(key));
  }

  get lastUser(): User | undefined {
    return lastUserOf(this.#options.connection, this.#options.offline);
  }

  run(ended: AbortSignal): void {
    const { connection, collection, counters, database, reports } = this.#options;
    const store = this.#store;
    const common = { source: this.name, collection, counters, address: connection.lastAddress };
    this.loaded = Promise.all([this.loaded, database && migrateTanStackWrites(database, store, common, deepEquals)]);
    this.#state = 'starting';
    this.#outbox.attach(this, ended);
    void this.#outbox.awaitStored(this, this.loaded);
    this.#subscribe();
    const report = () => reports.storage(store, store.error.get());
    ended.addEventListener('abort', store.error.subscribe(report));
    ended.addEventListener('abort', () => {
      this.#state = 'stopped';
      this.#changed(new Map(), false);
    });
    report();
  }

  /** From now on, the status tells of this user's writes. @param user undefined if the collection has had none */
  present(user: User | undefined): void {
    [this.#user, this.#state] = [user ?? null, 'starting'];
    if (isSomebody(user)) storeLastUser(this.#options.offline, user);
    this.#ownStatus.set({ error: undefined });
    this.#outbox.serve(this.#user);
    this.#changed(new Map(this.#store.writes), false);
  }

  /** The writes to show over the present user's rows. Later ones go to `arrived`. */
  toShow(): readonly Unsent<Row>[] {
    this.#state = 'showing';
    return this.#shownOf([...this.#store.writes.values()]);
  }

  /** @param maker gives who has made the write */
  add(rows: readonly ChangedRow<Row>[], basis: Basis, maker: Promise<User | undefined>): Unsent<Row> {
    const { collection, counters } = this.#options;
    const [outbox, time] = [this.#outbox, this.#outbox.now()];
    const [client] = rows.flatMap(({ newDocumentState }) => this.#clients.get(newDocumentState._id) ?? []);
    const draft = {
      ...{ ...outbox.queued(), key: newKey(), source: this.name, collection, user: null, where: this.#where },
      ...{ rows, counters, basis, client, made: { first: time, last: time }, writtenAt: Date.now() },
      moment: outbox.moment(),
      seen: rows.some((row) => '_deleted' in row.newDocumentState) ? shownTokens(outbox.connection) : undefined,
    };
    const write = rowWriteOf(draft, deepEquals);
    const unsent = this.#follow(write);
    this.#given.set(write.key, rows);
    this.#subscribe();
    const release = outbox.hold(time);
    const formerUser = this.lastUser;
    const entering = maker.then((user) => {
      const claims = presentClaims(outbox.connection);
      this.#store.put([{ ...write, claims, user: user ?? null, ...(!isSomebody(user) && { formerUser }) }]);
      this.#entering.delete(entering);
      this.#showEntering();
      outbox.serve(user ?? null);
      release();
    });
    this.#entering.add(entering);
    this.#showEntering();
    return unsent;
  }

  #showEntering(): void {
    this.#leaving.set(this.#entering.size > 0);
    this.#ownStatus.set({ waiting: this.#entering.size });
  }

  /** @returns undefined if all writes so far are stored; otherwise it resolves once they are, or cannot be */
  storing(): Promise<void> | undefined {
    if (this.#entering.size === 0 && !this.#store.unsaved.some(this.#isOwn)) return undefined;
    return Promise.all(this.#entering).then(() => this.#store.saved());
  }

  waiting(user: User | null, error: RequestError | undefined, attempt: number): void {
    if (user === this.#user) this.#ownStatus.set({ error });
    if (error !== undefined) this.#report(error, attempt);
  }

  /** A write at which the server fails is joined with the next write to one of its rows, which may mend it. */
  async send({ write, post }: Turn): Promise<Verdict | undefined> {
    const isLater = (other: OutboxWrite) =>
      other.user === write.user &&
      other.formerUser === write.formerUser &&
      other.state !== 'refused' &&
      inOrder(write, other) < 0 &&
      shareDocuments(write, other);
    let next: OutboxWrite | undefined;
    const isFault = (verdict: Verdict | undefined) => verdict?.kind === 'deferred' && verdict.deferral === 'fault';
    const verdict = await post(undefined, (verdict) => {
      if (isFault(verdict)) [next] = [...this.#store.writes.values()].filter(isLater).sort(inOrder);
      return next !== undefined;
    });
    if (verdict?.kind === 'accepted') this.#report = this.#options.reports.waiting();
    if (next === undefined || !isFault(verdict)) return verdict;
    const join = ([earlier, later]: readonly OutboxWrite[]): WriteChanges => {
      const isSafe = earlier?.lease?.tab === this.#outbox.tab && later?.state === 'queued';
      if (!isSafe || !this.#isOwn(earlier) || !this.#isOwn(later)) return new Map();
      return new Map([
        [earlier.key, undefined],
        [later.key, joined(earlier, later)],
      ]);
    };
    // If the storage kept both writes, a later page would send the first again.
    return (await this.#store.update([write.key, next.key], join, { mustStore: true })).size > 0 ? undefined : verdict;
  }

  readonly #isOwn = (write: OutboxWrite | undefined): write is RowWrite<Row> => write?.source === this.name;

  readonly #isPresent = (write: OutboxWrite | undefined): write is RowWrite<Row> =>
    this.#isOwn(write) && !this.#isWithheld(write) && (write.user === this.#user || this.#isHandedBack(write));

  /** Whether another user has signed in since a write was made without a token. */
  #isWithheld({ formerUser }: OutboxWrite): boolean {
    return formerUser !== undefined && formerUser !== this.lastUser;
  }

  /** Whether the present user may have made a write that was refused without a token. */
  #isHandedBack({ state, user, formerUser }: OutboxWrite): boolean {
    return state === 'refused' && (user === null || formerUser === this.#user);
  }

  #subscribe(): void {
    this.#unsubscribe ??= this.#store.subscribe((changes, isCleared) => this.#changed(changes, isCleared));
  }

  #changed(changes: WriteChanges, isCleared: boolean): void {
    const own = [...changes.values()].filter(this.#isOwn);
    for (const write of own) this.#note(write);
    this.#storedStatus.update(changes, this.#isPresent);
    const { connection } = this.#options;
    for (const [key, write] of changes) {
      if (write !== undefined) continue;
      this.#foreign.delete(key);
      this.#end(key, async () => {
        if (isCleared)
          throw new RequestError(finalErrors('STORAGE_FAILED', 'clearStored has deleted this unsent write'));
        const { token } = this.#outbox;
        if (token !== undefined) await connection.shown(token);
      });
    }
    if (this.#state === 'showing') {
      const added = own.filter(({ key, state }) => state !== 'refused' && !this.#followed.has(key));
      for (const { key } of added) this.#foreign.add(key);
      if (added.length > 0) this.#options.arrived(this.#shownOf(added));
    }
    if (this.#state !== 'stopped' || this.#followed.size > 0) return;
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }

  #note(write: RowWrite<Row>): void {
    const { key, ids, state, deferral, errors, request, contains = [] } = write;
    const client = request.causality?.client;
    if (client !== undefined) for (const id of ids) this.#clients.set(id, client);
    for (const part of contains) {
      const followed = this.#followed.get(part);
      if (followed) followed.joinedInto = this.#follow(write);
      this.#end(part, () => this.#follow(write).sent);
    }
    if (errors === undefined || state === 'sent') return;
    const error = new RequestError(errors);
    if (state === 'refused') void this.#handOver(write, error);
    else if (this.#isPresent(write) && this.#state !== 'stopped') this.#report(error, Number.POSITIVE_INFINITY);
    if (state === 'refused' || (deferral === 'anonymous' && write.user === null))
      this.#end(key, () => Promise.reject(error));
  }

  /** Calls `onRefused` in one tab: that of the write, if it is still open. */
  async #handOver(write: RowWrite<Row>, error: RequestError): Promise<void> {
    const { key, request, contains, isReported } = write;
    const given = this.#given.get(key);
    if (isReported || this.#isWithheld(write)) return;
    if (given === undefined && (this.#state === 'stopped' || !this.#isPresent(write))) return;
    const report = () => this.#options.reports.refused(refusedRowsOf((!contains && given) || request.body.rows), error);
    if (given !== undefined) report();
    else if (this.#foreign.has(key)) await new Promise((resolve) => setTimeout(resolve, reportDelay));
    const marked = await this.#store.update([key], ([stored]) =>
      this.#isOwn(stored) && !stored.isReported ? new Map([[key, { ...stored, isReported: true }]]) : new Map(),
    );
    if (given === undefined && marked.size > 0) report();
  }

  #shownOf(writes: readonly OutboxWrite[]): readonly Unsent<Row>[] {
    const isShown = ({ state, deferral, user }: OutboxWrite) =>
      state !== 'refused' && (deferral !== 'anonymous' || user);
    return writes
      .filter(this.#isPresent)
      .filter(isShown)
      .sort(inOrder)
      .map((write) => this.#follow(write));
  }

  #follow({ key, request, basis, where, state }: RowWrite<Row>): Unsent<Row> {
    const known = this.#followed.get(key);
    if (known !== undefined) return known;
    let end: Followed<Row>['end'] = () => {};
    const sent = new Promise<void>((resolve) => {
      end = resolve;
    });
    // The app has been told of a refusal, also if nobody waits for this write.
    sent.catch(ignore);
    // A row that was inserted under another filter may not match this one. Its edits find no row to change.
    const fits = this.#where === undefined || where === undefined || where === this.#where;
    const rows = state === 'refused' ? [] : request.body.rows.filter((row) => fits || row.assumedMasterState);
    const isDeferred = () =>
      followed.joinedInto?.isDeferred() ??
      (this.#store.writes.has(key) && this.#followed.has(key) && this.#outbox.isResting(this.#user));
    const followed: Followed<Row> = { write: { key, rows, basis }, sent, end, isDeferred };
    this.#followed.set(key, followed);
    return followed;
  }

  #end(key: string, outcome: () => Promise<void>): void {
    const followed = this.#followed.get(key);
    this.#followed.delete(key);
    this.#given.delete(key);
    followed?.end(outcome());
  }
}

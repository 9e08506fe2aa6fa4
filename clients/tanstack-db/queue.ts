/**
 * The writes of one user on their way to the server, one after the other. A write that was sent but not answered is
 * sent again with the same key.
 *
 * W5. Only the server's final verdict on the write itself, given to its user, takes it out unsent, and the app is then
 * handed the write.
 *
 * A write at which the server fails, or whose refusal is not final, steps aside, and is tried again. The next write to
 * one of its documents takes it along in one transaction, as it may mend it.
 */
import { type Connection, newKey } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { Lane } from '../connection/lane.ts';
import { pause } from '../connection/pause.ts';
import { PostponedError } from '../connection/pushes.ts';
import { RefusedWrites } from '../connection/refused-writes.ts';
import { isDenial, isFaultOfRows, isUndecided, OvertakingError, RequestError } from '../connection/request-error.ts';
import { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { Postponed } from './postponed.ts';
import type { Reports } from './reports.ts';
import type { StoredWrite, StoredWrites } from './stored-writes.ts';
import { type Identified, idsOf, joined, refusedRows, sendableRow, type Write } from './write.ts';

export interface QueueOptions<Row extends Identified> {
  readonly connection: Connection;
  readonly collection: string;
  readonly counters: readonly string[] | undefined;
  /** The name of the storage; undefined if nothing is stored. */
  readonly place: string | undefined;
  readonly storage: Promise<StoredWrites<Row> | undefined>;
  readonly reports: Reports<Row>;
  steppedAside(): void;
}

export interface Surroundings {
  isRunning(): boolean;
  /** Resolves while the collection runs, with the signal of its cleanup. */
  running(): Promise<AbortSignal>;
  /** The number of writes has changed. */
  counted(): void;
  /** The write stays stored, for a page that knows its user. */
  left(key: string): void;
}

/** A write that this page sends. */
export interface Unsent<Row> {
  readonly write: Write<Row>;
  /** Resolves once the server has the write, and live queries show it. Rejects with a RequestError if it is refused. */
  readonly sent: Promise<void>;
  /** Resolves once the browser has stored it, or cannot. */
  readonly stored: Promise<unknown>;
  /** Whether it has stepped aside, so that its answer may be long in coming. */
  isAside(): boolean;
}

interface Entry<Row> {
  /** With the rows of the writes that it has taken along. */
  write: Write<Row>;
  stored: StoredWrite<Row> | undefined;
  hasSteppedAside: boolean;
  /** The answer to the write that has taken it along. */
  heir: Promise<string | undefined> | undefined;
  /** Ends its pause. */
  readonly taken: AbortController;
  readonly report: Waiting;
}

/** After how many attempts a write at which the server fails steps aside. */
const attemptsInFront = 3;

/** Writes in the first format are older than all others, and each may be older than the next. */
const longAgo = { first: 0, last: 1 };

/** Ends the attempts at a write that another tab has sent meanwhile. */
const sentElsewhere = new Error('another tab has sent the write');

export class Queue<Row extends Identified> {
  /** Undefined until the collection has its first user. */
  user: User | undefined;
  readonly lane: Lane;
  /** Has why the writes wait, and those that were refused. */
  readonly status = new Status<Row>();
  readonly refused: RefusedWrites<Row>;
  readonly unsent = new Map<string, Unsent<Row>>();
  readonly #options: QueueOptions<Row>;
  readonly #around: Surroundings;
  /** Resolves once the next write may be sent. */
  #turn: Promise<unknown> = Promise.resolve();
  readonly #aside = new Set<Entry<Row>>();
  readonly #postponed = new Postponed();
  readonly #errors = new Map<string, RequestError>();
  /** Of the writes that are not stored: no other page continues them. */
  readonly #client = newKey();

  constructor(user: User | undefined, options: QueueOptions<Row>, around: Surroundings) {
    const { collection, storage } = options;
    this.user = user;
    this.#options = options;
    this.#around = around;
    this.lane = new Lane({ ...options, user: () => this.user, isRunning: around.isRunning });
    const forget = async (id: string) => await (await storage)?.dismiss(id);
    this.refused = new RefusedWrites({ collection, status: this.status, forget });
  }

  add(write: Write<Row>, stored: Promise<StoredWrite<Row> | undefined>): Unsent<Row> {
    const { key } = write;
    this.lane.add(key, write.made ?? longAgo);
    const tell = this.#options.reports.waiting();
    const report: Waiting = (error, attempt) => {
      this.#explain(key, error);
      tell(error, attempt);
    };
    const taken = new AbortController();
    const entry: Entry<Row> = { write, stored: undefined, hasSteppedAside: false, heir: undefined, taken, report };
    const attempts = async () => {
      for (let round = attemptsInFront; entry.heir === undefined; round += 1) {
        const attempted = this.#turn.then(async () => {
          entry.stored ??= await stored;
          return entry.heir === undefined ? await this.#attempt(entry, round, answer) : undefined;
        });
        this.#turn = attempted.catch(() => undefined);
        const answered = await attempted;
        if (answered !== undefined) return answered.token;
        await (this.#postponed.turnOf(key) ?? pause(round, taken.signal));
      }
      this.#explain(key, undefined);
      return await entry.heir;
    };
    const answer: Promise<string | undefined> = attempts().finally(() => {
      this.unsent.delete(key);
      this.#explain(key, undefined);
      this.#around.counted();
    });
    const sent = answer.then(async (token) => {
      if (token !== undefined) await this.#options.connection.shown(token);
    });
    // The app has been told of a refusal, also if nobody waits for this write.
    sent.catch(() => undefined);
    const isAside = () => entry.hasSteppedAside && this.unsent.has(key) && !this.#postponed.isMoving(key);
    const unsent = { write, sent, stored, isAside };
    this.unsent.set(key, unsent);
    return unsent;
  }

  /** Hands a write to the app, and keeps it until the app dismisses it. */
  async refuse(write: Write<Row>, stored: StoredWrite<Row> | undefined, error: RequestError): Promise<void> {
    const { storage, reports } = this.#options;
    const rows = refusedRows(write.rows);
    const refusal = {
      id: write.key,
      rows,
      errors: error.errors,
      user: this.user ?? null,
      madeAt: write.made?.last ?? 0,
    };
    reports.refused(rows, error);
    // If the disk is full, the write stays, and the next page has it refused again.
    const isNew = await (await storage)?.refuse(stored, refusal).catch(() => undefined);
    if (isNew !== false) this.refused.add(refusal, isNew === true);
  }

  /** @returns undefined if the write has stepped aside @throws {RequestError} it is refused */
  async #attempt(entry: Entry<Row>, round: number, answer: Promise<string | undefined>) {
    const { key } = entry.write;
    try {
      this.#aside.delete(entry);
      const token = await this.#deliver(entry, answer);
      this.#end(key);
      return { token };
    } catch (error) {
      if (error instanceof PostponedError) this.#postponed.add(key, idsOf(entry.write), error);
      else if (error instanceof RequestError && isUndecided(error)) {
        if (error instanceof OvertakingError) entry.report(error, round);
        this.#postponed.remove(key);
        this.#aside.add(entry);
      } else {
        this.#end(key);
        if (error !== sentElsewhere) throw error;
        const refusal = await (await this.#options.storage)?.refusal(key);
        if (refusal !== undefined) throw new RequestError(refusal.errors);
        return { token: undefined };
      }
      this.lane.setAside(key, error);
      entry.hasSteppedAside = true;
      this.#options.steppedAside();
      return undefined;
    }
  }

  #end(key: string): void {
    this.#postponed.remove(key);
    this.lane.remove([key]);
  }

  /** @returns the causality token of the write @throws {RequestError} */
  async #deliver(entry: Entry<Row>, answer: Promise<string | undefined>): Promise<string | undefined> {
    const { connection } = this.#options;
    const storage = await this.#options.storage;
    if (entry.stored !== undefined) {
      const { stored } = entry;
      await this.#around.running();
      const found = await storage?.withClient(stored).catch(() => stored);
      if (found === undefined) throw sentElsewhere;
      // Another tab may have let it take others along. With a full disk, this tab may know more than the storage.
      const hasMore = (found.made?.first ?? 0) < (entry.write.made?.first ?? 0);
      entry.write = hasMore ? found : { ...found, ...entry.write };
    }
    await this.#takeAlong(entry, answer);
    const obstacle = this.#postponed.obstacle(entry.write.key, idsOf(entry.write));
    if (obstacle !== undefined) throw obstacle;
    for (const { write, stored } = entry; ; ) {
      const signal = stored && (await this.#around.running());
      const { user } = this;
      try {
        const token = await this.#push(entry, storage, signal);
        // Once the server has it, a tab that opens now must not count it again. If it stays, its key guards it.
        if (stored !== undefined) await storage?.remove(stored, token).catch(() => undefined);
        return token;
      } catch (error) {
        if (signal?.aborted) continue;
        if (!(error instanceof RequestError) || error instanceof PostponedError || isUndecided(error)) throw error;
        // It was stored without a user, and sent without a token: the verdict may not be one for the user who made it.
        const isInDoubt = write.user === undefined && user === undefined && connection.hasUsers && isDenial(error);
        if (isInDoubt && this.user !== undefined) continue;
        if (isInDoubt) this.#around.left(write.key);
        else await this.refuse(write, stored, error);
        throw error;
      }
    }
  }

  /** Puts the writes that stand aside, and concern one of its documents, in front of the rows of a write. */
  async #takeAlong(entry: Entry<Row>, answer: Promise<string | undefined>): Promise<void> {
    const ids = new Set(idsOf(entry.write));
    const formers = [...this.#aside].filter(({ write }) => idsOf(write).some((id) => ids.has(id)));
    if (formers.length === 0) return;
    const writes = formers.map(({ write }) => write);
    const keys = writes.map(({ key }) => key);
    entry.write = { ...joined(writes, entry.write), made: this.lane.join(entry.write.key, keys) };
    for (const former of formers) {
      this.#aside.delete(former);
      former.heir = answer;
      former.taken.abort();
    }
    const contained = formers.flatMap(({ stored }) => stored ?? []);
    const place = entry.stored ?? contained[0];
    if (place === undefined) return;
    entry.stored = { ...entry.write, id: place.id, user: this.user ?? null };
    await (await this.#options.storage)?.replace(contained, entry.stored).catch(() => undefined);
  }

  async #push(entry: Entry<Row>, storage: StoredWrites<Row> | undefined, signal: AbortSignal | undefined) {
    const { write, stored, hasSteppedAside, report } = entry;
    const { key, basis, made, client = this.#client } = write;
    const waiting: Waiting = (error, attempt) => {
      report(error, attempt);
      if (isFaultOfRows(error) && (hasSteppedAside || attempt + 1 >= attemptsInFront)) throw error;
    };
    const failed = (error: unknown) => {
      if (!(error instanceof RequestError)) this.#explain(key, undefined);
    };
    const store = async (stamp: string) => {
      const since = stored === undefined ? stamp : await storage?.stamp(stored, stamp).catch(() => stamp);
      if (since === undefined) throw sentElsewhere;
      entry.write = { ...entry.write, since };
      return since;
    };
    const body = { rows: write.rows.map(sendableRow), counters: this.#options.counters };
    // A replica that lacks the write before this one would list the two as a conflict.
    const token = await storage?.answered().catch(() => undefined);
    return await this.lane.push(key, body, {
      token,
      idempotencyKey: key,
      causality: { basedOn: basis?.token, writtenAt: made?.last ?? 0, client },
      stamping: { since: write.since, store },
      mayPostpone: true,
      user: this.user,
      signal,
      waiting,
      failed,
    });
  }

  /** @param error why a write waits; undefined if it does not, or for the network */
  #explain(key: string, error: RequestError | undefined): void {
    const known = this.#errors.get(key);
    if (known?.message === error?.message) return;
    if (error === undefined) this.#errors.delete(key);
    else this.#errors.set(key, error);
    const [first] = this.#errors.values();
    this.status.set({ error: first });
  }
}

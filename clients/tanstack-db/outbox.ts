/**
 * The writes of an app on their way to the server, one after the other. They are stored until then, so they survive a
 * reload, and a write that was sent but not answered is sent again with the same key.
 *
 * W5. A write belongs to the user who made it, and waits while that user is away. Only the server's final verdict on
 * the write itself, given to that user, takes it out unsent, and the app is then handed the write.
 *
 * A write at which the server fails, or whose refusal is not final, steps aside, and is tried again. The next write to
 * one of its documents takes it along in one transaction, as it may mend it.
 */
import { type Connection, newKey } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { Lane } from '../connection/lane.ts';
import { pause } from '../connection/pause.ts';
import { isDenial, isFaultOfRows, isUndecided, OvertakingError, RequestError } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import type { Reports } from './reports.ts';
import type { StoredWrite, StoredWrites } from './stored-writes.ts';
import { type ChangedRow, type Identified, joined, sendableRow, type Write } from './write.ts';

export interface OutboxOptions<Row extends Identified> {
  readonly connection: Connection;
  readonly collection: string;
  readonly counters: readonly string[] | undefined;
  /** The name of the copy; undefined if nothing is stored. */
  readonly place: string | undefined;
  readonly copy: Promise<StoredWrites<Row> | undefined>;
  readonly reports: Reports<Row>;
  steppedAside(): void;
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

/** The writes of one user, in their order. */
interface Queue<Row> {
  /** Undefined until the collection has its first user. */
  user: User | undefined;
  readonly unsent: Map<string, Unsent<Row>>;
  /** Resolves once the next write may be sent. */
  turn: Promise<unknown>;
  readonly aside: Set<Entry<Row>>;
  readonly lane: Lane;
}

/** After how many attempts a write at which the server fails steps aside. */
const attemptsInFront = 3;

/** Writes in the first format are older than all others, and each may be older than the next. */
const longAgo = { first: 0, last: 1 };

export class Outbox<Row extends Identified> {
  readonly #options: OutboxOptions<Row>;
  readonly #queues = new Map<User | undefined, Queue<Row>>();
  /** The keys of writes that this page has sent, or will send. */
  readonly #known = new Set<string>();
  /** Resolves while the collection runs, with the signal of its cleanup. */
  #running: Promise<AbortSignal>;
  #started: (ended: AbortSignal) => void = () => {};
  #isRunning = false;

  constructor(options: OutboxOptions<Row>) {
    this.#options = options;
    this.#running = this.#nextStart();
  }

  /** Stored writes are sent until the signal ends. The others go on, as they would be lost. */
  run(ended: AbortSignal): void {
    const setRunning = (isRunning: boolean) => {
      this.#isRunning = isRunning;
      for (const { lane } of this.#queues.values()) lane.publish();
    };
    this.#started(ended);
    setRunning(true);
    ended.addEventListener('abort', () => {
      this.#running = this.#nextStart();
      setRunning(false);
    });
  }

  /** @throws {RequestError} JSON cannot hold one of the values */
  add(rows: readonly ChangedRow<Row>[], time: number, user: User | undefined): Unsent<Row> {
    const write = { key: newKey(), rows: this.#sendable(rows), user: user ?? null, made: { first: time, last: time } };
    // If the disk is full, the write is sent all the same.
    const stored = this.#options.copy.then((copy) => copy?.add(write)).catch(() => undefined);
    return this.#enqueue(write, stored, user);
  }

  /** The first user of a collection gets the writes that were made before. */
  adopt(user: User): void {
    const queue = this.#queues.get(undefined);
    if (queue === undefined || this.#queues.has(user)) return;
    queue.user = user;
    this.#queues.delete(undefined);
    this.#queues.set(user, queue);
    queue.lane.publish();
  }

  /**
   * Sends the writes of a user that are left of an earlier page, or of a tab that was closed.
   * @param user undefined if the collection has had none
   * @param isSignedIn whether this user takes the stored writes that have none
   * @returns all writes of this user that the server does not have
   */
  async resume(user: User | undefined, isSignedIn: boolean): Promise<readonly Unsent<Row>[]> {
    const copy = await this.#options.copy;
    if (user !== undefined && isSignedIn) await copy?.adopt(user).catch(() => undefined);
    for (const write of (await copy?.all()) ?? []) {
      const isOwn = (write.user ?? (isSignedIn ? user : undefined)) === user;
      if (isOwn && !this.#known.has(write.key)) this.#enqueue(write, Promise.resolve(write), user);
    }
    const queue = this.#queues.get(user) ?? this.#emptyQueue(user);
    queue.lane.takeOver();
    return [...queue.unsent.values()];
  }

  #emptyQueue(user: User | undefined): Queue<Row> {
    const lane = new Lane({ ...this.#options, user: () => queue.user, isRunning: () => this.#isRunning });
    const queue: Queue<Row> = { user, unsent: new Map(), turn: Promise.resolve(), aside: new Set(), lane };
    return queue;
  }

  #nextStart(): Promise<AbortSignal> {
    return new Promise((resolve) => {
      this.#started = resolve;
    });
  }

  #sendable(rows: readonly ChangedRow<Row>[]): readonly ChangedRow<Row>[] {
    try {
      return rows.map(sendableRow);
    } catch (error) {
      if (error instanceof RequestError) this.#options.reports.refused(rows, error);
      throw error;
    }
  }

  #enqueue(write: Write<Row>, stored: Promise<StoredWrite<Row> | undefined>, user: User | undefined): Unsent<Row> {
    const queue = this.#queues.get(user) ?? this.#emptyQueue(user);
    this.#queues.set(user, queue);
    this.#known.add(write.key);
    queue.lane.add(write.key, write.made ?? longAgo);
    const report = this.#options.reports.waiting();
    const taken = new AbortController();
    const entry: Entry<Row> = { write, stored: undefined, hasSteppedAside: false, heir: undefined, taken, report };
    const attempt = async (round: number) => {
      entry.stored ??= await stored;
      if (entry.heir !== undefined) return undefined;
      queue.aside.delete(entry);
      await this.#takeAlong(entry, queue, answer);
      try {
        const token = await this.#deliver(entry, queue);
        queue.lane.remove([write.key]);
        return { token };
      } catch (error) {
        if (!(error instanceof RequestError && isUndecided(error))) {
          queue.lane.remove([write.key]);
          throw error;
        }
        if (error instanceof OvertakingError) report(error, round);
        queue.lane.setAside(write.key, error);
        queue.aside.add(entry);
        entry.hasSteppedAside = true;
        this.#options.steppedAside();
        return undefined;
      }
    };
    const attempts = async () => {
      for (let round = attemptsInFront; entry.heir === undefined; round += 1) {
        const attempted = queue.turn.then(() => attempt(round));
        queue.turn = attempted.catch(() => undefined);
        const answered = await attempted;
        if (answered !== undefined) return answered.token;
        await pause(round, taken.signal);
      }
      return await entry.heir;
    };
    const answer: Promise<string | undefined> = attempts().finally(() => queue.unsent.delete(write.key));
    const sent = answer.then(async (token) => {
      if (token !== undefined) await this.#options.connection.shown(token);
    });
    // The app has been told of a refusal, also if nobody waits for this write.
    sent.catch(() => undefined);
    const unsent = { write, sent, stored, isAside: () => entry.hasSteppedAside && queue.unsent.has(write.key) };
    queue.unsent.set(write.key, unsent);
    return unsent;
  }

  /** Puts the writes that stand aside, and concern one of its documents, in front of the rows of a write. */
  async #takeAlong(entry: Entry<Row>, queue: Queue<Row>, answer: Promise<string | undefined>): Promise<void> {
    const ids = new Set(entry.write.rows.map(({ newDocumentState }) => newDocumentState._id));
    const formers = [...queue.aside].filter(({ write }) => write.rows.some((row) => ids.has(row.newDocumentState._id)));
    if (formers.length === 0) return;
    const { key } = entry.write;
    const keys = formers.map(({ write }) => write.key);
    const rows = joined([...formers, entry].flatMap(({ write }) => write.rows));
    entry.write = { ...entry.write, rows, made: queue.lane.join(key, keys) };
    for (const former of formers) {
      queue.aside.delete(former);
      former.heir = answer;
      former.taken.abort();
    }
    const contained = formers.flatMap(({ stored }) => stored ?? []);
    const place = entry.stored ?? contained[0];
    if (place === undefined) return;
    entry.stored = { ...entry.write, id: place.id, user: queue.user ?? null };
    await (await this.#options.copy)?.replace(contained, entry.stored).catch(() => undefined);
  }

  /** @returns the causality token of the write @throws {RequestError} */
  async #deliver(entry: Entry<Row>, queue: Queue<Row>) {
    const { write, stored } = entry;
    const { connection, copy, reports } = this.#options;
    // Once the server has it, a tab that opens now must not count it again. If it stays, its key guards it.
    const remove = async () => stored && (await copy)?.remove(stored).catch(() => undefined);
    if (entry.hasSteppedAside && stored !== undefined) {
      // Another tab may have sent it, or taken it along.
      if ((await (await copy)?.all())?.every(({ id }) => id !== stored.id)) return undefined;
    }
    for (;;) {
      const signal = stored && (await this.#running);
      const { user } = queue;
      try {
        const token = await this.#push(entry, queue, signal);
        await remove();
        return token;
      } catch (error) {
        if (signal?.aborted) continue;
        if (!(error instanceof RequestError) || isUndecided(error)) throw error;
        // It was stored without a user, and sent without a token: the verdict may not be one for the user who made it.
        const isInDoubt = write.user === undefined && user === undefined && connection.hasUsers && isDenial(error);
        if (isInDoubt && queue.user !== undefined) continue;
        if (isInDoubt) this.#known.delete(write.key);
        else {
          reports.refused(write.rows, error);
          await remove();
        }
        throw error;
      }
    }
  }

  #push({ write, hasSteppedAside, report }: Entry<Row>, { lane, user }: Queue<Row>, signal: AbortSignal | undefined) {
    const waiting: Waiting = (error, attempt) => {
      report(error, attempt);
      if (isFaultOfRows(error) && (hasSteppedAside || attempt + 1 >= attemptsInFront)) throw error;
    };
    const body = { rows: write.rows.map(sendableRow), counters: this.#options.counters };
    return lane.push(write.key, body, { idempotencyKey: write.key, user, signal, waiting });
  }
}

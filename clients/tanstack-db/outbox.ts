/**
 * The writes of an app on their way to the server, one after the other. They are stored until then, so they survive a reload, and
 * a write that was sent but not answered is sent again with the same key.
 *
 * A write belongs to the user who made it, and waits while that user is away. Only the server's final verdict on the write itself,
 * given to that user, takes it out unsent, and the app is then handed the write.
 */
import { type Connection, newKey } from '../connection/connection.ts';
import { isDenial, isServerFault, RequestError } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import type { Reports } from './reports.ts';
import type { StoredCopy, StoredWrite } from './stored-copy.ts';
import { type ChangedRow, type Identified, sendableRow, type Write } from './write.ts';

export interface OutboxOptions<Row extends Identified> {
  readonly connection: Connection;
  readonly collection: string;
  readonly counters: readonly string[] | undefined;
  readonly copy: Promise<StoredCopy<Row> | undefined>;
  readonly reports: Reports<Row>;
}

/** A write that this page sends. */
export interface Unsent<Row> {
  readonly write: Write<Row>;
  /** Resolves once the server has the write, and live queries show it. Rejects with a RequestError if it is refused. */
  readonly sent: Promise<void>;
}

/** The writes of one user, in their order. */
interface Queue<Row> {
  /** Undefined until the collection has its first user. */
  user: User | undefined;
  readonly unsent: Map<string, Unsent<Row>>;
  /** Resolves once the next write may be sent. */
  turn: Promise<void>;
  /** By id of a document, the last write to it that lets others pass. */
  readonly passed: Map<string, Promise<unknown>>;
  /** The causality token of the newest answer. Later writes may build on earlier ones, whichever replica gets them. */
  newest: string | undefined;
}

/** After how many attempts a write at which the server fails lets the writes to other documents pass. */
const attemptsInFront = 3;

export class Outbox<Row extends Identified> {
  readonly #options: OutboxOptions<Row>;
  readonly #queues = new Map<User | undefined, Queue<Row>>();
  /** The keys of writes that this page has sent, or will send. */
  readonly #known = new Set<string>();
  /** Resolves while the collection runs, with the signal of its cleanup. */
  #running: Promise<AbortSignal>;
  #started: (ended: AbortSignal) => void = () => {};

  constructor(options: OutboxOptions<Row>) {
    this.#options = options;
    this.#running = this.#nextStart();
  }

  /** Stored writes are sent until the signal ends. The others go on, as they would be lost. */
  run(ended: AbortSignal): void {
    this.#started(ended);
    ended.addEventListener('abort', () => {
      this.#running = this.#nextStart();
    });
  }

  /** @throws {RequestError} JSON cannot hold one of the values */
  add(rows: readonly ChangedRow<Row>[], user: User | undefined): Unsent<Row> {
    const write = { key: newKey(), rows: this.#sendable(rows), user: user ?? null };
    // If the disk is full, the write is sent all the same.
    const stored = this.#options.copy.then((copy) => copy?.addWrite(write)).catch(() => undefined);
    return this.#enqueue(write, stored, user);
  }

  /** The first user of a collection gets the writes that were made before. */
  adopt(user: User): void {
    const queue = this.#queues.get(undefined);
    if (queue === undefined || this.#queues.has(user)) return;
    queue.user = user;
    this.#queues.delete(undefined);
    this.#queues.set(user, queue);
  }

  /**
   * Sends the writes of a user that are left of an earlier page, or of a tab that was closed.
   * @param user undefined if the collection has had none
   * @param isSignedIn whether this user takes the stored writes that have none
   * @returns all writes of this user that the server does not have
   */
  async resume(user: User | undefined, isSignedIn: boolean): Promise<readonly Unsent<Row>[]> {
    const copy = await this.#options.copy;
    if (user !== undefined && isSignedIn) await copy?.adoptWrites(user).catch(() => undefined);
    for (const write of (await copy?.writes()) ?? []) {
      const isOwn = (write.user ?? (isSignedIn ? user : undefined)) === user;
      if (isOwn && !this.#known.has(write.key)) this.#enqueue(write, Promise.resolve(write), user);
    }
    return [...(this.#queues.get(user)?.unsent.values() ?? [])];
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
    const queue = this.#queues.get(user) ?? emptyQueue<Row>(user);
    this.#queues.set(user, queue);
    this.#known.add(write.key);
    const ids = write.rows.map(({ newDocumentState }) => newDocumentState._id);
    const { turn } = queue;
    let next = () => {};
    queue.turn = new Promise((resolve) => {
      next = resolve;
    });
    let hasLetPass = false;
    const letPass = () => {
      if (!hasLetPass) for (const id of ids) queue.passed.set(id, ended);
      hasLetPass = true;
      next();
    };
    const answer = turn.then(async () => {
      const formers = ids.flatMap((id) => queue.passed.get(id) ?? []);
      if (formers.length > 0) letPass();
      await Promise.all(formers);
      return await this.#deliver(write, await stored, queue, letPass);
    });
    const ended: Promise<unknown> = Promise.allSettled([answer]).then(() => {
      for (const id of ids) if (queue.passed.get(id) === ended) queue.passed.delete(id);
      queue.unsent.delete(write.key);
      next();
    });
    const sent = answer.then(async (token) => {
      if (token !== undefined) await this.#options.connection.shown(token);
    });
    // The app has been told of a refusal, also if nobody waits for this write.
    sent.catch(() => undefined);
    queue.unsent.set(write.key, { write, sent });
    return { write, sent };
  }

  /** @returns the causality token of the write @throws {RequestError} */
  async #deliver(write: Write<Row>, stored: StoredWrite<Row> | undefined, queue: Queue<Row>, letPass: () => void) {
    const { connection, copy, reports } = this.#options;
    // Once the server has it, a tab that opens now must not count it again. If it stays, its key guards it.
    const remove = async () => stored && (await copy)?.removeWrite(stored).catch(() => undefined);
    for (;;) {
      const signal = stored && (await this.#running);
      const { user } = queue;
      try {
        const token = await this.#push(write, queue, signal, letPass);
        queue.newest = token ?? queue.newest;
        await remove();
        return token;
      } catch (error) {
        if (signal?.aborted) continue;
        if (!(error instanceof RequestError)) throw error;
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

  async #push({ key, rows }: Write<Row>, queue: Queue<Row>, signal: AbortSignal | undefined, letPass: () => void) {
    const { connection, collection, counters, reports } = this.#options;
    const report = reports.waiting();
    try {
      const { token } = await connection.post(
        `api/v1/replication/${encodeURIComponent(collection)}/push`,
        { rows: rows.map(sendableRow), counters },
        {
          idempotencyKey: key,
          token: queue.newest,
          user: queue.user,
          signal,
          member: 'conflicts',
          waiting(error, attempt) {
            report(error, attempt);
            if (isServerFault(error) && attempt + 1 >= attemptsInFront) letPass();
          },
        },
      );
      return token;
    } catch (error) {
      // Nothing else has this key, so the write counted. A newer app or server only puts it in other words.
      if (error instanceof RequestError && error.code === 'IDEMPOTENCY_MISMATCH') return undefined;
      throw error;
    }
  }
}

const emptyQueue = <Row>(user: User | undefined): Queue<Row> => ({
  user,
  unsent: new Map(),
  turn: Promise.resolve(),
  passed: new Map(),
  newest: undefined,
});

/**
 * Sends the writes of this replica to the log, or to the journal if the replica is cut off. One append is under way at
 * a time; the next one takes everything that was written meanwhile.
 *
 * Invariants: transactions are sent in the order in which they were made. The outbox never refuses a transaction that
 * may be in the log. Each answered transaction is in the log or in the journal.
 */
import { LogReplacedError, LogUnavailableError, StoreUnavailableError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Head, Origin } from '../../crdt/version.ts';
import { Backoff, type Timers } from '../../environment/timers.ts';
import { atOnce, type Turns } from '../../environment/turns.ts';
import type { WriteObserver } from '../../environment/write-observer.ts';
import { isConditional, type StagedTransaction } from '../../history/staged.ts';
import { batchOf, offeredIn } from '../../log/batch.ts';
import type { Journal } from '../../log/journal.ts';
import type { Batch, Log } from '../../log/log.ts';
import type { LogPlace, Shown } from '../../state/roles.ts';
import type { Follower } from '../follower.ts';
import type { Link, LinkKind, LinkWatcher } from '../link.ts';
import type { SiteFormat } from '../site-format.ts';
import type { Unsent } from './unsent.ts';
import { isAnswered, type Waiting } from './waiting.ts';

export interface OutboxOptions {
  readonly log: Log;
  readonly journal: Journal | undefined;
  readonly logger: Logger;
  readonly timers: Timers;
  readonly turns: Turns;
  /** The secret by which the log recognises this process as the owner of its origin. */
  readonly secret: string;
  /** The pause between two tries to reach the site: it doubles from the first number up to the second. */
  readonly retryMilliseconds: readonly [number, number];
  /** How long a transaction waits until the log has everything that it saw. */
  readonly contextMilliseconds: number;
  readonly format: Pick<SiteFormat, 'written' | 'ensure'>;
  readonly link: Link;
  readonly unsent: Unsent;
  /** The staged and the shown state, and this replica's place in the log. */
  readonly state: LogPlace & Shown;
  /** Applies the entries in an append's answer. */
  readonly follower: Pick<Follower, 'offer' | 'catchUp' | 'isLarge'>;
  /** Writes to the table what journaled transactions saw. */
  readonly tableWriter: { flush(): Promise<void> };
  readonly writeObserver?: WriteObserver | undefined;
}

export class Outbox implements LinkWatcher {
  readonly #options: OutboxOptions;
  readonly #unsent: Unsent;
  readonly #link: Link;
  #working: Promise<void> | undefined;
  #lastAnswer: Promise<string> | undefined;
  #retry: Disposable | undefined;
  readonly #backoff: Backoff;
  /** The head up to which the journal knows the log's history, while it holds a transaction. */
  #knownUpTo: Head | undefined;
  #problem: string | undefined;
  /** The highest number that was ever pushed. A refused number is not used again. */
  lastNumber = 0;
  appends = 0;

  constructor(options: OutboxOptions) {
    this.#options = options;
    this.#unsent = options.unsent;
    this.#link = options.link;
    this.#backoff = new Backoff(options.retryMilliseconds);
  }

  /** A line for the operator that says why the log or the journal takes no writes; undefined while it does. */
  get problem(): string | undefined {
    return this.#options.log.problem ?? this.#problem;
  }

  /** The last number by origin of the visible transactions in the outbox. */
  get numbers(): ReadonlyMap<Origin, number> {
    return this.#unsent.numbers;
  }

  /** The number of transactions that were refused, or came too late for the log. */
  get withdrawnCount(): number {
    return this.#unsent.refusedCount + this.#unsent.lateCount;
  }

  /** @throws {StoreUnavailableError} the outbox takes no transactions now */
  checkOpen(): void {
    if (this.#link.isClosed) throw new StoreUnavailableError('this replica is stopping');
    if (this.#link.kind !== 'attached' && !this.#usesJournal) throw this.#unavailable();
  }

  /** P48. Follows another history. `lacking` are the applied transactions that it lacks; they go before all others. */
  rebase(lacking: readonly StagedTransaction[], recut: (transaction: StagedTransaction) => StagedTransaction): void {
    this.#unsent.rebase(lacking, recut);
    this.#knownUpTo = undefined;
  }

  /**
   * Takes a staged transaction. Settles with its token once it is durable and visible.
   * @throws {StoreUnavailableError} the transaction was refused
   * @throws {OutcomeUnknownError} the transaction is in the log, or may still get into it
   */
  push(transaction: StagedTransaction): Promise<string> {
    this.lastNumber = transaction.number;
    const answered = new Promise<string>((resolve, reject) => this.#unsent.addPending(transaction, resolve, reject));
    if (!isConditional(transaction)) this.#lastAnswer = answered;
    this.work();
    return answered;
  }

  /**
   * Settles once everything that staging shows now is durable.
   * @returns the token of the last transaction; undefined if none was pending
   */
  async settled(): Promise<string | undefined> {
    return this.#unsent.pendingCount > 0 ? this.#lastAnswer : undefined;
  }

  /** Settles once the outbox can do no more now. */
  async idle(): Promise<void> {
    while (this.#working ?? this.#unsent.removing) await (this.#working ?? this.#unsent.removing);
  }

  /** Begins to append or to journal, unless that is under way. */
  work(): void {
    if (this.#link.isClosed || this.#working) return;
    this.#working = this.#work();
  }

  /** Tries the site at once, because it may be reachable again. */
  reconnect(): void {
    if (this.#link.kind === 'attached' || this.#link.isClosed) return;
    this.#stopRetry();
    this.#tryAgain();
  }

  linkChanged(before: LinkKind, after: LinkKind): void {
    if (after === 'attached') this.#reached();
    if (after === 'attached' || after === 'trying' || after === 'closed') return;
    if (before === 'attached' || before === 'starting') this.#cutOff();
    this.#retryLater();
    this.work();
  }

  /** Takes no more transactions. Settles once each client has its answer. */
  async close(): Promise<void> {
    await this.idle();
    this.#link.dispatch({ kind: 'closed' });
    this.#stopRetry();
    this.#unsent.abandon();
  }

  #unavailable(options?: { readonly retry: 'same' }): StoreUnavailableError {
    return new StoreUnavailableError(this.#link.problem ?? this.problem ?? 'the site cannot be reached', options);
  }

  get #usesJournal(): boolean {
    return this.#options.journal !== undefined && this.#options.log.storage === 'REDIS';
  }

  #hasWork(): boolean {
    switch (this.#link.kind) {
      case 'closed':
        return false;
      case 'attached':
        return !this.#unsent.isEmpty;
      case 'trying':
        return true;
      default:
        return some(this.#unsent.pending(), (waiting) => !isAnswered(waiting));
    }
  }

  async #work(): Promise<void> {
    // Wait for the other transactions of this turn, to send them together.
    await Promise.resolve();
    try {
      if (this.#link.mayAppend) await this.#send();
      else await this.#keep();
    } catch (error) {
      this.#options.logger.error({ err: error }, 'handing on transactions failed');
    }
    this.#working = undefined;
    if (this.#hasWork()) this.work();
  }

  async #send(): Promise<void> {
    const batch = this.#unsent.oldest(logLimits.appendBytes);
    if (batch.length === 0) {
      this.#link.dispatch({ kind: 'appendTaken' });
      return;
    }
    this.#unsent.moveAll(batch, 'sent');
    let wasTaken = false;
    try {
      await this.#append(batch);
      wasTaken = true;
      this.#problem = undefined;
      // At the log's end, what has not come back was not taken. A busy log takes some pages to end: do not wait for it.
      const cameBack = this.#unsent.untilGone(batch);
      if (cameBack) await Promise.race([cameBack, this.#options.follower.catchUp()]);
      this.#backoff.reset();
      this.#unsent.moveAll(batch, 'notTaken');
      const missed = batch.filter((waiting) => this.#unsent.has(waiting));
      if (missed.length > 0) this.#awaitContexts(missed);
      else this.#link.dispatch({ kind: 'appendTaken' });
    } catch (error) {
      const wasRefused = error instanceof LogReplacedError || (error instanceof LogUnavailableError && error.refused);
      // If the append was taken, the refusal came from reading the log afterwards.
      this.#unsent.moveAll(batch, wasRefused && !wasTaken ? 'notTaken' : 'outcomeLost');
      this.#failed(error);
    }
  }

  /** Applies the log's answer before it settles, unless the replica lacks earlier entries. */
  async #append(batch: readonly Waiting[]): Promise<void> {
    const { log, format, state, secret, follower, turns, writeObserver } = this.#options;
    const offers = batch.map(({ transaction: { delta }, context }) => ({ delta, isOverdue: context === 'overdue' }));
    const seen = state.head;
    const deltas = offers.map(({ delta }) => delta);
    const isLarge = follower.isLarge(deltas);
    this.appends += 1;
    const siteFormat = log.format;
    const append = (encoded: Batch) => {
      const ended = writeObserver?.appending(deltas);
      const appended = log.append(encoded, this.#headAfter(seen), secret);
      if (ended)
        appended.then(
          () => ended(true),
          () => ended(false),
        );
      return appended;
    };
    const encodeAndAppend = () => {
      const encoding = batchOf(seen.log, offers, format.written);
      return isLarge ? turns.inBackground(encoding).then(append) : append(atOnce(encoding));
    };
    const send = () => format.ensure(seen.log)?.then(encodeAndAppend) ?? encodeAndAppend();
    const entries = await send().catch((error: unknown) => {
      // The log refused the append because the site's format has changed. Send it again if this version reads it.
      const mayResend = log.format !== siteFormat && log.format <= format.written;
      if (!mayResend || !(error instanceof LogUnavailableError && error.refused)) throw error;
      return send();
    });
    for (const [entry, offered] of offeredIn(entries, offers)) follower.offer(entry, offered);
  }

  /**
   * The head to state for a batch once it is encoded (P6). The log may be trimmed past `seen` while a large batch is
   * encoded, and so again at each try. A later head of the same history vouches for it.
   */
  #headAfter(seen: Head): Head {
    const { state } = this.#options;
    return state.markAt(seen.position) === seen.mark ? state.head : seen;
  }

  /**
   * P41. The log did not take these, because it lacks something that they saw. Tries again until it has that, or they
   * are overdue.
   */
  #awaitContexts(batch: readonly Waiting[]): void {
    for (const waiting of batch) {
      if (waiting.context !== 'assumed') continue;
      waiting.context = 'awaited';
      this.#options.timers.after(this.#options.contextMilliseconds, () => {
        waiting.context = 'overdue';
        const { origin, number } = waiting.transaction;
        if (this.#unsent.has(waiting))
          this.#options.logger.warn({ origin, number }, 'a transaction goes on without what it saw');
      });
    }
    this.#link.dispatch({ kind: 'appendFailed' });
  }

  #failed(error: unknown): void {
    if (error instanceof LogReplacedError) this.#options.logger.warn({ err: error }, 'the log refused an append');
    else if (!(error instanceof LogUnavailableError)) this.#options.logger.error({ err: error }, 'an append failed');
    this.#problem = error instanceof Error ? error.message : String(error);
    this.#link.dispatch({ kind: 'appendFailed' });
  }

  /** Journals pending transactions. Refuses the conditional ones, and all if there is no journal. */
  async #keep(): Promise<void> {
    const { journal, state, tableWriter, log, writeObserver } = this.#options;
    // Only the log can decide a conditional transaction, so it is never journaled (C2).
    this.#unsent.refuse(this.#unavailable({ retry: 'same' }), state, isConditional);
    if (this.#unsent.pendingCount > 0) await tableWriter.flush();
    const pending = [...this.#unsent.pending()].filter(({ transaction }) => !isConditional(transaction));
    if (!journal || !this.#usesJournal) {
      this.#unsent.refuse(this.#unavailable(), state);
      if (log.storage === 'EMBEDDED') this.#link.dispatch({ kind: 'retriedByWrite' });
      return;
    }
    if (pending.length === 0) return;
    const upTo = state.head;
    try {
      await journal.add(
        pending.map(({ transaction }) => transaction),
        state.knownSince(this.#unsent.journaledCount === 0 ? undefined : this.#knownUpTo),
      );
      this.#knownUpTo = upTo;
    } catch (error) {
      this.#options.logger.error({ err: error }, 'the journal takes no more');
      this.#problem = `the journal in DATA_DIR takes no more: ${error instanceof Error ? error.message : String(error)}`;
      // Later pending transactions depend on these, so refuse them, too.
      const reason = error instanceof StoreUnavailableError ? error : new StoreUnavailableError('the journal failed');
      this.#unsent.refuse(reason, state);
      return;
    }
    for (const waiting of pending) {
      writeObserver?.showing(waiting.transaction.delta, 'journal');
      this.#unsent.journal(waiting, state);
      writeObserver?.shown();
    }
  }

  #cutOff(): void {
    this.#problem = this.#options.log.problem ?? this.#problem;
    if (this.#problem !== undefined) this.#options.logger.warn({ problem: this.#problem }, 'the log takes no writes');
  }

  #reached(): void {
    this.#stopRetry();
    // Only a write shows whether the disk of an embedded log works again.
    if (this.#problem === undefined || this.#options.log.storage === 'EMBEDDED') return;
    this.#problem = undefined;
    this.#options.logger.info({}, 'the site takes writes again');
  }

  #retryLater(): void {
    if (this.#retry || this.#link.isClosed) return;
    this.#retry = this.#options.timers.after(this.#backoff.next(), () => {
      this.#retry = undefined;
      this.#tryAgain();
    });
  }

  #stopRetry(): void {
    this.#retry?.[Symbol.dispose]();
    this.#retry = undefined;
  }

  /**
   * P10. Reads the log to its end, and then tries an append. Appends have a connection of their own, which may come
   * back later than the one for reads: the replica stays cut off until both are there.
   */
  #tryAgain(): void {
    this.#options.follower.catchUp().then(
      () => {
        if (this.#options.log.problem === undefined) this.#link.dispatch({ kind: 'logRead' });
        if (this.#link.kind === 'trying') this.work();
        else if (this.#link.kind !== 'attached') this.#retryLater();
      },
      () => this.#retryLater(),
    );
  }
}

function some<Item>(items: Iterable<Item>, holds: (item: Item) => boolean): boolean {
  for (const item of items) if (holds(item)) return true;
  return false;
}

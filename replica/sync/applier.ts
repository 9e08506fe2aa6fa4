/** Applies each entry of the log as a whole, in one turn, and answers the clients whose transactions it holds. */

import type { Logger } from '../../common/logger.ts';
import { type HybridClock, millisecondsOf } from '../crdt/clock.ts';
import type { Delta } from '../crdt/delta.ts';
import type { Origin } from '../crdt/version.ts';
import { atOnce, type Steps } from '../environment/turns.ts';
import type { WriteObserver } from '../environment/write-observer.ts';
import { isConditional, type StagedTransaction } from '../history/staged.ts';
import type { LogEntry } from '../log/log.ts';
import { hasLongTexts } from '../state/indexes/long-texts.ts';
import type { PreparedEntry } from '../state/prefix/prefix.ts';
import type { OwnWrites } from '../state/roles.ts';
import type { ReplicaState } from '../state/state.ts';

export interface ApplierOptions {
  readonly state: ReplicaState;
  readonly own: OwnWrites;
  readonly clock: HybridClock;
  readonly logger: Logger;
  readonly writeObserver?: WriteObserver | undefined;
}

/** The most documents that the server's log names for a late transaction; too-late.ndjson has all of them. */
const maximumLoggedDocuments = 10;

export class Applier {
  readonly #options: ApplierOptions;
  /** The number of transactions. */
  applied = 0;
  clocksAhead = 0;
  lastWriteAtMilliseconds: number | undefined;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /** @param entry the one after the head */
  apply(entry: LogEntry, deltas: readonly Delta[]): void {
    this.show(atOnce(this.#options.state.prefix.prepare(entry, deltas)));
  }

  hasLongTexts(deltas: readonly Delta[]): boolean {
    const { prefix } = this.#options.state;
    return hasLongTexts(
      deltas,
      (collection) => prefix.documents.indexes.shapesOf(collection),
      (collection, id) => prefix.state(collection, id),
    );
  }

  /** Does what can be done before readers see anything of the entry. The result is valid until the head moves. */
  prepare(entry: LogEntry, deltas: readonly Delta[]): Steps<PreparedEntry> {
    return this.#options.state.prefix.prepare(entry, deltas, { isAhead: true });
  }

  show({ entry, transactions }: PreparedEntry): void {
    const { state, own, writeObserver } = this.#options;
    let voided: StagedTransaction[] | undefined;
    for (const transaction of transactions) {
      const { origin, number, time } = transaction.delta;
      const at = { log: entry.log, position: transaction.position, mark: entry.mark };
      this.#takeTime(time, origin);
      const sent = own.get(origin, number);
      // It is not undecided if a lost log has decided it.
      if (transaction.isVoid && sent && isConditional(sent) && !state.undecided.has(sent)) {
        voided ??= [];
        voided.push(sent);
      }
      if (!transaction.isVoid) writeObserver?.showing(transaction.delta, 'log');
      const missing = state.apply(transaction, at, sent);
      writeObserver?.shown();
      own.cameBack(origin, number, state);
      if (missing.length > 0) this.goOnWithout(new Map(missing));
      this.applied += 1;
    }
    state.prefix.advance(entry);
    if (voided) this.reportVoid(voided);
    this.reveal();
  }

  /** Reports the transactions that took effect in a lost log, and are void in the present one (C11). */
  reportVoid(transactions: readonly StagedTransaction[]): void {
    if (transactions.length === 0) return;
    this.#options.own.setAside(transactions);
    this.#report(transactions, 'the log was rolled back, and the conditions of these transactions fail now');
  }

  /** Takes back the transactions shown here that the log has skipped, up to these numbers by origin (P41). */
  goOnWithout(numbers: ReadonlyMap<Origin, number>): void {
    const { state, own } = this.#options;
    const transactions = own.cameTooLate(numbers);
    if (transactions.length === 0) return;
    this.#report(transactions, 'the log has skipped these transactions');
    for (const transaction of transactions) state.drop(transaction);
  }

  #report(transactions: readonly StagedTransaction[], problem: string): void {
    const late = transactions.map(({ origin, number, delta }) => ({
      transaction: `${origin} ${number}`,
      documents: delta.operations.slice(0, maximumLoggedDocuments).map(({ collection, id }) => `${collection} ${id}`),
    }));
    this.#options.logger.error({ late }, `${problem}: they are in too-late.ndjson in the data folder`);
  }

  /** Shows journaled transactions once everything that they saw is here. */
  reveal(): void {
    const { state, own } = this.#options;
    for (const transaction of own.reveal(state.prefix.origins)) state.journal(transaction, false);
  }

  #takeTime(time: number, origin: string): void {
    const milliseconds = millisecondsOf(time);
    if (!this.#options.clock.receive(time)) {
      this.clocksAhead += 1;
      this.#options.logger.warn({ origin, time: milliseconds }, 'a clock is more than a minute ahead of this one');
    }
    const former = this.lastWriteAtMilliseconds ?? 0;
    if (milliseconds >= former || this.#options.clock.isWrong(former)) this.lastWriteAtMilliseconds = milliseconds;
  }
}

/** Streams of whole transactions in the order of the log, from now on or from a token on. */

import { asError } from '../../common/as-error.ts';
import { HistoryUnavailableError, LogReplacedError, TokenUnreachableError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { logLimits } from '../../common/limits/log.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta, DocumentOperations } from '../crdt/delta.ts';
import type { Head, Mark, Position } from '../crdt/version.ts';
import { type Write, writesBetween, writtenPaths } from '../crdt/written-paths.ts';
import { marksErasure } from '../erasure/tombstones.ts';
import { deltasOf, markAtStart } from '../log/entry.ts';
import type { Log, LogEntry } from '../log/log.ts';
import { encodeToken, type Token, tokenMarkDigits } from '../names/causality-token.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import type { LoggedChange, LoggedTransaction, TransactionListener } from '../replica.ts';
import { noNumbers } from '../state/journaled-numbers.ts';
import type { PreparedTransaction } from '../state/prefix/prefix.ts';
import { wasVoid } from '../state/prefix/rulings.ts';
import type { ReplicaState } from '../state/state.ts';
import { isSystemCollection } from '../values/collections.ts';
import { PastStates } from './past-states.ts';

interface Reader {
  readonly listener: TransactionListener;
  /** Transactions that were applied while this reader still reads the log; undefined once it has caught up. */
  behind: LoggedTransaction[] | undefined;
}

export class TransactionFeed {
  readonly #log: Log;
  readonly #state: ReplicaState;
  readonly #past: PastStates;
  readonly #readers = new Set<Reader>();

  constructor(log: Log, state: ReplicaState) {
    this.#log = log;
    this.#state = state;
    this.#past = new PastStates(state);
  }

  /** Takes each transaction of the log, in order, once it is applied. */
  applied({ delta, position, after, isVoid }: PreparedTransaction, at: Head): void {
    if (this.#readers.size === 0 || isVoid) return;
    const changes = this.#changesOf(delta, position, ({ collection, id, operations }, index) => {
      const record = after[index];
      invariant(record !== undefined, 'a prepared transaction has a record for each document that it touches');
      const { before, state } = record;
      const document = this.#state.durable.implied.document(collection, id, state);
      const writes = delta.refresh ? writesBetween(before, state) : operations;
      return { kind: document ? 'UPSERTED' : 'REMOVED', document, operations: writes };
    });
    if (changes.length === 0) return;
    this.#tell(this.#logged(delta, changes, { ...at, position }));
  }

  /** Ends every stream with this error. */
  end(error: Error): void {
    for (const reader of [...this.#readers]) if (this.#readers.delete(reader)) reader.listener.ended(error);
  }

  /** @param after undefined: the stream begins with the next transaction */
  open(after: Token | undefined, listener: TransactionListener): Disposable {
    const reader: Reader = { listener, behind: after ? [] : undefined };
    this.#readers.add(reader);
    if (after) {
      this.#catchUp(reader, after).catch((error: unknown) => {
        if (!this.#readers.delete(reader)) return;
        const unavailable = error instanceof LogReplacedError || error instanceof TokenUnreachableError;
        if (unavailable) listener.ended(new HistoryUnavailableError('the log does not reach back to the token'));
        else listener.ended(asError(error));
      });
    }
    return { [Symbol.dispose]: () => this.#readers.delete(reader) };
  }

  #tell(transaction: LoggedTransaction): void {
    for (const reader of [...this.#readers]) {
      if (!reader.behind) reader.listener.next(transaction);
      else if (reader.behind.length < socketLimits.unreadTransactions) reader.behind.push(transaction);
      else if (this.#readers.delete(reader))
        reader.listener.ended(new HistoryUnavailableError('too much was written while the log was read'));
    }
  }

  async #catchUp(reader: Reader, after: Token): Promise<void> {
    const upTo = this.#state.head;
    if (after.log !== upTo.log || after.progress?.place) throw new TokenUnreachableError();
    this.#checkMark(after, after.position === 0 ? markAtStart(upTo.log) : this.#state.markAt(after.position));
    using view = this.#state.durableViews.open(this.#state.token);
    let position = after.position;
    while (position < upTo.position && this.#readers.has(reader)) {
      const entries = await this.#log.read(upTo.log, position, logLimits.readEntries);
      if (entries.length === 0) throw new LogReplacedError(`nothing follows on position ${position}`);
      for (const entry of entries) {
        if (entry.first > position + 1) throw new LogReplacedError(`nothing follows on position ${position}`);
        if (position === after.position) this.#checkMark(after, entry.first > position ? entry.before : entry.mark);
        this.#tellEntry(reader, entry, position, upTo.position, after, view);
        position = entry.last;
      }
    }
    const behind = reader.behind ?? [];
    reader.behind = undefined;
    for (const transaction of behind) if (this.#readers.has(reader)) reader.listener.next(transaction);
    if (this.#readers.has(reader)) reader.listener.caughtUp?.();
  }

  #tellEntry(
    reader: Reader,
    entry: LogEntry,
    after: Position,
    upTo: Position,
    token: Token,
    documents: DocumentReader,
  ) {
    deltasOf(entry).forEach((delta, index) => {
      const position = entry.first + index;
      if (position <= after || position > upTo || !this.#readers.has(reader)) return;
      if (delta.number <= (token.journaled.get(delta.origin) ?? 0) || this.#isVoid(delta, position)) return;
      // The present state may be newer than this transaction, so the operations decide what it did.
      const changes = this.#changesOf(delta, position, ({ collection, id, operations: own }) => {
        const operations = delta.refresh ? this.#past.writesAt(collection, id, position) : own;
        const kind = operations.some(removesAll) ? 'REMOVED' : 'UPSERTED';
        return { kind, document: documents.get(collection, id), operations };
      });
      if (changes.length > 0)
        reader.listener.next(this.#logged(delta, changes, { log: entry.log, position, mark: entry.mark }));
    });
  }

  /** @param outcomeOf says whether the transaction upserted or removed its `index`th document */
  #changesOf(delta: Delta, position: Position, outcomeOf: OutcomeOf): readonly LoggedChange[] {
    return delta.operations.flatMap((touched, index): readonly LoggedChange[] => {
      const { collection, id } = touched;
      if (isSystemCollection(collection)) return [];
      const outcome = outcomeOf(touched, index);
      // A refresh also lists documents that it leaves as they are, such as those of the spoke's own writes.
      if (delta.refresh && outcome.operations.length === 0) return [];
      const around = () => this.#past.around(collection, id, position);
      return [{ collection, id, paths: writtenPaths(outcome.operations), around, ...outcome }];
    });
  }

  #logged(delta: Delta, changes: readonly LoggedChange[], { log, position, mark }: Head): LoggedTransaction {
    const { spoke, prefix } = this.#state;
    const token = encodeToken({
      ...{ log, position, mark: mark.slice(0, tokenMarkDigits), journaled: noNumbers, evicted: false },
      // A spoke's token may name more of the hub's state than this transaction shows. Another site may wait for more,
      // but not for less (S19).
      spoke: spoke.tokenPart(prefix.hub),
    });
    return {
      replica: delta.origin,
      log,
      position,
      committedAtMilliseconds: millisecondsOf(delta.time),
      changes,
      token,
      ...(marksErasure(delta.operations) && { isErasure: true }),
    };
  }

  /**
   * Whether a logged transaction was void, by its key (M26) or its conditions (C5). False if the key is forgotten.
   * @throws {TokenUnreachableError} the outcome of its conditions is forgotten
   */
  #isVoid({ origin, number, idempotency, conditions }: Delta, position: Position): boolean {
    const { prefix } = this.#state;
    if (conditions !== undefined) {
      const ruling = wasVoid(prefix, prefix.head.log, position);
      if (ruling === undefined) throw new TokenUnreachableError();
      return ruling;
    }
    const counted = idempotency && prefix.idempotencyKeys.find(idempotency.key);
    return counted !== undefined && (counted.origin !== origin || counted.number !== number);
  }

  #checkMark(token: Token, mark: Mark | undefined): void {
    if (mark !== undefined && mark.slice(0, tokenMarkDigits) !== token.mark) throw new TokenUnreachableError();
  }
}

type OutcomeOf = (touched: DocumentOperations, index: number) => Pick<LoggedChange, 'kind' | 'document' | 'operations'>;

const removesAll = ({ kind, path }: Write): boolean => kind === 'remove' && path.length === 0;

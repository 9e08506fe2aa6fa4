/**
 * The transactions of this replica that have not come back in the log: journaled ones, then pending ones, each oldest
 * first. The journal may hold very many, so a write never goes through all of them.
 */
import { OutcomeUnknownError, StoreUnavailableError } from '../../../common/errors.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Origin } from '../../crdt/version.ts';
import { isConditional, type StagedTransaction } from '../../history/staged.ts';
import type { Journal } from '../../log/journal.ts';
import type { OwnWrites, Shown } from '../../state/roles.ts';
import type { Durability } from '../durability.ts';
import { Pending } from './pending.ts';
import { Returned } from './returned.ts';
import { isAnswered, nextStage, type Stage, type StageEvent, type Waiting } from './waiting.ts';

const ignore = () => {};

export class Unsent implements OwnWrites {
  readonly #returned: Returned;
  readonly #journaled = new Map<string, Waiting>();
  /**
   * The transactions that are neither logged nor journaled. This process made all of them, and its two origins share
   * one sequence of numbers.
   */
  readonly #pending = new Pending();
  /** Those among the pending ones that have conditions. */
  #undecidedCount = 0;
  /** The last number by origin of the visible journaled transactions; below, of all visible ones. */
  readonly #journaledNumbers = new Map<Origin, number>();
  readonly #numbers = new Map<Origin, number>();
  #hiddenCount = 0;
  refusedCount = 0;
  /** The number of transactions that the log skipped, or that counted only in a lost log. */
  lateCount = 0;

  /** @param journal undefined without a disk */
  constructor(journal: Journal | undefined, logger: Logger, durability: Pick<Durability, 'flushed'>) {
    this.#returned = new Returned(journal, logger, durability);
  }

  get isEmpty(): boolean {
    return this.#journaled.size + this.#pending.size === 0;
  }

  /**
   * Settles once the journal has removed the transactions that came back; undefined if no removal is under way. Never
   * rejects.
   */
  get removing(): Promise<void> | undefined {
    return this.#returned.removing;
  }

  get journaledCount(): number {
    return this.#journaled.size;
  }

  /** The number of pending transactions that staging shows. */
  get pendingCount(): number {
    return this.#pending.size - this.#undecidedCount;
  }

  /** The last number by origin of the visible transactions here. */
  get numbers(): ReadonlyMap<Origin, number> {
    return this.#numbers;
  }

  get(origin: Origin, number: number): StagedTransaction | undefined {
    return this.find(origin, number)?.transaction;
  }

  find(origin: Origin, number: number): Waiting | undefined {
    return this.#pendingOf(origin, number) ?? this.#journaledOf(origin, number);
  }

  /** Whether this transaction is still here. */
  has(waiting: Waiting): boolean {
    return this.find(waiting.transaction.origin, waiting.transaction.number) === waiting;
  }

  /** Settles once all of a batch have come back, or too late; undefined if that is so now. */
  untilGone(batch: readonly Waiting[]): Promise<unknown> | undefined {
    if (!batch.some((waiting) => this.has(waiting))) return undefined;
    const left = batch.filter((waiting) => this.has(waiting));
    let count = left.length;
    return new Promise<void>((resolve) => {
      const gone = () => {
        count -= 1;
        if (count === 0) resolve();
      };
      for (const waiting of left) waiting.gone = gone;
    });
  }

  *all(): Generator<Waiting> {
    yield* this.#journaled.values();
    yield* this.#pending;
  }

  /** The oldest transactions, up to a number of bytes but at least one. */
  oldest(mostBytes: number): Waiting[] {
    const batch: Waiting[] = [];
    let bytes = 0;
    for (const waiting of this.all()) {
      bytes += waiting.transaction.bytes.length;
      if (batch.length > 0 && bytes > mostBytes) break;
      batch.push(waiting);
    }
    return batch;
  }

  pending(): Iterable<Waiting> {
    return this.#pending;
  }

  /** Takes a journaled transaction that is not visible yet. */
  addHidden(transaction: StagedTransaction): void {
    this.#journaled.set(nameOf(transaction.origin, transaction.number), hidden(transaction));
    this.#hiddenCount += 1;
  }

  /** Whether a hidden transaction has an idempotency key. Hidden ones exist only after a restart or a loaded log. */
  hidesKey(key: string): boolean {
    if (this.#hiddenCount === 0) return false;
    for (const { stage, transaction } of this.#journaled.values())
      if (stage === 'hidden' && transaction.delta.idempotency?.key === key) return true;
    return false;
  }

  /**
   * Shows each hidden transaction once everything that it saw is here.
   * @param origins last number by origin in the log
   */
  reveal(origins: ReadonlyMap<Origin, number>): readonly StagedTransaction[] {
    if (this.#hiddenCount === 0) return [];
    const revealed: StagedTransaction[] = [];
    const isHere = (origin: Origin, number: number): boolean =>
      number <= (origins.get(origin) ?? 0) || number <= (this.#journaledNumbers.get(origin) ?? 0);
    for (const waiting of this.#journaled.values()) {
      const { transaction, stage } = waiting;
      const { origin, number, delta } = transaction;
      const { numberBefore, others } = delta.context;
      if (stage !== 'hidden' || !isHere(origin, numberBefore) || ![...others].every(([name, at]) => isHere(name, at)))
        continue;
      move(waiting, 'shown');
      this.#hiddenCount -= 1;
      this.#journaledNumbers.set(origin, number);
      if ((this.#numbers.get(origin) ?? 0) < number) this.#numbers.set(origin, number);
      revealed.push(transaction);
    }
    return revealed;
  }

  /**
   * P48. Follows another history, and hides all journaled transactions until `reveal` shows them.
   * @param lacking durable transactions that the new history lacks; they come before all others here
   */
  rebase(lacking: readonly StagedTransaction[], recut: (transaction: StagedTransaction) => StagedTransaction): void {
    const journaled = [...this.#journaled.values()];
    this.#journaled.clear();
    this.#journaledNumbers.clear();
    this.#numbers.clear();
    for (const transaction of lacking)
      this.#journaled.set(nameOf(transaction.origin, transaction.number), hidden(transaction));
    for (const waiting of journaled) {
      move(waiting, 'hidden');
      this.#journaled.set(nameOf(waiting.transaction.origin, waiting.transaction.number), waiting);
    }
    this.#hiddenCount = this.#journaled.size;
    for (const waiting of this.all()) waiting.transaction = recut(waiting.transaction);
    for (const { transaction } of this.#pending) this.#numbers.set(transaction.origin, transaction.number);
  }

  addPending(transaction: StagedTransaction, resolve: (token: string) => void, reject: (error: Error) => void): void {
    const { origin, number } = transaction;
    this.#numbers.set(origin, number);
    if (isConditional(transaction)) this.#undecidedCount += 1;
    this.#pending.add({ transaction, stage: 'unsent', context: 'assumed', resolve, reject });
  }

  /** Records an event for all transactions of a batch, except for those that came back. */
  moveAll(batch: readonly Waiting[], event: 'sent' | 'notTaken' | 'outcomeLost'): void {
    for (const waiting of batch) if (event === 'sent' || this.has(waiting)) move(waiting, event);
  }

  /**
   * The journal has stored a pending transaction: shows it and answers its client. If it came back meanwhile, the
   * journal removes it.
   */
  journal(waiting: Waiting, shown: Shown): void {
    const { transaction, resolve } = waiting;
    const { origin, number } = transaction;
    if (!this.#pending.delete(number)) {
      this.#returned.add(origin, number);
      return;
    }
    this.#journaled.set(nameOf(origin, number), waiting);
    this.#journaledNumbers.set(origin, number);
    const wasAnswered = isAnswered(waiting);
    move(waiting, 'journaled');
    shown.journal(transaction, true);
    if (!wasAnswered) resolve(shown.token);
  }

  cameBack(origin: Origin, number: number, shown: Pick<Shown, 'token'>): void {
    const removed = this.#remove(origin, number);
    if (removed === undefined) return;
    if (!removed.wasPending) this.#returned.add(origin, number);
    else if (!isAnswered(removed.waiting)) removed.waiting.resolve(shown.token);
  }

  cameTooLate(numbers: ReadonlyMap<Origin, number>): readonly StagedTransaction[] {
    const late: StagedTransaction[] = [];
    for (const waiting of [...this.all()]) {
      const { transaction, reject } = waiting;
      const { origin, number } = transaction;
      if (number > (numbers.get(origin) ?? -1)) continue;
      late.push(transaction);
      this.#remove(origin, number);
      if (!isAnswered(waiting)) reject(new StoreUnavailableError('the log went on without this write'));
    }
    if (late.length > 0) this.setAside(late);
    return late;
  }

  setAside(transactions: readonly StagedTransaction[]): void {
    this.lateCount += transactions.length;
    this.#returned.setAside(transactions);
  }

  /** The transactions that a log with these numbers by origin contains, whoever appended them; oldest first. */
  within(origins: ReadonlyMap<Origin, number>): readonly StagedTransaction[] {
    const found: StagedTransaction[] = [];
    for (const { transaction } of this.all())
      if (transaction.number <= (origins.get(transaction.origin) ?? 0)) found.push(transaction);
    return found;
  }

  /** Refuses the pending transactions that cannot be in the log. The outcome of the others is unknown. */
  refuse(error: StoreUnavailableError, shown: Shown, isMeant = (_: StagedTransaction) => true): void {
    this.#numbers.clear();
    for (const [origin, number] of this.#journaledNumbers) this.#numbers.set(origin, number);
    this.#pending.filter((waiting) => {
      if (!isMeant(waiting.transaction)) return true;
      const wasAnswered = isAnswered(waiting);
      if (move(waiting, 'refused') !== 'gone') {
        if (!wasAnswered) waiting.reject(new OutcomeUnknownError());
        return true;
      }
      shown.unstage(waiting.transaction);
      if (isConditional(waiting.transaction)) this.#undecidedCount -= 1;
      this.refusedCount += 1;
      waiting.reject(error);
      return false;
    });
    for (const { transaction } of this.#pending) this.#numbers.set(transaction.origin, transaction.number);
  }

  /** The replica closes: the outcome of each pending transaction is unknown. */
  abandon(): void {
    for (const waiting of this.#pending) if (!isAnswered(waiting)) waiting.reject(new OutcomeUnknownError());
  }

  #remove(origin: Origin, number: number): { readonly waiting: Waiting; readonly wasPending: boolean } | undefined {
    const pending = this.#pendingOf(origin, number);
    const waiting = pending ?? this.#journaledOf(origin, number);
    if (!waiting) return undefined;
    if (this.#numbers.get(origin) === number) this.#numbers.delete(origin);
    if (pending && isConditional(pending.transaction)) this.#undecidedCount -= 1;
    if (pending) this.#pending.delete(number);
    else {
      this.#journaled.delete(nameOf(origin, number));
      if (waiting.stage === 'hidden') this.#hiddenCount -= 1;
      if (this.#journaledNumbers.get(origin) === number) this.#journaledNumbers.delete(origin);
    }
    waiting.gone?.();
    return { waiting, wasPending: pending !== undefined };
  }

  #pendingOf(origin: Origin, number: number): Waiting | undefined {
    const waiting = this.#pending.get(number);
    return waiting?.transaction.origin === origin ? waiting : undefined;
  }

  /** Hot path: the journal is almost always empty. */
  #journaledOf(origin: Origin, number: number): Waiting | undefined {
    return this.#journaled.size === 0 ? undefined : this.#journaled.get(nameOf(origin, number));
  }
}

const hidden = (transaction: StagedTransaction): Waiting => ({
  transaction,
  stage: 'hidden',
  context: 'assumed',
  resolve: ignore,
  reject: ignore,
});

function move(waiting: Waiting, event: StageEvent): Stage | 'gone' {
  const next = nextStage(waiting.stage, event);
  if (next !== 'gone') waiting.stage = next;
  return next;
}

const nameOf = (origin: Origin, number: number): string => `${origin} ${number}`;

/**
 * The idempotency keys of transactions that wait for the log. Of those with one key, the oldest takes effect, unless
 * the log has the key already (M26).
 */
import type { Delta, DocumentName } from '../crdt/delta.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { DocumentMap } from './prefix/document-map.ts';
import type { PreparedTransaction } from './prefix/prefix.ts';

const nothing: readonly StagedTransaction[] = [];

export class StagedKeys {
  readonly #byKey = new Map<string, readonly StagedTransaction[]>();

  add(transaction: StagedTransaction): void {
    const key = transaction.delta.idempotency?.key;
    if (key !== undefined) this.#byKey.set(key, [...this.get(key), transaction]);
  }

  delete(transaction: StagedTransaction): void {
    const key = transaction.delta.idempotency?.key;
    if (key === undefined) return;
    const others = this.besides(transaction.delta);
    if (others.length > 0) this.#byKey.set(key, others);
    else this.#byKey.delete(key);
  }

  clear(): void {
    this.#byKey.clear();
  }

  /** The transactions with a key, oldest first. */
  get(key: string): readonly StagedTransaction[] {
    return this.#byKey.get(key) ?? nothing;
  }

  /** The other transactions with the key of this one. */
  besides({ origin, number, idempotency }: Delta): readonly StagedTransaction[] {
    if (idempotency === undefined || this.#byKey.size === 0) return nothing;
    return this.get(idempotency.key).filter((one) => one.number !== number || one.origin !== origin);
  }

  isFirst({ origin, number, idempotency }: Delta): boolean {
    const [first] = idempotency ? this.get(idempotency.key) : nothing;
    return first === undefined || (first.origin === origin && first.number === number);
  }
}

/**
 * The documents that may change in staging when a transaction enters the log.
 * @param own the same transaction, if it was staged here @param twins other staged transactions with its key
 */
export function touchedBy(
  { after }: PreparedTransaction,
  own: StagedTransaction | undefined,
  twins: readonly StagedTransaction[],
): readonly DocumentName[] {
  if (own === undefined && twins.length === 0) return after;
  return keysOf([after.map(({ collection, id }) => [collection, id])], own ? [own, ...twins] : twins);
}

/** Each document once that is among some, or that a transaction touches. */
export function keysOf(
  some: readonly Iterable<readonly [collection: string, id: string]>[],
  transactions: readonly StagedTransaction[],
): readonly DocumentName[] {
  const keys = new DocumentMap<DocumentName>();
  for (const names of some) for (const [collection, id] of names) keys.set(collection, id, { collection, id });
  for (const { delta } of transactions)
    for (const { collection, id } of delta.operations) keys.set(collection, id, { collection, id });
  return Array.from(keys, ([, , key]) => key);
}

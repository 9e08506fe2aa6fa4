/**
 * Linked sites share the highest number of each sequence that was granted or removed, and that no document may
 * therefore show. So no decider assigns it again.
 */
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { putRecord, tagsOf } from './deciders.ts';
import { idOfValues, type KeyValues } from './key-values.ts';

export const lastNumbersCollection = '__lastNumbers';

export function lastNumberOf(writer: DocumentWriter, key: UniqueKey, per: KeyValues): number {
  return lastNumberIn(writer.stored(lastNumbersCollection, idOfValues(key, per))?.state);
}

/** The hub and the decider may write at the same time, so the highest of the concurrent values counts. */
export function lastNumberIn(state: DocumentState | undefined): number {
  const entries = state?.root.map?.get('last')?.registers ?? [];
  return Math.max(0, ...entries.map(({ value }) => (Number.isInteger(value) ? Number(value) : 0)));
}

export function raiseLastNumber(writer: DocumentWriter, key: UniqueKey, per: KeyValues, last: number): void {
  if (last > lastNumberOf(writer, key, per))
    putRecord(writer, lastNumbersCollection, idOfValues(key, per), { tags: tagsOf(key, per), last });
}

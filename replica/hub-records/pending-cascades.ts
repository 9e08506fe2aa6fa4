/** The removals of spokes whose `onRemove` the hub has yet to complete, because a spoke may not have all dependents. */
import { type DocumentName, keyOf } from '../crdt/delta.ts';
import { documentValue } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Time } from '../crdt/version.ts';
import { sha1 } from '../log/sealed.ts';

export const cascadesCollection = '__cascades';
export const cascadesJob = 'onRemove';

/** The removed document, and the time of the spoke's transaction. */
export type Cascade = { readonly collection: string; readonly id: string; readonly time: Time };

export const cascadeId = (removed: DocumentName): string => sha1(keyOf(removed));

export function cascadeIn(state: DocumentState): Cascade {
  const { collection, id, time } = documentValue(state);
  return { collection: String(collection), id: String(id), time: Number(time) };
}

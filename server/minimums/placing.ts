/** Finds the site that decides the minimums of a document, and the writes that may change that. */
import type { DraftedDocument } from '../../replica/counter-guard.ts';
import { fieldReader, storedPath } from '../../replica/query/filters/fields.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { overlaps, type Path } from '../../replica/values/keypath.ts';
import { equalValues } from '../../replica/values/value.ts';
import {
  keysCollection,
  type Read,
  recordIn,
  type SharedKey,
  type Tags,
} from '../../resolvers/constraints/deciders.ts';
import { keyOfMinimums, tagOf } from '../deciders/minimum-parts.ts';

/** The fields whose values choose the decider, as the hub has recorded them. */
export function recordedPaths(read: Read, collection: string): readonly Path[] {
  const stored = read(keysCollection, keyOfMinimums(collection));
  return (stored && recordIn<SharedKey>(stored).paths) ?? [];
}

export const tagsIn = (document: StoredDocument, paths: readonly Path[]): Tags =>
  paths.map((path) => tagOf(document.collection, path, fieldReader(path)(document)));

/**
 * - `moves`: the write gives such a field another value, or creates or removes the document.
 * - `rewrites`: it writes the value that the field has, which could undo a concurrent move.
 */
export type Placing = 'moves' | 'rewrites' | 'none';

export function placingBy({ before, after, operations }: DraftedDocument, paths: readonly Path[]): Placing {
  const storedPaths = paths.map(storedPath);
  const isWritten = operations.some(({ kind, path }) =>
    storedPaths.some((stored) => overlaps(path, stored) && (kind !== 'makeMap' || path.length >= stored.length)),
  );
  if (!isWritten) return 'none';
  return before && after && equalValues(tagsIn(before, paths), tagsIn(after, paths)) ? 'rewrites' : 'moves';
}

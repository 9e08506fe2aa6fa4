/** Fields with the option `expires`, after whose instant the site removes the document. */
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { sortedPath } from './field-comparison.ts';
import { readStored } from './kinds.ts';
import { definedFields } from './values.ts';

export const expiringPaths = memoized((definition: CollectionDefinition): readonly Path[] =>
  definedFields(definition).flatMap(({ path, field }) => ('expires' in field && field.expires ? [path] : [])),
);

/** The keypath of such a field in its index. */
export const instantPath = (path: Path): Path => sortedPath(path, 'dateTime');

/** In milliseconds since 1970; infinite if the document has no instant there. */
export function expiryAt({ state }: StoredDocument, path: Path): number {
  const instant = readStored({ kind: 'dateTime' }, valueAt(state, path) ?? null);
  return typeof instant === 'string' ? Date.parse(instant) : Number.POSITIVE_INFINITY;
}

/** @param time in milliseconds since 1970 */
export const hasExpired = (definition: CollectionDefinition, document: StoredDocument, time: number): boolean =>
  expiringPaths(definition).some((path) => expiryAt(document, path) <= time);

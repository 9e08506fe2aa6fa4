/**
 * Q17. A write may not take an indexed list or map beyond the limit. Merges and older data may: the index has all their
 * entries, and the document takes writes that add none.
 */
import { limits } from '../common/limits.ts';
import { memoized } from '../common/memoized.ts';
import { storedPath } from '../replica/query/filters/fields.ts';
import { keyReader } from '../replica/query/indexes/index-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';

export interface OverfullField {
  readonly path: Path;
  readonly kind: string;
  readonly count: number;
}

/** Only those of declared indexes: an index that a rule brings must not refuse what the rule allows. */
const limitedFields = memoized(({ indexes }: CollectionDefinition) =>
  indexes
    .flat()
    .flatMap((field) =>
      field.kind === 'members' || field.kind === 'keys'
        ? { path: storedPath(field.path), kind: field.kind, reader: keyReader(field) }
        : [],
    ),
);

export const hasLimitedFields = (definition: CollectionDefinition): boolean => limitedFields(definition).length > 0;

/** A field that a write has taken beyond the limit, or further beyond it. */
export function overfullField(
  definition: CollectionDefinition,
  before: StoredDocument | undefined,
  after: StoredDocument,
): OverfullField | undefined {
  for (const { path, kind, reader } of limitedFields(definition)) {
    if (before !== undefined && !reader.mayDiffer(before.state, after.state)) continue;
    const count = reader.keysOf(after).length;
    if (count > limits.indexEntries && count > (before ? reader.keysOf(before).length : 0))
      return { path, kind, count };
  }
  return undefined;
}

/**
 * Q17. A write may not take an indexed list, map or text beyond the limit. Merges and older data may: the index has all
 * their entries, and the document takes writes that add none.
 */
import { limits } from '../common/limits.ts';
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { storedPath } from '../replica/query/filters/fields.ts';
import { type IndexField, type KeyReader, keyReader, mayDifferAt } from '../replica/query/indexes/index-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { wordsAt } from '../replica/query/text/search.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';

/** A field whose index has several entries of one document. */
interface LimitedField {
  readonly path: Path;
  /** What its entries are. */
  readonly kind: string;
  readonly most: number;
  /** It may be less than their number, as long as that is within the limit. */
  countIn(document: StoredDocument): number;
  readonly mayDiffer: KeyReader['mayDiffer'];
}

export type OverfullField = Pick<LimitedField, 'path' | 'kind' | 'most'> & { readonly count: number };

/** Only those of declared indexes: an index that a rule brings must not refuse what the rule allows. */
const limitedFields = memoized(({ indexes, search = [] }: CollectionDefinition): readonly LimitedField[] => [
  ...indexes.flat().flatMap((field) => (field.kind === 'members' || field.kind === 'keys' ? ofIndex(field) : [])),
  ...search.map(ofSearch),
]);

function ofIndex(field: IndexField): LimitedField {
  const { keysOf, mayDiffer } = keyReader(field);
  const countIn = (document: StoredDocument) => keysOf(document).length;
  return { path: storedPath(field.path), kind: field.kind, most: limits.indexEntries, countIn, mayDiffer };
}

function ofSearch(path: Path): LimitedField {
  const most = limits.searchFieldWords;
  function countIn({ state }: StoredDocument): number {
    const value = valueAt(state, path);
    // Nearly all texts are too short to be worth splitting.
    return typeof value === 'string' && value.length <= most ? 0 : new Set(wordsAt(state, path)).size;
  }
  return { path: storedPath(path), kind: 'distinct words', most, countIn, mayDiffer: mayDifferAt(path) };
}

export const hasLimitedFields = (definition: CollectionDefinition): boolean => limitedFields(definition).length > 0;

/** A field that a write has taken beyond the limit, or further beyond it. */
export function overfullField(
  definition: CollectionDefinition,
  before: StoredDocument | undefined,
  after: StoredDocument,
): OverfullField | undefined {
  for (const { path, kind, most, countIn, mayDiffer } of limitedFields(definition)) {
    if (before !== undefined && !mayDiffer(before.state, after.state)) continue;
    const count = countIn(after);
    if (count > most && count > (before ? countIn(before) : 0)) return { path, kind, most, count };
  }
  return undefined;
}

/**
 * A write may not take an indexed list, map or text beyond the limit. Merges and older data may: the index has all
 * their entries, and the document takes writes that add none. Counting ends at the first entry too many.
 */

import { queryLimits } from '../common/limits/queries.ts';
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { done, type Steps } from '../replica/environment/turns.ts';
import { formAt, storedPath, withoutForm } from '../replica/query/filters/fields.ts';
import { type IndexField, type KeyReader, mayDifferAt } from '../replica/query/indexes/index-fields.ts';
import { isMembersPath } from '../replica/query/members.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { hasWordFinder, wordFinder } from '../replica/query/text/word-finder.ts';
import { canonicalJson } from '../replica/values/canonical-json.ts';
import { sortKey } from '../replica/values/forms.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { membersOf } from '../replica/values/sets.ts';
import { emptyObject, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { memberAt } from './required.ts';

/** A field whose index has several entries of one document. */
export interface LimitedField {
  readonly path: Path;
  /** What its entries are. */
  readonly kind: string;
  readonly most: number;
  /** The entries of a stored value. Below the limit, and above `enough`, the count may be less than their number. */
  count(value: Value | undefined, enough: number): Steps<number>;
  readonly mayDiffer: KeyReader['mayDiffer'];
}

/** Only those of declared indexes: an index that a rule brings must not refuse what the rule allows. */
export const limitedFields = memoized(({ indexes, search = [] }: CollectionDefinition): readonly LimitedField[] => [
  ...indexes.flat().flatMap((field) => (field.kind === 'members' || field.kind === 'keys' ? ofIndex(field) : [])),
  ...search.map(ofSearch),
]);

function ofIndex({ kind, path }: IndexField): LimitedField {
  const most = queryLimits.indexEntries;
  const form = formAt(path);
  const hasKeys = kind === 'keys' || isMembersPath(withoutForm(path));
  function count(value: Value | undefined, enough: number): number {
    if (isValueObject(value)) return hasKeys ? Object.keys(value).length : 0;
    if (kind === 'keys' || !Array.isArray(value) || value.length <= most) return 0;
    const distinct = new Set<string>();
    for (const item of value)
      if (distinct.add(canonicalJson(jsonFromValue(form ? sortKey(form, item) : item))).size > enough) break;
    return distinct.size;
  }
  const mayDiffer = mayDifferAt(path);
  return { path: storedPath(path), kind, most, count: (value, enough) => done(count(value, enough)), mayDiffer };
}

function ofSearch(path: Path): LimitedField {
  const most = queryLimits.searchFieldWords;
  function* count(value: Value | undefined, enough: number): Steps<number> {
    // A device that still waits for the code leaves this check to the server.
    if (!hasWordFinder()) return 0;
    const { countWords, textsIn } = wordFinder();
    const texts = textsIn(isMembersPath(path) ? membersOf(value ?? null) : value);
    // Nearly all texts are too short to be worth splitting.
    if (texts.reduce((sum, { length }) => sum + length, 0) <= most) return 0;
    return (yield* countWords(texts, enough)).distinct;
  }
  return { path: storedPath(path), kind: 'distinct words', most, count, mayDiffer: mayDifferAt(path) };
}

/**
 * A field that a write takes beyond the limit, or further beyond it.
 * @param written the value of a field after the write, or a part of that; undefined if the write leaves it alone
 */
export function* overfullField(
  fields: readonly LimitedField[],
  before: StoredDocument | undefined,
  written: (field: LimitedField) => Value | undefined,
): Steps<LimitedField | undefined> {
  for (const field of fields) {
    const { path, most, count } = field;
    const value = written(field);
    if (value === undefined || (yield* count(value, most)) <= most) continue;
    const former = before ? yield* count(valueAt(before.state, path), Number.POSITIVE_INFINITY) : 0;
    if (former <= most || (yield* count(value, former)) > former) return field;
  }
  return undefined;
}

/** What operations leave at a keypath, without the members that the document has already. */
export function valueGivenBy(operations: readonly UpdateOperation[], field: Path): Value | undefined {
  let whole: Value | undefined;
  let members: Record<string, Value> | undefined;
  for (const operation of operations) {
    const { path } = operation;
    const value = operation.kind === 'set' ? operation.value : undefined;
    const key = path.length === field.length + 1 && isWithin(path, field) ? path.at(-1) : undefined;
    if (isWithin(field, path)) [whole, members] = [memberAt(value, field.slice(path.length)), undefined];
    if (key === undefined) continue;
    members ??= Object.assign(emptyObject(), isValueObject(whole) ? whole : {});
    if (value === undefined) delete members[key];
    else members[key] = value;
  }
  return members ?? whole;
}

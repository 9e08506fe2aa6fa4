/**
 * The filter of a mutation of many documents, which may follow references.
 *
 * Other commits wait for the run at commit. So that run looks behind a reference only at the documents that the first
 * run found there, and at what changed since.
 */

import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { sameFilter } from '../../replica/query/filters/spelling.ts';
import { asEmptyBatches } from '../../replica/query/plans/matching.ts';
import type { FilterOfMany } from '../../replica/transaction.ts';
import { allOf, checkSelection } from '../filters.ts';
import type { SharedDefinitions, SharedReader } from '../shared-context.ts';
import { type TypedInput, typedFilter } from './filters.ts';

/** Documents that match `where`, or all of the collection. */
export interface TypedSelection {
  readonly where: TypedInput;
  readonly all?: boolean | null | undefined;
}

/** What the first run found behind a reference. */
interface Search {
  readonly collection: string;
  /** With the condition of the rules, which may be another one in the second run. */
  readonly visibleFilter: Filter | undefined;
  readonly ids: string[];
}

const among = (ids: readonly string[], filter: Filter | undefined): Filter | undefined =>
  allOf([{ kind: 'in', path: ['_id'], values: [...new Set(ids)] }, ...(filter ? [filter] : [])]);

/** @param matched the only ids that the filter may select */
export function selectingFilter(
  definition: CollectionDefinition,
  { where, all }: TypedSelection,
  definitions: SharedDefinitions,
  matched?: readonly string[],
): FilterOfMany<SharedReader> {
  const searches: Search[] = [];

  function* searchFirst(reader: SharedReader, collection: string, filter: Filter | undefined) {
    const ids: string[] = [];
    for (const documents of reader.matching(collection, filter)) {
      for (const { id } of documents) ids.push(id);
      yield documents;
    }
    const visibleFilter = yield* asEmptyBatches(reader.visibleFilter(collection, filter));
    searches.push({ collection, visibleFilter, ids });
  }

  function* searchAgain(
    reader: SharedReader,
    collection: string,
    filter: Filter | undefined,
    changed: readonly string[],
  ) {
    const visibleFilter = yield* asEmptyBatches(reader.visibleFilter(collection, filter));
    const first = searches.find((one) => one.collection === collection && sameFilter(one.visibleFilter, visibleFilter));
    if (first === undefined) return yield* reader.matching(collection, filter);
    return yield* reader.matching(collection, among([...first.ids, ...changed], filter));
  }

  return function* (reader, changedIds) {
    const matching = (collection: string, filter: Filter | undefined) =>
      changedIds
        ? searchAgain(reader, collection, filter, changedIds(collection))
        : searchFirst(reader, collection, filter);
    const filter = checkSelection(yield* typedFilter(definition, where, { definitions, reader: { matching } }), all);
    // The search may use an index, which would not tell that a matched document is erased.
    for (const id of matched ?? []) {
      reader.noteRead?.(definition.name, id);
      yield;
    }
    return matched ? among(matched, filter) : filter;
  };
}

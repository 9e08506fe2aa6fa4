/** Checks the argument `search`, and adds it to a query. */

import { BadUserInputError } from '../common/errors.ts';
import { queryLimits } from '../common/limits/queries.ts';
import { idPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { searchPath } from '../replica/query/text/search.ts';
import { wordFinder } from '../replica/query/text/word-finder.ts';
import { overlaps } from '../replica/values/keypath.ts';
import type { SharedContext } from './shared-context.ts';

export interface SearchArgument {
  readonly search?: string | null | undefined;
}

/** Restricts a query to the matches of a search, and sorts them by relevance unless the query has an order. */
export type AddSearch = <Query extends Searched>(query: Query) => Query;

interface Searched {
  readonly filter: Filter | undefined;
  readonly order?: readonly OrderField[];
}

const noSearch: AddSearch = (query) => query;

/**
 * A blank search is none, as it comes from an empty search box. Any other text without a word matches nothing.
 * A search reads only the fields that the principal may read.
 * @throws {BadUserInputError}
 */
export function checkSearch(
  collection: string,
  { search }: SearchArgument,
  { definitions, reader }: Pick<SharedContext, 'definitions' | 'reader'>,
): AddSearch {
  if (search === null || search === undefined) return noSearch;
  const defined = definitions.get(collection)?.search;
  if (defined === undefined) {
    const remedy = "name its fields in the definition, such as { search: ['title'] }, or use contains in where";
    throw new BadUserInputError('search', `${collection} has no text index: ${remedy}`);
  }
  if (search.length > queryLimits.searchCharacters)
    throw new BadUserInputError('search', `may have at most ${queryLimits.searchCharacters} characters`);
  if (search.trim() === '') return noSearch;
  const { words, variants } = wordFinder().searchWordsOf(search);
  if (words.length > queryLimits.searchWords)
    throw new BadUserInputError('search', `may have at most ${queryLimits.searchWords} words, not ${words.length}`);
  const hidden = reader.hidden(collection);
  const fields = defined.filter((path) => !hidden.some((other) => overlaps(path, other)));
  if (fields.length === 0)
    throw new BadUserInputError(
      'search',
      `you may read none of the fields that it finds in ${collection}: leave it out`,
    );
  if (words.length === 0) return (query) => ({ ...query, filter: both(query.filter, nothing) });
  const path = searchPath({ fields, words, variants });
  return (query) => ({
    ...query,
    filter: both(query.filter, { kind: 'gt', path, value: 0 }),
    ...(query.order?.length === 0 && { order: [{ path, direction: 'DESC' }] }),
  });
}

const nothing: Filter = { kind: 'in', path: idPath, values: [] };

/** The search comes last, because it takes longest to test. */
const both = (filter: Filter | undefined, search: Filter): Filter =>
  filter === undefined ? search : { kind: 'and', filters: [filter, search] };

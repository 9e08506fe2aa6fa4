/** W63. Finds the lists to which Graphcache's `updates` add rows. Any other list keeps its size. */
import type { Client } from '@urql/core';
import { idOf, partsOf, valueAt } from '../libraries/data.ts';
import { rowsAt, type Size, sizesOf } from '../libraries/sizes.ts';
import type { Query } from './query.ts';

/** The other variable gives the read its own key, so that no mounted hook hears of a miss. */
function cachedOf(urql: Client, { operation }: Query): unknown {
  const variables = { ...operation.variables, tidelineProbe: true };
  return urql.readQuery(operation.query, variables, { requestPolicy: 'cache-only' })?.data;
}

const hasPageInfo = (data: unknown, { key }: Size) =>
  partsOf(data, 'skip lists').some(({ path, value }) => path.at(-1) === key && valueAt(value, ['pageInfo']));

/**
 * Call it after the `updates` for a mutation or an event have run.
 * @param news the data of that mutation or event
 * @param before what the query showed when the mutation began
 */
export function keepAddedRows(urql: Client, query: Query, news: unknown, before: unknown): void {
  if (query.previous || query.next) return;
  const { operation, page, growing, latest, former } = query;
  const told = new Set(partsOf(news).map(({ value }) => idOf(value)));
  for (const size of sizesOf({ document: operation.query, variables: page.request.variables })) {
    const rows = rowsAt(latest, size) ?? [];
    if (growing.has(page, size) || rows.length < size.count) continue;
    const cached = rowsAt(cachedOf(urql, query), size);
    if (cached === undefined) continue;
    const lacksToldRow = (data: unknown) => rows.some((row) => told.has(row) && !rowsAt(data, size)?.includes(row));
    // The live result may have come first, and pushed a row out already.
    const earlier = [before, former].find((data) => data && lacksToldRow(data));
    // `relayPagination` then hides that the app has added the row again.
    const mayBeHidden = earlier !== undefined && hasPageInfo(latest, size);
    if (cached.length > size.count || mayBeHidden) growing.add(page, size, earlier ?? latest);
  }
}

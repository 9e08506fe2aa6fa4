/** Finds the lists to which Graphcache's `updates` add rows. Any other list keeps its size. */
import type { Client } from '@urql/core';
import type { Result } from '../client/api/types.ts';
import { idOf, partsOf, valueAt } from '../libraries/data.ts';
import { isUnreachable } from '../libraries/results.ts';
import { rowsAt, type Size, sizesOf } from '../libraries/sizes.ts';
import type { Query } from './query.ts';

/** The other variable gives the read its own key, so that no mounted hook hears of a miss. */
function cachedOf(urql: Client, { operation }: Query): Result['data'] {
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

/**
 * Finds the rows that `updates` have added while the query had no live data, as when it was unmounted. Call it before
 * Graphcache gets a result, because the first data of a watch would replace those rows.
 */
export function keepCachedRows(urql: Client, query: Query): void {
  const { operation, page, growing } = query;
  const data = page.result?.data;
  if (query.isComparedWithCache || page.isPending || !data) return;
  query.isComparedWithCache = true;
  // These lists keep their rows already, by a seam or by their larger size.
  if (query.previous || query.next || page.resized) return;
  const sizes = sizesOf({ document: operation.query, variables: page.request.variables });
  const full = sizes.filter((size) => rowsAt(data, size)?.length === size.count);
  const cached = full.length > 0 ? cachedOf(urql, query) : undefined;
  const longer = full.filter((size) => (rowsAt(cached, size) ?? []).length > size.count);
  // A list that had grown has forgotten its rows if a watch has failed since, so it begins anew.
  if (longer.length > 0) growing.clear();
  for (const size of longer) growing.add(page, size, cached);
}

/**
 * Graphcache's data, if a list that has grown is mounted again and only the server has all its rows. The list must keep
 * its size until the server answers, because the device's answer for a smaller size would replace those rows.
 */
export function cachedWhileOffline(urql: Client, query: Query): Result['data'] {
  const { page, known, latest } = query;
  if (query.previous || query.next || !page.resized) return undefined;
  const showsCache = known !== undefined && latest === undefined;
  const isOffline = page.result !== undefined && isUnreachable(page.result);
  return showsCache && isOffline ? cachedOf(urql, query) : undefined;
}

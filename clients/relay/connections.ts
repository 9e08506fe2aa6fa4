/**
 * Finds the lists that Relay stores as a `@connection`. Such a list has no fixed size, so no new row may push another
 * out.
 */
import { parse } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import { partsOf, valueAt } from '../libraries/data.ts';
import type { LiveQuery } from '../libraries/live-query.ts';
import { rowsAt, type Size, sizesOf } from '../libraries/sizes.ts';
import type { RelayRequest } from './requests.ts';

const connectionSizesOf = memoized(({ node, text, variables }: RelayRequest): Size[] => {
  const handles = partsOf(node.operation).filter(({ value }) => valueAt(value, ['handle']) === 'connection');
  const keys = new Set(handles.map(({ value }) => valueAt(value, ['alias']) ?? valueAt(value, ['name'])));
  if (keys.size === 0) return [];
  return sizesOf({ document: parse(text), variables }).filter(({ key }) => keys.has(key));
});

/** The connections of a query that would lose a row to the next new row. */
export function fullConnectionsOf(query: LiveQuery<RelayRequest>): Size[] {
  if (query.pages.length > 1) return [];
  const data = query.shown[0]?.result.data;
  const isFull = (size: Size) => rowsAt(data, size)?.length === size.count;
  return connectionSizesOf(query.request).filter((size) => !query.keepsRows(size) && isFull(size));
}

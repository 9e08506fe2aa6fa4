/** Serves what the queries of one session ask for, from as few live queries as it can. */

import type { LoadSubsetOptions } from '@tanstack/db';
import { ignore } from '../../common/ignore.ts';
import type { Filter } from '../connection/filter.ts';
import { conditionsOf, subsetOf } from './selection.ts';
import { type Follow, SortedList } from './sorted-list.ts';

/** @param always holds for all documents of the collection */
export function subsetLoader(always: Filter | undefined, follow: Follow) {
  const lists = new Map<string, { readonly key: string; readonly parts: readonly SortedList[] }>();
  return (options: LoadSubsetOptions, closed: AbortSignal): Promise<unknown> => {
    for (const [name, { parts }] of lists) if (parts.some(({ hasEnded }) => hasEnded)) lists.delete(name);
    const { where, top } = subsetOf(options, always);
    const conditions = conditionsOf(where);
    if (top !== undefined) {
      const name = JSON.stringify([top.parts, top.order]);
      const parts = lists.get(name)?.parts ?? top.parts.map((part) => new SortedList(part, top.order, follow));
      lists.set(name, { key: JSON.stringify([conditions, top.order.path]), parts });
      return Promise.all(parts.map((part) => part.keep(top.count, closed)));
    }
    const load = () => follow({ where }, closed);
    const last = conditions.pop();
    const key = JSON.stringify([conditions, last?.path]);
    const [list] = [...lists.values()].find((one) => one.key === key)?.parts ?? [];
    // A query that ends gives up its subsets one by one. A failure is in the status.
    const lost = () => queueMicrotask(() => void (closed.aborted || load().catch(ignore)));
    return list?.lend(last?.eq, closed, lost) ?? load();
  };
}

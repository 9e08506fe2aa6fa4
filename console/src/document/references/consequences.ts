/** Counts what `onRemove` will do to other documents. */

import { consoleLimits } from '../../../../common/limits/console.ts';
import { queryLimits } from '../../../../common/limits/queries.ts';
import type { ShownDefinition } from '../../../../definitions/shown-types.ts';
import type { Api } from '../../api/client.ts';
import { operation } from '../../api/operation.ts';
import { referrersOf, referringTo } from './references.ts';

export interface Consequences {
  /** `cleared` names the field; without it the documents are removed. */
  readonly effects: readonly { readonly collection: string; readonly cleared?: string; readonly count: number }[];
  /** False if the cascade is too large to follow, and the counts are lower bounds. */
  readonly isComplete: boolean;
}

const dependentsQuery = operation<
  { readonly documents: { readonly totalCount: number; readonly nodes: readonly { readonly _id: string }[] } },
  { readonly collection: string; readonly where: object; readonly first: number }
>(`query ConsoleDependents($collection: String!, $where: Filter!, $first: Int!) {
  documents(collection: $collection, where: $where, first: $first) { totalCount nodes { _id } }
}`);

/** Documents of one collection, of which `least` may be more than were listed. */
interface Found {
  readonly collection: string;
  readonly cleared?: string;
  readonly ids: Set<string>;
  least: number;
}

export async function consequencesOf(
  api: Pick<Api, 'request'>,
  definitions: ReadonlyMap<string, ShownDefinition>,
  collection: string,
  ids: readonly string[],
): Promise<Consequences> {
  const found = new Map<string, Found>();
  const foundIn = (collection: string, cleared?: string): Found => {
    const key = JSON.stringify([collection, cleared]);
    const known = found.get(key) ?? { collection, ...(cleared !== undefined && { cleared }), ids: new Set(), least: 0 };
    found.set(key, known);
    return known;
  };
  const asked = foundIn(collection);
  for (const id of ids) asked.ids.add(id);
  // Each id of a set of references is a condition of the filter.
  const first = queryLimits.filterNodes - 1;
  const waiting = [{ collection, ids: ids.slice(0, first) }];
  let [requests, isComplete] = [0, ids.length <= first];
  for (const removed of waiting) {
    for (const referrer of referrersOf(definitions, removed.collection)) {
      if (referrer.onRemove === undefined) continue;
      if (++requests > consoleLimits.consoleCascadeRequests) {
        isComplete = false;
        break;
      }
      const variables = { collection: referrer.collection, where: referringTo(referrer, removed.ids), first };
      const { totalCount, nodes } = (await api.request(dependentsQuery, variables)).documents;
      const known = foundIn(referrer.collection, referrer.onRemove === 'clear' ? referrer.name : undefined);
      const added = nodes.map(({ _id }) => _id).filter((id) => !known.ids.has(id));
      for (const id of added) known.ids.add(id);
      known.least = Math.max(known.least, totalCount);
      isComplete &&= totalCount === nodes.length;
      if (known.cleared === undefined && added.length > 0) waiting.push({ collection: known.collection, ids: added });
    }
  }
  const effects = [...found.values()].map((each) => {
    const { ids: listed, least, ...effect } = each;
    const gone = each === asked ? new Set(ids) : each.cleared === undefined ? undefined : foundIn(each.collection).ids;
    const excluded = [...listed].filter((id) => gone?.has(id)).length;
    return { ...effect, count: Math.max(least, listed.size) - excluded };
  });
  return { effects: effects.filter(({ count }) => count > 0), isComplete };
}

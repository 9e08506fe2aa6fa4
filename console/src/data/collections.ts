import { useLive, useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';

export interface CountedCollection {
  readonly name: string;
  readonly documentCount: number;
  /** Null while its index is built. */
  readonly conflictCount: number | null;
}

export interface Duplicate {
  readonly collection: string;
  readonly fields: readonly string[];
  readonly ids: readonly string[];
}

const liveCounts = operation<{
  replica: { collections: readonly CountedCollection[]; duplicates: readonly Duplicate[] | null };
}>(
  'subscription ConsoleCollections { replica { collections { name documentCount conflictCount } duplicates { collection fields ids } } }',
);

/** The collections that have documents, with live counts and duplicates. */
export function useCollections() {
  const { data, error, reload } = useLive(liveCounts, {});
  return { collections: data?.replica.collections, duplicates: data?.replica.duplicates ?? [], error, reload };
}

const namesQuery = operation<{ collections: readonly { name: string }[] }>(
  'query ConsoleCollectionNames { collections(includeEmpty: true) { name } }',
);

/** Also of the defined collections that have no documents. */
export function useCollectionNames() {
  const { data, ...rest } = useRequest(namesQuery, {});
  return { names: data?.collections.map(({ name }) => name), ...rest };
}

/** The texts by which users know documents, and the search for documents by them. */
import { useMemo } from 'react';
import type { Json, ShownDefinition } from '../../../../definitions/shown-types.ts';
import { type LoadOptions, useLive, useRequest } from '../../api/hooks.ts';
import { operation } from '../../api/operation.ts';
import { labelOf } from './references.ts';

type Labelled = { readonly nodes: readonly { readonly _id: string; readonly label: Json }[] };

const candidatesQuery = operation<
  { readonly byId: Labelled; readonly byText: Labelled },
  { collection: string; label: string; text: string; where: object | null; search: string | null }
>(`query ConsoleCandidates($collection: String!, $label: String!, $text: String!, $where: Filter, $search: String) {
  byId: documents(collection: $collection, where: { path: "_id", startsWith: $text }, first: 8) {
    nodes { _id label: at(path: $label) }
  }
  byText: documents(collection: $collection, where: $where, search: $search, first: 8) {
    nodes { _id label: at(path: $label) }
  }
}`);

export const liveLabels = operation<
  { readonly documents: Labelled },
  { collection: string; label: string; ids: readonly string[] }
>(`subscription ConsoleLabels($collection: String!, $label: String!, $ids: [JSON!]!) {
  documents(collection: $collection, where: { path: "_id", in: $ids }) { nodes { _id label: at(path: $label) } }
}`);

export const labelsById = (nodes: Labelled['nodes']): ReadonlyMap<string, string> =>
  new Map(nodes.map(({ _id, label }) => [_id, typeof label === 'string' && label !== '' ? label.slice(0, 200) : _id]));

export interface Target {
  readonly collection: string;
  readonly definition: ShownDefinition | undefined;
}

/** The labels of those documents that exist; undefined until they are known. */
export function useLabels({ collection, definition }: Target, ids: readonly string[]) {
  const { data } = useLive(liveLabels, { collection, label: labelOf(definition), ids }, { skip: ids.length === 0 });
  return data && labelsById(data.documents.nodes);
}

/** The labels, by id, of a few documents whose id begins with the text, or whose own text has it. */
export function useCandidates({ collection, definition }: Target, text: string, options: LoadOptions) {
  const label = labelOf(definition);
  const hasSearch = definition !== undefined && definition.search.length > 0;
  const where = text === '' || hasSearch ? null : { path: label, contains: text, mode: 'INSENSITIVE' };
  const variables = { collection, label, text, where, search: text !== '' && hasSearch ? text : null };
  const { data, error } = useRequest(candidatesQuery, variables, options);
  return { data: useMemo(() => data && labelsById([...data.byId.nodes, ...data.byText.nodes]), [data]), error };
}

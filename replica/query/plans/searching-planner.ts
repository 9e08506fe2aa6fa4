/** Plans a query that may have a search: its matches become an index in memory, which the planner can choose. */
import { each, type Steps } from '../../environment/turns.ts';
import type { Filter } from '../filters/filter.ts';
import { isList } from '../filters/key-set.ts';
import { selectionOf } from '../filters/selection.ts';
import { type DocumentReader, indexesOf } from '../indexes/document-reader.ts';
import { shapeOfPath } from '../indexes/index-shape.ts';
import { selected } from '../indexes/scan.ts';
import { KeptIndex } from '../indexes/sorted-index.ts';
import { isSearchPath, relevanceReader, searchAt } from '../text/search.ts';
import { tenantOf, type WordsField } from '../text/word-keys.ts';
import { type Conjunction, keysAt, samePath } from './conditions.ts';
import { entriesAtOnce, indexNow } from './index-ranges.ts';
import { Planner } from './planner.ts';
import { lookUp } from './word-lookup.ts';

/** It pauses only if the filter has a search. */
export function* plannerFor(reader: DocumentReader, collection: string, filter: Filter | undefined): Steps<Planner> {
  const planner = new Planner(reader, collection, filter);
  const { conjunction } = planner;
  const path = conjunction?.pieces.find((piece) => isSearchPath(piece.path))?.path;
  if (conjunction === undefined || path === undefined) return planner;
  const search = searchAt(path);
  const source = indexesOf(reader, collection).find(
    ({ fields: [field] }) =>
      field?.kind === 'words' && search.fields.every((wanted) => field.paths.some((path) => samePath(path, wanted))),
  );
  const field = source?.fields[0];
  if (source === undefined || field?.kind !== 'words' || reader.index(collection, source.path) === undefined)
    return planner;

  const selection = selectionOf(undefined, [path]);
  const read = relevanceReader(path);
  const other = planner.cheapest();
  const found = yield* lookUp({
    search,
    field,
    index: () => indexNow(reader, collection, source),
    tenants: tenantsOf(conjunction, field),
    documents: other === undefined ? reader.count(collection) : planner.costOf(other),
    relevanceOf(id) {
      const document = selected(reader, collection, id, selection);
      return document === undefined ? 0 : read(document);
    },
  });
  if (found === undefined) return planner;
  const index = new KeptIndex();
  yield* each(found, ([id, key]) => index.add({ key, id }), entriesAtOnce);
  return new Planner(reader, collection, filter, { shape: shapeOfPath(path), index, source });
}

/** Ascending; undefined unless the filter lists them. */
function tenantsOf(conjunction: Conjunction, { tenant }: WordsField): readonly string[] | undefined {
  const keys = tenant && keysAt(conjunction, tenant);
  return keys && isList(keys) ? keys.map(({ from }) => tenantOf(from.key)).sort() : undefined;
}

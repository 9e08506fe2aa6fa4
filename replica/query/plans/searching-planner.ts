/** Plans a query that may have a search: its matches become an index in memory, which the planner can choose. */
import { indexLimits } from '../../../common/limits/indexes.ts';
import { each, type Steps } from '../../environment/turns.ts';
import type { Path } from '../../values/keypath.ts';
import type { Filter } from '../filters/filter.ts';
import { isList } from '../filters/key-set.ts';
import { selectionOf } from '../filters/selection.ts';
import { type DocumentReader, indexesOf } from '../indexes/document-reader.ts';
import { type IndexShape, shapeOfPath } from '../indexes/index-shape.ts';
import { selected } from '../indexes/scan.ts';
import { KeptIndex } from '../indexes/sorted-index.ts';
import { isSearchPath, relevanceReader, searchAt } from '../text/search.ts';
import { tenantOf, type WordsField } from '../text/word-keys.ts';
import { type Conjunction, keysAt, samePath } from './conditions.ts';
import { entriesAtOnce, indexNow } from './index-ranges.ts';
import { awaitIndexes, documentsReadBy, hasLateIndexes, type NeededIndex, neededForMatches } from './needed-index.ts';
import { Planner } from './planner.ts';
import { lookUp } from './word-lookup.ts';

/** The search of a filter, and the text index that has its fields. */
interface IndexedSearch {
  readonly conjunction: Conjunction;
  readonly path: Path;
  readonly source: IndexShape;
  readonly field: WordsField;
}

/**
 * It pauses only if the filter has a search, or if it waits for an index.
 * @param needed the index to wait for, unless a text index serves the filter
 * @throws {UnbuiltIndexError}
 */
export function* plannerFor(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  needed: NeededIndex = neededForMatches,
): Steps<Planner> {
  if (hasLateIndexes(reader, collection))
    yield* awaitIndexes(reader, collection, filter, (trial) => neededBeside(trial, needed));
  const planner = new Planner(reader, collection, filter);
  const indexed = indexedSearchOf(planner);
  if (indexed === undefined || reader.index(collection, indexed.source.path) === undefined) return planner;
  return yield* searchingPlanner(planner, indexed);
}

function indexedSearchOf({ reader, collection, conjunction }: Planner): IndexedSearch | undefined {
  const path = conjunction?.pieces.find((piece) => isSearchPath(piece.path))?.path;
  if (conjunction === undefined || path === undefined) return undefined;
  const { fields } = searchAt(path);
  for (const source of indexesOf(reader, collection)) {
    const [field] = source.fields;
    if (field?.kind !== 'words') continue;
    if (fields.every((wanted) => field.paths.some((one) => samePath(one, wanted))))
      return { conjunction, path, source, field };
  }
  return undefined;
}

/** Without its index, a search splits the text of each candidate. So their number decides, and not their share. */
function neededBeside(planner: Planner, needed: NeededIndex): Path | undefined {
  const name = indexedSearchOf(planner)?.source.path;
  if (name === undefined) return needed(planner);
  if (planner.reader.index(planner.collection, name) !== undefined) return undefined;
  return documentsReadBy(planner, planner.cheapest()) > indexLimits.readWithoutWait.documents ? name : undefined;
}

function* searchingPlanner(planner: Planner, { conjunction, path, source, field }: IndexedSearch): Steps<Planner> {
  const { reader, collection, filter } = planner;
  const selection = selectionOf(undefined, [path]);
  const read = relevanceReader(path);
  const found = yield* lookUp({
    search: searchAt(path),
    field,
    index: () => indexNow(reader, collection, source),
    tenants: tenantsOf(conjunction, field),
    documents: documentsReadBy(planner, planner.cheapest()),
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

/**
 * What the prefix and the overlays above it offer to readers.
 *
 * A scan reads a collection range by range. Each range is read in one turn, through all layers: the table's records are
 * tested on their bytes, and each layer then puts its own documents of that range in their place.
 */
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Selection } from '../../query/filters/selection.ts';
import type { ImpliedValues } from '../../query/implied-values.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import { compareStrings } from '../../values/value.ts';
import type { DocumentMap } from './document-map.ts';

/** Document states, including those of hidden documents. */
export interface States {
  /** Matches have these values, and states do not. */
  readonly implied: ImpliedValues;
  /** False spares each write the search for a tombstone. */
  readonly hasErasures?: boolean | undefined;
  /** That of a removed document, too. */
  state(collection: string, id: string): DocumentState | undefined;
  /** A document, if it exists and matches. */
  select(collection: string, id: string, selection: Selection): StoredDocument | undefined;
  /** The matches at the beginning of a range: as far as one step gets. */
  range(range: IdRange, selection: Selection): MatchesInRange;
  collections(): Iterable<string>;
}

export interface IdRange {
  readonly collection: string;
  /** '': from the first on. */
  readonly after: string;
  /** Undefined: up to the end. */
  readonly upTo: string | undefined;
}

/** The matches of a range up to `last`, or to the end of the collection if that is undefined. */
export interface MatchesInRange {
  /** In arbitrary order. */
  readonly matches: readonly StoredDocument[];
  readonly last: string | undefined;
}

export const isUpTo = (id: string, last: string | undefined): boolean =>
  last === undefined || compareStrings(id, last) <= 0;

/** The most documents of one layer that a step tests. */
const testedAtOnce = 256;

/**
 * Reads a range as a layer shows it.
 * @param beneath reads a range without the layer @param matchOf returns a document of the layer, if it matches
 */
export function throughLayer(
  layer: DocumentMap<unknown>,
  range: IdRange,
  beneath: (range: IdRange) => MatchesInRange,
  matchOf: (id: string) => StoredDocument | undefined,
): MatchesInRange {
  const { collection, after, upTo } = range;
  const ids = layer.idsBetween(collection, after, upTo, testedAtOnce);
  if (ids.length === 0) return beneath(range);
  const { matches: all, last } = beneath({ collection, after, upTo: ids[testedAtOnce - 1] ?? upTo });
  const matches = all.filter(({ id }) => !layer.has(collection, id));
  for (const id of ids) {
    if (!isUpTo(id, last)) break;
    const match = matchOf(id);
    if (match) matches.push(match);
  }
  return { matches, last };
}

/** Reads a collection, and yields the matches of one step after the other. */
export function* inRanges(
  collection: string,
  read: (range: IdRange) => MatchesInRange,
): Generator<readonly StoredDocument[], void, undefined> {
  for (let after: string | undefined = ''; after !== undefined;) {
    const { matches, last } = read({ collection, after, upTo: undefined });
    yield matches;
    after = last;
  }
}

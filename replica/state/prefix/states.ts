/**
 * What the prefix and the overlays above it offer to readers.
 * Q4. A scan reads a collection range by range. Each range is read in one turn, through all layers: the table's records
 *     are tested on their bytes, and each layer then puts its own documents of that range in their place.
 */
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Selection } from '../../query/filters/selection.ts';
import type { StoredDocument } from '../../query/stored-document.ts';

/** Document states, including those of hidden documents. */
export interface States {
  /** That of a removed document, too. */
  state(collection: string, id: string): DocumentState | undefined;
  /** A document, if it exists and matches. */
  select(collection: string, id: string, selection: Selection): StoredDocument | undefined;
  /** @param after '': from the first on */
  range(collection: string, after: string, selection: Selection): MatchesInRange;
  collections(): Iterable<string>;
}

/** The matches whose ids come after one and up to `last`, or to the end of the collection if that is undefined. */
export interface MatchesInRange {
  /** In arbitrary order. */
  readonly matches: readonly StoredDocument[];
  readonly last: string | undefined;
}

/**
 * A range as a layer above shows it.
 * @param ids of the layer's documents in the range @param matchOf returns one of these, if it matches
 */
export function withReplaced(
  beneath: MatchesInRange,
  ids: readonly string[],
  matchOf: (id: string) => StoredDocument | undefined,
): MatchesInRange {
  if (ids.length === 0) return beneath;
  const replaced = new Set(ids);
  const matches = beneath.matches.filter(({ id }) => !replaced.has(id));
  for (const id of ids) {
    const match = matchOf(id);
    if (match) matches.push(match);
  }
  return { matches, last: beneath.last };
}

/** The most matches of a batch. A range has more if many of its documents are not in the table yet. */
const matchesAtOnce = 512;

/** Reads one range after the other, and yields their matches in batches, some empty. */
export function* inRanges(
  rangeAfter: (after: string) => MatchesInRange,
): Generator<readonly StoredDocument[], void, undefined> {
  for (let after: string | undefined = ''; after !== undefined; ) {
    const { matches, last } = rangeAfter(after);
    for (let from = 0; from === 0 || from < matches.length; from += matchesAtOnce)
      yield matches.slice(from, from + matchesAtOnce);
    after = last;
  }
}

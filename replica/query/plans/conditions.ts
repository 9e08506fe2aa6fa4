/** A filter as conditions that must all hold, and the keys that these allow at each keypath. */
import { memoized } from '../../../common/memoized.ts';
import type { Path } from '../../values/keypath.ts';
import { idPath } from '../filters/fields.ts';
import type { Filter } from '../filters/filter.ts';
import { keysOfComparison, keysOfFilter, type Piece } from '../filters/filter-keys.ts';
import { intersectionOf, isList, type Key, type KeySet, soleKeyOf } from '../filters/key-set.ts';

export interface Condition {
  readonly filter: Filter;
  /** It holds for no document that has another key at one of these keypaths. */
  readonly pieces: readonly Piece[];
  /** Set if it holds for exactly the documents with these keys. */
  readonly exactly: Piece | undefined;
}

export interface Conjunction {
  readonly conditions: readonly Condition[];
  /** What all conditions allow together; one for each keypath. */
  readonly pieces: readonly Piece[];
}

const always: Conjunction = { conditions: [], pieces: [] };

/** Undefined if the filter can hold for no document. @param beside holds too */
export function conjunctionOf(filter: Filter | undefined, beside = always): Conjunction | undefined {
  if (filter === undefined) return beside;
  const conjunction = { conditions: [...beside.conditions], pieces: [...beside.pieces] };
  return addTo(conjunction, filter) ? conjunction : undefined;
}

/** @returns false if no document matches any more */
function addTo(conjunction: { conditions: Condition[]; pieces: Piece[] }, filter: Filter): boolean {
  if (filter.kind === 'and') return filter.filters.every((member) => addTo(conjunction, member));
  const condition = 'value' in filter ? ofComparison(filter) : ofLargerFilter(filter);
  if (typeof condition === 'boolean') return condition;
  const { conditions, pieces } = conjunction;
  conditions.push(condition);
  for (const piece of condition.pieces) {
    const place = pieces.findIndex(({ path }) => samePath(path, piece.path));
    const known = pieces[place];
    const keys = known === undefined ? piece.keys : intersectionOf(known.keys, piece.keys);
    if (keys.length === 0) return false;
    if (known === undefined) pieces.push(piece);
    else pieces[place] = { path: piece.path, keys };
  }
  return true;
}

function ofComparison(filter: Extract<Filter, { readonly path: Path }>): Condition {
  const keys = keysOfComparison(filter);
  const exactly = keys && { path: filter.path, keys };
  return { filter, pieces: exactly ? [exactly] : [], exactly };
}

/** A boolean if it holds for all documents, or none. All queries of an operation share the long lists of a rule. */
const ofLargerFilter = /* @__PURE__ */ memoized((filter: Filter): Condition | boolean => {
  if ('path' in filter) return ofComparison(filter);
  const keys = keysOfFilter(filter, () => Number.POSITIVE_INFINITY);
  if (keys.kind !== 'some') return keys.kind === 'all';
  return { filter, pieces: [...keys.byPath.values()], exactly: keys.exactly };
});

export const samePath = (one: Path, other: Path): boolean =>
  one.length === other.length && one.every((key, depth) => key === other[depth]);

/** Undefined if the conditions say nothing about the keypath. */
export const keysAt = ({ pieces }: Conjunction, path: Path): KeySet | undefined =>
  pieces.find((piece) => samePath(piece.path, path))?.keys;

/** The key that all matches have at a keypath, if there is one. */
export function fixedKeyAt(conjunction: Conjunction, path: Path): { readonly key: Key } | undefined {
  const keys = keysAt(conjunction, path);
  return keys?.length === 1 && keys[0] !== undefined ? soleKeyOf(keys[0]) : undefined;
}

/** The ids, if the filter lists them: their documents are read without an index. */
export function listedIds(conjunction: Conjunction): readonly string[] | undefined {
  const keys = keysAt(conjunction, idPath);
  if (keys === undefined || !isList(keys)) return undefined;
  return keys.map(({ from }) => from.key).filter((key) => typeof key === 'string');
}

/**
 * Keys that several conditions of a filter make together, such as a workspace, a status and a label.
 *
 * A document that matches the filter has one of its combined keys. So a write to one column of a board reaches neither
 * the other columns nor that column of other boards.
 */
import type { Path } from '../../values/keypath.ts';
import { fieldReader } from '../filters/fields.ts';
import type { Filter } from '../filters/filter.ts';
import type { Piece } from '../filters/filter-keys.ts';
import { identityOf, type Key, soleKeyOf } from '../filters/key-set.ts';
import type { StoredDocument } from '../stored-document.ts';

/** Where the parts of a key are. */
export interface Combination {
  readonly paths: readonly Path[];
  /** The last part is a member of the list there. */
  readonly list: Path | undefined;
}

export interface CombinedKeys {
  readonly combination: Combination;
  readonly keys: readonly string[];
}

/** A query of all statuses in some dozen workspaces has fewer. */
const mostKeys = 256;

/**
 * Undefined unless the filter asks for a member, or for single keys at several keypaths.
 * @param pieces by keypath as JSON: no document matches that has another key there
 */
export function combinedKeysOf(
  filter: Filter | undefined,
  pieces: ReadonlyMap<string, Piece>,
): CombinedKeys | undefined {
  const member = memberIn(filter);
  if (member === undefined && pieces.size < 2) return undefined;
  const paths: Path[] = [];
  let keys = [''];
  // In one order, so that filters on the same keypaths share a combination.
  for (const [, { path, keys: intervals }] of [...pieces].sort(([one], [other]) => (one < other ? -1 : 1))) {
    if (keys.length * intervals.length > mostKeys) continue;
    const soles = intervals.flatMap((interval) => soleKeyOf(interval) ?? []);
    if (soles.length < intervals.length) continue;
    paths.push(path);
    keys = keys.flatMap((start) => soles.map(({ key }) => start + partOf(key)));
  }
  if (member === undefined) return paths.length < 2 ? undefined : { combination: { paths, list: undefined }, keys };
  return { combination: { paths, list: member.path }, keys: keys.map((start) => start + partOf(member.value)) };
}

/** @returns a function for the keys of a document; these are undefined if it may match whatever the key */
export function combinedKeysReader({ paths, list }: Combination): (document: StoredDocument) => string[] | undefined {
  const readers = paths.map(fieldReader);
  const readList = list && fieldReader(list);
  return (document) => {
    const start = readers.map((read) => partOf(read(document))).join('');
    if (readList === undefined) return [start];
    const members = readList(document);
    // `contains` also finds a part of a string.
    if (typeof members === 'string') return undefined;
    return Array.isArray(members) ? members.map((member) => start + partOf(member)) : [];
  };
}

/** Equal for equal keys. Others may share it, too: their queries then get a change that they do not need. */
const partOf = (key: Key): string => `${String(identityOf(key))}\u0000`;

/** A `contains` that every match meets. */
function memberIn(filter: Filter | undefined): { readonly path: Path; readonly value: Key } | undefined {
  if (filter?.kind === 'contains') return filter;
  if (filter?.kind === 'certain') return memberIn(filter.filter);
  return filter?.kind === 'and' ? filter.filters.map(memberIn).find((member) => member !== undefined) : undefined;
}

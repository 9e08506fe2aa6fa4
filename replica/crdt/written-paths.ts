/** The keypaths that a transaction wrote in a document. */
import { formatKeypath, type Path } from '../values/keypath.ts';
import { sortStrings } from '../values/value.ts';
import type { WireOperation } from './delta.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import type { MapNode } from './map-node.ts';
import { isLive, sameNode, shownType } from './node.ts';

/** Where an operation wrote, and how. */
export type Write = Pick<WireOperation, 'kind' | 'path'>;

/** A refresh has no operations. These writes lead from one state of a document to the other. */
export const writesBetween = (
  before: DocumentState | undefined,
  after: DocumentState | undefined,
): readonly Write[] => [...differences(before?.root, after?.root, [])];

function* differences(
  former: DocumentNode | undefined,
  present: DocumentNode | undefined,
  path: Path,
): Generator<Write> {
  const [before, after] = [former, present].map((node) => (node && isLive(node) ? node : undefined));
  if (sameNode(before, after)) return;
  if (after === undefined) yield { kind: 'remove', path };
  else if (shownType(after) !== 'MAP') yield { kind: 'assign', path };
  else {
    const formerMap = before && shownType(before) === 'MAP' ? before.map : undefined;
    if (formerMap === undefined) yield { kind: 'makeMap', path };
    for (const key of sortStrings([...new Set([...(formerMap?.keys() ?? []), ...(after.map?.keys() ?? [])])]))
      yield* differences(formerMap?.get(key), after.map?.get(key), [...path, key]);
  }
}

/**
 * The completion of a late removal identifies that removal by an operation that drops nothing. Its keypath is the
 * removal's, plus a key of this prefix and the removal's id.
 */
export const completionPrefix = '__completes:';

/** Leaves out maps that were made only to write below them, and the root, which has no keypath. */
export function writtenPaths(operations: readonly Write[]): readonly string[] {
  const above = new Set(
    operations.flatMap(({ path }) => path.slice(1).map((_, depth) => formatKeypath(path.slice(0, depth + 1)))),
  );
  const written = new Set<string>();
  for (const { kind, path } of operations) {
    if (path.length === 0 || (kind === 'remove' && path.at(-1)?.startsWith(completionPrefix))) continue;
    const keypath = formatKeypath(path);
    if (kind !== 'makeMap' || !above.has(keypath)) written.add(keypath);
  }
  return [...written];
}

/**
 * The keypaths that a transaction writes if it creates the document in its present state. Sorted, as the order in the
 * document depends on earlier states, which the reader may not have seen.
 */
export function allPaths({ root }: DocumentState): readonly string[] {
  return root.map === undefined ? [] : sortStrings(Array.from(pathsIn(root.map, []), formatKeypath));
}

function* pathsIn(map: MapNode, above: Path): Generator<Path> {
  for (const [key, child] of map) {
    const path = [...above, key];
    const type = shownType(child);
    const below = type === 'MAP' && child.map !== undefined ? [...pathsIn(child.map, path)] : [];
    if (below.length > 0) yield* below;
    else if (type !== undefined) yield path;
  }
}

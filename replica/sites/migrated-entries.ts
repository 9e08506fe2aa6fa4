/**
 * S37. A backfill leaves no dot of its own (M39). So only a comparison tells that one site has migrated a
 * document, and the other has not.
 */
import { isCopy, isDerived } from '../crdt/backfill.ts';
import type { DotName } from '../crdt/delta.ts';
import type { DocumentNode } from '../crdt/document-node.ts';
import { liveEntries, stampsAt } from '../crdt/live-entries.ts';
import { nodeAt } from '../crdt/node.ts';
import { distinctDots, isAmong, isSameDot } from '../crdt/observed.ts';
import { Stamp } from '../crdt/stamp.ts';
import { equalValues } from '../values/value.ts';

type MaybeNode = DocumentNode | undefined;

export const hasDot = (node: MaybeNode, dot: DotName): boolean => stampsAt(node).some((stamp) => isSameDot(stamp, dot));

/** The entries of a document that the other document lacks at their keypaths. */
export const surplusOf = (root: MaybeNode, other: MaybeNode): readonly Stamp[] =>
  liveEntries(root, []).flatMap(({ path, stamp }) => (hasDot(nodeAt(other, path), stamp) ? [] : stamp));

/** Tells whether an entry of a document has moved from a source that only the other document has. */
export function movedIn(root: MaybeNode, other: MaybeNode): (entry: DotName) => boolean {
  let sources: readonly DotName[] | undefined;
  return (entry) => {
    if (!(entry instanceof Stamp && isDerived(entry))) return false;
    sources ??= distinctDots(surplusOf(other, root));
    return isAmong(sources, entry);
  };
}

/**
 * The keys of the fields that a migration has copied from entries that the other document has too, if nobody has
 * written these fields there. The removal of such a copy would have left a null.
 */
export function copiedIn(root: MaybeNode, other: MaybeNode): ReadonlySet<string> {
  const copies = liveEntries(root, []).filter(({ stamp }) => isCopy(stamp));
  if (copies.length === 0) return new Set();
  const written = liveEntries(other, []).filter(({ path, stamp }) => path.length > 0 && !stamp.isDefault);
  const sources = distinctDots(written.map(({ stamp }) => stamp));
  const keys = new Set(copies.flatMap(({ path, stamp }) => (isAmong(sources, stamp) ? path.slice(0, 1) : [])));
  for (const { path } of written) keys.delete(path[0] ?? '');
  return keys;
}

/** The dots of the other node's registers that have another value or another type in the node. */
export function rewrittenIn(node: DocumentNode, other: MaybeNode): readonly DotName[] {
  const rewritten = other?.registers.filter(({ stamp, value }) => {
    const same = node.registers.find((entry) => isSameDot(entry.stamp, stamp));
    return hasDot(node, stamp) && !equalValues(same?.value, value);
  });
  return distinctDots(rewritten?.map(({ stamp }) => stamp) ?? []);
}

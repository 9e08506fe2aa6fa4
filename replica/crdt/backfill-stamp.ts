/**
 * Decides whether a backfill takes effect, and with which stamp (M39). Like a condition, it is judged at its position
 * in the log, where concurrent writes may have changed its source or its node.
 * - A `rewrite` converts a value in place, and needs the source to have the same value still.
 * - A `move` or an `add` needs the source to exist. An `add` keeps the node's values beside its own.
 * - A `copy` also needs the node to have no copy yet, and no unseen write that may have replaced one.
 * - A `fill` has no source. It needs a whole document, and a node without unseen entries.
 */
import { equalValues } from '../values/value.ts';
import { type Backfill, derivedFrom, isEdit } from './backfill.ts';
import type { DocumentNode } from './document-node.ts';
import { liveEntries, stampsAt } from './live-entries.ts';
import { counterIsLive, nodeAt } from './node.ts';
import { isSameDot } from './observed.ts';
import { makeStamp, type Stamp } from './stamp.ts';
import type { Writer } from './version.ts';

/** @returns undefined if the backfill does not count */
export function backfillStamp(root: DocumentNode | undefined, backfill: Backfill, writer: Writer): Stamp | undefined {
  const node = nodeAt(root, backfill.path);
  if (backfill.kind === 'rewrite') {
    const entry = node?.registers.find(({ stamp }) => isSameDot(stamp, backfill.source));
    return entry && equalValues(entry.value, backfill.former) ? entry.stamp.alone() : undefined;
  }
  const present = liveEntries(root, backfill.path).map(({ stamp }) => stamp);
  const unseen = present.filter((stamp) => !writer.covers(stamp));
  if (backfill.kind === 'fill') return unseen.length === 0 ? fillStamp(root, writer) : undefined;

  const { kind, path, source } = backfill;
  const siblings = stampsAt(nodeAt(root, source.path));
  const stamp = siblings.find((sibling) => isSameDot(sibling, source))?.alone();
  if (equalValues(source.path, path)) {
    // A concurrent increment replaces the presence of a counter, but not its number.
    return stamp ?? (counterIsLive(node?.counter) ? fillStamp(root, writer) : undefined);
  }
  if (source.path[0] === path[0]) return stamp && derivedFrom(stamp);
  // The source is gone, but the rest of the transaction may build on the value, so it is written as a fill. `tideline
  // migrate` computes it again.
  if (stamp === undefined) return present.length === 0 ? fillStamp(root, writer) : undefined;
  if (kind === 'copy') {
    const isCopied = present.some((other) => !other.isDefault && isSameDot(other, source));
    // A write that is in conflict with the source had not seen it. Any other may have replaced an equal copy.
    const isReplaced = unseen.some((other) => !siblings.some((sibling) => isSameDot(sibling, other)));
    if (isCopied || isReplaced) return undefined;
  }
  return present.some((other) => isEdit(other) && writer.covers(other)) ? stamp : derivedFrom(stamp, kind);
}

/** A removed document and a remnant get no fill. */
function fillStamp(root: DocumentNode | undefined, { log, position, origin, number }: Writer): Stamp | undefined {
  return root?.map?.hasPresence ? derivedFrom(makeStamp(log, position, origin, number, 0, true)) : undefined;
}

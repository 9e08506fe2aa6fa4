/**
 * Chooses the entry whose stamp each value of a backfill gets (M39). Of several inputs, it is the one that entered the
 * log last: whoever has seen that entry has seen the others too.
 */
import { type Backfill, isEdit, type Source } from '../replica/crdt/backfill.ts';
import type { DocumentNode } from '../replica/crdt/document-node.ts';
import { type LiveEntry, liveEntries } from '../replica/crdt/live-entries.ts';
import { isLive, nodeAt, shownType } from '../replica/crdt/node.ts';
import { isSameDot } from '../replica/crdt/observed.ts';
import { isRestored } from '../replica/crdt/originals.ts';
import { byArrival, type Stamp } from '../replica/crdt/stamp.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';

/** A field or a member that a result depends on, and what the backfill does to it. */
export interface Input {
  readonly path: Path;
  readonly fate: 'kept' | 'changed' | 'removed';
  /** Whoever has seen the last entry to arrive has seen them all. */
  readonly last: LiveEntry;
}

/** A node that gets another value. */
export interface Target {
  readonly path: Path;
  readonly value: Value;
  readonly inputs: readonly Input[];
  /** Whether the value joins an edit that the function has not read. */
  readonly isOvertaken?: boolean;
  /** By the keypath of a new member: the member of another field that it comes from. */
  readonly origins: ReadonlyMap<string, Input>;
}

export type StampedSet = Extract<UpdateOperation, { kind: 'set' }> & { readonly backfill: Backfill };

/** None if the node has only default data. */
export function inputAt(root: DocumentNode, path: Path, fate: Input['fate']): readonly Input[] {
  const last = lastEntry(liveEntries(root, path).filter(({ stamp }) => !stamp.isDefault));
  return last ? [{ path, fate, last }] : [];
}

const lastEntry = (entries: readonly LiveEntry[]): LiveEntry | undefined =>
  entries.toSorted((a, b) => byArrival(a.stamp, b.stamp)).at(-1);

export const lastInput = (inputs: readonly Input[]): Input | undefined =>
  inputs.toSorted((a, b) => byArrival(a.last.stamp, b.last.stamp)).at(-1);

/** Whether a node has an edit that came after all entries of another field. Two logs compare only by time. */
export function isWrittenAfter(root: DocumentNode, path: Path, otherKey: string): boolean {
  const edits = liveEntries(root, path).filter(({ stamp }) => isEdit(stamp));
  const last = lastEntry(edits.toSorted((a, b) => a.stamp.time - b.stamp.time))?.stamp;
  if (last === undefined) return false;
  // H24. The entries of one undo have the times of their originals.
  const hasOrder = (stamp: Stamp) => stamp.log === last.log && !(isRestored(last) && isSameDot(stamp, last));
  return liveEntries(root, [otherKey]).every(({ stamp }) =>
    hasOrder(stamp) ? byArrival(stamp, last) < 0 : stamp.time < last.time,
  );
}

export const sourceOf = ({ path, stamp: { origin, number } }: LiveEntry): Source => ({ path, origin, number });

export const stampedSet = (value: Value, backfill: Backfill): StampedSet => ({
  kind: 'set',
  path: backfill.path,
  value,
  as: undefined,
  isDefault: true,
  backfill,
});

const kindFor = ({ fate }: Input) => (fate === 'kept' ? 'copy' : 'move');

/** New nodes come first: their sources may be among the entries that the others replace. */
export function stampedSets(root: DocumentNode, targets: readonly Target[]): readonly StampedSet[] {
  const isNew = ({ path }: Target) => !isLive(nodeAt(root, path));
  return [
    ...targets.filter(isNew).flatMap((target) => creating(root, target)),
    ...targets.filter((target) => !isNew(target)).flatMap((target) => replacing(root, target)),
  ];
}

function creating(root: DocumentNode, { path, value, inputs, origins }: Target): readonly StampedSet[] {
  const input = origins.get(formatKeypath(path)) ?? lastInput(inputs);
  if (input === undefined) return [stampedSet(value, { kind: 'fill', path })];
  const kind = kindFor(input);
  const presence = inputs.length === 1 ? nodeAt(root, input.path)?.map?.presence[0] : undefined;
  if (presence === undefined || !isValueObject(value))
    return [stampedSet(value, { kind, path, source: sourceOf(input.last) })];
  // A map that comes from a map keeps the stamp of each member.
  const members = Object.entries(value).flatMap(([key, member]) => {
    const below = [...input.path, key];
    const [own = { ...input, path: below }] = inputAt(root, below, input.fate);
    return creating(root, { path: [...path, key], value: member, inputs: [own], origins });
  });
  const source = sourceOf({ path: input.path, stamp: presence });
  return [stampedSet(emptyObject(), { kind, path, source }), ...members];
}

function replacing(root: DocumentNode, { path, value, inputs, isOvertaken }: Target): readonly StampedSet[] {
  const entries = liveEntries(root, path);
  const stamps = entries.map(({ stamp }) => stamp).filter(({ isDefault }) => !isDefault);
  const isEdited = stamps.some(isEdit);
  const input = lastInput(inputs.filter(({ fate }) => fate === 'removed' || (fate === 'kept' && !isEdited)));
  // A map that loses a member is a changed input.
  const rival = isOvertaken && (input ?? lastInput(inputs));
  if (rival) return [stampedSet(value, { kind: 'add', path, source: sourceOf(rival.last) })];
  if (input && stamps.every((stamp) => byArrival(stamp, input.last.stamp) < 0)) {
    // An earlier backfill has removed its source, so that field cannot show a conflict of the two writes.
    const mayBeRival =
      input.fate === 'removed' &&
      !isEdited &&
      !nodeAt(root, path)?.counter &&
      !stamps.every((stamp) => hasSeen(root, input.last.stamp, stamp));
    return [stampedSet(value, { kind: mayBeRival ? 'add' : kindFor(input), path, source: sourceOf(input.last) })];
  }
  const node = nodeAt(root, path);
  if (node && shownType(node) === 'REGISTER') {
    const shown = node.registers.filter((entry) => equalValues(entry.value, node.registers[0]?.value));
    return shown.map(({ stamp, value: former }) =>
      stampedSet(value, { kind: 'rewrite', path, source: sourceOf({ path, stamp }), former }),
    );
  }
  const [own] = inputAt(root, path, 'changed');
  return [stampedSet(value, own ? { kind: 'move', path, source: sourceOf(own.last) } : { kind: 'fill', path })];
}

/** Whether the stamps alone show that a later write had seen a former write. */
function hasSeen(root: DocumentNode, later: Stamp, former: Stamp): boolean {
  const isCreation = root.map?.presence.some((creation) => isSameDot(creation, former)) ?? false;
  return isCreation || (later.origin === former.origin && !later.isEarlier);
}

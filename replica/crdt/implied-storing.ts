/** The writes that make a document store the implied values that it reads. */

import type { Path } from '../values/keypath.ts';
import { equalValues } from '../values/value.ts';
import type { Backfill } from './backfill.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { hasValue, type ImpliedField, impliedFieldsIn, keyIn, storedState } from './implied.ts';
import type { MapNode } from './map-node.ts';
import { isLive, shownType } from './node.ts';
import { shownValue } from './shown.ts';
import { hasSiblings } from './unsettled.ts';
import type { UpdateOperation } from './writes.ts';

export interface Storing {
  /** The sets that need presence before the operations. */
  readonly sets: Path[];
  readonly operations: UpdateOperation[];
  /** Where a write would drop the other values of a conflict. */
  readonly conflicts: Path[];
}

/** @param state a reader's state */
export function storingOf(state: DocumentState): Storing {
  const storing: Storing = { sets: [], operations: [], conflicts: [] };
  const stored = storedState(state).root.map;
  if (stored && state.root.map) addFields(storing, [], stored, state.root.map, impliedFieldsIn(state));
  return storing;
}

function addFields(
  storing: Storing,
  above: Path,
  stored: MapNode,
  shown: MapNode,
  fields: readonly ImpliedField[],
): void {
  for (const field of fields) {
    const key = keyIn(stored, field);
    const path = [...above, key];
    const node = stored.get(key);
    const read = shown.get(key);
    if (node?.map && read?.map && shownType(node) === 'MAP') {
      if (!field.isSet) addFields(storing, path, node.map, read.map, field.members);
      else if (!node.map.hasPresence && node.registers.length > 0) storing.conflicts.push(path);
      else addMembers(storing, path, node.map, read.map);
      continue;
    }
    const value = read && shownValue(read);
    if (value === undefined || equalValues(value, node && shownValue(node))) continue;
    const as = hasValue(node) ? 'REGISTER' : undefined;
    if (node && hasSiblings(node)) storing.conflicts.push(path);
    else storing.operations.push({ kind: 'set', path, value, as, isDefault: true, backfill: backfillAt(path, node) });
  }
}

/** A null, or an object that is stored whole, keeps its stamp. */
function backfillAt(path: Path, node: DocumentNode | undefined): Backfill {
  const [entry] = node?.registers ?? [];
  if (entry === undefined) return { kind: 'fill', path };
  const { origin, number } = entry.stamp;
  return { kind: 'rewrite', path, source: { path, origin, number }, former: entry.value };
}

/** The set's own members keep their entries, so a concurrent discard still finds them. */
function addMembers({ sets, operations }: Storing, set: Path, stored: MapNode, shown: MapNode): void {
  if (!stored.hasPresence) sets.push(set);
  for (const key of new Set([...stored.keys(), ...shown.keys()])) {
    const path = [...set, key];
    const isShown = isLive(shown.get(key));
    if (isShown === isLive(stored.get(key))) continue;
    operations.push(
      isShown
        ? { kind: 'set', path, value: true, as: undefined, isDefault: true, backfill: { kind: 'fill', path } }
        : { kind: 'remove', path },
    );
  }
}

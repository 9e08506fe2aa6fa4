/**
 * A server without `migrate` may write a member or an increment to a map, set or counter that has moved. The old field
 * then holds that part alone, so its results must be merged into the moved value, and not replace it.
 */

import { isMoved } from '../replica/crdt/backfill.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { DocumentNode } from '../replica/crdt/document-node.ts';
import { liveEntries } from '../replica/crdt/live-entries.ts';
import { nodeAt, shownType } from '../replica/crdt/node.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isBlank } from '../replica/values/blank.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, migrated, without } from './migrate.ts';
import { resultAt } from './migrated-inputs.ts';
import { isMovable, movableMembersOf } from './moved-fields.ts';
import { withMember } from './required.ts';

/**
 * The moved fields with such parts merged in.
 * @param results what the backfill would write
 */
export function withLoneParts(definition: CollectionDefinition, document: StoredDocument, results: Fields): Fields {
  const { state } = document;
  const keys = [...results.keys()];
  const oldFields = keys.filter((key) => isMovable(definition, key)).map((key) => [key]);
  const fields = new Map<string, Value>();
  for (const source of [...oldFields, ...movableMembersOf(definition)]) {
    const [own = '', ...below] = source;
    const node = nodeAt(state.root, source);
    if (!node || !results.has(own) || !isBlank(resultAt(results, source))) continue;
    if (shownType(node) !== 'MAP' && !isIncrement(node)) continue;
    const rest = withMember(valueAt(state, [own]), below, undefined);
    for (const key of keys) {
      if (key === own || !liveEntries(state.root, [key]).some(({ stamp }) => isMoved(stamp))) continue;
      const resultFor = (instead?: Fields) => migrated(definition, document, instead).fields.get(key);
      const alone = resultFor(without([key]));
      if (equalValues(alone, resultFor(new Map(without([key])).set(own, rest)))) continue;
      const result = resultFor();
      const isMerged = result !== undefined && !equalValues(result, alone);
      fields.set(key, isMerged ? result : merged(valueAt(state, [key]), alone ?? null, node));
    }
  }
  return fields;
}

/** Whether nobody has set the number of a counter. */
const isIncrement = (node: DocumentNode): boolean =>
  shownType(node) === 'COUNTER' && !node.counter?.bases.some(({ stamp }) => !stamp.isDefault);

/** @param written the node of the old field in the same place, if there is one */
function merged(stored: Value | undefined, part: Value, written: DocumentNode | undefined): Value {
  if (typeof stored === 'number' && typeof part === 'number' && written && isIncrement(written)) return stored + part;
  if (isValueObject(stored) && isValueObject(part)) {
    const members: Record<string, Value> = Object.assign(emptyObject(), stored);
    for (const [key, member] of Object.entries(part))
      members[key] = merged(stored[key], member, written?.map?.get(key));
    return members;
  }
  // The function gets null for a missing member, and 0 for a missing counter.
  const isMissing = written ? part === null && shownType(written) === 'MAP' : part === null || part === 0;
  return isMissing ? (stored ?? part) : part;
}

/** Walks the records of a collection's documents where they lie, and checks each. */
import type { StateVisitor } from '../table/table.ts';
import { notedId, rangeAfter } from './keys.ts';
import { damagedState, JointCheck, malformed, stateIn, uncheckedContent } from './sealed-records.ts';
import type { TableInPlace } from './store.ts';

/** Reused by every walk: no two overlap. */
const skipped = new JointCheck();

/** @param states reads its keys by `noteKey` @see DocumentTable.walk */
export function walkStates(
  states: TableInPlace,
  collection: string,
  after: string,
  visit: StateVisitor,
  skips?: (state: Uint8Array) => boolean,
): void {
  // A walk that has thrown may have left records.
  skipped.end();
  for (const { value } of states.getRange(rangeAfter(collection, after))) {
    const unchecked = skips && uncheckedContent(value);
    if (unchecked && skips(unchecked)) {
      skipped.add(value, unchecked);
      continue;
    }
    const state = stateIn(value);
    if (state === undefined) throw damagedState(collection, notedId());
    if (!visit(notedId(), state)) break;
  }
  if (skipped.end()) return;
  // The joint check has failed. Only a check of each record alone identifies the damaged one.
  walkStates(states, collection, after, () => true);
  throw malformed(`a document of collection ${JSON.stringify(collection)}`);
}

/**
 * Changes of an index that its pages do not have yet. They are grouped by the text that their keys begin with, as a
 * word or a reference does: a group then costs one place in the order, and is sorted already if its ids came in order.
 */
import type { EntryChange } from '../../codec/index-codec.ts';
import type { Steps } from '../../environment/turns.ts';
import { sorted } from '../../values/merge-sort.ts';
import { sortStrings } from '../../values/value.ts';
import { compareEntries } from './sorted-index.ts';

/** Changes that go into the pages in one step: about a millisecond. */
const changesAtOnce = 1_024;

export class PendingChanges {
  readonly #groups = new Map<string, EntryChange[]>();
  count = 0;

  add(change: EntryChange): void {
    const { key } = change;
    const first: unknown = Array.isArray(key) ? key[0] : key;
    // One group has all that begins with no text, and the keys of the index on `_id`, of which no two are equal.
    const name = typeof first === 'string' && first !== change.id ? first : '';
    const group = this.#groups.get(name);
    if (group === undefined) this.#groups.set(name, [change]);
    else group.push(change);
    this.count += 1;
  }

  /** Gives all in sorted batches of neighbours. */
  *give(take: (batch: readonly EntryChange[]) => void): Steps<void> {
    let some: EntryChange[] = [];
    let left = this.count;
    for (const name of sortStrings([...this.#groups.keys()])) {
      for (const change of this.#groups.get(name) ?? []) some.push(change);
      if (some.length < Math.min(left, changesAtOnce)) continue;
      left -= some.length;
      const net = withoutOpposites(yield* sorted(some, compareEntries));
      const size = Math.ceil(net.length / Math.ceil(net.length / (2 * changesAtOnce)));
      for (let from = 0; from < net.length; from += size) {
        take(net.slice(from, from + size));
        yield;
      }
      some = [];
    }
  }
}

/** An addition and a deletion of one entry cancel each other. @param changes sorted; they are changed in place */
function withoutOpposites(changes: EntryChange[]): readonly EntryChange[] {
  let length = 0;
  for (const change of changes) {
    const last = length === 0 ? undefined : changes[length - 1];
    if (last !== undefined && last.isAdded !== change.isAdded && compareEntries(last, change) === 0) length -= 1;
    else changes[length++] = change;
  }
  changes.length = length;
  return changes;
}

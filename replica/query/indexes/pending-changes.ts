/**
 * Changes of an index that its pages do not have yet. They are grouped by the text that their keys begin with, as a
 * word or a reference does: a group then costs one place in the order, and is sorted already if its ids came in order.
 */
import type { EntryChange } from '../../codec/index-codec.ts';
import type { Steps } from '../../environment/turns.ts';
import { sorted } from '../../values/merge-sort.ts';
import { sortStrings } from '../../values/value.ts';
import { bytesOfKey } from './index-pages.ts';
import { compareEntries } from './sorted-index.ts';

/** Changes that go into the pages in one step: about a millisecond. */
const changesAtOnce = 1_024;

type Groups = Map<string, EntryChange[]>;
type Take = (batch: readonly EntryChange[]) => void;

export class PendingChanges {
  /** Apart, because all texts come before all tuples. */
  readonly #texts: Groups = new Map();
  readonly #tuples: Groups = new Map();
  /** With the keys of the index on `_id`, of which no two are equal. */
  readonly #others: EntryChange[] = [];
  count = 0;
  /** The memory of the largest key. */
  mostKeyBytes = 0;

  add(change: EntryChange): void {
    const { key } = change;
    const first: unknown = Array.isArray(key) ? key[0] : undefined;
    if (typeof first === 'string') addTo(this.#tuples, first, change);
    else if (typeof key === 'string' && key !== change.id) addTo(this.#texts, key, change);
    else this.#others.push(change);
    this.count += 1;
    this.mostKeyBytes = Math.max(this.mostKeyBytes, bytesOfKey(key));
  }

  /** Gives all in sorted batches of neighbours. */
  *give(take: Take): Steps<void> {
    for (const groups of [this.#texts, this.#tuples])
      if (groups.size > 0)
        yield* giveGroups(
          sortStrings([...groups.keys()]).map((name) => groups.get(name) ?? []),
          take,
        );
    yield* giveGroups([this.#others], take);
  }
}

function addTo(groups: Groups, name: string, change: EntryChange): void {
  const group = groups.get(name);
  if (group === undefined) groups.set(name, [change]);
  else group.push(change);
}

/** @param groups in their order */
function* giveGroups(groups: readonly EntryChange[][], take: Take): Steps<void> {
  let batch: EntryChange[] = [];
  for (const group of groups)
    for (const change of group.length <= 1 ? group : withoutOpposites(yield* sorted(group, compareEntries))) {
      if (batch.push(change) < changesAtOnce) continue;
      take(batch);
      batch = [];
      yield;
    }
  if (batch.length > 0) take(batch);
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

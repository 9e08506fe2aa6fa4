/** S37. The cursor's numbers in a spoke's prefix. They are split into shards, so a refresh rewrites only a few. */
import type { Numbers } from '../../crdt/delta.ts';
import { documentValue, valueAt } from '../../crdt/document.ts';
import type { Origin } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { aliasOf, type CursorNumbers } from '../cursor-numbers.ts';
import type { ListedDocument } from '../messages.ts';
import { type StateReader, withFields } from '../records.ts';

const collection = '__cursorNumbers';
const shardOf = (alias: string): string => alias.slice(0, 2);
const allShards = Array.from({ length: 256 }, (_, index) => index.toString(16).padStart(2, '0'));

/** The document with the former numbers of the origins that the hub has gone back on. Their writes may return. */
const lostId = 'lost';

function storedUnder(states: StateReader, alias: string, id = shardOf(alias)): number {
  const state = states.state(collection, id);
  return Number((state && valueAt(state, [alias])) ?? 0);
}

function entriesOf(states: StateReader, id: string): (readonly [string, number])[] {
  const state = states.state(collection, id);
  return Object.entries(state ? documentValue(state) : {}).map(([alias, number]) => [alias, Number(number)]);
}

export interface StoredNumbers {
  readonly atCursor: number;
  readonly beforeLoss: number;
}

export function storedNumbersOf(states: StateReader, origin: Origin): StoredNumbers {
  const alias = aliasOf(origin);
  return { atCursor: storedUnder(states, alias), beforeLoss: storedUnder(states, alias, lostId) };
}

export const hasLostNumbers = (states: StateReader): boolean => states.state(collection, lostId) !== undefined;

/**
 * The change to the lost numbers that a refresh must list.
 * @param forgotten the origins whose writes may return unchecked
 */
export function* changedLosses(
  states: StateReader,
  { isWhole, numbers }: CursorNumbers,
  forgotten: readonly Origin[] | 'all',
): Steps<readonly ListedDocument[]> {
  if (!isWhole && forgotten !== 'all') return [];
  const lost = new Map<string, number>();
  if (forgotten !== 'all') {
    for (const id of [...allShards, lostId]) {
      for (const [alias, number] of entriesOf(states, id))
        if (number > (lost.get(alias) ?? numbers.get(alias) ?? 0)) lost.set(alias, number);
      yield;
    }
    for (const origin of forgotten) lost.delete(aliasOf(origin));
  }
  if (lost.size > 0) return [{ collection, id: lostId, listed: withFields(undefined, lost) }];
  return hasLostNumbers(states) ? [{ collection, id: lostId, listed: 'REMOVED' }] : [];
}

/**
 * The shards that a refresh must list.
 * @param seen what the refresh adds to `seen`. That usually covers all numbers, and then no shard changes.
 */
export function* changedShards(
  states: StateReader,
  { isWhole, numbers }: CursorNumbers,
  seen: Numbers,
): Steps<readonly ListedDocument[]> {
  const covered = new Map(Array.from(seen, ([origin, number]) => [aliasOf(origin), number]));
  const shards = new Map((isWhole ? allShards : []).map((id) => [id, new Map<string, number>()]));
  for (const [alias, number] of numbers) {
    if (!isWhole && (number <= (covered.get(alias) ?? 0) || number <= storedUnder(states, alias))) continue;
    const id = shardOf(alias);
    shards.getOrInsertComputed(id, () => new Map()).set(alias, number);
  }
  const changed: ListedDocument[] = [];
  for (const [id, fields] of shards) {
    const [before, former] = [states.state(collection, id), entriesOf(states, id)];
    if (former.length === fields.size && former.every(([alias, number]) => fields.get(alias) === number)) continue;
    changed.push({ collection, id, listed: withFields(isWhole ? undefined : before, fields) });
    yield;
  }
  return changed;
}

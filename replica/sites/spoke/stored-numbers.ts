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

function storedUnder(states: StateReader, alias: string): number {
  const shard = states.state(collection, shardOf(alias));
  return Number((shard && valueAt(shard, [alias])) ?? 0);
}

export const storedNumberOf = (states: StateReader, origin: Origin): number => storedUnder(states, aliasOf(origin));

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
    shards.set(id, (shards.get(id) ?? new Map<string, number>()).set(alias, number));
  }
  const changed: ListedDocument[] = [];
  for (const [id, fields] of shards) {
    const before = states.state(collection, id);
    const former = Object.entries(before ? documentValue(before) : {});
    if (former.length === fields.size && former.every(([alias, number]) => fields.get(alias) === number)) continue;
    changed.push({ collection, id, listed: withFields(isWhole ? undefined : before, fields) });
    yield;
  }
  return changed;
}

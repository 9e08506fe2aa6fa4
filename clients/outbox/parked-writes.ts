/**
 * A browser drops the transactions that still wait when their page is left. So the page parks its unsaved writes in
 * `localStorage`, the only storage that takes them at once.
 */
import { localItems, setLocalItem } from '../storage/local-items.ts';
import type { OutboxWrite } from './outbox-write.ts';

interface Parked {
  readonly store: string;
  readonly write: OutboxWrite;
}

/** Each write has an item of its own, as tabs cannot lock an item. */
const prefix = 'tideline parked ';

export function park(store: string, writes: Iterable<OutboxWrite>): void {
  // Later writes may build on a write that does not fit.
  for (const write of writes) if (!setLocalItem(prefix + write.key, { store, write } satisfies Parked)) return;
}

export function unpark(writes: Iterable<OutboxWrite>): void {
  for (const { key } of writes) setLocalItem(prefix + key, undefined);
}

export const parkedWrites = (store: string): readonly OutboxWrite[] =>
  localItems<Parked>(prefix).flatMap(([, parked]) => (parked.store === store ? [parked.write] : []));

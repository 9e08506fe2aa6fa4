/**
 * Marks in `localStorage` that a write was withdrawn, until the storage has taken it back. Without the mark, a
 * mutation that was reported as failed could be committed:
 * 1. The transaction that stores the mutation hangs, and its caller is told of a failure.
 * 2. The page closes, so the transaction that takes the mutation back never runs.
 * 3. The browser commits the first transaction, and another page sends the mutation.
 */
import { localItems, setLocalItem } from '../storage/local-items.ts';
import { StorageError } from '../storage/storage.ts';
import type { OutboxWrite } from './outbox-write.ts';

interface Mark {
  readonly expiresAt: number;
  /** Whether the write has replaced a refused one, whose input the user must not lose. */
  readonly isRetry: boolean;
}

const prefix = 'tideline withdrawn ';

/** @param mark undefined removes it */
export const setWithdrawn = (key: string, mark: Mark | undefined): boolean => setLocalItem(prefix + key, mark);

/** @returns by key, what becomes of those of the writes that have a mark; undefined if one is deleted */
export function withdrawnAmong(writes: readonly OutboxWrite[]): ReadonlyMap<string, OutboxWrite | undefined> {
  const marks = new Map(writes.length > 0 ? localItems<Mark>(prefix) : []);
  // A mark outlives its page if the browser has dropped the first transaction too.
  for (const [name, { expiresAt }] of marks) if (expiresAt < Date.now()) setLocalItem(name, undefined);
  const withdrawn = new Map<string, OutboxWrite | undefined>();
  for (const write of writes) {
    const mark = marks.get(prefix + write.key);
    if (mark === undefined) continue;
    const { errors } = new StorageError('its storage did not answer', 'Look at the data before you retry');
    withdrawn.set(write.key, mark.isRetry ? { ...write, state: 'refused', errors } : undefined);
  }
  return withdrawn;
}

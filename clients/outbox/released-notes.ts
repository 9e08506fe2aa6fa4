/** Released adapters note in `localStorage` which collections have unsent writes. Younger writes wait for those. */
import type { User } from '../connection/users.ts';
import { localItems, setLocalItem } from '../storage/local-items.ts';
import type { OutboxWrite } from './outbox-write.ts';

interface Note {
  readonly collection: string;
  /** The name of its source. */
  readonly place: string;
  readonly user?: User;
  readonly oldest: number;
}

const prefix = 'tideline unsent ';

export const isNote = ({ key }: OutboxWrite): boolean => key.startsWith(prefix);

/** A placeholder for each note. */
export const notedWrites = (): readonly OutboxWrite[] =>
  localItems<Note>(prefix).map(([key, { collection, place, user = null, oldest }]) => ({
    ...{ key, source: `noted ${place}`, collection, ids: [], user },
    ...{ made: { first: oldest, last: oldest }, needsSource: true, state: 'queued' },
  }));

export function forgetNotes(isGone: (source: string) => boolean): void {
  for (const [name, { place }] of localItems<Note>(prefix)) if (isGone(String(place))) setLocalItem(name, undefined);
}

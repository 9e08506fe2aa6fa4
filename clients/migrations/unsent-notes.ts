/**
 * The adapters of 0.1.0 noted in `localStorage` which collections have unsent writes. Only its own adapter can migrate
 * a collection's writes, so a note stays until the app opens that collection, and younger writes wait for it.
 */
import type { User } from '../connection/users.ts';
import type { OutboxWrite } from '../outbox/outbox-write.ts';
import type { WriteStore } from '../outbox/write-store.ts';
import { localItems, setLocalItem } from '../storage/local-items.ts';

interface Note {
  readonly collection: string;
  /** The name of its source. */
  readonly place: string;
  readonly user?: User;
  readonly oldest: number;
}

const prefix = 'tideline unsent ';

const isNote = ({ key }: OutboxWrite): boolean => key.startsWith(prefix);

/** A placeholder for each note. */
const notedWrites = (): readonly OutboxWrite[] =>
  localItems<Note>(prefix).map(([key, { collection, place, user = null, oldest }]) => ({
    key,
    source: `noted ${place}`,
    collection,
    ids: [],
    user,
    made: { first: oldest, last: oldest },
    needsSource: true,
    state: 'queued',
  }));

/** Gives the store a placeholder for each note, and takes out those whose note is gone. */
export function mirrorNotes(store: WriteStore): void {
  const noted = new Map(notedWrites().map((write) => [write.key, write]));
  const gone = [...store.writes.values()].filter((write) => isNote(write) && !noted.delete(write.key));
  store.put(
    [...noted.values()],
    gone.map(({ key }) => key),
  );
}

export function forgetNotes(isGone: (source: string) => boolean): void {
  for (const [name, { place }] of localItems<Note>(prefix)) if (isGone(String(place))) setLocalItem(name, undefined);
}

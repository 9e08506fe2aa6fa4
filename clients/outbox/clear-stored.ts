import { deleteDB } from 'idb';
import { forgetNotes } from '../migrations/unsent-notes.ts';
import { databaseNames, fullNameOf } from '../storage/database.ts';
import { clearSharedMarks } from '../storage/shared-mark.ts';
import { forgetVisit } from '../storage/visit-mark.ts';
import { storeLastUser } from './last-user.ts';
import { clearParked } from './parked-writes.ts';

/**
 * Deletes all that this browser stores under an `offline` name: rows, texts, refused writes, and unsent writes, too.
 * Collections of other tabs go on, and store only their new writes.
 */
export async function clearStored(offline: string): Promise<void> {
  // A place is the name of a collection, a space, and the app's name.
  const isNamed = (place: string) => place.slice(place.indexOf(' ') + 1) === offline;
  forgetNotes(isNamed);
  clearParked(offline);
  storeLastUser(offline, undefined);
  forgetVisit();
  const own = (await databaseNames()).filter((name) => name === offline || isNamed(placeOf(name)));
  await Promise.all(own.map((name) => deleteDB(fullNameOf(name))));
  clearSharedMarks(isNamed);
}

/** A second user of one name has a database whose name is JSON: the place, then the user. */
const placeOf = (name: string): string => (name.startsWith('["') ? String(JSON.parse(name)[0]) : name);

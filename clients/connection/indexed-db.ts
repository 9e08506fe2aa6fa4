/** IndexedDB with promises. */
import { forgetNotes } from './backlogs.ts';
import { forgetParked } from './parked-writes.ts';

export function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/** Commits at once. Otherwise the browser waits for the page, and drops the transaction if the page is left first. */
export function committed(transaction: IDBTransaction): Promise<void> {
  return new Promise((resolve, reject) => {
    transaction.oncomplete = () => resolve();
    transaction.onabort = () => reject(transaction.error);
    transaction.commit();
  });
}

/**
 * Deletes all that this browser stores under an `offline` name: rows, texts, refused writes, and unsent writes, too.
 * Collections of other tabs go on without storing.
 */
export async function clearStored(offline: string): Promise<void> {
  // A place is the name of a collection, a space, and the app's name.
  const isNamed = (place: string) => place.slice(place.indexOf(' ') + 1) === offline;
  const isOwn = (name: string) => name.startsWith('tideline ') && isNamed(placeOf(name.slice('tideline '.length)));
  forgetNotes(isNamed);
  forgetParked(isOwn);
  if (typeof indexedDB === 'undefined') return;
  const names = (await indexedDB.databases()).map(({ name = '' }) => name);
  await Promise.all(names.filter(isOwn).map((name) => resultOf(indexedDB.deleteDatabase(name))));
  // A tab may have been left meanwhile.
  forgetParked(isOwn);
}

/** A second user of one name has a database whose name is JSON: the place, then the user. */
const placeOf = (name: string): string => (name.startsWith('["') ? String(JSON.parse(name)[0]) : name);

/** Merges the unsent edits of a document with the server's newest state of it, field by field, as the server will. */

import { deepEqual } from 'rxdb';
import { minus, plus } from '../../common/amounts.ts';
import { isMap } from '../connection/keypath.ts';

/** The fields of a document without `_id`. */
export type Fields = Readonly<Record<string, unknown>>;

/** Null if there is no document. */
export type State = Fields | null;

export type IsCounter = (path: readonly string[]) => boolean;

/**
 * @param local the document with its edits
 * @param known the state that was edited; null for a new document
 * @param newest the server's
 */
export function merged(local: State, known: State, newest: State, isCounter: IsCounter): State {
  if (newest === null) return known === null ? local : null;
  if (local === null) return known === null ? newest : null;
  return mergedFields(local, known ?? {}, newest, [], isCounter);
}

function mergedFields(
  local: Fields,
  known: Fields,
  newest: Fields,
  path: readonly string[],
  isCounter: IsCounter,
): Fields {
  const result: Record<string, unknown> = { ...newest };
  for (const key of new Set([...Object.keys(local), ...Object.keys(known)])) {
    const edited = ownMember(local, key);
    const former = ownMember(known, key);
    const present = ownMember(newest, key);
    if (deepEqual(edited, former)) continue;
    const at = [...path, key];
    if (edited === undefined) delete result[key];
    else if (typeof edited === 'number' && isCounter(at))
      result[key] = plus(numberOf(present), minus(edited, numberOf(former)));
    else if (isMap(edited) && isMap(present)) {
      result[key] = mergedFields(edited, isMap(former) ? former : {}, present, at, isCounter);
    } else if (isMap(edited) && isMap(former) && present == null) {
      // Somebody has removed the map. Its old counts would otherwise be sent as increments.
      result[key] = mergedFields(edited, former, {}, at, isCounter);
    } else result[key] = edited;
  }
  return result;
}

/** A map may have any key, also `constructor`. */
export const ownMember = (map: unknown, key: string): unknown =>
  typeof map === 'object' && map !== null && Object.hasOwn(map, key) ? Reflect.get(map, key) : undefined;

const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0);

/** What a write changes in a row, and how that looks on a newer state of the row. */

import { type Collection, deepEquals } from '@tanstack/db';
import { minus, plus } from '../../common/amounts.ts';
import { isMap } from '../connection/keypath.ts';
import { type Identified, type Write, withoutVirtualFields } from './write.ts';

/** Keys from the root of a row. */
export type Path = readonly string[];

export interface Change {
  readonly path: Path;
  readonly was: unknown;
  /** Undefined if the value is removed. */
  readonly is: unknown;
}

export const valueAt = (row: unknown, path: Path): unknown =>
  path.reduce((map, key) => (isMap(map) && Object.hasOwn(map, key) ? map[key] : undefined), row);

/** As the server finds them: maps, and so sets, change key by key. */
export function changesOf(before: unknown, after: object, at: Path = []): readonly Change[] {
  return Object.keys({ ...(isMap(before) && before), ...after }).flatMap((key) => {
    const was = valueAt(before, [key]);
    const is: unknown = Object.hasOwn(after, key) ? Reflect.get(after, key) : undefined;
    const path = [...at, key];
    if (deepEquals(was, is)) return [];
    const hasKeys = isMap(is) && (isMap(was) || Object.keys(is).length > 0);
    return hasKeys ? changesOf(was, is, path) : [{ path, was, is }];
  });
}

function changed<Fields extends object>(fields: Fields, { path: [key = '', ...below], was, is }: Change): Fields {
  const [copy, shown] = [{ ...fields }, valueAt(fields, [key])];
  if (below.length > 0) Reflect.set(copy, key, changed(isMap(shown) ? shown : {}, { path: below, was, is }));
  else if (is === undefined) Reflect.deleteProperty(copy, key);
  // An empty map adds nothing to one that others have filled.
  else if (!(isMap(is) && isMap(shown))) Reflect.set(copy, key, is);
  return copy;
}

/**
 * Makes the changes of a write in a collection again.
 * @param counters keypaths of numbers to which others may have added
 * @param metadata of the mutations, by which their handlers know them
 */
export function repeat<Row extends Identified>(
  collection: Collection<Row, string>,
  { rows }: Write<Row>,
  counters: readonly string[],
  metadata: Record<string, unknown>,
): void {
  const results = new Map<string, Row | undefined>();
  for (const { assumedMasterState: before, newDocumentState: after } of rows) {
    const shown = results.has(after._id) ? results.get(after._id) : rowOf(collection, after._id);
    if ('_deleted' in after) results.set(after._id, undefined);
    else if (shown !== undefined) {
      const changes = changesOf(before, after).map((change) => counted(change, shown, counters));
      results.set(after._id, changes.reduce(changed, shown));
    }
    // Somebody has removed the document of an update. The server will say so.
    else if (before === undefined) results.set(after._id, after);
  }
  const removed = [...results].flatMap(([id, row]) => (row === undefined && collection.has(id) ? [id] : []));
  const written = [...results.values()].filter((row) => row !== undefined);
  const inserted = written.filter(({ _id }) => !collection.has(_id));
  const updated = written.filter(({ _id }) => collection.has(_id));
  if (removed.length > 0) collection.delete(removed, { metadata });
  if (inserted.length > 0) collection.insert(inserted, { metadata });
  if (updated.length === 0) return;
  const ids = updated.map(({ _id }) => _id);
  collection.update(ids, { metadata }, (drafts) => {
    for (const [index, row] of updated.entries()) assign(Object(drafts[index]), rowOf(collection, row._id), row);
  });
}

export function rowOf<Row extends Identified>(collection: Collection<Row, string>, id: string): Row | undefined {
  const shown = collection.get(id);
  return shown && withoutVirtualFields<Row>(shown);
}

function counted(change: Change, row: object, counters: readonly string[]): Change {
  const { path, was = 0, is } = change;
  const shown = valueAt(row, path);
  const areNumbers = typeof was === 'number' && typeof is === 'number' && typeof shown === 'number';
  return areNumbers && counters.includes(path.join('.')) ? { ...change, is: plus(shown, minus(is, was)) } : change;
}

function assign(draft: object, shown: object | undefined, row: object): void {
  for (const name of Object.keys({ ...shown, ...row })) {
    const value = valueAt(row, [name]);
    if (value === undefined) Reflect.deleteProperty(draft, name);
    else if (value !== valueAt(shown, [name])) Reflect.set(draft, name, value);
  }
}

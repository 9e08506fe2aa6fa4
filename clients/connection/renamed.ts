/** Shows renamed fields under their new names. Writes and filters need no translation: the server takes any name. */
import { isMap, keysOf } from './keypath.ts';
import type { Conflict } from './status.ts';

/** The new names by the keypaths that documents store: `{ notes: 'remarks', 'place.town': 'city' }`. */
export type Renamed = Readonly<Record<string, string>>;

/** A row that has the new names already stays as it is. */
export function renamedRow<Row extends object>(row: Row, renamed: Renamed | undefined): Row {
  if (renamed === undefined) return row;
  const copy = { ...row };
  // A stored key may have dots itself.
  const keys = Object.keys(renamed).map((path) => (Object.hasOwn(row, path) ? path : path.replace(/\..*/, '')));
  for (const key of new Set(keys)) {
    const name = nameOf(key, renamed) ?? key;
    const found = [key, name].find((each) => Object.hasOwn(row, each));
    if (found === undefined) continue;
    const value: unknown = Reflect.get(row, found);
    Reflect.deleteProperty(copy, key);
    Reflect.set(copy, name, isMap(value) ? renamedRow(value, below(key, renamed)) : value);
  }
  return copy;
}

export const renamedPath = (path: readonly string[], renamed: Renamed): readonly string[] =>
  path.map((key, depth) => nameOf(path.slice(0, depth + 1).join('.'), renamed) ?? key);

export const renamedKeypath = (keypath: string, renamed: Renamed): string =>
  renamedPath(keysOf(keypath), renamed)
    .map((key, depth) => (/^[^.[\]"]+$/.test(key) ? `${depth === 0 ? '' : '.'}${key}` : `[${JSON.stringify(key)}]`))
    .join('');

export const renamedConflicts = (conflicts: readonly Conflict[], renamed: Renamed | undefined): readonly Conflict[] =>
  renamed ? conflicts.map((conflict) => ({ ...conflict, path: renamedKeypath(conflict.path, renamed) })) : conflicts;

const nameOf = (keypath: string, renamed: Renamed): string | undefined =>
  Object.hasOwn(renamed, keypath) ? renamed[keypath] : undefined;

const below = (key: string, renamed: Renamed): Renamed =>
  Object.fromEntries(
    Object.entries(renamed).flatMap(([keypath, name]) =>
      keypath.startsWith(`${key}.`) ? [[keypath.slice(key.length + 1), name]] : [],
    ),
  );

/** Whether a file belongs in a collection, and how its rows find their documents there. */
import type { Field } from '../../../cli/client/fields.ts';
import type { Document } from '../../../cli/client/reading.ts';
import { definedKey } from '../../../cli/formats/csv/csv-header.ts';
import type { Typed } from './flags.ts';

/** Unrelated tables often share so many names, such as `name` and `year`. */
const sharedByChance = 2;

export interface Shape {
  readonly definition: Field | undefined;
  /** The keys of some stored documents. */
  readonly storedKeys: readonly string[];
}

/** @param keys of the file @param isNamesake whether the file is named after the collection */
export function fits(keys: ReadonlySet<string>, { definition, storedKeys }: Shape, isNamesake: boolean): boolean {
  const fields = new Set([...Object.keys(definition?.fields ?? {}), ...storedKeys]);
  fields.delete('_id');
  if (fields.size === 0) return true;
  // A file whose keys cannot be read has only its name to go by.
  if (keys.size === 0) return isNamesake;
  const own = [...keys].filter((key) => key !== '_id');
  const shared = own.filter((key) => fields.has(definedKey(definition, key))).length;
  if (isNamesake) return shared * 2 >= own.length;
  if (shared === own.length && (keys.has('_id') || shared > 1)) return true;
  return shared * 2 > own.length && (shared > sharedByChance || shared === fields.size);
}

/** The key of the file from which the stored documents have their `_id`, or else unique fields that the file has. */
export function findingOf(
  keys: ReadonlySet<string>,
  stored: readonly Document[],
  definition: Field | undefined,
): Typed {
  if (stored.length === 0 || keys.has('_id')) return {};
  const idField = [...keys].find((key) => stored.every((one) => key in one && String(one[key]) === one._id));
  if (idField !== undefined) return { '--id': idField };
  const fields = new Set([...keys].map((key) => definedKey(definition, key)));
  const unique = definition?.uniqueKeys?.find((one) => one.keys.every((key) => fields.has(key)));
  return unique === undefined ? {} : { '--match': unique.keys.join() };
}

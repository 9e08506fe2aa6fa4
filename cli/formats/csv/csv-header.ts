/** What the name of a column means: a keypath, such as `address.city`, followed by `:json` if its cells hold JSON. */
import { BadUserInputError } from '../../../common/errors.ts';
import { type Path, parseKeypath } from '../../../replica/values/keypath.ts';
import { type Field, idDefinition, looseName, memberOf } from '../../client/fields.ts';
import type { Renaming } from '../../client/reading.ts';

export interface Heading {
  readonly name: string;
  /** With the keys that documents store. */
  readonly path: Path;
  readonly field: Field | undefined;
  readonly isJson: boolean;
  /** Whether an import without a definition gives the column another path. */
  readonly needsDefinition?: boolean;
}

export const jsonEnding = ':json';

export const textOfName = (name: string): string =>
  name.endsWith(jsonEnding) ? name.slice(0, -jsonEnding.length) : name;

/** Whether `--rename` means this column. Commas separate the pairs, so a name goes without its own. */
export const renames = ({ from }: Renaming, cell: string): boolean =>
  looseName(from).normalize() === looseName(cell.replaceAll(',', '')).normalize();

export const newNameOf = (cell: string, renamings: readonly Renaming[] = []): string =>
  renamings.find((renaming) => renames(renaming, cell))?.to ?? cell;

export function headingOf(cell: string, definition: Field | undefined): Heading {
  const name = cell.trim();
  const isJson = name.endsWith(jsonEnding);
  const text = textOfName(name);
  if (text.toLowerCase() === '_id') return { name, path: ['_id'], field: idDefinition, isJson };
  let field = definition;
  const path = keysOf(text).map((written) => {
    // Brackets give a key to the letter.
    const key = text.includes('["') ? written : definedKey(field, written.normalize());
    field = memberOf(field, key);
    return key;
  });
  if (field !== undefined || path.length === 1 || text.includes('["')) return { name, path, field, isJson };
  // A definition may have a key with dots, such as `PM2.5`.
  const key = definedKey(definition, text.normalize());
  const whole = memberOf(definition, key);
  return { name, path: whole === undefined ? path : [key], field: whole, isJson };
}

/** A name such as `No.` or `Price incl. VAT` is one key. */
function keysOf(text: string): Path {
  // No document can have this key.
  if (text === '__proto__') return ['_proto_'];
  if (!text.includes('["') && !/^[^\s.]+(?:\.[^\s.]+)+$/.test(text)) return [text];
  try {
    return parseKeypath(text, 'column');
  } catch (error) {
    if (error instanceof BadUserInputError) return [text];
    throw error;
  }
}

/** The field that a name means in any letter case, and with any spaces. `owner_id` means the reference `owner`. */
export function definedKey(map: Field | undefined, name: string): string {
  if (map?.fields === undefined || Object.hasOwn(map.fields, name)) return name;
  const fields = Object.entries(map.fields);
  const wanted = looseName(name);
  const found =
    fields.find(([key, { renamed = key }]) => looseName(renamed) === wanted) ??
    fields.find(([key, { interimNames = [] }]) => [key, ...interimNames].map(looseName).includes(wanted)) ??
    fields.find(([key, { kind, renamed = key }]) => kind === 'reference' && `${looseName(renamed)}id` === wanted);
  return found?.[0] ?? name;
}

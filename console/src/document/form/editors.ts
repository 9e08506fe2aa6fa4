/** Chooses the input for a value. */
import type { FieldKind, Json } from '../../../../definitions/shown-types.ts';
import { membersOf } from '../edits/editable.ts';
import type { Field } from '../edits/fields.ts';
import { digitsOf, isList, isMap, marked } from '../edits/json.ts';

/** A value with more keys, items or members is edited as JSON, which draws only what is in view. */
export const mostRows = 60;

/** How many rows are left after those of a value; it stops counting below 0. */
function rowsAfter(rows: number, json: Json): number {
  if (rows < 0 || (!isMap(json) && !isList(json))) return rows;
  const members = Object.values(json);
  return members.reduce(rowsAfter, rows - members.length);
}

/** Without a definition, the kind that the value looks like. A value that does not fit its field is edited as JSON. */
export function kindOf(field: Field, value: Json | undefined, isCounter: boolean): FieldKind {
  if (field !== undefined) return value == null || fits(field.kind, value) ? field.kind : 'json';
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'boolean';
  if (typeof value === 'number') return isCounter ? 'counter' : 'float';
  if (digitsOf(value) !== undefined) return 'int64';
  if (marked(value, '$attachment') !== undefined) return 'attachment';
  return value !== undefined && fits('mapOf', value) ? 'map' : 'json';
}

function fits(kind: FieldKind, value: Json): boolean {
  switch (kind) {
    case 'json':
      return true;
    case 'map':
      return isMap(value);
    case 'mapOf':
      return isMap(value) && rowsAfter(mostRows, value) >= 0;
    case 'list':
      return isList(value) && rowsAfter(mostRows, value) >= 0;
    case 'setOf':
      return isList(value) && value.length <= mostRows && membersOf(value) !== undefined;
    case 'attachment':
      return marked(value, '$attachment') !== undefined;
    case 'boolean':
      return typeof value === 'boolean';
    case 'counter':
      return typeof value === 'number';
    case 'int':
    case 'int64':
    case 'uint64':
    case 'float':
    case 'decimal':
      return typeof value === 'number' || typeof value === 'string' || digitsOf(value) !== undefined;
    default:
      return typeof value === 'string';
  }
}

/** What a new item or key begins with. */
export function firstValueOf(field: Field): Json {
  switch (field?.kind) {
    case 'map':
    case 'mapOf':
    case 'json':
      return {};
    case 'list':
      return [];
    case 'boolean':
      return false;
    case 'enumeration':
      return field.values?.[0] ?? '';
    case 'attachment':
      return { $attachment: '' };
    case 'int':
    case 'int64':
    case 'uint64':
    case 'float':
    case 'counter':
      return 0;
    default:
      return '';
  }
}

/** The kind of a field in a few words. */
export function kindName(field: Field): string {
  if (field?.of !== undefined) return `${field.kind.replace('Of', '')} of ${kindName(field.of)}`;
  if (field?.serverValue?.source === 'sequence') return 'sequence';
  return field?.to ?? field?.format ?? field?.kind ?? '';
}

/** The columns of a table: `_id`, the name or title, the defined fields, and those that only its documents have. */
import { useMemo, useState } from 'react';
import type { FieldKind, Json, ShownDefinition, ShownField } from '../../../definitions/shown-types.ts';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import type { JsonMap } from '../document/edits/json.ts';
import { isLabel } from '../document/references/references.ts';

export interface Column {
  /** Under which documents store it. */
  readonly key: string;
  readonly path: string;
  readonly name: string;
  readonly field: ShownField | undefined;
  readonly width: number;
  readonly isNumber: boolean;
}

/** Documents may have any number of keys. The drawer shows all of them. */
export const mostColumns = 60;

const numbers: readonly FieldKind[] = ['int', 'int64', 'uint64', 'float', 'decimal', 'counter'];

/** Enough to tell generated ids apart. On a phone it leaves room for the next column. */
const idWidth = 132;

const widths: Partial<Record<FieldKind, number>> = {
  boolean: 90,
  enumeration: 130,
  date: 130,
  dateTime: 190,
  reference: 140,
  id: 140,
};

/** @param examples values of the first documents that have any */
function columnOf(key: string, field: ShownField | undefined, examples: readonly Json[]): Column {
  const name = field?.renamed ?? key;
  const isNumber = field ? numbers.includes(field.kind) : examples.every((value) => typeof value === 'number');
  const longest = Math.max(0, ...examples.map((value) => JSON.stringify(value).length));
  // Digits of equal width are wider than the average letter.
  const characterWidth = isNumber ? 8.5 : 7.5;
  const ofValues = (field && widths[field.kind]) ?? (longest === 0 && !isNumber ? 130 : characterWidth * longest + 24);
  const width = Math.round(Math.min(300, Math.max(90, 7.5 * name.length + 44, ofValues)));
  return { key, path: formatKeypath([key]), name, field, width, isNumber };
}

const valuesAt = (documents: readonly JsonMap[], key: string): readonly Json[] =>
  documents.flatMap((document) => (Object.hasOwn(document, key) ? [document[key] ?? null] : []));

/** A column stays once it was seen, and keeps its width, so that the table does not move while it scrolls. */
export function useColumns(
  definition: ShownDefinition | null | undefined,
  documents: readonly JsonMap[],
): readonly Column[] {
  const [seen, setSeen] = useState<ReadonlyMap<string, readonly Json[]>>(new Map());
  const room = Math.max(0, mostColumns - seen.size);
  const added = [...new Set(documents.flatMap(Object.keys))].filter((key) => !seen.has(key)).slice(0, room);
  if (added.length > 0) setSeen(new Map([...seen, ...added.map((key) => [key, valuesAt(documents, key)] as const)]));
  return useMemo(() => {
    const fields = new Map(Object.entries(definition?.fields ?? {}));
    const all = [...fields.keys(), ...seen.keys()];
    const label = all.find((key) => isLabel(fields.get(key)?.renamed ?? key)) ?? '_id';
    const keys = [...new Set(['_id', label, ...all])].slice(0, mostColumns);
    return keys.map((key) => {
      const column = columnOf(key, fields.get(key), seen.get(key) ?? []);
      if (key !== '_id') return column;
      // Without a name or a title, the id is what users know a document by.
      return { ...column, width: label === '_id' ? Math.max(idWidth, column.width + 16) : idWidth, isNumber: false };
    });
  }, [definition, seen]);
}

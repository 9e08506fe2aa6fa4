/** Values that have several spellings, and one form in which they are stored and compared. */
import { foldCase, foldWhole } from './case.ts';
import { decimalFrom, decimalKey } from './decimal.ts';
import { dayFrom, instantFrom } from './times.ts';
import { CollatedText, isValueObject, maximumUint64, minimumInt64, type Value } from './value.ts';

/** No field is stored `caseless`, which serves the parts of a text, nor `folded`, which serves its equality. */
export const forms = ['decimal', 'integer', 'day', 'instant', 'caseless', 'folded'] as const;

/** Texts as they are, in the order of a language. */
export interface Collated {
  readonly collation: string;
}

export type Form = (typeof forms)[number] | Collated;

/** The value in a form; undefined if it is no exact spelling of one. */
export function inForm(form: Form, value: Value): Value | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') {
    if (form === 'integer') return value;
    return form === 'decimal' ? decimalFrom(String(value)) : undefined;
  }
  if (typeof value !== 'string') return undefined;
  return typeof form === 'string' ? readers[form](value) : value;
}

const readers = {
  decimal: decimalFrom,
  integer: integerFrom,
  day: dayFrom,
  instant: instantFrom,
  caseless: foldCase,
  folded: foldWhole,
};

/** 2^64 has twenty digits; longer texts are refused without a conversion. */
function integerFrom(text: string): number | bigint | undefined {
  if (!/^[+-]?[0-9]{1,20}$/.test(text)) return undefined;
  const integer = BigInt(text);
  if (integer < minimumInt64 || integer > maximumUint64) return undefined;
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}

export const isTime = (form: Form | undefined): boolean => form === 'day' || form === 'instant';

/**
 * A key that is equal for all spellings of a value, and sorts by their meaning; for a list, the keys of its items.
 * Other text is put into a list of its own, so that no range of keys holds it. Only what may be the beginning of a
 * time, such as `2026-03`, keeps its place among times.
 */
export function sortKey(form: Form, value: Value): Value {
  if (typeof form !== 'string') return collatedKey(form, value);
  if (Array.isArray(value)) return value.map((item: Value) => sortKey(form, item));
  const read = inForm(form, value);
  if (read !== undefined) return form === 'decimal' ? decimalKey(String(read)) : read;
  return typeof value !== 'string' || (isTime(form) && /^(?:\d|$)/.test(value)) ? value : [value];
}

/** Collated texts take the place of objects among the types, so a stored object makes way for them. */
function collatedKey({ collation }: Collated, value: Value): Value {
  if (typeof value === 'string') return new CollatedText(collation, value);
  return isValueObject(value) ? [value] : value;
}

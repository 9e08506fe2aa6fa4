/** Reads JSON of a file as the fields of a definition want it. */

import { isRecord } from '../../common/is-record.ts';
import { decimalFrom } from '../../replica/values/decimal.ts';
import { isJsonNumber, JsonProblem, numberOf, parseMarked } from '../client/exact-json.ts';
import { type Field, keyOrReference, memberOf, storedKey } from '../client/fields.ts';
import { Doubt, type Notation } from '../client/notation.ts';
import { fromExtendedJson } from './extended-json.ts';
import { countedInstant } from './spelled-times.ts';
import { isNumeric, isText, takesEmptyText, valueOfText } from './spelled-values.ts';

/**
 * What does not fit its field stays as it is, for the server to refuse.
 * @throws {JsonProblem} @throws {SyntaxError}
 */
export function readJson(text: string, field: Field | undefined, notation: Notation): unknown {
  const { value, hasMarks } = parseMarked(text);
  if (field === undefined && !hasMarks && !text.includes('"$')) return value;
  return read(value, field, notation);
}

/** The server reads this spelling, which most files have, so it is not worth a second reading. */
const usualInstant = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** Changes lists and objects in place. */
function read(value: unknown, field: Field | undefined, notation: Notation): unknown {
  if (typeof value === 'number') return field === undefined ? value : readNumber(String(value), field, notation, value);
  if (typeof value === 'string') {
    if (field === undefined || isText(field) || (field.kind === 'dateTime' && usualInstant.test(value))) return value;
    // In JSON, "1.234" has a decimal point.
    const isPlain = isNumeric(field) && notation.decimal === undefined && !value.includes(',');
    return certain(valueOfText(field, value, isPlain ? { ...notation, decimal: 'point' } : notation)) ?? value;
  }
  if (Array.isArray(value))
    return value.map((item) =>
      read(item, field?.kind === 'list' || field?.kind === 'setOf' ? field.of : undefined, notation),
    );
  if (!isRecord(value)) return value;
  const keys = Object.keys(value);
  const [first = ''] = keys;
  if (keys.length === 1 && first.startsWith('$')) {
    const content = value[first];
    if (first === '$number' && typeof content === 'string' && isJsonNumber(content))
      return readNumber(content, field, notation);
    const plain = fromExtendedJson(first, content);
    if (first === '$numberDecimal' && field !== undefined && isNumeric(field))
      return readNumber(String(plain), field, notation);
    if (plain !== undefined) return read(plain, field, notation);
  }
  const target = field?.kind === 'reference' ? targetIdIn(value) : undefined;
  if (target !== undefined) return read(target, field, notation);
  if (field?.kind === 'dateTime') return firestoreInstant(value) ?? value;
  for (const key of keys) readMember(value, key, field, notation);
  return value;
}

/** Of MongoDB's DBRef, or of an object that a GraphQL API has answered to `author { id }`. */
const targetIdIn = (object: Record<string, unknown>): unknown =>
  '$ref' in object ? object.$id : (object._id ?? object.id);

function certain(value: unknown): unknown {
  if (value instanceof Doubt) throw new JsonProblem(value.message, value.flag);
  return value;
}

/** A timestamp as Firestore's SDKs and export tools write it. */
function firestoreInstant(object: Record<string, unknown>): string | undefined {
  const stamp = object.__datatype__ === 'timestamp' && isRecord(object.value) ? object.value : object;
  const [seconds, nanoseconds] = [stamp._seconds ?? stamp.seconds, stamp._nanoseconds ?? stamp.nanoseconds];
  if (typeof seconds !== 'number' || typeof nanoseconds !== 'number') return undefined;
  const date = new Date(seconds * 1000 + Math.floor(nanoseconds / 1e6));
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString();
}

function readMember(object: Record<string, unknown>, key: string, field: Field | undefined, notation: Notation): void {
  const former = storedKey(field, keyOrReference(field, key, object));
  const stored = Object.hasOwn(object, former) ? key : former;
  const member = memberOf(field, stored);
  if (object[key] === '' && !takesEmptyText(member)) {
    delete object[key];
    return;
  }
  try {
    object[stored] = read(object[key], member, notation);
  } catch (error) {
    throw error instanceof JsonProblem ? error.within(key) : error;
  }
  if (stored !== key) delete object[key];
}

/** @param double the number, if it has all the digits of the text */
function readNumber(text: string, field: Field | undefined, notation: Notation, double?: number): unknown {
  if (field?.kind === 'dateTime') return certain(countedInstant(text, notation)) ?? double ?? numberOf(text);
  if (field?.kind === 'decimal' || field?.kind === 'string') return text;
  if (field?.kind === 'boolean' && (double === 0 || double === 1)) return double === 1;
  if (field !== undefined && (isText(field) || field.kind.endsWith('int64'))) {
    // With a fraction or an exponent, a large number went through a double.
    const isExact = /^-?\d+$/.test(text) || Number.isSafeInteger(Number(text));
    if (isExact) return decimalFrom(text)?.replace(/\.0+$/, '') ?? text;
  }
  if (double !== undefined) return double;
  if (notation.marksNumbers) return { $number: text };
  return field?.kind === 'float' && Number.isFinite(Number(text)) ? Number(text) : numberOf(text);
}

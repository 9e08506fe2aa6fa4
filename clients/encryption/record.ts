/** An entry as bytes, before its encryption: a line with the name and the kind of the value, and then the value. */
import { concatBytes } from '@noble/ciphers/utils.js';
import { base64UrlOfBytes, textOfBase64Url, utf8Of } from '../../common/utf8.ts';
import { textOfValue, valueOfText } from '../storage/value-text.ts';

export type Entry = readonly [name: string, value: unknown];

const lineFeed = 10;

/** UTF-8 has no form for half of a surrogate pair. With this flag, a whole pair does not match. */
const halfCharacter = /[\ud800-\udfff]/u;

/** React Native has no TextDecoder. */
const decoder = typeof TextDecoder === 'undefined' ? undefined : new TextDecoder('utf-8', { ignoreBOM: true });
const textOf = (bytes: Uint8Array): string => decoder?.decode(bytes) ?? textOfBase64Url(base64UrlOfBytes(bytes));

/** @throws {TypeError} the value cannot be stored */
export function recordOf(name: string, value: unknown): Uint8Array {
  const record = (kind: string, body: Uint8Array) => concatBytes(utf8Of(`${textOfValue([name, kind])}\n`), body);
  if (value instanceof Uint8Array) return record('bytes', value);
  // Rows are stored as JSON, which a start should not parse twice.
  if (typeof value === 'string' && !halfCharacter.test(value)) return record('text', utf8Of(value));
  return record('value', utf8Of(textOfValue(value)));
}

export function entryOf(record: Uint8Array): Entry {
  const end = record.indexOf(lineFeed);
  const [name, kind]: readonly [string, string] = JSON.parse(textOf(record.subarray(0, end)));
  const body = record.subarray(end + 1);
  if (kind === 'bytes') return [name, body.slice()];
  return [name, kind === 'text' ? textOf(body) : valueOfText(textOf(body))];
}

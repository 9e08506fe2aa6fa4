/** Reads and writes short texts as UTF-8. Most are ASCII, and most have occurred shortly before. */
import { codeUnitAt } from '../values/code-units.ts';

/** Longer texts go to TextEncoder and TextDecoder. */
const shortText = 40;
/** A power of two. Each place holds the last text with its hash. */
const placesForTexts = 2048;

const encoder = new TextEncoder();
/** Keep a byte order mark, which is a character like any other here. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const recentTexts: string[] = Array.from({ length: placesForTexts }, () => '');
/** The texts at the first places of the last table that was read. */
const lastTexts: string[] = Array.from({ length: 16 }, () => '');
/** One array for each length: changing an array's length would reallocate it each time. */
const unitsByLength = Array.from({ length: shortText + 1 }, (_, length) => Array.from({ length }, () => 0));

/** The most bytes that a text can take. */
export const mostBytes = (text: string): number => text.length * 3;

/**
 * @param into has room for the text, which takes at most `mostBytes(text)` bytes
 * @returns the number of bytes written
 */
export function writeText(text: string, into: Uint8Array, at: number): number {
  const { length } = text;
  if (length <= shortText) {
    let index = 0;
    for (; index < length; index++) {
      const unit = codeUnitAt(text, index);
      if (unit >= 0x80) break;
      into[at + index] = unit;
    }
    if (index === length) return index;
  }
  return encoder.encodeInto(text, into.subarray(at)).written;
}

/**
 * Returns equal short texts as one string while they are frequent, so that names of fields, origins and logs take
 * memory only once.
 * @param index the text's index in its table: the previous table often had the same text there
 * @throws {TypeError} the bytes are not valid UTF-8
 */
export function readText(bytes: Uint8Array, at: number, length: number, index: number): string {
  return readShort(bytes, at, length, index, true);
}

/**
 * Like readText, for texts that seldom repeat: a search would take longer than a new string, and would displace
 * frequent texts.
 */
export function readRareText(bytes: Uint8Array, at: number, length: number, index: number): string {
  return readShort(bytes, at, length, index, false);
}

function readShort(bytes: Uint8Array, at: number, length: number, index: number, isOften: boolean): string {
  if (length > shortText) return decoder.decode(bytes.subarray(at, at + length));
  const expected = index < lastTexts.length ? lastTexts[index] : undefined;
  if (expected !== undefined && isSpelled(expected, bytes, at, length)) return expected;
  const known = isOften ? recentText(bytes, at, length) : asciiText(bytes, at, length);
  const text = known ?? decoder.decode(bytes.subarray(at, at + length));
  // Remember ASCII texts only, because the characters are compared with bytes.
  if (index < lastTexts.length && text.length === length) lastTexts[index] = text;
  return text;
}

/** Returns a text that was met before; undefined if there is none, or it is not ASCII. */
function recentText(bytes: Uint8Array, at: number, length: number): string | undefined {
  let hash = length;
  for (let next = at; next < at + length; next++) hash = Math.imul(hash ^ (bytes[next] ?? 0), 0x01000193);
  const place = (hash ^ (hash >>> 15)) & (placesForTexts - 1);
  const known = recentTexts[place] ?? '';
  if (isSpelled(known, bytes, at, length)) return known;
  const text = asciiText(bytes, at, length);
  if (text !== undefined) recentTexts[place] = text;
  return text;
}

/** Undefined if the bytes are not all ASCII. @param length at most that of a short text */
function asciiText(bytes: Uint8Array, at: number, length: number): string | undefined {
  const units = unitsByLength[length] ?? [];
  let all = 0;
  for (let index = 0; index < length; index++) {
    const byte = bytes[at + index] ?? 0;
    all |= byte;
    units[index] = byte;
  }
  return all < 0x80 ? String.fromCharCode.apply(undefined, units) : undefined;
}

function isSpelled(text: string, bytes: Uint8Array, at: number, length: number): boolean {
  if (text.length !== length) return false;
  for (let index = 0; index < length; index++) if (codeUnitAt(text, index) !== bytes[at + index]) return false;
  return true;
}

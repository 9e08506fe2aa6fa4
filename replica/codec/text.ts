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
 * @throws {TypeError} the bytes are not valid UTF-8
 */
export function readText(bytes: Uint8Array, at: number, length: number): string {
  if (length > shortText) return readRareText(bytes, at, length);
  let hash = length;
  for (let next = at; next < at + length; next++) hash = Math.imul(hash ^ (bytes[next] ?? 0), 0x01000193);
  const place = (hash ^ (hash >>> 15)) & (placesForTexts - 1);
  const known = recentTexts[place] ?? '';
  if (isSpelled(known, bytes, at, length)) return known;
  const text = readRareText(bytes, at, length);
  // Remember ASCII texts only, because the characters are compared with bytes.
  if (text.length === length) recentTexts[place] = text;
  return text;
}

/**
 * Like readText, for texts that seldom repeat: a search would take longer than a new string, and would displace
 * frequent texts.
 */
export function readRareText(bytes: Uint8Array, at: number, length: number): string {
  return asciiText(bytes, at, length) ?? decoder.decode(bytes.subarray(at, at + length));
}

/** Undefined if the text is not short, or its bytes are not all ASCII. */
function asciiText(bytes: Uint8Array, at: number, length: number): string | undefined {
  const units = unitsByLength[length];
  if (units === undefined) return undefined;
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

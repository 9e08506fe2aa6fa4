/**
 * Compares stored strings with the text of a condition, byte by byte. These tests judge only ASCII, in which a
 * byte is a character: any other string may be damaged, which only decoding it shows.
 */
import type { BytesTest } from '../../codec/skipping-reader.ts';
import type { Filter } from '../../query/filters/filter.ts';

/** The platform decodes and searches a longer string faster than a loop reads it. */
const mostBytes = 256;

const encoder = new TextEncoder();

/** Undefined if the condition does not compare with one text. */
export function compileTextTest(condition: Filter): BytesTest | undefined {
  if (!('value' in condition) || typeof condition.value !== 'string') return undefined;
  const text = encoder.encode(condition.value);
  switch (condition.kind) {
    case 'eq':
    case 'ne': {
      const ifEqual = condition.kind === 'eq';
      return (bytes, start, end) => {
        if (!isShortAscii(bytes, start, end)) return undefined;
        return (end - start === text.length && standsAt(text, bytes, start)) === ifEqual;
      };
    }
    case 'startsWith':
      return (bytes, start, end) => {
        if (!isShortAscii(bytes, start, end)) return undefined;
        return end - start >= text.length && standsAt(text, bytes, start);
      };
    case 'contains':
      return (bytes, start, end) => {
        if (!isShortAscii(bytes, start, end)) return undefined;
        for (let at = start; at <= end - text.length; at++) if (standsAt(text, bytes, at)) return true;
        return false;
      };
    default:
      return undefined;
  }
}

function isShortAscii(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > mostBytes) return false;
  let all = 0;
  for (let at = start; at < end; at++) all |= bytes[at] ?? 0;
  return all < 0x80;
}

function standsAt(text: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let index = 0; index < text.length; index++) if (text[index] !== bytes[at + index]) return false;
  return true;
}

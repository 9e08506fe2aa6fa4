/** Reads the numbers of JSON by their text, where a double would not do. */
import { codeUnitAt } from './code-units.ts';

const backslash = 0x5c;

/** Matches the start of a string, or captures a number that a double may print otherwise. */
const stringOrNumber = /"|(?:^|[:,[])\s*(-0|-?\d{16,}|-?\d+[.eE][\d.eE+-]+)(?=\s*(?:[,\]}]|$))/g;

/**
 * Parses a text again if it has a wanted number. A reviver makes JSON.parse five times slower, so others are spared it.
 * @param json parsed from the text. The reviver recurses, so the caller has checked the depth
 * @param isWanted is asked only about numbers that a double prints otherwise, such as 1.50 and 9007199254740993
 * @param read gives the value of a wanted number
 * @returns `json` itself if no number is wanted
 */
export function withNumbersRead<Json>(
  json: Json,
  text: string,
  isWanted: (digits: string) => boolean,
  read: (digits: string) => unknown,
): Json {
  const differs = (digits: string) => String(Number(digits)) !== digits && isWanted(digits);
  if (!hasUnusualNumber(text, differs)) return json;
  return JSON.parse(text, (_key, value: unknown, { source = '' }) =>
    typeof value === 'number' && differs(source) ? read(source) : value,
  );
}

/** Skips strings: no limit counts what looks like numbers in them, and there may be millions. */
function hasUnusualNumber(text: string, passes: (digits: string) => boolean): boolean {
  const search = new RegExp(stringOrNumber);
  for (let match = search.exec(text); match !== null; match = search.exec(text)) {
    const [, digits] = match;
    if (digits === undefined) search.lastIndex = endOfString(text, match.index);
    else if (passes(digits)) return true;
  }
  return false;
}

/** @returns the index after the closing quote; without one, the text's end */
export function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (codeUnitAt(text, end - 1 - backslashes) === backslash) backslashes += 1;
    if (backslashes % 2 === 0) return end + 1;
  }
  return text.length;
}

/** Reads the numbers of JSON by their text, where a double would not do. */

/** Numbers that a double may print otherwise. A match within a string only costs time. */
const unusualNumbers = /(?:^|[:,[])\s*(-0|-?\d{16,}|-?\d+[.eE][\d.eE+-]+)(?=\s*(?:[,\]}]|$))/g;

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
  for (const [, found = ''] of text.matchAll(unusualNumbers)) {
    if (!differs(found)) continue;
    return JSON.parse(text, (_key, value: unknown, { source = '' }) =>
      typeof value === 'number' && differs(source) ? read(source) : value,
    );
  }
  return json;
}

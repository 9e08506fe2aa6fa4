/**
 * The body of a bulk response: `signature`, and then a frame for each result of a subscription.
 *
 *     | length of deflated (4 bytes, big-endian) | length of plain (4 bytes) | deflated | plain |
 *
 * `deflated` is the result's JSON with a `gap` in the place of each secret, as raw DEFLATE (RFC 1951). Its dictionary
 * is the text that the response has deflated before. `plain` has the secrets, with a `gap` between them.
 * Without `deflated`, `plain` is the whole result. An empty frame is a sign of life.
 */

export const bulkType = 'application/vnd.tideline.bulk';

/** As in PNG, the first byte is not UTF-8, which exposes a route that treats the body as text. */
export const signature = Uint8Array.of(0x89, 0x54, 0x4c, 0x31);

export const frameHeadBytes = 8;

/** JSON has this character only as an escape sequence. */
export const gap = '\0';

/** How far back DEFLATE can refer. */
export const dictionaryBytes = 32_768;

export function nextDictionary(dictionary: Uint8Array, text: Uint8Array): Uint8Array {
  const added = text.subarray(-dictionaryBytes);
  const kept = dictionary.subarray(Math.max(0, dictionary.length + added.length - dictionaryBytes));
  const next = new Uint8Array(kept.length + added.length);
  next.set(kept);
  next.set(added, kept.length);
  return next;
}

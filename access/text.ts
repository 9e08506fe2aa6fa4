/** Texts and hashes by which rights are compared. */
import { sha256Base64Url } from '../common/sha256.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { AttachmentToken } from '../replica/values/value.ts';

/** JSON of filters and claims, also if they hold integers of 64 bits or attachments. */
export function textOf(parts: unknown): string {
  // A replacer takes several times as long, and few parts need it.
  const plain = plainJsonOf(parts);
  if (plain !== undefined && !plain.includes('{"id":')) return plain;
  return JSON.stringify(parts, (_, part: unknown) =>
    typeof part === 'bigint' || part instanceof AttachmentToken ? jsonFromValue(part) : part,
  );
}

/** Undefined if there is an integer of 64 bits. An attachment becomes `{"id":…}`. */
function plainJsonOf(parts: unknown): string | undefined {
  try {
    return JSON.stringify(parts);
  } catch {
    return undefined;
  }
}

/** 96 bits: too many for anybody to find another text with the same hash. */
export const shortHash = (text: string): string => sha256Base64Url(text).slice(0, 16);

/** Texts and hashes by which rights are compared. */
import { sha256Base64Url } from '../common/sha256.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { AttachmentToken } from '../replica/values/value.ts';

/** JSON of filters and claims, also if they hold integers of 64 bits or attachments. */
export const textOf = (parts: unknown): string =>
  JSON.stringify(parts, (_, part: unknown) =>
    typeof part === 'bigint' || part instanceof AttachmentToken ? jsonFromValue(part) : part,
  );

/** 96 bits: too many for anybody to find another text with the same hash. */
export const shortHash = (text: string): string => sha256Base64Url(text).slice(0, 16);

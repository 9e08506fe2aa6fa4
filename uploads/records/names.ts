/** Checks filenames and media types from uploads: they go into response headers and into other people's folders. */

import { documentLimits } from '../../common/limits/documents.ts';
import { utf8Length } from '../../common/utf8.ts';

const controlCharacters = /[\p{Cc}\p{Cs}]/u;
const contentTypePattern = /^[!#$%&'*+.^_`|~0-9a-z-]+\/[!#$%&'*+.^_`|~0-9a-z-]+$/;
export const pathSeparators = /[/\\]/;

/** Whether a name is valid for a file: no folders, no control characters, not too long. */
export function isFilename(name: string): boolean {
  return (
    name !== '' &&
    name !== '.' &&
    name !== '..' &&
    utf8Length(name) <= documentLimits.filenameBytes &&
    !pathSeparators.test(name) &&
    !controlCharacters.test(name)
  );
}

/** A lower-case media type without parameters: `type/subtype`. RFC 9110, section 8.3.1. */
export function isContentType(type: string): boolean {
  return type.length <= documentLimits.contentTypeCharacters && contentTypePattern.test(type);
}

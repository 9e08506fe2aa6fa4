/** Turns the filename and the media type that an upload gives into those of a record. */
import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { isContentType, isFilename, pathSeparators } from './names.ts';

export const unknownContentType = 'application/octet-stream';

/**
 * The last component of a filename; undefined if it is empty.
 * @throws {BadUserInputError} it is too long or contains control characters
 */
export function filenameOf(given: string, argument: string): string | undefined {
  const name = given.split(pathSeparators).at(-1) ?? '';
  if (name === '' || name === '.' || name === '..') return undefined;
  if (isFilename(name)) return name;
  throw new BadUserInputError(
    argument,
    `a filename may have at most ${documentLimits.filenameBytes} bytes and no control characters`,
  );
}

/** The media type without parameters; an invalid one becomes application/octet-stream. */
export function contentTypeOf(given: string): string {
  const type = given.split(';', 1)[0]?.trim().toLowerCase() ?? '';
  return isContentType(type) ? type : unknownContentType;
}

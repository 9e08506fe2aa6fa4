/** Checks arguments that need no state. Each error names the argument as the client wrote it. */

import { BadUserInputError, PayloadTooLargeError } from '../common/errors.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { queryLimits } from '../common/limits/queries.ts';
import { utf8Length } from '../common/utf8.ts';
import { isSystemCollection, systemPrefix } from '../replica/values/collections.ts';
import { objectFromJson, type TakesDigits } from '../replica/values/json.ts';
import { emptyObject, type Value, type ValueObject } from '../replica/values/value.ts';

/** @throws {BadUserInputError} */
export function checkCollection(name: string, argument = 'collection'): string {
  if (name.length === 0) throw new BadUserInputError(argument, 'a collection name must not be empty');
  const most = documentLimits.collectionCharacters;
  // A code point has one or two UTF-16 units, so only a name near the limit needs counting.
  const characters = name.length > most && name.length <= 4 * most ? [...name].length : name.length;
  if (characters > most)
    throw new BadUserInputError(argument, `a collection name may have at most ${most} characters, not ${characters}`);
  if (/[\p{Cc}\p{Cs}]/u.test(name)) {
    throw new BadUserInputError(argument, 'a collection name must not contain control characters or lone surrogates');
  }
  if (isSystemCollection(name)) {
    throw new BadUserInputError(argument, `names beginning with ${systemPrefix} are reserved: choose another`);
  }
  return name;
}

/** @throws {BadUserInputError} */
export function checkId(id: Value | undefined, argument: string): string {
  if (typeof id === 'number' || typeof id === 'bigint') {
    throw new BadUserInputError(argument, `an id must be a string: send "${id}" instead of ${id}`);
  }
  if (typeof id !== 'string') throw new BadUserInputError(argument, 'an id must be a string');
  const bytes = utf8Length(id);
  if (bytes === 0 || bytes > documentLimits.idBytes) {
    throw new BadUserInputError(argument, `an id must have 1 to ${documentLimits.idBytes} bytes, not ${bytes}`);
  }
  if (/\p{Cs}/u.test(id)) throw new BadUserInputError(argument, 'an id must not contain lone surrogates');
  return id;
}

export interface CheckedDocument {
  /** Undefined if the server is to generate one. */
  readonly id: string | undefined;
  /** The document without `_id`. */
  readonly fields: ValueObject;
}

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export function checkDocument(json: unknown, argument: string, takesDigits?: TakesDigits): CheckedDocument {
  const document = objectFromJson(json, argument, takesDigits);
  checkBytes(json, argument);
  return splitId(document, argument);
}

/** @param json a document or a part of one @throws {PayloadTooLargeError} */
export function checkBytes(json: unknown, argument: string): void {
  const bytes = utf8Length(JSON.stringify(json));
  if (bytes > documentLimits.documentBytes)
    throw new PayloadTooLargeError(argument, bytes, documentLimits.documentBytes);
}

/** @throws {BadUserInputError} */
function splitId(document: ValueObject, argument: string): CheckedDocument {
  if (!Object.hasOwn(document, '_id')) return { id: undefined, fields: document };
  const fields = emptyObject();
  for (const key in document) if (key !== '_id') fields[key] = document[key] ?? null;
  return { id: checkId(document._id, `${argument}._id`), fields };
}

/** The arguments of a subscription, with the token by which it resumes. */
export type Resuming<Arguments> = Arguments & { readonly after?: string | null | undefined };

export interface PageArguments {
  readonly first?: number | null | undefined;
  readonly after?: string | null | undefined;
  readonly last?: number | null | undefined;
  readonly before?: string | null | undefined;
  readonly offset?: number | null | undefined;
}

/** Without `first` and `last` the page is the whole result, up to queryLimits.pageSize. @throws {BadUserInputError} */
export function checkPage({ first, after, last, before, offset }: PageArguments) {
  const sizes = { first: checkPageSize(first, 'first'), last: checkPageSize(last, 'last') };
  if (sizes.first === undefined && sizes.last === undefined) sizes.first = queryLimits.pageSize;
  return { ...sizes, after: after ?? undefined, before: before ?? undefined, offset: offset ?? undefined };
}

/** @throws {BadUserInputError} */
export function checkPageSize(size: number | null | undefined, argument: 'first' | 'last'): number | undefined {
  if (size === null || size === undefined) return undefined;
  if (size < 0) throw new BadUserInputError(argument, `must be 0 or more, not ${size}`);
  if (size > queryLimits.pageSize) {
    throw new BadUserInputError(
      argument,
      `a page may have at most ${queryLimits.pageSize} documents: continue with a cursor`,
    );
  }
  return size;
}

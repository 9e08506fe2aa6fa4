/** Idempotency keys of requests. docs/guide/retries.md */
import { fingerprintOf, storedKeyOf } from '../../access/operation-keys.ts';
import { BadUserInputError } from '../../common/errors.ts';
import type { IdempotencyKey } from '../../replica/replica.ts';
import type { OperationRequest } from './request.ts';
import { KeySeal } from './result-seal.ts';

const allowed = /^[ -~]{1,128}$/;

/** The key of a mutation, if it has one. That of its body comes before the header's. @throws {BadUserInputError} */
export function idempotencyKeyOf(request: OperationRequest): IdempotencyKey | undefined {
  const { extensions, idempotencyKey: inHeader, principal, query, operationName, variables } = request;
  const inBody = extensions?.idempotencyKey ?? undefined;
  const text = inBody ?? inHeader?.text;
  const since = stampOf(request);
  if (text === undefined && since === undefined) return undefined;
  if (text === undefined)
    throw new BadUserInputError('Idempotency-Key', 'is missing: a stamp protects no write without it');
  if (typeof text !== 'string' || !allowed.test(unquoted(text) ?? text)) {
    const argument = inBody === undefined ? 'Idempotency-Key' : 'extensions.idempotencyKey';
    throw new BadUserInputError(argument, 'must have 1 to 128 printable ASCII characters');
  }
  const place = inBody === undefined ? inHeader?.place : undefined;
  const keyOf = (spelling: string) => storedKeyOf(principal, spelling, place);
  return {
    // As it is spelt, which is how replicas of every version store it and look for it.
    key: keyOf(text),
    otherKey: keyOf(unquoted(text) ?? JSON.stringify(text)),
    fingerprint: fingerprintOf(query, operationName, request.sentVariables ?? variables),
    since,
  };
}

/**
 * The seal for a request's recorded result. It is the same whether the key is quoted or not. @see Context.resultSeal
 */
export function resultSealOf(request: Pick<OperationRequest, 'extensions' | 'idempotencyKey'>): KeySeal | undefined {
  const text = request.extensions?.idempotencyKey ?? request.idempotencyKey?.text;
  return typeof text === 'string' ? new KeySeal(unquoted(text) ?? text) : undefined;
}

/** The stamp from before the request's first attempt, if it has one. @throws {BadUserInputError} */
function stampOf({ extensions, idempotencySince: inHeader }: OperationRequest): number | undefined {
  const inBody = extensions?.idempotencySince ?? undefined;
  const text = inBody ?? inHeader;
  if (text === undefined) return undefined;
  if (typeof text === 'string' && /^\d{1,15}$/.test(text)) return Number(text);
  const argument = inBody === undefined ? 'Idempotency-Since' : 'extensions.idempotencySince';
  throw new BadUserInputError(argument, 'is not a stamp: pass the string in `viewer { idempotencyStamp }`');
}

/**
 * The text of a quoted string (RFC 8941, section 3.3.3), as the IETF's draft writes the header; undefined if it is
 * none.
 */
const unquoted = (text: string): string | undefined =>
  /^"((?:[^"\\]|\\["\\])+)"$/.exec(text)?.[1]?.replace(/\\(.)/g, '$1');

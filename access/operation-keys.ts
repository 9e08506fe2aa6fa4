/** How the log names the idempotency key and the request of a mutation. */
import { hash } from 'node:crypto';
import { fenceDocument } from '../common/fence-document.ts';
import { canonicalJson } from '../replica/values/canonical-json.ts';
import { authorOf } from './author.ts';
import type { Principal } from './principal.ts';

const keyDigits = 32;
const fingerprintDigits = 8;

const hashOf = (json: unknown): string => hash('sha256', canonicalJson(json));

/**
 * Nobody meets the key of another principal. Requests without a token share their keys.
 * @param place of the operation in a batch whose header has the key
 */
export const storedKeyOf = (principal: Principal, key: string, place = 0): string =>
  hashOf([authorOf(principal) ?? null, key, place]).slice(0, keyDigits);

export const fingerprintOf = (query: string, operationName?: string | null, variables?: object | null): string =>
  hashOf([query, operationName ?? null, variables ?? {}]).slice(0, fingerprintDigits);

/** The fingerprint of a fence (W36). A key with this fingerprint is used up, and its operation was not committed. */
export const fenceFingerprint = fingerprintOf(fenceDocument);

/** The token of `sync`: a version, and from where each scope resumes. A scope that the token lacks begins anew. */
import { BadUserInputError } from '../../common/errors.ts';

export const scopeHashCharacters = 6;

export interface SyncToken {
  /** No row of the device is newer. */
  readonly version: string;
  /** Whether the device has exactly that version, so that patches fit its rows. */
  readonly isWhole: boolean;
  /** Tokens for `changes`, by the hash of a scope. */
  readonly places: ReadonlyMap<string, string>;
}

export const wholeToken = (version: string, hashes: string): string => `${version}~${hashes}`;

export const partialToken = (version: string, places: readonly (readonly [hash: string, place: string])[]): string =>
  `${version}!${places.map(([hash, place]) => hash + place).join('!')}`;

/** @throws {BadUserInputError} */
export function decodeSyncToken(text: string): SyncToken {
  const [, version, kind, rest = ''] = /^([\w.-]+)([~!])([\w.!-]*)$/.exec(text) ?? [];
  if (version === undefined)
    throw new BadUserInputError('after', 'is not a token of sync: pass that of its last event, or none');
  const isWhole = kind === '~';
  const parts = isWhole ? (rest.match(new RegExp(`.{${scopeHashCharacters}}`, 'g')) ?? []) : rest.split('!');
  const placeIn = (part: string) => (isWhole ? version : part.slice(scopeHashCharacters));
  return {
    version,
    isWhole,
    places: new Map(parts.map((part) => [part.slice(0, scopeHashCharacters), placeIn(part)])),
  };
}

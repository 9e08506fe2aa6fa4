/** The token of `sync`: a version, and from where each scope resumes. A scope that the token lacks has no place. */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { BadUserInputError } from '../../common/errors.ts';

export const scopeHashCharacters = 6;

/** Stands among the hashes of a token that has sights. A device may have stored one without them. */
const sightsMark = 'sights';

/** How a token names a scope. */
export interface ScopeHashes {
  readonly hash: string;
  /** A hash that also covers all else that decides the scope's rows, such as the read rules. */
  readonly sight: string;
}

export interface SyncToken {
  /** No row of the device is newer. */
  readonly version: string;
  /** Whether the device has exactly that version, so that patches fit its rows. */
  readonly isWhole: boolean;
  /** Tokens for `changes`, by the hash of a scope. The other keys are sights. */
  readonly places: ReadonlyMap<string, string>;
}

export const spellHashes = (scopes: readonly ScopeHashes[]): string =>
  sightsMark + scopes.map(({ hash, sight }) => hash + sight).join('');

/** @param hashes of `spellHashes` */
export const wholeToken = (version: string, hashes: string): string => `${version}~${hashes}`;

export const partialToken = (version: string, places: readonly (readonly [ScopeHashes, place: string])[]): string =>
  [version, sightsMark, ...places.flatMap(([{ hash, sight }, place]) => [hash + place, sight])].join('!');

/** The token from which `changes` brings a scope up to date; undefined if the scope's rows may differ in other ways. */
export function placeIn({ places }: SyncToken, scope: ScopeHashes, replica: GuardedReplica): string | undefined {
  const place = places.get(scope.hash);
  if (!places.has(sightsMark)) return replica.known(place);
  return place && places.has(scope.sight) ? replica.adopted(place) : undefined;
}

/** @throws {BadUserInputError} */
export function decodeSyncToken(text: string): SyncToken {
  const [, version, kind, rest = ''] = /^([\w.-]+)([~!])([\w.!-]*)$/.exec(text) ?? [];
  if (version === undefined)
    throw new BadUserInputError('after', 'is not a token of sync: pass that of its last event, or none');
  const isWhole = kind === '~';
  const parts = isWhole ? (rest.match(new RegExp(`.{${scopeHashCharacters}}`, 'g')) ?? []) : rest.split('!');
  const placeOf = (part: string) => (isWhole ? version : part.slice(scopeHashCharacters));
  return {
    version,
    isWhole,
    places: new Map(parts.map((part) => [part.slice(0, scopeHashCharacters), placeOf(part)])),
  };
}

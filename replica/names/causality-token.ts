/**
 * Causality tokens: the version that a response shows, as text that is opaque to clients. See
 * docs/internals/formats.md, "Tokens".
 */

import { BadUserInputError } from '../../common/errors.ts';
import { textOfBase64Url } from '../../common/utf8.ts';
import type { LogId, Origin, Position, Time } from '../crdt/version.ts';

export interface TokenVersion {
  readonly log: LogId;
  readonly position: Position;
  /** The first eight hex digits (four bytes) of the chain hash at the position. */
  readonly mark: string;
  /** The last numbers by origin of visible transactions that are in no log yet. */
  readonly journaled: ReadonlyMap<Origin, number>;
}

export interface Token extends TokenVersion {
  /** True if the issuing replica had evicted documents: the holder may not have seen everything up to the position. */
  readonly evicted: boolean;
  /** Only in tokens of a spoke. */
  readonly spoke?: SpokePart | undefined;
  /** Only in tokens of `changes`. */
  readonly progress?: CopyProgress | undefined;
}

/** S19. What the token of a spoke means at the other sites. */
export interface SpokePart {
  readonly name: string;
  /** The spoke's cursor, and the numbers of its writes that the hub had not confirmed. */
  readonly atHub: TokenVersion;
}

/** How far a client has got in the pages of `changes`. */
export interface CopyProgress {
  /** Undefined: the client has everything that the token shows. */
  readonly place: { readonly position: Position; readonly id: string } | undefined;
  /**
   * The position up to which the client had everything before it asked for the first of these pages. Undefined if it
   * began with nothing, and for readers who see every document.
   */
  readonly since?: Position | undefined;
  /** The position up to which the client started from nothing and knows only what it was sent; 0 if it had a copy. */
  readonly begun: Position;
  /** The newest time in the log when the client had got everything, or started. */
  readonly time: Time;
  /** The version of the issuing replica's evictions by then. It counts within the process named below. */
  readonly evictions: number;
  readonly process: string;
}

export const tokenMarkDigits = 8;

const version = String.raw`([\w-]{1,64}) (\d{1,16}) ([0-9a-f]{8})((?: [\w.-]{1,80}:\d{1,16})*)`;
const told = String.raw`(\d{1,16}) (\d{1,16}) (\d{1,16}) ([0-9a-f]{32})(?: (\d{1,16}) ([\w-]{0,2048})(?: (\d{1,16}))?)?`;
const pattern = new RegExp(String.raw`^1 ${version}( evicted)?(?: spoke ([\w-]{1,32}) ${version})?(?: told ${told})?$`);
const maximumCharacters = 16 * 1024;

/** Called for each transaction, so it must be fast. */
export function encodeToken(token: Token): string {
  const { evicted, spoke, progress } = token;
  let text = `1 ${spellVersion(token)}`;
  if (evicted) text += ' evicted';
  if (spoke) text += ` spoke ${spoke.name} ${spellVersion(spoke.atHub)}`;
  if (progress) text += spellProgress(progress);
  return Buffer.from(text, 'latin1').toString('base64url');
}

function spellVersion({ log, position, mark, journaled }: TokenVersion): string {
  let text = `${log} ${position} ${mark}`;
  for (const [origin, number] of journaled) text += ` ${origin}:${number}`;
  return text;
}

function spellProgress({ place, since, begun, time, evictions, process }: CopyProgress): string {
  const text = ` told ${begun} ${time} ${evictions} ${process}`;
  if (place === undefined) return text;
  const placed = `${text} ${place.position} ${Buffer.from(place.id).toString('base64url')}`;
  return since === undefined ? placed : `${placed} ${since}`;
}

/** A tag that ends a token, after a dot. The folders above recognise their own tokens by it; a replica ignores it. */
const tagged = /^([\w-]*)(?:\.([\w-]{1,32}))?$/;

export const withTag = (token: string, tag: string): string => `${token}.${tag}`;

export const withoutTag = (token: string): string => token.split('.', 1)[0] ?? token;

export const tagOf = (token: string): string | undefined => tagged.exec(token)?.[2];

/** @throws {BadUserInputError} names `argument` */
export function decodeToken(text: string, argument: string): Token {
  const [, encoded = ''] = text.length <= maximumCharacters ? (tagged.exec(text) ?? []) : [];
  const groups = pattern.exec(textOfBase64Url(encoded)) ?? [];
  const [own, name, atHub] = [versionIn(groups, 1), groups[6], versionIn(groups, 7)];
  if (own === undefined || (name !== undefined && atHub === undefined))
    throw new BadUserInputError(argument, 'is not a causality token: pass one from a response, or none');
  const spoke = name === undefined || atHub === undefined ? undefined : { name, atHub };
  const { log, position, mark, journaled } = own;
  return { log, position, mark, journaled, evicted: groups[5] !== undefined, spoke, progress: progressIn(groups) };
}

type Groups = readonly (string | undefined)[];

/** @param first the place of its log among the groups */
function versionIn(groups: Groups, first: number): TokenVersion | undefined {
  const [log, position, mark, numbers = ''] = groups.slice(first, first + 4);
  if (log === undefined || mark === undefined) return undefined;
  const journaled = new Map<Origin, number>();
  for (const part of numbers.split(' ').slice(1)) {
    const colon = part.lastIndexOf(':');
    journaled.set(part.slice(0, colon), Number(part.slice(colon + 1)));
  }
  const isExact = Number.isSafeInteger(Number(position)) && [...journaled.values()].every(Number.isSafeInteger);
  return isExact ? { log, position: Number(position), mark, journaled } : undefined;
}

function progressIn(groups: Groups): CopyProgress | undefined {
  const [begun, time, evictions, process, position, id, since] = groups.slice(11);
  if (process === undefined) return undefined;
  const place = id === undefined ? undefined : { position: Number(position), id: textOfBase64Url(id) };
  return {
    place,
    since: since === undefined ? undefined : Number(since),
    begun: Number(begun),
    time: Number(time),
    evictions: Number(evictions),
    process,
  };
}

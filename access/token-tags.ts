/**
 * A7. Tags on causality tokens: a short hash of the rights of the principal who receives the token. A client that
 * returns a token with another tag, or with none, gets everything again, as the rules, the claims or the definitions
 * may have changed.
 */

import { createHash } from 'node:crypto';
import { memoized } from '../common/memoized.ts';
import { tagOf, withoutTag, withTag } from '../replica/names/causality-token.ts';
import type { Rights } from './rights.ts';
import { masksOfRules } from './rule-filter.ts';
import { sightRules } from './sight.ts';
import { shortHash, textOf } from './text.ts';

/** The hashes of the rights, of what is unlogged, and of the query. A tag has at most 32 characters. */
const tagParts = /^.{8}(?<unlogged>.{16})?(?<query>.{8})?$/;

const partsOf = (token: string) => tagParts.exec(tagOf(token) ?? '')?.groups;

const tagFor = memoized(({ key }: Rights) => createHash('sha256').update(key).digest('base64url').slice(0, 8));

/**
 * Adds the tag of these rights to a token.
 * @param unlogged for a token of `changes`: a digest of the ids whose visibility journaled writes or evictions have
 * changed. If it differs at the next request, the client must load its copy again
 */
export const taggedFor = (rights: Rights, token: string, unlogged = ''): string =>
  withTag(token, tagFor(rights) + unlogged);

export const isTokenOf = (rights: Rights, token: string): boolean => tagOf(token)?.startsWith(tagFor(rights)) ?? false;

/** The token with the hash of these rights in place of its own. The rest of its tag stays. */
export function retaggedFor(rights: Rights, token: string): string {
  const rest = tagOf(token)?.slice(tagFor(rights).length);
  return taggedFor(rights, withoutTag(token), rest);
}

/**
 * Tags a token that a restore has lost with the hash of one collection's read rules, so that it stays valid across
 * deploys that leave these rules alone.
 */
export function taggedForReadRules(rights: Rights, collection: string, token: string): string {
  const { visible, masks } = sightRules(rights, collection);
  const rules = [{ visible, masks: masksOfRules(masks) }, rights.hidden(collection)];
  return withTag(withoutTag(token), shortHash(textOf(rules)));
}

/** @see taggedFor */
export const unloggedIn = (token: string): string | undefined => partsOf(token)?.unlogged;

/**
 * Binds the tokens of `changes` to their query: the changes since a token are right only for its own rows.
 * The token of an event names no query, because programs compare it with that of a mutation.
 */
export class QueryTag {
  readonly #hash: string;

  constructor({ collection, filter }: { readonly collection: string; readonly filter: unknown }) {
    this.#hash = shortHash(textOf([collection, filter])).slice(0, 8);
  }

  addTo(token: string): string {
    return token + this.#hash;
  }

  /** The token as it was before `addTo`; undefined if it is of another query. One that names no query fits all. */
  takeFrom(token: string | undefined): string | undefined {
    const query = token && partsOf(token)?.query;
    if (!query) return token;
    return query === this.#hash ? token.slice(0, -query.length) : undefined;
  }
}

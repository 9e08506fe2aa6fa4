/**
 * A7. Tags on causality tokens: a short hash of the rights of the principal who receives the token. A client that
 * returns a token with another tag, or with none, gets everything again, as the rules, the claims or the definitions
 * may have changed.
 */

import { createHash } from 'node:crypto';
import { memoized } from '../common/memoized.ts';
import { tagOf, withTag } from '../replica/token.ts';
import type { Rights } from './rights.ts';

const tagFor = memoized(({ key }: Rights) => createHash('sha256').update(key).digest('base64url').slice(0, 8));

/** @param unlogged Q43. A token of `changes` has it behind the hash. */
export const taggedFor = (rights: Rights, token: string, unlogged = ''): string =>
  withTag(token, tagFor(rights) + unlogged);

/** A site of format 1 may have replicas of the first release, which refuse a token with a tag. */
export const tokenFor = (rights: Rights, token: string, siteFormat: number): string =>
  siteFormat === 1 ? token : taggedFor(rights, token);

export const isTokenOf = (rights: Rights, token: string): boolean => tagOf(token)?.startsWith(tagFor(rights)) ?? false;

/** @see taggedFor */
export const unloggedIn = (rights: Rights, token: string): string | undefined =>
  tagOf(token)?.slice(tagFor(rights).length) || undefined;

/** The author of a write, as the log names it: a hash of the principal, so that the log has no names of people. */

import { createHash, hash } from 'node:crypto';
import { memoized } from '../common/memoized.ts';
import type { Principal } from './principal.ts';

const digits = 16;
const hashOf = memoized(({ subject, isAdmin }: Pick<Principal, 'subject' | 'isAdmin'>) =>
  createHash('sha256')
    .update(isAdmin ? 'admin' : `subject ${subject}`)
    .digest('hex')
    .slice(0, digits),
);

/** Undefined if nobody is signed in. */
export const authorOf = (principal: Principal): string | undefined =>
  principal.subject === undefined && !principal.isAdmin ? undefined : hashOf(principal);

export type AuthorKind = 'user' | 'admin' | 'visitor' | 'job';

/** @param author and subject as the log has them for one write */
export function kindOfAuthor(author: string | undefined, subject: string | undefined): AuthorKind {
  if (author === undefined) return 'visitor';
  if (author === hashOf({ subject, isAdmin: true })) return 'admin';
  return author === hashOf({ subject, isAdmin: false }) ? 'user' : 'job';
}

/** Nobody can write as a client of another principal. */
export const clientHashOf = (principal: Principal, name: string): string =>
  hash('sha256', JSON.stringify([authorOf(principal), name])).slice(0, digits);

/** No principal has this author. */
export const authorOfJob = (name: string): string => hash('sha256', JSON.stringify(['job', name])).slice(0, digits);

/** The author of a write, as the log names it: a hash of the principal, so that the log has no names of people. */

import { createHash, hash } from 'node:crypto';
import { memoized } from '../common/memoized.ts';
import type { Principal } from './principal.ts';

const digits = 16;
const hashOf = memoized(({ subject, isAdmin }: Principal) =>
  createHash('sha256')
    .update(isAdmin ? 'admin' : `subject ${subject}`)
    .digest('hex')
    .slice(0, digits),
);

/** Undefined if nobody is signed in. */
export const authorOf = (principal: Principal): string | undefined =>
  principal.subject === undefined && !principal.isAdmin ? undefined : hashOf(principal);

/** Nobody can write as a client of another principal. */
export const clientHashOf = (principal: Principal, name: string): string =>
  hash('sha256', JSON.stringify([authorOf(principal), name])).slice(0, digits);

/** No principal has this author. */
export const authorOfJob = (name: string): string => hash('sha256', JSON.stringify(['job', name])).slice(0, digits);

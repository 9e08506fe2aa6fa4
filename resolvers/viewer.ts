/** Resolvers for the principal who sends a request, and for ending the sessions of a subject. */

import { endedAtSpokeCollection } from '../access/ended-sessions.ts';
import type { Principal } from '../access/principal.ts';
import { ForbiddenError } from '../common/errors.ts';
import { endedSessionsCollection } from '../replica/values/collections.ts';
import { checkId } from './arguments.ts';
import type { Context } from './context.ts';
import { transactionOf } from './write-requests.ts';

export const viewer = (_: unknown, __: unknown, { principal }: Context): Principal => principal;

export const idempotencyStamp = (_: unknown, __: unknown, { replica }: Context): string =>
  String(replica.idempotencyStamp);

/** @throws {ForbiddenError} @throws {BadUserInputError} */
export function endSessions(_: unknown, args: { readonly subject: string }, context: Context): boolean {
  if (!context.principal.isAdmin) {
    throw new ForbiddenError('only the admin may end sessions: send `Authorization: Bearer` and the ADMIN_SECRET');
  }
  endSessionsOf(context, args.subject);
  return true;
}

/** @param context the admin's */
export function endSessionsOf(context: Context, given: string): void {
  const subject = checkId(given, 'subject');
  const collection = context.replica.isSpoke ? endedAtSpokeCollection : endedSessionsCollection;
  // Each upsert renews the document's time, even if the document has no fields.
  transactionOf(context).request((writer) => {
    writer.upsert(collection, subject, {}, 'MERGE', () => false);
    return [subject];
  });
}

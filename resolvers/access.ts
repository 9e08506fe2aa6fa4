/** Resolvers that show the admin the rules, and whose sessions were ended. */

import { endedAtMilliseconds, endedAtSpokeCollection } from '../access/ended-sessions.ts';
import { type Exposure, exposureOf } from '../access/exposure.ts';
import { guardedFieldIn, guardedFieldsCollection } from '../access/guarded-fields.ts';
import { type ListedCollection, listedRules } from '../access/listed-rules.ts';
import { usedBy } from '../access/used.ts';
import type { MaybePromise, Steps } from '../replica/environment/turns.ts';
import { endedSessionsCollection } from '../replica/values/collections.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { checkAdmin } from './admin-only.ts';
import { checkPageSize } from './arguments.ts';
import type { Context } from './context.ts';

export interface AccessRulesShape {
  readonly roles: readonly string[];
  readonly claims: readonly string[];
  readonly collections: readonly ListedCollection[];
}

export interface EndedSessions {
  readonly subject: string;
  /** In milliseconds since 1970. */
  readonly endedAt: number;
}

/** @throws {ForbiddenError} */
export function accessRules(_: unknown, __: unknown, context: Context): AccessRulesShape {
  checkAdmin(context, 'accessRules');
  const { roles, claims } = usedBy(context.definitions);
  return { roles, claims: claims.map((path) => formatKeypath(path)), collections: listedRules(context.definitions) };
}

/** Only the admin reaches the parent of this field. */
export function exposure(_: unknown, __: unknown, { definitions, reader }: Context): Exposure {
  const records = [...reader.matching(guardedFieldsCollection, undefined)].flat();
  return exposureOf(definitions, records.map(guardedFieldIn));
}

/** @throws {ForbiddenError} @throws {BadUserInputError} */
export function endedSessions(
  _: unknown,
  { first }: { readonly first: number },
  context: Context,
): MaybePromise<readonly EndedSessions[]> {
  checkAdmin(context, 'endedSessions');
  checkPageSize(first, 'first');
  return context.turns.run(newestEnded(context, first));
}

function* newestEnded({ reader, replica }: Context, first: number): Steps<readonly EndedSessions[]> {
  let found: EndedSessions[] = [];
  const newest = () => {
    const oldestFirst = found.sort((one, other) => one.endedAt - other.endedAt);
    const bySubject = new Map(oldestFirst.map((ended) => [ended.subject, ended]));
    return [...bySubject.values()].sort((one, other) => other.endedAt - one.endedAt).slice(0, first);
  };
  for (const collection of [endedSessionsCollection, ...(replica.isSpoke ? [endedAtSpokeCollection] : [])]) {
    for (const documents of reader.matching(collection, undefined)) {
      for (const document of documents) found.push({ subject: document.id, endedAt: endedAtMilliseconds(document) });
      if (found.length > 2 * first) found = newest();
      yield;
    }
  }
  return newest();
}

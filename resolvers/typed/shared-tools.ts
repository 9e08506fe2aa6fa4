/** What a shared resolver gets, and how it is called. The server and the device both use this file. */
import type { Principal } from '../../access/principal.ts';
import { handled } from '../../common/handled.ts';
import { memoized } from '../../common/memoized.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import type { NewId } from '../device-operation.ts';
import { encodeGlobalId } from '../global-ids.ts';
import type { SharedContext, SharedWriter } from '../shared-context.ts';
import { fileUrl } from './file-url.ts';
import { getDocument, readerIn, readingIn, writerIn } from './resolver-writer.ts';

/** As a method it takes functions that know the types of their parents, arguments and collections. */
export type SharedResolver = { resolve(parent: unknown, args: unknown, tools: object): unknown }['resolve'];

/** These change whenever a token is renewed, and a manifest must not. */
export const passingClaims: ReadonlySet<string | undefined> = new Set(['iat', 'exp', 'nbf', 'jti']);

/** It reads no claim, because a queued write may not read one that has changed. */
export const lastingClaims = memoized((claims: ValueObject): ValueObject => {
  const lasting = Object.entries(Object.getOwnPropertyDescriptors(claims)).filter(([name]) => !passingClaims.has(name));
  return Object.defineProperties({}, Object.fromEntries(lasting));
});

/**
 * The members are getters, so that the server notices when a resolver reads one: its result is then not shared with
 * other users.
 */
const sharedPrincipal = memoized((principal: Principal) => ({
  isAdmin: principal.isAdmin,
  get subject() {
    return principal.subject;
  },
  get roles() {
    return principal.roles;
  },
  get claims() {
    return lastingClaims(principal.claims);
  },
}));

/**
 * A device cannot tell that a collection lacks an id unless it has synced that id. So it looks first where it holds a
 * row, and then needs nothing of the other collections.
 */
function locate(context: SharedContext, collections: readonly string[], id: string): string | undefined {
  const held = collections.filter((collection) => context.reader.holds?.(collection, id));
  return [...held, ...collections].find((collection) => getDocument(context, collection, id));
}

export const readTools = (context: SharedContext, parent?: unknown) => ({
  principal: sharedPrincipal(context.principal),
  ...readerIn(context),
  locate: (collections: readonly string[], id?: string | null) =>
    id == null ? undefined : locate(readingIn(context), collections, id),
  globalId: (collection: string, id: string) => encodeGlobalId({ view: 'typed', collection, id }),
  fileUrl: (id?: string | null) => fileUrl(context, id, parent),
});

/** @param context reads through the writer */
export const writeTools = (context: SharedContext, writer: SharedWriter, newId: NewId) => ({
  ...writerIn(context, writer, newId),
  ...readTools(context),
  now: new Date(millisecondsOf(writer.time)).toISOString(),
});

/** Checks what a resolver has returned. As in graphql-js, a returned error counts as thrown. */
export function settledValue(value: unknown, field: string): unknown {
  if (value instanceof Error) throw value;
  if (!(value instanceof Promise)) return value;
  void handled(value);
  throw new TypeError(`the shared resolver of ${field} returned a promise: make it synchronous, as its tools are`);
}

/** The types of the tools with which an app's own code reads and writes, and of `beforeCommit`. */
import type { Json } from '../replica/values/json.ts';
import type { ValueObject } from '../replica/values/value.ts';
import type { Aggregate, AggregateOptions, UntypedAggregate } from './aggregate-types.ts';
import type { Changes, DocumentOf, NewDocument, Sources, Unnamed } from './document-types.ts';
import type { Matching, Offset, Query } from './query-types.ts';

/** A collection whose definition a call of `beforeCommit`'s tools does not name. */
interface Untyped {
  readonly type: string;
  readonly fields: Record<string, unknown>;
}

/** Options as TypeScript can check them: with any filter, order and groups, unless the call names a definition. */
type OptionsOf<Source extends Sources[string], Options> = string extends keyof Source['fields']
  ? { readonly [Name in keyof Options]?: unknown }
  : Options;

/** The numbers of an untyped group are under the names of their fields. */
type AggregateOf<Fields> = string extends keyof Fields ? UntypedAggregate : Aggregate<Fields>;

/**
 * What a mutation does to a document. The tools read all documents as the mutation leaves them, whatever the rules say.
 * For the types of their fields, name the collection's definition: `get<typeof projects>('projects', after.project)`.
 */
interface Change<Fields> {
  /** Undefined if the mutation creates the document. */
  readonly before: Unnamed<Fields> | undefined;
  /** Undefined if the mutation removes the document. */
  readonly after: Unnamed<Fields> | undefined;
  /** Who sent the mutation, also for what its resolvers write with `asAdmin`. */
  readonly principal: OperationContext['principal'];
  readonly get: <Source extends Sources[string] = Untyped>(
    collection: string,
    id: Maybe<string>,
  ) => Unnamed<Source['fields']> | undefined;
  readonly find: <Source extends Sources[string] = Untyped>(
    collection: string,
    query?: NoInfer<OptionsOf<Source, Query<Source> & Offset>>,
  ) => Unnamed<Source['fields']>[];
  readonly count: <Source extends Sources[string] = Untyped>(
    collection: string,
    query?: NoInfer<OptionsOf<Source, Matching<Source>>>,
  ) => number;
  readonly aggregate: <Source extends Sources[string] = Untyped>(
    collection: string,
    options?: NoInfer<OptionsOf<Source, AggregateOptions<Source>>>,
  ) => AggregateOf<Source['fields']>;
}

/** Why a change is refused, as clients get it. */
interface Refusal<Fields> {
  /** `extensions.code`, such as OUT_OF_STOCK. */
  readonly code: string;
  readonly message: string;
  readonly field?: '_id' | keyof Fields | undefined;
}

export type BeforeCommit<Fields> = (change: Change<Fields>) => Refusal<Fields> | undefined;

/** Reads the version that the whole operation shows; in a mutation, with what the operation has written so far. */
export interface Reader<Collections extends Sources> {
  /** Undefined if there is no id, or the caller sees no such document. @param id `_id` or global id */
  get<Name extends keyof Collections>(collection: Name, id: Maybe<string>): DocumentOf<Collections[Name]> | undefined;
  find<Name extends keyof Collections>(
    collection: Name,
    query?: Query<Collections[Name]> & Offset,
  ): Promise<DocumentOf<Collections[Name]>[]>;
  /** The number of all matches that the caller may see. */
  count<Name extends keyof Collections>(collection: Name, query?: Matching<Collections[Name]>): Promise<number>;
  /** Counts and numbers of all matches, by groups. */
  aggregate<Name extends keyof Collections>(
    collection: Name,
    options?: AggregateOptions<Collections[Name]>,
  ): Promise<Aggregate<Collections[Name]['fields']>>;
}

interface Precondition {
  /** A causality token: the operation fails with `PRECONDITION_FAILED` if the document has changed since. */
  readonly ifUnchangedSince?: string | null | undefined;
}

/** Reads and writes within a transaction. What it reads is still true at the commit. Refused writes throw. */
export interface Writer<Collections extends Sources> extends Pick<Reader<Collections>, 'get'> {
  /** Sees the writes of the transaction so far. */
  find<Name extends keyof Collections>(
    collection: Name,
    query?: Query<Collections[Name]> & Offset,
  ): DocumentOf<Collections[Name]>[];
  /** The number of all matches that `find` sees. */
  count<Name extends keyof Collections>(collection: Name, query?: Matching<Collections[Name]>): number;
  /** Counts and numbers of all matches, by groups. */
  aggregate<Name extends keyof Collections>(
    collection: Name,
    options?: AggregateOptions<Collections[Name]>,
  ): Aggregate<Collections[Name]['fields']>;
  /** Creates or merges. Without `_id`, one is generated. */
  upsert<Name extends keyof Collections>(
    collection: Name,
    document: NewDocument<Collections[Name]['fields']>,
  ): DocumentOf<Collections[Name]>;
  update<Name extends keyof Collections>(
    collection: Name,
    id: string,
    changes: Changes<Collections[Name]['fields']> & Precondition,
  ): DocumentOf<Collections[Name]>;
  /** False if there is no such document, or the caller may not see it. */
  remove<Name extends keyof Collections>(collection: Name, id: string, options?: Precondition): boolean;
}

/** The context of resolvers. */
export interface OperationContext {
  /** Who sent the operation. */
  readonly principal: {
    /** Undefined if nobody is signed in. */
    readonly subject: string | undefined;
    readonly roles: readonly string[];
    readonly isAdmin: boolean;
    readonly claims: ValueObject;
  };
  /** True if the admin only tries a mutation with `allowsDryRun`. Nothing will be stored, so charge no card. */
  readonly isDryRun: boolean;
}

/** `after` is the token of the last event that the client has. */
export type LiveQuery<Source extends Sources[string]> = Query<Source> & { readonly after?: Maybe<string> };

export interface LiveEvent<Document> {
  /** True for the first event, unless it continues from a token. */
  readonly initial: boolean;
  /** The whole result after the event. */
  readonly documents: readonly Document[];
  /** Of the type `CausalToken`. */
  readonly token: string;
}

export interface Events<Document> {
  readonly created: Document;
  /** Also if the document comes into the caller's sight. */
  readonly updated: Document;
  /**
   * Also if the document leaves the caller's sight. It has the last values that the caller could read, and none if it
   * was erased. `id` is its global id.
   */
  readonly removed: Document & { readonly id: string };
}

export type EventKind = keyof Events<unknown>;

/** An event of a subscription to several kinds. */
export type EventOfKind<Document, Kind extends EventKind> = {
  readonly [One in Kind]: { readonly kind: One; readonly document: Events<Document>[One] };
}[Kind];

/** Signs a token that this site accepts. It needs `JWT_SECRET`. The token is valid for a day by default. */
export type IssueToken = (
  claims: { readonly sub: string; readonly [claim: string]: Json },
  options?: { readonly expiresInSeconds?: number | undefined },
) => Promise<string>;

export interface EraseOptions {
  /** A user whose sessions end, and whose unused uploads are erased too. */
  readonly subject?: string | undefined;
}

/** What a shared resolver reads with, under the caller's rules. */
export interface ResolverTools<Collections extends Sources>
  extends Pick<Writer<Collections>, 'get' | 'find' | 'count' | 'aggregate'> {
  /** Its claims lack `iat`, `exp`, `nbf` and `jti`. */
  readonly principal: OperationContext['principal'];
  /**
   * The collection in which the caller sees a document with this `_id`, as for the types of an interface. No two of
   * these collections may have the same id. Offline, a device needs only that one row.
   */
  locate<Name extends keyof Collections>(collections: readonly Name[], id: Maybe<string>): Name | undefined;
  /** What the field `id` shows for the document with this `_id`. */
  globalId(collection: keyof Collections, id: string): string;
  /**
   * A URL that an `<img>` can show, also offline and before the upload. It does not last, so never store it.
   * @param id of an attachment @returns null without an id, or if the caller may not use the file
   */
  fileUrl(id: Maybe<string>): string | null;
}

export interface MutationTools<Collections extends Sources>
  extends ResolverTools<Collections>,
    Pick<Writer<Collections>, 'upsert' | 'update' | 'remove'> {
  /** The time of the write, such as `2026-02-28T12:00:00.000Z`. Unlike the clock, it is the same in each replay. */
  readonly now: string;
}

export type Maybe<Value> = Value | null | undefined;

/** The third argument of a server resolver. It also has what Yoga and Envelop plugins add to their context. */
export interface ServerContext<Collections extends Sources> extends OperationContext {
  /** Like the tool `fileUrl` of shared resolvers. */
  fileUrl(id: Maybe<string>): string | null;
  /** Reads under the caller's rules. Its `find`, `count` and `aggregate` are asynchronous. */
  reader(): Reader<Collections>;
  /**
   * Writes in the transaction of the operation, which is committed once all its fields have succeeded.
   * @param run must be synchronous and have no other effects: it runs again at the commit if others wrote meanwhile
   */
  transaction<Result>(run: (tools: MutationTools<Collections>) => Result): Result;
  /** Subscribes to a query: the first event has its result, and each event after it what a transaction made of it. */
  live<Name extends keyof Collections>(
    collection: Name,
    query?: LiveQuery<Collections[Name]>,
  ): Promise<AsyncIterable<LiveEvent<DocumentOf<Collections[Name]>>>>;
  /** Subscribes to several kinds of events of a collection, in the order of their writes. */
  events<Name extends keyof Collections, Kind extends EventKind>(
    collection: Name,
    kinds: readonly Kind[],
    isWanted?: (event: EventOfKind<DocumentOf<Collections[Name]>, Kind>) => boolean,
  ): AsyncIterable<EventOfKind<DocumentOf<Collections[Name]>, Kind>>;
  /** Subscribes to a collection: one event for each document that the caller sees, and none at the start. */
  events<Name extends keyof Collections, Kind extends EventKind>(
    collection: Name,
    kind: Kind,
    isWanted?: (event: Events<DocumentOf<Collections[Name]>>[Kind]) => boolean,
  ): AsyncIterable<Events<DocumentOf<Collections[Name]>>[Kind]>;
  /** The same operation, without the limits that rules set to its sender. */
  asAdmin(): ServerContext<Collections>;
  /**
   * Removes a document in the transaction of the operation. After the commit, a job erases it for good, with its
   * dependents, versions and files. The caller needs the right to remove the document.
   * @returns false if the caller sees no such document; the admin also erases a document that was removed
   */
  erase(collection: keyof Collections, id: string, options?: EraseOptions): boolean;
  /** After the commit, the site refuses the subject's earlier tokens. No rule applies, so check who asks. */
  endSessions(subject: string): void;
  readonly issueToken: IssueToken;
}

/** The types of custom resolvers follow from the definitions, so the editor flags an undefined collection or field. */
import type SchemaBuilder from '@pothos/core';
import type { Json } from '../replica/values/json.ts';
import type { ValueObject } from '../replica/values/value.ts';
import type { FieldDefinition } from './definitions.ts';
import type { Order, Where } from './query-types.ts';
import type { ValuesByKind } from './rule-language.ts';
import type { BuiltInScalars, CustomScalars } from './scalar-types.ts';

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    /** True if one result of this custom field may serve several users. Otherwise it runs for each token. */
    shared?: boolean | undefined;
    /** True if this queued custom mutation succeeds even though the server skips a row that its device has changed. */
    maySkip?: boolean | undefined;
    /** True if this mutation's checks run on what the replica knows, so that a replica without Redis accepts it. */
    merges?: boolean | undefined;
  }
}

/** Keeps apart the documents and filters of several collections; no value has it. */
declare const typeOf: unique symbol;

/** Collections, as far as these types need them. */
export type Sources = Readonly<Record<string, { readonly type: string; readonly fields: unknown }>>;

/** The value that a field shows. */
type ValueOf<Field> = Field extends { readonly kind: 'enumeration'; readonly values: readonly (infer Value)[] }
  ? Value
  : Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item }
    ? readonly ValueOf<Item>[]
    : Field extends { readonly kind: 'map'; readonly fields: infer Fields }
      ? FieldsOf<Fields>
      : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
        ? Readonly<Record<string, ValueOf<Member> | null>>
        : Field extends { readonly kind: 'json' }
          ? Json
          : Field extends { readonly kind: 'reference' | 'attachment' }
            ? string
            : Field extends { readonly kind: infer Kind extends keyof ValuesByKind }
              ? ValuesByKind[Kind]
              : never;

/** Any field may be without a value: other replicas, or former definitions, may have written the document. */
type FieldsOf<Fields> = string extends keyof Fields
  ? Readonly<Record<string, unknown>>
  : {
      readonly [Name in keyof Fields]: Fields[Name] extends { readonly kind: 'counter' | 'setOf' }
        ? ValueOf<Fields[Name]>
        : ValueOf<Fields[Name]> | null;
    };

/** A document of a defined collection. References and attachments are ids, counters numbers. */
export type DocumentOf<Source extends Sources[string]> = FieldsOf<Source['fields']> & {
  readonly _id: string;
  /** The same as `_id`. */
  readonly id: string;
  readonly [typeOf]: Source['type'];
};

/** A document of a collection whose type has no name yet. */
type Unnamed<Fields> = FieldsOf<Fields> & { readonly _id: string };

/** What a mutation does to a document. */
interface Change<Fields> {
  /** Undefined if the mutation creates the document. */
  readonly before: Unnamed<Fields> | undefined;
  /** Undefined if the mutation removes the document. */
  readonly after: Unnamed<Fields> | undefined;
  /** Who sent the mutation, also for what its resolvers write with `asAdmin`. */
  readonly principal: OperationContext['principal'];
  /**
   * Reads any document as the mutation leaves it, whatever the rules say. Undefined if there is none. For the types of
   * its fields, name the collection's definition: `get<typeof projects>('projects', after.project)`.
   */
  readonly get: <Source extends Sources[string] = { readonly type: string; readonly fields: Record<string, unknown> }>(
    collection: string,
    id: string | null | undefined,
  ) => Unnamed<Source['fields']> | undefined;
}

/** Why a change is refused, as clients get it. */
interface Refusal<Fields> {
  /** `extensions.code`, such as OUT_OF_STOCK. */
  readonly code: string;
  readonly message: string;
  readonly field?: '_id' | keyof Fields | undefined;
}

export type BeforeCommit<Fields> = (change: Change<Fields>) => Refusal<Fields> | undefined;

interface AnyDocument {
  readonly _id: string;
  readonly [typeOf]: string;
}

type NamesOf<Fields, Kind extends string> = {
  [Name in keyof Fields]: Fields[Name] extends { readonly kind: Kind } ? Name : never;
}[keyof Fields];

type WrittenValue<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Fields }
  ? Written<Fields>
  : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
    ? { readonly [key: string]: ValueOf<Member> | WrittenValue<Member> | null }
    : ValueOf<Field>;

/** Counters are left out, as they are only incremented. */
type Written<Fields> = {
  readonly [Name in Exclude<keyof Fields, NamesOf<Fields, 'counter'>>]?: WrittenValue<Fields[Name]> | null;
};

/** The document has its values as they are stored, also those of another kind, and those without a definition. */
export type Migrate<Fields> = (
  document: Unnamed<Fields> & Readonly<Record<string, unknown>>,
) => MigratedFields<Fields> | undefined;

/** A number becomes the value of a counter. */
type MigratedFields<Fields> = string extends keyof Fields
  ? Readonly<Record<string, unknown>>
  : { readonly [Name in keyof Fields]?: MigratedValue<Fields[Name]> | null | undefined };

/** Until the compiler knows the fields, it would expand lists of lists for ever. */
type MigratedValue<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Fields }
  ? MigratedFields<Fields>
  : Field extends { readonly of: infer Item }
    ? FieldDefinition extends Item
      ? unknown
      : ValueOf<Field>
    : ValueOf<Field>;

type NewDocument<Fields> = Written<Fields> & { readonly _id?: string | null };

/** What to add to a field; `never` for a value that is no counter. */
type Increment<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Inner }
  ? Increments<Inner>
  : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
    ? { readonly [key: string]: Increment<Member> }
    : Field extends { readonly kind: 'counter' }
      ? number
      : never;

type Increments<Fields> = {
  readonly [Name in NamesOf<Fields, 'counter' | 'map' | 'mapOf'>]?: Increment<Fields[Name]>;
};

/** Members of sets, and keys of mapOfs and json fields. */
type Members<Fields, Kind extends string> = {
  readonly [Name in NamesOf<Fields, Kind | 'map'>]?: Fields[Name] extends { readonly fields: infer Inner }
    ? Members<Inner, Kind>
    : Fields[Name] extends { readonly kind: 'mapOf' | 'json' }
      ? readonly string[]
      : ValueOf<Fields[Name]>;
};

interface Changes<Fields> {
  readonly set?: Written<Fields>;
  /** What to add to counters. */
  readonly increment?: Increments<Fields>;
  readonly remove?: readonly (keyof Fields)[];
  /** Keys to remove within fields, as keypaths: `size.width`, `prices["1.5"]`. */
  readonly removeKeys?: readonly string[];
  /** Members to add to sets. */
  readonly add?: Members<Fields, 'setOf'>;
  /** Members to take out of sets, and keys to take out of mapOfs and json fields. */
  readonly discard?: Members<Fields, 'setOf' | 'mapOf' | 'json'>;
}

/** A filter that a client has sent. */
interface SentFilter<Type> {
  readonly [typeOf]: Type;
}

interface Matching<Source extends Sources[string]> {
  readonly where?: Where<Source['fields']> | SentFilter<Source['type']> | null | undefined;
  /** Words to find, if the collection has `search`. Without `orderBy`, the most relevant documents come first. */
  readonly search?: string | null | undefined;
}

interface Query<Source extends Sources[string]> extends Matching<Source> {
  /** Each member names one field. */
  readonly orderBy?: readonly Order<Source['fields']>[] | undefined;
  /** At most 10,000, which is also the default. */
  readonly first?: number | null | undefined;
}

interface Offset {
  /** Leaves out this many documents at the beginning. */
  readonly offset?: number | null | undefined;
}

/** Reads the version that the whole operation shows; in a mutation, with what the operation has written so far. */
export interface Reader<Collections extends Sources> {
  /** Undefined if there is no such document, or the caller may not see it. @param id `_id` or global id */
  get<Name extends keyof Collections>(collection: Name, id: string): DocumentOf<Collections[Name]> | undefined;
  find<Name extends keyof Collections>(
    collection: Name,
    query?: Query<Collections[Name]> & Offset,
  ): Promise<DocumentOf<Collections[Name]>[]>;
  /** The number of all matches that the caller may see. */
  count<Name extends keyof Collections>(collection: Name, query?: Matching<Collections[Name]>): Promise<number>;
}

interface Precondition {
  /** A causality token: the operation fails with `PRECONDITION_FAILED` if the document has changed since. */
  readonly ifUnchangedSince?: string | null | undefined;
}

/** Reads and writes within a transaction. Refused writes throw, and undo the whole operation. */
export interface Writer<Collections extends Sources> extends Pick<Reader<Collections>, 'get'> {
  /** Sees the writes of the transaction so far, and of other replicas those that have arrived. */
  find<Name extends keyof Collections>(
    collection: Name,
    query?: Query<Collections[Name]> & Offset,
  ): DocumentOf<Collections[Name]>[];
  /** The number of all matches that `find` sees. */
  count<Name extends keyof Collections>(collection: Name, query?: Matching<Collections[Name]>): number;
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
  /** True if the admin only tries the operation. Nothing will be stored, so send no mail and charge no card. */
  readonly isDryRun: boolean;
}

interface LiveEvent<Document> {
  /** True for the first event, unless it continues from a token. */
  readonly initial: boolean;
  /** The whole result after the event. */
  readonly documents: readonly Document[];
  /** Of the type `CausalToken`. */
  readonly token: string;
}

interface Events<Document> {
  readonly created: Document;
  /** Also if the document comes into the caller's sight. */
  readonly updated: Document;
  /**
   * Also if the document leaves the caller's sight. It has the last values that the caller could read, and none if it
   * was erased. `id` is its global id.
   */
  readonly removed: Document & { readonly id: string };
}

type EventKind = keyof Events<unknown>;

/** An event of a subscription to several kinds. */
type EventOfKind<Document, Kind extends EventKind> = {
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
export interface ResolverTools<Collections extends Sources> extends Pick<Writer<Collections>, 'find' | 'count'> {
  /** Its claims lack `iat`, `exp`, `nbf` and `jti`. */
  readonly principal: OperationContext['principal'];
  /** Undefined if there is no id, or the caller sees no such document. @param id `_id` or global id */
  get<Name extends keyof Collections>(collection: Name, id: Maybe<string>): DocumentOf<Collections[Name]> | undefined;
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

type Maybe<Value> = Value | null | undefined;

/** A parameter of a shared resolver that declares no type takes anything. */
type Declared<Type> = [Type] extends [never] ? unknown : Type;

export interface ExtensionTools<Collections extends Sources> {
  /** Makes a Pothos resolver of a function that devices run too. A mutation runs in the operation's transaction. */
  shared<Parent, Args, Result>(
    resolver: (parent: Parent, args: Args, tools: MutationTools<Collections>) => Result,
  ): (parent: Declared<Parent>, args: Declared<Args>, context: OperationContext, info: object) => Result;
  /** Lets the type of a collection implement an interface of yours. */
  implement(type: Collections[keyof Collections]['type'], implemented: { readonly kind: 'Interface' }): void;
  /** Adds a scalar for files in arguments. A resolver gets the id of an attachment. @param name `Upload` by default */
  uploadScalar(name?: string): PothosSchemaTypes.ScalarRef<BuilderTypes<Collections>, never, string>;
  /** Like the tool `fileUrl` of shared resolvers. */
  fileUrl(context: OperationContext, id: Maybe<string>): string | null;
  reader(context: OperationContext): Reader<Collections>;
  /**
   * Writes in the transaction of the operation, which is committed once all its fields have succeeded.
   * @param run must only read and write through its argument, and returns documents: it runs again at the commit if
   * others wrote meanwhile
   */
  transaction<Result extends AnyDocument | readonly AnyDocument[]>(
    context: OperationContext,
    run: (writer: Writer<Collections>) => Result,
  ): Result;
  /**
   * Subscribes to a query: the first event has its result, and each event after it what a transaction made of it.
   * @param query `after` is the token of the last event that the client has
   */
  live<Name extends keyof Collections>(
    context: OperationContext,
    collection: Name,
    query?: Query<Collections[Name]> & { readonly after?: string | null | undefined },
  ): Promise<AsyncIterable<LiveEvent<DocumentOf<Collections[Name]>>>>;
  /** Subscribes to several kinds of events of a collection, in the order of their writes. */
  events<Name extends keyof Collections, Kind extends EventKind>(
    context: OperationContext,
    collection: Name,
    kinds: readonly Kind[],
    isWanted?: (event: EventOfKind<DocumentOf<Collections[Name]>, Kind>) => boolean,
  ): AsyncIterable<EventOfKind<DocumentOf<Collections[Name]>, Kind>>;
  /** Subscribes to a collection: one event for each document that the caller sees, and none at the start. */
  events<Name extends keyof Collections, Kind extends EventKind>(
    context: OperationContext,
    collection: Name,
    kind: Kind,
    isWanted?: (event: Events<DocumentOf<Collections[Name]>>[Kind]) => boolean,
  ): AsyncIterable<Events<DocumentOf<Collections[Name]>>[Kind]>;
  /** The same operation, without the limits that rules set to its sender. */
  asAdmin(context: OperationContext): OperationContext;
  /**
   * Removes a document in the transaction of the operation. After the commit, a job erases it for good, with its
   * dependents, versions and files. The caller needs the right to remove the document.
   * @returns false if the caller sees no such document; the admin also erases a document that was removed
   */
  erase(context: OperationContext, collection: keyof Collections, id: string, options?: EraseOptions): boolean;
  /** After the commit, the site refuses the subject's earlier tokens. No rule applies, so check who asks. */
  endSessions(context: OperationContext, subject: string): void;
  readonly issueToken: IssueToken;
}

/** The types of the builder that a definitions file may add to, such as `AuthScopes` for a Pothos plugin. */
export interface ResolverTypes {
  Context: OperationContext;
  DefaultFieldNullability: false;
}

/** What the builder knows by name: the types of the definitions, their inputs and filters, and the scalars. */
interface SchemaTypes<Collections extends Sources> extends ResolverTypes {
  Scalars: Omit<BuiltInScalars, keyof CustomScalars> & Pick<CustomScalars, keyof CustomScalars>;
  Objects: {
    [Name in keyof Collections as Collections[Name]['type']]: DocumentOf<Collections[Name]>;
  };
  Inputs: {
    [Name in keyof Collections as `${Collections[Name]['type']}Input`]: NewDocument<Collections[Name]['fields']>;
  } & {
    [Name in keyof Collections as `${Collections[Name]['type']}Filter`]: SentFilter<Collections[Name]['type']>;
  };
}

type BuilderTypes<Collections extends Sources> = PothosSchemaTypes.ExtendDefaultTypes<SchemaTypes<Collections>>;

/** Pothos plugins for custom resolvers, and their options. */
export type BuilderOptions<Collections extends Sources> = Partial<
  Omit<
    PothosSchemaTypes.SchemaBuilderOptions<PothosSchemaTypes.ExtendDefaultTypes<SchemaTypes<Collections>>>,
    'defaults' | 'defaultFieldNullability' | 'defaultInputFieldRequiredness'
  >
>;

/** Adds custom fields, queries, mutations and subscriptions to the schema. */
export type Extend<Collections extends Sources> = (
  builder: InstanceType<typeof SchemaBuilder<SchemaTypes<Collections>>>,
  tools: ExtensionTools<Collections>,
) => void;

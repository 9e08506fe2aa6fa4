/** The types of `extend`, with which an app adds to the schema through the builder of Pothos. */
import type SchemaBuilder from '@pothos/core';
import type { FieldDefinition } from './definitions.ts';
import type { AnyDocument, DocumentOf, SentDocument, SentFilter, Sources, ValueOf } from './document-types.ts';
import type { BuiltInScalars, CustomScalars } from './scalar-types.ts';
import type {
  EraseOptions,
  EventKind,
  EventOfKind,
  Events,
  IssueToken,
  LiveEvent,
  LiveQuery,
  Maybe,
  MutationTools,
  OperationContext,
  Reader,
  ServerContext,
} from './tool-types.ts';

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    /** True if one result of this custom field may serve several users. Otherwise it runs for each token. */
    shared?: boolean | undefined;
    /** True if this queued custom mutation succeeds even though the server skips a row that its device has changed. */
    maySkip?: boolean | undefined;
    /** True if this mutation's checks run on what the replica knows, so that a replica without Redis accepts it. */
    merges?: boolean | undefined;
    /** True if a dry run may call this mutation's server resolver, which then must test `context.isDryRun`. */
    allowsDryRun?: boolean | undefined;
  }
}

/** A parameter of a shared resolver that declares no type takes anything. */
type Declared<Type> = [Type] extends [never] ? unknown : Type;

/** Each does what the member of `context` with its name does. */
interface ContextHelpers<Collections extends Sources> {
  reader(context: OperationContext): Reader<Collections>;
  /** Unlike with `context.transaction`, `run` must return documents. */
  transaction<Result extends AnyDocument | readonly AnyDocument[]>(
    context: OperationContext,
    run: (tools: MutationTools<Collections>) => Result,
  ): Result;
  live<Name extends keyof Collections>(
    context: OperationContext,
    collection: Name,
    query?: LiveQuery<Collections[Name]>,
  ): Promise<AsyncIterable<LiveEvent<DocumentOf<Collections[Name]>>>>;
  events<Name extends keyof Collections, Kind extends EventKind>(
    context: OperationContext,
    collection: Name,
    kinds: readonly Kind[],
    isWanted?: (event: EventOfKind<DocumentOf<Collections[Name]>, Kind>) => boolean,
  ): AsyncIterable<EventOfKind<DocumentOf<Collections[Name]>, Kind>>;
  events<Name extends keyof Collections, Kind extends EventKind>(
    context: OperationContext,
    collection: Name,
    kind: Kind,
    isWanted?: (event: Events<DocumentOf<Collections[Name]>>[Kind]) => boolean,
  ): AsyncIterable<Events<DocumentOf<Collections[Name]>>[Kind]>;
  asAdmin(context: OperationContext): ServerContext<Collections>;
  erase(context: OperationContext, collection: keyof Collections, id: string, options?: EraseOptions): boolean;
  endSessions(context: OperationContext, subject: string): void;
  fileUrl(context: OperationContext, id: Maybe<string>): string | null;
  readonly issueToken: IssueToken;
}

export interface ExtensionTools<Collections extends Sources> extends ContextHelpers<Collections> {
  /** Makes a Pothos resolver of a function that devices run too. A mutation runs in the operation's transaction. */
  shared<Parent, Args, Result>(
    resolver: (parent: Parent, args: Args, tools: MutationTools<Collections>) => Result,
  ): (parent: Declared<Parent>, args: Declared<Args>, context: OperationContext, info: object) => Result;
  /** Lets the type of a collection implement an interface of yours. */
  implement(type: Collections[keyof Collections]['type'], implemented: { readonly kind: 'Interface' }): void;
  /** Adds a scalar for files in arguments. A resolver gets the id of an attachment. @param name `Upload` by default */
  uploadScalar(name?: string): PothosSchemaTypes.ScalarRef<BuilderTypes<Collections>, never, string>;
}

/** The types of the builder that a definitions file may add to, such as `AuthScopes` for a Pothos plugin. */
export interface ResolverTypes {
  Context: OperationContext;
  DefaultFieldNullability: false;
}

/** The enumerations that have a GraphQL type: all but those within a mapOf. */
type EnumerationIn<Field> = Field extends { readonly kind: 'enumeration' }
  ? Field
  : Field extends { readonly kind: 'map'; readonly fields: infer Fields }
    ? EnumerationsIn<Fields>
    : Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item }
      ? FieldDefinition extends Item
        ? never
        : EnumerationIn<Item>
      : never;

type EnumerationsIn<Fields> = string extends keyof Fields ? never : EnumerationIn<Fields[keyof Fields]>;

type Enumerations<Collections extends Sources> = {
  [Field in {
    [Name in keyof Collections]: EnumerationsIn<Collections[Name]['fields']>;
  }[keyof Collections] as Field extends { readonly name: infer Name extends string }
    ? string extends Name
      ? never
      : Name
    : never]: { Input: ValueOf<Field>; Output: ValueOf<Field> };
};

/** What the builder knows by name: the types of the definitions, their inputs and filters, and the scalars. */
interface SchemaTypes<Collections extends Sources> extends ResolverTypes {
  Context: ServerContext<Collections>;
  // Pothos knows no enums by name, but takes the name of a scalar wherever it takes an enum.
  Scalars: Omit<BuiltInScalars, keyof CustomScalars> &
    Pick<CustomScalars, keyof CustomScalars> &
    Enumerations<Collections>;
  Objects: {
    [Name in keyof Collections as Collections[Name]['type']]: DocumentOf<Collections[Name]>;
  };
  Inputs: {
    [Name in keyof Collections as `${Collections[Name]['type']}Input`]: SentDocument<Collections[Name]['fields']>;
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

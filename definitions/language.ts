/**
 * The language of collection definitions: the exports of `'tideline'` for a `collections.ts`.
 * The functions only create plain data; definitions/check.ts checks it.
 */

import type { FieldDefinitions, IfRemoved } from './definitions.ts';
import type { Migrate } from './document-types.ts';
import type { BuilderOptions, Extend } from './extension.ts';
import type { IdName } from './names.ts';
import type { ResolverMap, TypeDefs } from './own-schema.ts';
import type { RolesSource } from './roles-language.ts';
import type { Access, Condition } from './rule-language.ts';
import type { ScheduleSource } from './schedule-language.ts';
import type { Directives, ServerResolvers } from './server-resolvers.ts';
import type { Resolvers } from './shared-resolvers.ts';
import type { SinkSource } from './sink-language.ts';
import { siteOptions } from './site-options.ts';
import type { BeforeCommit } from './tool-types.ts';

// Compilers name these types where a project that exports its definitions writes declaration files.
export type { FieldDefinition, SingleValue } from './definitions.ts';
// A definitions file adds to these what its plugins add.
export type { DocumentOf } from './document-types.ts';
export type { ResolverTypes } from './extension.ts';
export {
  attachment,
  boolean,
  counter,
  date,
  dateTime,
  decimal,
  email,
  enumeration,
  type FieldOptions,
  float,
  type GroupOptions,
  id,
  int,
  int64,
  json,
  list,
  map,
  mapOf,
  now,
  reference,
  sequence,
  setOf,
  string,
  uint64,
  url,
} from './field-language.ts';
export type { RowOf, RowTraits } from './rows.ts';
export type { Through } from './rule-language.ts';
export { and, anyone, claim, not, or, path, role, signedIn, through } from './rule-language.ts';
export type { CustomScalars } from './scalar-types.ts';
export { type ScheduleSource, type ScheduleTools, schedule } from './schedule-language.ts';
export type { Directives, ServerResolvers } from './server-resolvers.ts';
export type { Resolvers } from './shared-resolvers.ts';
export { feed, type SinkChange, type SinkEvent, type SinkSource, sink, webhook } from './sink-language.ts';
export type { MutationTools, OperationContext, ResolverTools, ServerContext } from './tool-types.ts';

/** One collection: the name of its GraphQL type (`Person`) and the known fields of its documents. */
export interface CollectionSource<Fields = FieldDefinitions, Type extends string = string> {
  readonly type: Type;
  readonly fields: Fields;
  readonly description?: string | undefined;
  readonly plural?: string | undefined;
  readonly indexes?: unknown;
  readonly search?: unknown;
  readonly unique?: unknown;
  readonly strict?: boolean | undefined;
  readonly ifRemoved?: IfRemoved | undefined;
  readonly api?: boolean | undefined;
  readonly access?: unknown;
  readonly beforeCommit?: unknown;
  readonly merges?: boolean | undefined;
  readonly migrate?: unknown;
}

/** The name of a field that can be in an index; with dots, if it is inside a map. */
type IndexedName<Fields> = string extends keyof Fields
  ? string
  : {
      [Name in keyof Fields & string]: Fields[Name] extends { readonly kind: 'map'; readonly fields: infer Inner }
        ? `${Name}.${IndexedName<Inner>}`
        : Name | IdName<Name, Fields[Name]>;
    }[keyof Fields & string];

type Combination<Name> = readonly Name[] | { readonly fields: readonly Name[]; readonly ignoreCase?: boolean };

/** Options of a collection; a string is its description. */
export type CollectionOptions<Fields = FieldDefinitions> =
  | string
  | {
      readonly description?: string | undefined;
      /**
       * The plural root field, if it cannot be the collection's name: `allSheep` for `sheep`, whose singular is
       * `sheep`.
       */
      readonly plural?: string | undefined;
      /**
       * Compound indexes, such as `[['project', 'status', 'createdAt']]`: first the fields that queries compare for
       * equality, then that of their order or range. Each serves both directions, and may have one list, set or mapOf.
       */
      readonly indexes?: readonly (readonly IndexedName<Fields>[])[] | undefined;
      /**
       * The fields that the argument `search` finds, the most important first: strings, and lists, sets and mapOfs of
       * strings. It keeps a text index.
       */
      readonly search?: readonly IndexedName<Fields>[] | undefined;
      /**
       * Combinations of fields whose values no two documents may share, such as `[['workspace', 'user']]`, or
       * `[{ fields: ['workspace', 'name'], ignoreCase: true }]`.
       */
      readonly unique?: readonly Combination<IndexedName<Fields>>[] | undefined;
      /** Refuses fields that the definition lacks, through the generic API too. */
      readonly strict?: boolean | undefined;
      /** What a device's queued mutation does about a document that somebody else has removed meanwhile. */
      readonly ifRemoved?: IfRemoved | undefined;
      /** False: the collection has no root fields, and is closed to the generic API. For own code and the admin. */
      readonly api?: boolean | undefined;
      /** The rules that say who may do what. They apply if the server knows tokens. */
      readonly access?: Access<Fields>;
      /**
       * Judges each document that a mutation changes, whoever writes it. What it reads still holds at the commit. Must
       * not have effects.
       */
      readonly beforeCommit?: BeforeCommit<Fields>;
      /**
       * True: `beforeCommit` judges by what this replica knows. A replica without Redis then accepts the write, but
       * concurrent writes can together break the check.
       */
      readonly merges?: boolean | undefined;
      /**
       * Returns the fields to set on a document of an older shape, or undefined. It runs at each write, and by
       * `tideline migrate`. Must depend only on the document, and have no effects.
       */
      readonly migrate?: Migrate<Fields>;
    };

/** By collection name, which is also the plural root field: `people`. */
export type CollectionSources = Readonly<Record<string, CollectionSource>>;

/** Options of the whole file. */
export interface SiteOptions<Sources extends CollectionSources = CollectionSources> {
  /** The shape of the schema that users see. */
  readonly api?: {
    /**
     * False: it has only the fields of `typeDefs` and `extend`. Devices sync as before, and the admin keeps all.
     * If `typeDefs` defines a root type, such as `type Query`, you must choose. Otherwise the default is true.
     */
    readonly generated?: boolean | undefined;
    /** False: a plain `Error` that a resolver throws reaches the client with its message. */
    readonly maskErrors?: boolean | undefined;
    /**
     * True: it has the generic fields and those of the admin, which is the default only without collections. The
     * console, the commands and the adapters work either way.
     */
    readonly generic?: boolean | undefined;
    /**
     * False: all fields are nullable in outputs. By default, required fields are non-null, and a document that lacks
     * one reads its default, or else is left out of typed reads.
     */
    readonly nonNull?: boolean | undefined;
    /**
     * The answer to a start that stops because defaults could open stored documents. False: no default stands in for a
     * missing value. True: defaults stand in, also in rules.
     */
    readonly readDefaults?: boolean | undefined;
  };
  /** Keeps versions for `history` and `undo`: for so many days, and in at most 256 MiB or `bytes`. */
  readonly history?: { readonly days: number; readonly bytes?: number | undefined } | undefined;
  /** Makes the schema a subgraph of Apollo Federation. With `builtIn: false`, its SDL has only your root fields. */
  readonly federation?: boolean | { readonly builtIn?: boolean | undefined } | undefined;
  /**
   * Gives a user the roles that the field `role` names in each document whose field `subject` is their id, beside those
   * of their token. A change of these documents holds at once.
   */
  readonly roles?: RolesSource<Sources> | undefined;
  /** The rules of all collections without a definition. */
  readonly otherCollections?: { readonly access: Access<FieldDefinitions> };
  /** Your own schema as SDL. A type with the name of a collection's type shows that collection's documents. */
  readonly typeDefs?: TypeDefs | undefined;
  /** Synchronous resolvers for the fields of `typeDefs`, which run at the server and on devices. */
  readonly resolvers?: Resolvers<Sources> | ResolverMap | undefined;
  /** Resolvers for the fields of `typeDefs` that only the server runs. They may be asynchronous. */
  readonly serverResolvers?: ServerResolvers<Sources> | ResolverMap | undefined;
  /**
   * An entry for each directive that `typeDefs` uses: `'ignored'`, or a function that wraps its fields' resolvers.
   * Only the server answers a wrapped field. The function does not guard the sync: that takes a `read` rule.
   */
  readonly directives?: Directives<Sources> | undefined;
  /** Called at the start with the builder of the schema, which is that of Pothos: https://pothos-graphql.dev */
  readonly extend?: Extend<Sources>;
  /** The claims of a cookie that its user's browser gets, for shared resolvers. The others stay at the server. */
  readonly deviceClaims?: readonly string[] | undefined;
  /** Pothos plugins for the fields of `extend`, and their options: `{ plugins: [ScopeAuthPlugin], scopeAuth: … }`. */
  readonly pothos?: BuilderOptions<Sources>;
  /** Yoga and Envelop plugins. They see every operation, over every transport. */
  readonly plugins?: readonly (object | false | null | undefined)[];
  /** What gets the changes of documents after the commit, by name: `sink`, `webhook` or `feed`. */
  readonly sinks?: Readonly<Record<string, SinkSource<Sources>>>;
  /** Functions of yours that run at fixed times, by name. */
  readonly schedules?: Readonly<Record<string, ScheduleSource<Sources>>>;
  /** Makes the site a hub: what it shares with each kind of spoke. A site with HUB_URL ignores it. */
  readonly spokes?: Readonly<Record<string, ScopeSource<Sources>>>;
}

/** With `infer`, the compiler waits until it knows the fields. It would expand the filters of all possible ones. */
type ConditionOf<Source> = Source extends { readonly fields: infer Fields } ? Condition<Fields> : never;

/** The collections that a hub shares with one kind of spoke. The spoke's other collections are its own. */
export type ScopeSource<Sources extends CollectionSources = CollectionSources> = {
  readonly [Name in keyof Sources]?: {
    /** The spoke gets the documents. `where` and `write` imply it. */
    readonly read?: true;
    /** Only these documents: a filter over their own fields, in which `claim` reads the token of the spoke. */
    readonly where?: true | ConditionOf<Sources[Name]>;
    /** The spoke may also create, change and remove such documents. */
    readonly write?: boolean;
  };
};

/** The collections to which fields refer. */
type ReferredTo<Fields> = {
  readonly [Name in keyof Fields]: Fields[Name] extends { readonly kind: 'reference'; readonly to: infer To }
    ? To
    : Fields[Name] extends { readonly kind: 'map'; readonly fields: infer Inner }
      ? ReferredTo<Inner>
      : Fields[Name] extends { readonly kind: 'setOf'; readonly of: { readonly to: infer To } }
        ? To
        : never;
}[keyof Fields];

/** Makes a reference to a collection that is not defined an error in the editor. */
type Connected<Sources extends CollectionSources> = {
  readonly [Name in keyof Sources]: ReferredTo<Sources[Name]['fields']> extends keyof Sources
    ? CollectionSource
    : { readonly fields: `a reference leads to ${string & ReferredTo<Sources[Name]['fields']>}, which is not defined` };
};

/** Declares the default export of a definitions file. */
export const defineCollections = <const Sources extends CollectionSources>(
  sources: Sources & Connected<Sources>,
  options?: SiteOptions<NoInfer<Sources>>,
): Sources => (options === undefined ? sources : Object.assign({ ...sources }, { [siteOptions]: options }));

/** @param type the name of the GraphQL type, with a capital first letter; in lower case it names the singular field */
export const collection = <const Fields extends FieldDefinitions, const Type extends string = string>(
  type: Type,
  fields: Fields,
  options?: CollectionOptions<NoInfer<Fields>>,
): CollectionSource<Fields, Type> => ({
  type,
  fields,
  ...(typeof options === 'string' ? { description: options } : options),
});

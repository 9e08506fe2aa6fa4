/** What a device knows of the API, as plain JSON. The server and the device share this file. */
import type { DirectiveLocation } from 'graphql';
import type { CollectionDefinition, FieldDefinition } from '../definitions/definitions.ts';
import type { DerivedNames } from '../definitions/names.ts';
import type { Json } from '../replica/values/json.ts';
import type { Path } from '../replica/values/keypath.ts';

type ByName<Member> = Readonly<Record<string, Member>>;

/**
 * A type as GraphQL spells it, such as `[ID!]`, and perhaps a default value. If the app's code makes that value, JSON
 * may distort it, so the device parses the literal.
 */
export type ManifestInput = string | readonly [type: string, defaultValue: unknown, literal?: string];

export type ManifestOutput = string | readonly [type: string, args: ByName<ManifestInput>];

/** The type of the members of inputs that only the server can read. */
export const serverOnlyType = '_ServerOnly';

export type ManifestType =
  /** The name that the scalar has unless a definition takes it; empty for a custom one. */
  | { readonly scalar: string /** Its values pass as they are. */; readonly isPlain?: true }
  /** A type whose members the device does not learn. */
  | { readonly opaque: true; readonly interfaceFields?: ByName<ManifestOutput> }
  /** `isForeign`: the resolvers of the server get values that JSON cannot hold. */
  | { readonly values: ByName<unknown>; readonly isForeign?: true }
  | { readonly members: readonly string[] }
  /** `firstNames`: by the second name of each reference, its first. */
  | { readonly inputs: ByName<ManifestInput>; readonly isOneOf?: true; readonly firstNames?: ByName<string> }
  | ManifestObject;

/** How a device resolves a custom field. With neither member, it runs the page's resolver. */
export interface Sharing {
  readonly property?: string | undefined;
  readonly relation?: Relation | undefined;
}

export interface ManifestObject {
  readonly fields: ByName<ManifestOutput>;
  readonly serverOnly?: readonly string[];
  /** The non-null fields that only the server has, also of `Query`. */
  readonly nonNull?: readonly string[];
  readonly is?: 'interface' | 'node' | 'attachment' | 'custom';
  /** Its fields are mutations, except those that show a property. */
  readonly isNamespace?: true;
  /** A collection's type is no `Node`, because of its own `id`. */
  readonly lacksNode?: true;
  /** The custom fields that have a shared resolver, or show a property. */
  readonly shared?: ByName<Sharing & { readonly output: ManifestOutput }>;
  /** The fields that would be shared, if no directive wrapped their resolvers. */
  readonly guarded?: readonly string[];
  /** Besides the one that `is` implies. */
  readonly interfaces?: readonly string[];
}

/** The references that a field of `typeDefs` follows. */
export type Relation =
  /** The parent's `field` holds the ids of documents of `collection`. */
  | { readonly kind: 'reference'; readonly collection: string; readonly field: string }
  /** The `field` of documents of `collection` holds the parent's id, which the filter `test` finds. */
  | {
      readonly kind: 'reverse';
      readonly collection: string;
      readonly field: string;
      readonly test: 'eq' | 'contains';
      readonly isList: boolean;
      /** The fields that tell the order in which the documents were created. */
      readonly order: readonly string[];
    };

/** A field's definition. The members that JSON cannot hold stand apart. */
export interface ManifestField {
  readonly kind: FieldDefinition['kind'];
  readonly of?: ManifestField;
  readonly fields?: ByName<ManifestField>;
  /** `default`, `min` and `max`. */
  readonly json?: ByName<Json>;
  readonly pattern?: readonly [source: string, flags: string];
}

export interface ManifestCollection
  extends Pick<
    CollectionDefinition,
    | 'name'
    | 'plural'
    | 'type'
    | 'indexes'
    | 'search'
    | 'strict'
    | 'ifRemoved'
    | 'required'
    | 'impliesDefaults'
    | 'referencedBy'
    | 'dependents'
  > {
  readonly fields: ByName<ManifestField>;
  readonly names: Pick<DerivedNames, 'upsertMany' | 'updateMany' | 'removeMany' | 'aggregateField'> &
    /** A device may have stored a manifest without it. */
    Partial<Pick<DerivedNames, 'create'>>;
  /** The fields that the user may read in no document. */
  readonly hidden: readonly Path[];
  /** The keypaths of each unique key, in the form in which it compares them. */
  readonly uniqueKeys?: readonly (readonly Path[])[] | undefined;
  /** Whether rules look for its documents from others, as for memberships. */
  readonly decidesRights?: boolean | undefined;
}

export interface ManifestDirective {
  readonly locations: readonly DirectiveLocation[];
  readonly args: ByName<ManifestInput>;
  readonly isRepeatable: boolean;
}

export interface Manifest {
  readonly types: ByName<ManifestType>;
  /** The app's directives that operations may have, and that nothing runs. Left out if there are none. */
  readonly directives?: ByName<ManifestDirective> | undefined;
  /** The names in this schema of what is built in. */
  readonly names: Readonly<Record<'Node' | 'node' | 'nodes' | 'viewer', string>>;
  readonly collections: readonly ManifestCollection[];
  /** The custom mutations that the device may queue. */
  readonly mutations: readonly string[];
  readonly subject: string | null;
  readonly isAdmin: boolean;
  /** Whether no rule limits the user. */
  readonly isUnlimited: boolean;
  /** V31. Whether the site keeps a history, and `undo` takes an alias. */
  readonly canUndo?: true;
  /** Whether a plain `Error` of a resolver keeps its message. */
  readonly showsErrors?: true;
  /** The collections of which no rule lets the user read a document. Left out if there are none. */
  readonly unreadable?: readonly string[];
  /** The sequences in which the device holds up to `size` numbers. Left out if there are none. */
  readonly reserves?: readonly { readonly collection: string; readonly path: Path; readonly size: number }[];
  /** With `roles`, all that outlast a token. Otherwise those that `onCreate` and `onWrite` take, and `knownClaims`. */
  readonly claims: Json;
  /** All lasting claims of a cookie, encrypted, if the app has not named each. A queued write sends them back. */
  readonly sealedClaims?: string;
  /** Given if the schema has shared resolvers, and the user has no cookie. */
  readonly roles?: readonly string[];
  /**
   * Takes the place of `roles` for a user with a cookie, as `roles` tells a device that it has all claims.
   * For each name in `knownClaims`, `claims` has the whole claim, or the user has none.
   */
  readonly cookie?: { readonly roles: readonly string[]; readonly knownClaims: readonly string[] };
  /** The generated names that have yielded to the app's, by `ChatFilter`, `Query.chats` or `Chat.messages`. */
  readonly renamed?: ByName<string> | undefined;
}

/** Checked collection definitions. The schema is generated from them, and writes are checked against them. */

import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Value, ValueObject } from '../replica/values/value.ts';
import type { OwnSchema } from './own-schema.ts';
import type { AccessRules, FieldRules, Grantee } from './rules.ts';
import type { ScheduleDefinition } from './schedules.ts';
import type { SinkDefinition } from './sinks.ts';
import type { SpokeDefinitions } from './spokes.ts';

/** One rule, or a list of them. */
type GivenRules<Rule = Grantee> = Rule | (readonly Rule[] & { readonly to?: undefined });

interface FieldOptions {
  readonly description?: string | undefined;
  /** What clients should use instead of the field. */
  readonly deprecated?: string | undefined;
  /** The present name of a renamed field. Documents keep storing it under the former name, which is its key here. */
  readonly renamed?: string | undefined;
  /** The names between its key and its present name, if it was renamed more than once. */
  readonly interimNames?: readonly string[] | undefined;
  /** The key cannot be a name in GraphQL, such as `Flight Date` or `id`, so the API shows only the later names. */
  readonly hidesKey?: true | undefined;
  /** Whether new documents need a value other than null, which later writes may not take away. */
  readonly required?: boolean | undefined;
  /** As given. A filter may name other collections, so `fieldRules` of the collection has the checked rules. */
  readonly read?: GivenRules | undefined;
  readonly write?: GivenRules<Grantee | { readonly to: 'through' }> | undefined;
}

/** What a written value has to fulfil. Stored values are shown whether or not they do. */
export interface ValueChecks {
  readonly min?: Value | undefined;
  readonly max?: Value | undefined;
  /** Of a decimal: the most places after the point, without trailing zeros. */
  readonly scale?: number | undefined;
  /** In characters, which are code points. */
  readonly minLength?: number | undefined;
  readonly maxLength?: number | undefined;
  readonly pattern?: RegExp | undefined;
  readonly format?: 'email' | 'url' | undefined;
}

/** A field that holds one value, so that a new document can have a default for it. */
interface OneValue extends FieldOptions {
  readonly default?: Value | undefined;
}

interface Indexable {
  /** Whether the field has a sorted index: of its value, of the members of a list or set, or of the keys of a mapOf. */
  readonly index?: boolean | undefined;
}

/** Where the value of a field comes from that clients do not write. */
export type ValueSource =
  | { readonly kind: 'now' }
  | { readonly kind: 'claim'; readonly path: Path }
  /** `per` has the names of the fields whose values choose the sequence. */
  | { readonly kind: 'sequence'; readonly per: readonly string[]; readonly reserve?: number | undefined };

export interface ServerValue {
  /** `write` includes the creation. */
  readonly on: 'create' | 'write';
  readonly source: ValueSource;
}

/** What all fields with a single value have in common. */
export interface SingleValue extends OneValue, ValueChecks, Indexable {
  /** Undefined if clients write the field. */
  readonly serverValue?: ServerValue | undefined;
  /** Whether no two documents may have the same value. */
  readonly unique?: boolean | { readonly ignoreCase?: boolean | undefined } | undefined;
  /** Of a string: the language that orders it. */
  readonly collation?: string | undefined;
  /** Of a dateTime: whether the site removes the document after this instant. */
  readonly expires?: boolean | undefined;
}

export interface EnumerationDefinition extends SingleValue {
  readonly kind: 'enumeration';
  /** The name of its GraphQL type. Fields with equal values may share it. */
  readonly name: string;
  readonly values: readonly string[];
}

/** The `_id` of a document of another collection. */
export interface ReferenceDefinition extends SingleValue {
  readonly kind: 'reference';
  /** The name of the other collection. */
  readonly to: string;
  /** The field of the other documents that lists the documents that refer to them. */
  readonly reverse?: string | undefined;
  /** What happens to a document when the one to which it refers is removed; undefined: nothing. */
  readonly onRemove?: OnRemove | undefined;
  /** Whether a write must name a document that exists, and that its writer may see. */
  readonly mustExist?: boolean | undefined;
}

/** `clear` removes the reference, `removeDependents` the document that has it. */
export type OnRemove = 'clear' | 'removeDependents';

/** A field with a single value. */
export type ScalarDefinition =
  | EnumerationDefinition
  | ReferenceDefinition
  | (SingleValue & {
      readonly kind:
        | 'string'
        | 'id'
        | 'int'
        | 'int64'
        | 'uint64'
        | 'float'
        | 'decimal'
        | 'boolean'
        | 'date'
        | 'dateTime'
        | 'json'
        | 'counter'
        | 'attachment';
    });

/** An add-wins set of strings, ids, ints, values of an enumeration, or references. */
export type SetDefinition = OneValue & Indexable & { readonly kind: 'setOf'; readonly of: FieldDefinition };

export type FieldDefinition =
  | ScalarDefinition
  | SetDefinition
  | (OneValue & Indexable & { readonly kind: 'list'; readonly of: FieldDefinition })
  | (FieldOptions & { readonly kind: 'map'; readonly fields: FieldDefinitions })
  | (FieldOptions & Indexable & { readonly kind: 'mapOf'; readonly of: FieldDefinition });

export type FieldDefinitions = Readonly<Record<string, FieldDefinition>>;

/** A reference, as seen from the documents to which it leads. */
export interface ReverseReference {
  /** The field that lists the documents with the reference. */
  readonly name: string;
  readonly collection: string;
  /** Of a set of references: the keypath of its members. */
  readonly path: Path;
}

/** A reference that changes when the document to which it leads is removed. */
export interface Dependents {
  readonly collection: string;
  /** Of a set of references: the keypath of its members. */
  readonly path: Path;
  readonly onRemove: OnRemove;
}

/** A field that numbers its documents. */
export interface Sequence {
  readonly path: Path;
  /** Documents that differ in one of these fields are numbered apart. */
  readonly per: readonly Path[];
  /** How many numbers a device holds in advance. Only a sequence without `per` has it. */
  readonly reserve?: number | undefined;
}

/** What a device's queued mutation does about a document that somebody else has removed meanwhile. */
export interface IfRemoved {
  /** `create` makes the document again, with only the upsert's fields. The default is `refuse`. */
  readonly upsert?: 'refuse' | 'create' | undefined;
}

export interface CollectionDefinition {
  readonly name: string;
  /**
   * The name of the root field that queries or subscribes to many: the collection's name, unless the definition sets
   * another.
   */
  readonly plural: string;
  /** The name of its GraphQL type: `Person`. The singular field is the same name with a lower-case first letter. */
  readonly type: string;
  readonly description?: string | undefined;
  readonly fields: FieldDefinitions;
  /** The declared ones, each by its fields. */
  readonly indexes: readonly (readonly IndexField[])[];
  /** The keypaths of the fields that a search finds, the most important first; undefined without a text index. */
  readonly search?: readonly Path[] | undefined;
  /**
   * The fields, or combinations of fields, whose values no two documents may share; undefined if there are none. A
   * keypath ends in the form `folded` if its case does not count.
   */
  readonly unique?: readonly (readonly Path[])[] | undefined;
  /** Undefined if there are none. */
  readonly sequences?: readonly Sequence[] | undefined;
  /** Whether writes of fields without a definition are refused. */
  readonly strict?: boolean | undefined;
  readonly ifRemoved?: IfRemoved | undefined;
  /** False: only own code and the admin reach the collection. */
  readonly api?: boolean | undefined;
  /** Of the fields that have `read` or `write`. */
  readonly fieldRules?: readonly FieldRules[] | undefined;
  /** The fields of a new document about which its writer says nothing. */
  readonly defaults?: ValueObject | undefined;
  /** D12. Whether its required fields are non-null in outputs. */
  readonly nonNull?: boolean | undefined;
  /** D14. Whether a document without a value in a required field reads the field's default. */
  readonly impliesDefaults?: boolean | undefined;
  /** The keypaths of required fields. */
  readonly required?: readonly Path[] | undefined;
  /** The references of other documents that have a reverse field here. */
  readonly referencedBy?: readonly ReverseReference[] | undefined;
  /** The references of other documents that a removal here has consequences for. */
  readonly dependents?: readonly Dependents[] | undefined;
  /** Undefined: only the admin has access. */
  readonly access?: AccessRules | undefined;
  /** Whether the app has written `access.read`, if only as `[]`. */
  readonly statesRead?: true | undefined;
  /** Judges each change of a document; returns why it is refused. */
  readonly beforeCommit?: Judge | undefined;
  /** Whether `beforeCommit` judges by what the replica knows, so that its reads need not hold at the commit. */
  readonly merges?: boolean | undefined;
  /** Returns the fields to set on a document of an older shape. */
  readonly migrate?: ((document: object) => unknown) | undefined;
}

/** A custom check. Its documents have the fields of their definition as properties; undefined: there is no document. */
export type Judge = (change: {
  readonly before: object | undefined;
  readonly after: object | undefined;
  readonly principal: object;
  get(collection: string, id: string | null | undefined): object | undefined;
}) => unknown;

/** The function of a definitions file that adds custom resolvers to the schema. */
export type Extension = (builder: object, tools: object) => void;

/** The shape of the schema that users see. */
export interface ApiOptions {
  /** Whether it has more than the fields of `typeDefs` and `extend`. */
  readonly generated: boolean;
  /** Whether a plain `Error` of a resolver reaches clients as `Unexpected error`. */
  readonly maskErrors: boolean;
  /** Whether it has the generic fields and those of the admin. */
  readonly generic: boolean;
  /** Whether required fields are non-null in outputs. */
  readonly nonNull: boolean;
  /** Whether defaults stand in for missing values. */
  readonly readDefaults: boolean;
  /** The options that the app has set. Where a default could show users too much, the start asks for a choice. */
  readonly stated: Partial<Omit<ApiOptions, 'stated'>>;
}

/** The options of the builder that custom resolvers get. */
export interface PothosOptions {
  readonly plugins: readonly string[];
}

/** The documents that give users roles. Fields are named by the keys under which documents store them. */
export interface RolesDefinition {
  readonly collection: string;
  /** The field with the user's id, or `_id`. */
  readonly subject: string;
  readonly role: string;
  /** A string or an enumeration, or a list or set of them. */
  readonly roleField: FieldDefinition;
}

export interface Definitions {
  readonly collections: readonly CollectionDefinition[];
  readonly indexes: readonly IndexDefinition[];
  get(collection: string): CollectionDefinition | undefined;
  /** The rules of all collections without a definition. */
  readonly otherRules: AccessRules;
  readonly api: ApiOptions;
  /** Undefined unless the schema is a subgraph. `builtIn`: whether its SDL has the built-in root fields. */
  readonly federation?: { readonly builtIn: boolean } | undefined;
  /** Undefined if the site keeps no versions. */
  readonly history?: { readonly days: number; readonly bytes: number } | undefined;
  /** Undefined if only tokens give roles. */
  readonly roles?: RolesDefinition | undefined;
  /** The claims of a cookie that its user's device gets, besides `sub`. */
  readonly deviceClaims?: readonly string[] | undefined;
  /** The app's `typeDefs` with its resolver maps and directives. Undefined if it has no `typeDefs`. */
  readonly ownSchema?: OwnSchema | undefined;
  readonly extend?: Extension | undefined;
  readonly pothos?: PothosOptions | undefined;
  /** Yoga and Envelop plugins, each at its position or left out there. Undefined if there are none. */
  readonly plugins?: readonly unknown[] | undefined;
  readonly sinks?: readonly SinkDefinition[] | undefined;
  readonly schedules?: readonly ScheduleDefinition[] | undefined;
  /** Undefined unless the site can be a hub. */
  readonly spokes?: SpokeDefinitions | undefined;
  /** Whether a keypath of a collection is defined: as a field, or inside a field that holds any JSON. */
  isDefined(collection: string, path: Path): boolean;
  /** Whether a counter is defined at a keypath. False for undefined collections and fields. */
  isCounter(collection: string, path: Path): boolean;
  /**
   * Fields without a definition pass.
   * @returns the fields with each value as it is stored: an instant, for example, in UTC
   * @throws {BadUserInputError} names `argument` and the field
   */
  checkDocument(collection: string, fields: ValueObject, argument: string): ValueObject;
  /** Like checkDocument; `argument` names the operation and its kind: `operations.0.set`. */
  checkUpdate(collection: string, operation: UpdateOperation, argument: string): UpdateOperation;
}

export type DefinedCollections = Pick<Definitions, 'collections' | 'get' | 'otherRules'>;

/** The types of scopes and optimistic functions follow from the definitions, which an app imports only as a type. */
import type { testsByType, typesByKind } from '../../../definitions/comparisons.ts';
import type { Sources } from '../../../definitions/document-types.ts';
import type { IdName } from '../../../definitions/names.ts';
import type { ValuesByKind } from '../../../definitions/rule-language.ts';
import type { Resolvers as TypedResolvers } from '../../../definitions/shared-resolvers.ts';
import type { MutationTools } from '../../../definitions/tool-types.ts';

type AnyFields = Readonly<Record<string, unknown>>;

/** Stands for definitions that the compiler does not know. The server still checks every name. */
export type AnyCollections = Sources;

type ComparedKind = keyof typeof typesByKind;

/** GraphQL takes a large integer as a text. */
type Operand<Field> = Field extends { readonly values: readonly (infer Value)[] }
  ? Value
  : Field extends { readonly kind: 'int64' | 'uint64' }
    ? number | string
    : Field extends { readonly kind: infer Kind extends ComparedKind }
      ? ValuesByKind[Kind]
      : Field extends { readonly kind: 'reference' }
        ? string
        : unknown;

type TestOf<Field> = (typeof testsByType)[Field extends { readonly kind: infer Kind extends ComparedKind }
  ? (typeof typesByKind)[Kind]
  : 'ID'][number];

type Comparisons<Field, Test extends string = TestOf<Field>> = {
  readonly [Name in Test | (Field extends { readonly kind: 'string' } ? 'mode' : never)]?: Name extends 'exists'
    ? boolean
    : Name extends 'mode'
      ? 'DEFAULT' | 'INSENSITIVE'
      : Name extends 'in'
        ? readonly Operand<Field>[]
        : Operand<Field> | (Name extends 'eq' | 'ne' ? null : never);
};

type IdFilter = Comparisons<{ readonly kind: 'id' }>;

type FieldFilter<Collections, Field> = Field extends { readonly kind: 'map'; readonly fields: infer Fields }
  ? FieldFilters<Collections, Fields>
  : Field extends { readonly kind: 'reference'; readonly to: infer To }
    ? IdFilter & { readonly is?: Filter<Collections, To> }
    : Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item }
      ? Comparisons<Item, 'contains' | 'exists'>
      : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
        ? Comparisons<Member> & { readonly key: string }
        : Field extends { readonly kind: ComparedKind | 'enumeration' }
          ? Comparisons<Field>
          : Comparisons<Field, 'exists'>;

/** Only a reference's own name has `is`. */
type FieldFilters<Collections, Fields> = {
  readonly [Name in keyof Fields]?: FieldFilter<Collections, Fields[Name]>;
} & {
  readonly [Name in keyof Fields as IdName<Name, Fields[Name]>]?: Fields[Name] extends { readonly kind: 'reference' }
    ? IdFilter
    : FieldFilter<Collections, Fields[Name]>;
};

interface CommonFilters<Collections, Name> {
  readonly _id?: IdFilter;
  readonly and?: readonly Filter<Collections, Name>[];
  readonly or?: readonly Filter<Collections, Name>[];
  readonly not?: Filter<Collections, Name>;
}

/**
 * The types of definitions lack the names of reverse fields, so only the server checks those. The compiler shows this
 * name for a misspelled field. Without `length`, a list would pass: it has a method `some`.
 */
type MisspelledOrReverseField<Collections> =
  | { readonly some: Filter<Collections, keyof Collections>; readonly length?: never }
  | { readonly none: Filter<Collections, keyof Collections> };

interface ReverseFilters<Collections> {
  readonly [reverse: string]: MisspelledOrReverseField<Collections>;
}

/** A filter, as `where` takes it in GraphQL. */
type Filter<Collections, Name> = Name extends keyof Collections
  ? Collections[Name] extends { readonly fields: infer Fields }
    ? (FieldFilters<Collections, Fields> & CommonFilters<Collections, Name>) | ReverseFilters<Collections>
    : never
  : never;

type Direction = 'ASC' | 'DESC';

/** One field, as `orderBy` takes it in GraphQL. */
type FieldOrder<Fields> = {
  [Name in keyof Fields]: Fields[Name] extends { readonly kind: 'map'; readonly fields: infer Inner }
    ? { readonly [Key in Name]: FieldOrder<Inner> }
    : Fields[Name] extends { readonly kind: ComparedKind | 'enumeration' }
      ? { readonly [Key in Name]: Direction }
      : never;
}[keyof Fields];

type Order<Collection> = Collection extends { readonly fields: infer Fields }
  ? FieldOrder<Fields> | { readonly _id: Direction }
  : never;

/** The rows of one collection that a device keeps. */
interface ScopeMembers<Name, Where, OrderField> {
  readonly collection: Name;
  /** Without it, the scope has all rows that the user may read. */
  readonly where?: Where | undefined;
  /** The order of a window. */
  readonly orderBy?: OrderField | readonly OrderField[] | undefined;
  /** Makes the scope a window, which has only so many of the first matches. */
  readonly first?: number | undefined;
  /** Whether the device also fetches the attachments of these rows. */
  readonly files?: boolean | undefined;
}

export type Scope<Collections = AnyCollections> = NoInfer<
  // Without `NoInfer`, the compiler would make up collections from the scopes of a client without a type argument.
  string extends keyof Collections
    ? ScopeMembers<string, AnyFields, AnyFields>
    : ScopeOf<Collections, keyof Collections>
>;

type ScopeOf<Collections, Name extends keyof Collections> = Name extends string
  ? ScopeMembers<Name, Filter<Collections, Name>, Order<Collections[Name]>>
  : never;

type AnyDocument = AnyFields & { readonly _id: string };

type AnyGroup = AnyFields & { readonly key: AnyFields; readonly count: number };

/** The tools of a mutation, for definitions that the compiler does not know. */
export interface AnyTools
  extends Pick<MutationTools<Sources>, 'principal' | 'locate' | 'globalId' | 'fileUrl' | 'now'> {
  get(collection: string, id: string | null | undefined): AnyDocument | undefined;
  find(collection: string, query?: object): readonly AnyDocument[];
  count(collection: string, query?: object): number;
  aggregate(collection: string, options?: object): { readonly groups: readonly AnyGroup[] };
  upsert(collection: string, document: object): AnyDocument;
  update(collection: string, id: string, changes: object): AnyDocument;
  remove(collection: string, id: string, options?: object): boolean;
}

type ToolsOf<Collections> = string extends keyof Collections
  ? AnyTools
  : Collections extends Sources
    ? NoInfer<MutationTools<Collections>>
    : never;

/**
 * By the name of a custom mutation: what it does on the device. The types of definitions lack its arguments. As
 * `never`, a function can destructure them and pass them on, or declare their type.
 */
export type Optimistic<Collections = AnyCollections> = Readonly<
  Record<string, (args: never, tools: ToolsOf<Collections>) => unknown>
>;

/** With `object`, it also takes scalars, and resolvers that know their collections. */
type AnyResolvers = Readonly<
  Record<
    string,
    Readonly<Record<string, (parent: AnyDocument, args: never, tools: AnyTools) => unknown>> | object | undefined
  >
>;

/** By type and field: functions that run at the server and on the device. */
export type Resolvers<Collections = AnyCollections> = string extends keyof Collections
  ? AnyResolvers
  : Collections extends Sources
    ? TypedResolvers<Collections>
    : never;

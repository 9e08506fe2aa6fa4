/**
 * The part of the definition language that says who may do what. The functions only create plain data, which
 * definitions/check-rules.ts checks. The types make a wrong field name, value or key an error in the editor.
 */
import type { FieldDefinitions } from './definitions.ts';
import type { IdName } from './names.ts';
import type { Grantee } from './rules.ts';

/** Carries the fields of a collection through the types; no value has it. */
declare const fieldsOf: unique symbol;
declare const compared: unique symbol;

/** A value of the token. */
export interface Claim {
  readonly $claim: string;
}

type Json = null | boolean | number | string | Claim | readonly Json[] | { readonly [key: string]: Json };

interface Equality<Value> {
  readonly eq?: Value | Claim | null;
  readonly ne?: Value | Claim | null;
  readonly exists?: boolean;
}

interface Comparisons<Value> extends Equality<Value> {
  readonly gt?: Value | Claim;
  readonly gte?: Value | Claim;
  readonly lt?: Value | Claim;
  readonly lte?: Value | Claim;
  readonly in?: readonly (Value | Claim)[] | Claim;
}

interface TextComparisons extends Comparisons<string> {
  readonly startsWith?: string | Claim;
  readonly contains?: string | Claim;
}

interface ItemTests<Value> {
  readonly contains?: Value | Claim;
  readonly exists?: boolean;
}

interface IdComparisons<Value = string> extends Equality<Value> {
  readonly in?: readonly (Value | Claim)[] | Claim;
}

interface ComparisonsByKind {
  readonly string: TextComparisons;
  readonly id: IdComparisons;
  readonly int: Comparisons<number>;
  readonly int64: Comparisons<number | bigint>;
  readonly uint64: Comparisons<number | bigint>;
  readonly float: Comparisons<number>;
  readonly counter: Comparisons<number>;
  readonly decimal: Comparisons<string>;
  readonly boolean: Equality<boolean>;
  readonly date: Comparisons<string>;
  readonly dateTime: Comparisons<string>;
}

export interface ValuesByKind {
  readonly string: string;
  readonly id: string;
  readonly int: number;
  readonly int64: number | bigint;
  readonly uint64: number | bigint;
  readonly float: number;
  readonly counter: number;
  readonly decimal: string;
  readonly boolean: boolean;
  readonly date: string;
  readonly dateTime: string;
}

/** The values of a field that can be compared; never for all others. */
type ValueOf<Field> = Field extends { readonly kind: 'enumeration'; readonly values: readonly (infer Value)[] }
  ? Value
  : Field extends { readonly kind: infer Kind extends keyof ValuesByKind }
    ? ValuesByKind[Kind]
    : never;

/** The fields of the other collection are not known here: its condition is checked at the start. */
interface ReferenceCondition extends IdComparisons {
  readonly is?: LooseCondition;
}

/** Other collections name the reverse fields, so these are checked at the start, too. */
interface ReverseConditions {
  /** Without `length`, a list would pass: it has a method `some`. */
  readonly [reverse: string]:
    | { readonly some: LooseCondition; readonly length?: never }
    | { readonly none: LooseCondition };
}

export type FieldCondition<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Fields }
  ? FieldConditions<Fields>
  : Field extends { readonly kind: 'reference' }
    ? ReferenceCondition
    : Field extends { readonly kind: 'setOf'; readonly of: infer Member }
      ? ItemTests<Member extends { readonly kind: 'reference' } ? string : ValueOf<Member>>
      : Field extends { readonly kind: 'list'; readonly of: infer Item }
        ? [ValueOf<Item>] extends [never]
          ? never
          : ItemTests<ValueOf<Item>>
        : Field extends { readonly kind: 'enumeration' }
          ? IdComparisons<ValueOf<Field>>
          : Field extends { readonly kind: infer Kind extends keyof ComparisonsByKind }
            ? ComparisonsByKind[Kind]
            : never;

/** Fields that hold any JSON, and attachments, have no typed filter: `path` tests them. */
type FieldConditions<Fields> = {
  readonly [Name in keyof Fields as [FieldCondition<Fields[Name]>] extends [never]
    ? never
    : Name | IdName<Name, Fields[Name]>]?: FieldCondition<Fields[Name]>;
};

type Key = string | Claim;

/** A test of the value at a keypath, made by `path`. */
export interface PathTest<Keys extends readonly Key[], Compared> {
  readonly $path: Keys;
  readonly exists?: boolean;
  readonly [compared]?: Compared;
}

/** The values with which a field can be compared. */
type ComparedWith<Field> = Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item }
  ? ComparedWith<Item>
  : [ValueOf<Field>] extends [never]
    ? Json
    : ValueOf<Field> | null | Claim | readonly (ValueOf<Field> | Claim)[];

type TestsAt<Keys extends readonly Key[], Field> =
  | PathTest<Keys, ComparedWith<Field>>
  | (Field extends { readonly kind: 'map'; readonly fields: infer Fields }
      ? { [Name in keyof Fields & string]: TestsAt<readonly [...Keys, Name], Fields[Name]> }[keyof Fields & string]
      : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
        ? TestsAt<readonly [...Keys, Key], Member>
        : Field extends { readonly kind: 'setOf' }
          ? PathTest<readonly [...Keys, Key], never>
          : Field extends { readonly kind: 'json' }
            ? PathTest<readonly [...Keys, Key, ...Key[]], Json>
            : never);

type PathTests<Fields> = string extends keyof Fields
  ? PathTest<readonly Key[], unknown>
  :
      | PathTest<readonly ['_id'], string | Claim | readonly Key[]>
      | { [Name in keyof Fields & string]: TestsAt<readonly [Name], Fields[Name]> }[keyof Fields & string];

/** The result of `and`, `or` and `not`. A filter may also have these members next to its fields. */
export interface Combined<Fields> {
  readonly and?: readonly Condition<Fields>[];
  readonly or?: readonly Condition<Fields>[];
  readonly not?: Condition<Fields>;
  readonly [fieldsOf]?: (fields: Fields) => void;
}

/** Without a collection around it, a condition is checked only at the start. */
type LooseCondition = object;

/** A filter over the documents of a collection, as `where` takes it, or a test of a keypath. */
export type Condition<Fields> = string extends keyof Fields
  ? LooseCondition
  :
      | (FieldConditions<Fields> & Combined<Fields> & { readonly _id?: IdComparisons })
      | ReverseConditions
      | PathTests<Fields>;

/** The conditions for a document before and after an update. */
interface Sides<Fields> {
  readonly before: true | Condition<Fields>;
  readonly after: true | Condition<Fields>;
}

type KeypathsAt<Text extends string, Field> =
  | Text
  | (Field extends { readonly kind: 'map'; readonly fields: infer Fields }
      ? { [Name in keyof Fields & string]: KeypathsAt<`${Text}.${Name}`, Fields[Name]> }[keyof Fields & string]
      : Field extends { readonly kind: 'mapOf' | 'json' }
        ? `${Text}.${string}` | `${Text}[${string}`
        : never);

/** A keypath as text, or one with claims in it, made by `path`. */
type Keypath<Fields> = string extends keyof Fields
  ? string | { readonly $path: readonly Key[] }
  :
      | { [Name in keyof Fields & string]: KeypathsAt<Name, Fields[Name]> | IdName<Name, Fields[Name]> }[keyof Fields &
          string]
      | KeysOf<PathTests<Fields>>;

type KeysOf<Test> = Test extends { readonly $path: infer Keys } ? { readonly $path: Keys } : never;

interface RuleOptions<Fields> {
  /** Allows an update only these operations, each only on these fields. */
  readonly only?: {
    readonly set?: readonly Keypath<Fields>[];
    readonly remove?: readonly Keypath<Fields>[];
    readonly increment?: readonly Keypath<Fields>[];
    readonly setAttachment?: readonly Keypath<Fields>[];
  };
}

/** A rule for the documents of a collection with these fields. */
export type RuleFor<Fields> = Grantee & {
  readonly where?: unknown;
  readonly only?: unknown;
  readonly [fieldsOf]?: (fields: Fields) => void;
};

/** Can be used as a rule for all documents, or called with a filter to make a rule for the matching documents. */
export type Grant = Grantee & {
  readonly where?: never;
  <Fields = FieldDefinitions>(
    where: NoInfer<true | Condition<Fields> | Sides<Fields>>,
    options?: NoInfer<RuleOptions<Fields>>,
  ): RuleFor<Fields>;
};

export type Rules<Fields> = RuleFor<Fields> | readonly RuleFor<Fields>[];

/** The result of `through`. */
export interface Through<Fields> {
  readonly to: 'through';
  readonly mutations: readonly string[];
  readonly rules: unknown;
  readonly [fieldsOf]?: (fields: Fields) => void;
}

type WriteRule<Fields> = RuleFor<Fields> | Through<Fields>;

export type WriteRules<Fields> = WriteRule<Fields> | readonly WriteRule<Fields>[];

/** The rules of a collection, by action. One matching rule is enough; without a rule, only the admin may act. */
export interface Access<Fields> {
  /** Judges each document that is read. */
  readonly read?: Rules<Fields>;
  /** Judges the new document. */
  readonly create?: WriteRules<Fields>;
  /** Judges the document before and after the update, and the operations if the rule has `only`. */
  readonly update?: WriteRules<Fields>;
  /** Judges the document that is removed. */
  readonly remove?: WriteRules<Fields>;
  /**
   * Judges a document and each of its versions, in addition to `read`; `[]` leaves the versions to the admin. Without
   * this rule, a user gets only the versions that they wrote, and a feed gives users no former values.
   */
  readonly history?: Rules<Fields>;
}

const grant = (grantee: Grantee): Grant =>
  Object.assign((where: unknown, options?: { readonly only?: unknown }) => {
    // Other options are kept apart, for the check to name them: they must not replace the filter or the grantee.
    const { only, ...otherOptions } = options ?? {};
    return { ...grantee, where, only, otherOptions };
  }, grantee);

/** Everybody, with a token or without. */
export const anyone: Grant = grant({ to: 'anyone' });

/** Everybody with a valid token. */
export const signedIn: Grant = grant({ to: 'signedIn' });

/** Everybody who has one of these roles. */
export const role = (...roles: readonly [string, ...string[]]): Grant => grant({ to: 'roles', roles });

/**
 * A rule for writes that holds only while one of these custom mutations makes the write: `through(['vote'], signedIn)`.
 * It never holds for a generated mutation, the JSON API, an adapter or an undo.
 */
export const through = <Fields = FieldDefinitions>(
  mutations: readonly string[],
  rules: Rules<NoInfer<Fields>>,
): Through<Fields> => ({ to: 'through', mutations, rules });

/**
 * A claim of the token, as a value or a key: `claim('sub')`, `claim('organization.id')`. It is read as the kind
 * of its field. If the token lacks it, or it is of another kind, its comparison allows nothing, not even within `not`.
 */
export const claim = (name: string): Claim => ({ $claim: name });

interface PathTester<Keys extends readonly Key[]> {
  readonly $path: Keys;
  exists(): PathTest<Keys, never>;
  eq<const Compared>(value: Compared): PathTest<Keys, Compared>;
  ne<const Compared>(value: Compared): PathTest<Keys, Compared>;
  in<const Compared>(values: Compared): PathTest<Keys, Compared>;
  gt<const Compared>(value: Compared): PathTest<Keys, Compared>;
  gte<const Compared>(value: Compared): PathTest<Keys, Compared>;
  lt<const Compared>(value: Compared): PathTest<Keys, Compared>;
  lte<const Compared>(value: Compared): PathTest<Keys, Compared>;
  contains<const Compared>(value: Compared): PathTest<Keys, Compared>;
}

/** The value at a keypath, given as keys: `path('members', claim('sub')).eq(true)`. */
export function path<const Keys extends readonly [string, ...Key[]]>(...$path: Keys): PathTester<Keys> {
  return {
    $path,
    exists: () => ({ $path, exists: true }),
    eq: (eq) => ({ $path, eq }),
    ne: (ne) => ({ $path, ne }),
    in: (values) => ({ $path, in: values }),
    gt: (gt) => ({ $path, gt }),
    gte: (gte) => ({ $path, gte }),
    lt: (lt) => ({ $path, lt }),
    lte: (lte) => ({ $path, lte }),
    contains: (contains) => ({ $path, contains }),
  };
}

/** Holds if all conditions hold. */
export const and = <Fields = FieldDefinitions>(
  ...conditions: readonly NoInfer<Condition<Fields>>[]
): Combined<Fields> => ({ and: conditions });

/** Holds if one of the conditions holds. */
export const or = <Fields = FieldDefinitions>(
  ...conditions: readonly NoInfer<Condition<Fields>>[]
): Combined<Fields> => ({ or: conditions });

/** Holds if the condition does not, and can be judged. */
export const not = <Fields = FieldDefinitions>(condition: NoInfer<Condition<Fields>>): Combined<Fields> => ({
  not: condition,
});

/** The types of documents as they are stored, which is how the generic API and the client adapters show them. */
import type { Json } from '../replica/values/json.ts';

/** The options that decide a field's place in a row. */
type Trait = 'required' | 'default' | 'onCreate' | 'onWrite' | 'read' | 'was';

/**
 * The options of a field, from which the compiler infers the traits as `Given`. A type parameter for all options would
 * accept misspelt ones.
 */
export type Noted<Options, Given> = Options extends string
  ? Options
  : Options & object & { readonly [Name in keyof Given & keyof Options & Trait]?: Given[Name] };

/**
 * What the options of a field say about its place in a row. It exists only for the compiler. Fields name it without an
 * alias, which would put the types of their options into a user's declaration file.
 */
export interface RowTraits<IsPresent extends boolean, StoredName extends string> {
  readonly '~row'?: { readonly isPresent: IsPresent; readonly name: StoredName };
}

export type FormerName<Given> = Given extends { readonly was: infer Name extends string }
  ? Name
  : Given extends { readonly was: readonly [infer First extends string, ...string[]] }
    ? First
    : string;

/** A new row lacks what the server fills in, and any row may lack what a rule hides. */
export type IsPresent<Given> = Given extends { readonly required: true }
  ? keyof Given & ('default' | 'onCreate' | 'onWrite' | 'read') extends never
    ? true
    : boolean
  : boolean;

interface ValuesByKind {
  readonly string: string;
  readonly id: string;
  readonly reference: string;
  readonly decimal: string;
  readonly date: string;
  readonly dateTime: string;
  readonly int: number;
  readonly float: number;
  readonly counter: number;
  readonly int64: number | bigint | { readonly $int64: string };
  readonly uint64: number | bigint | { readonly $int64: string } | { readonly $uint64: string };
  readonly boolean: boolean;
  readonly json: Json;
  readonly attachment: { readonly $attachment: string };
  readonly setOf: Readonly<Record<string, boolean>>;
}

type ValueOf<Field> = Field extends { readonly kind: 'enumeration'; readonly values: readonly (infer Value)[] }
  ? Value
  : Field extends { readonly kind: 'list'; readonly of: infer Item }
    ? ValueOf<Item>[]
    : Field extends { readonly kind: 'map'; readonly fields: infer Fields }
      ? Flat<FieldsOf<Fields>>
      : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
        ? Record<string, ValueOf<Member> | null>
        : Field extends { readonly kind: infer Kind extends keyof ValuesByKind }
          ? ValuesByKind[Kind]
          : never;

type StoredName<Field, Name> =
  Field extends RowTraits<boolean, infer Former> ? (string extends Former ? Name : Former) : Name;

type Present<Field> = '~row' extends keyof Field ? (Field extends RowTraits<true, string> ? true : false) : false;

/** Not readonly, because an update assigns to a draft of the row. */
type FieldsOf<Fields> = {
  -readonly [Name in keyof Fields as Present<Fields[Name]> extends true
    ? StoredName<Fields[Name], Name>
    : never]: ValueOf<Fields[Name]>;
} & {
  -readonly [Name in keyof Fields as Present<Fields[Name]> extends true
    ? never
    : StoredName<Fields[Name], Name>]?: Fields[Name] extends { readonly kind: 'counter' }
    ? number
    : ValueOf<Fields[Name]> | null;
};

/** Editors then show the fields, and not how they were computed. */
type Flat<Type> = { [Name in keyof Type]: Type[Name] } & {};

/** @param Above the stored keypath of the map, with its dot */
type WithNames<Row, Names, Above extends string = ''> = [Extract<keyof Names, `${Above}${string}`>] extends [never]
  ? Row
  : {
      [Key in keyof Row as `${Above}${Key & string}` extends infer Path extends keyof Names
        ? Names[Path] & string
        : Key]: WithNames<Row[Key], Names, `${Above}${Key & string}.`>;
    };

/**
 * A row of a defined collection in TanStack DB or RxDB: `RowOf<typeof collections, 'issues'>`. Import the definitions
 * with `import type`, so that none of their code reaches the browser. `Renamed` is the type of the adapter's option
 * `renamed`; without it, a renamed field has its stored name.
 *
 * A field is optional and nullable, unless it is `required`. A required field stays optional if it has a default, is
 * set by the server, or has a `read` rule. A document can still lack a required field if it is older than the
 * definition, or if an edit brought it back after a concurrent removal. A reference is an `_id`, an attachment is
 * `{ $attachment }`, and a set is an object that you read with `membersOf`.
 */
export type RowOf<
  Collections extends Readonly<Record<string, { readonly fields: unknown }>>,
  Name extends keyof Collections,
  Renamed extends Readonly<Record<string, string>> = Record<never, string>,
> = WithNames<Flat<{ readonly _id: string } & FieldsOf<Collections[Name]['fields']>>, Renamed>;

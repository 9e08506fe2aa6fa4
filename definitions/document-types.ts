/** The types of documents and writes in an app's own code. They follow from the definitions of the fields. */
import type { Json } from '../replica/values/json.ts';
import type { FieldDefinition } from './definitions.ts';
import type { IdName } from './names.ts';
import type { ValuesByKind } from './rule-language.ts';

/** Keeps apart the documents and filters of several collections; no value has it. */
declare const typeOf: unique symbol;

/** Collections, as far as these types need them. */
export type Sources = Readonly<Record<string, { readonly type: string; readonly fields: unknown }>>;

/** The value that a field shows. */
export type ValueOf<Field> = Field extends { readonly kind: 'enumeration'; readonly values: readonly (infer Value)[] }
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

/** The fields, with each reference under both of its names. */
export type WithIdNames<Fields> = string extends keyof Fields
  ? Fields
  : { readonly [Name in keyof Fields as Name | IdName<Name, Fields[Name]>]: Fields[Name] };

/** What the tools take for a field beside its own values. */
export type Converted<Field> = Field extends { readonly kind: 'date' | 'dateTime' }
  ? Date
  : Field extends { readonly kind: 'string' }
    ? { readonly href: string; toJSON(): string }
    : never;

/** A document of a defined collection. References and attachments are ids, counters numbers. */
export type DocumentOf<Source extends Sources[string]> = FieldsOf<WithIdNames<Source['fields']>> & {
  readonly _id: string;
  /** The same as `_id`. */
  readonly id: string;
  readonly [typeOf]: Source['type'];
};

/** A document of a collection whose type has no name yet. */
export type Unnamed<Fields> = FieldsOf<WithIdNames<Fields>> & { readonly _id: string };

export interface AnyDocument {
  readonly _id: string;
  readonly [typeOf]: string;
}

export type NamesOf<Fields, Kind extends string> = {
  [Name in keyof Fields]: Fields[Name] extends { readonly kind: Kind } ? Name : never;
}[keyof Fields];

type WrittenValue<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Fields }
  ? Written<WithIdNames<Fields>>
  : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
    ? { readonly [key: string]: ValueOf<Member> | WrittenValue<Member> | null }
    : Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item }
      ? readonly (ValueOf<Item> | WrittenValue<Item>)[]
      : ValueOf<Field> | Converted<Field>;

/** Counters are left out, as they are only incremented. */
type Written<Fields> = {
  readonly [Name in Exclude<keyof Fields, NamesOf<Fields, 'counter'>>]?: WrittenValue<Fields[Name]> | null | undefined;
};

/** The document has its values as they are stored, also those of another kind, and those without a definition. */
export type Migrate<Fields> = (
  document: FieldsOf<Fields> & { readonly _id: string } & Readonly<Record<string, unknown>>,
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

interface OwnId {
  /** The same as `_id`. In an update, it must name the document that is updated. */
  readonly id?: string | null | undefined;
}

export type NewDocument<Fields> = Written<WithIdNames<Fields>> & OwnId & { readonly _id?: string | null | undefined };

/** A generated input as a resolver gets it. */
export type SentDocument<Fields> = Sent<WithIdNames<Fields>> & { readonly _id?: string | null };

type Sent<Fields> = {
  readonly [Name in Exclude<keyof Fields, NamesOf<Fields, 'counter'>>]?: SentValue<Fields[Name]> | null;
};

type SentValue<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Fields }
  ? Sent<WithIdNames<Fields>>
  : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
    ? { readonly [key: string]: ValueOf<Member> | SentValue<Member> | null }
    : ValueOf<Field>;

/** What to add to a field; `never` for a value that is no counter. */
type Increment<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Inner }
  ? Increments<Inner>
  : Field extends { readonly kind: 'mapOf'; readonly of: infer Member }
    ? { readonly [key: string]: Increment<Member> }
    : Field extends { readonly kind: 'counter' }
      ? number
      : never;

type Increments<Fields> = {
  readonly [Name in NamesOf<Fields, 'counter' | 'map' | 'mapOf'>]?: Increment<Fields[Name]> | undefined;
};

/** Members of sets, and keys of mapOfs and json fields. */
type Members<Fields, Kind extends string> = {
  readonly [Name in NamesOf<Fields, Kind | 'map'>]?: Fields[Name] extends { readonly fields: infer Inner }
    ? Members<WithIdNames<Inner>, Kind>
    : Fields[Name] extends { readonly kind: 'mapOf' | 'json' }
      ? readonly string[]
      : ValueOf<Fields[Name]>;
};

export interface Changes<Fields> {
  readonly set?: Written<WithIdNames<Fields>> & OwnId;
  /** What to add to counters. */
  readonly increment?: Increments<Fields>;
  readonly remove?: readonly (keyof WithIdNames<Fields>)[];
  /** Keys to remove within fields, as keypaths: `size.width`, `prices["1.5"]`. */
  readonly removeKeys?: readonly string[];
  /** Members to add to sets. */
  readonly add?: Members<WithIdNames<Fields>, 'setOf'>;
  /** Members to take out of sets, and keys to take out of mapOfs and json fields. */
  readonly discard?: Members<WithIdNames<Fields>, 'setOf' | 'mapOf' | 'json'>;
}

/** A filter that a client has sent. */
export interface SentFilter<Type> {
  readonly [typeOf]: Type;
}

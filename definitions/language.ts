/**
 * The language of collection definitions: the exports of `'tideline'` for a `collections.ts`.
 * The functions only create plain data; definitions/check.ts checks it.
 */

import type { Value } from '../replica/values/value.ts';
import type { FieldDefinition, FieldDefinitions, OnRemove, ScalarDefinition } from './definitions.ts';
import type { BeforeCommit, Extend } from './extension.ts';
import type { Access, Claim, Rules } from './rule-language.ts';
import type { ScheduleSource } from './schedule-language.ts';
import type { SinkSource } from './sink-language.ts';
import { siteOptions } from './site-options.ts';

// Compilers name these types where a project that exports its definitions writes declaration files.
export type { FieldDefinition, SingleValue } from './definitions.ts';
export { and, anyone, claim, not, or, path, role, signedIn } from './rule-language.ts';
export { type ScheduleSource, type ScheduleTools, schedule } from './schedule-language.ts';
export { feed, type SinkChange, type SinkEvent, type SinkSource, sink, webhook } from './sink-language.ts';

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
  readonly api?: boolean | undefined;
  readonly access?: unknown;
  readonly beforeCommit?: unknown;
}

/** The name of a field that can be in an index; with dots, if it is inside a map. */
type IndexedName<Fields> = string extends keyof Fields
  ? string
  : {
      [Name in keyof Fields & string]: Fields[Name] extends { readonly kind: 'map'; readonly fields: infer Inner }
        ? `${Name}.${IndexedName<Inner>}`
        : Name;
    }[keyof Fields & string];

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
      /** Combinations of fields whose values no two documents may share, such as `[['workspace', 'user']]`. */
      readonly unique?: readonly (readonly IndexedName<Fields>[])[] | undefined;
      /** Refuses fields that the definition lacks, through the generic API too. */
      readonly strict?: boolean | undefined;
      /** False: the collection has no root fields, and is closed to the generic API. For own code and the admin. */
      readonly api?: boolean | undefined;
      /** The rules that say who may do what. They apply if the server knows tokens. */
      readonly access?: Access<Fields>;
      /**
       * Judges each document that a mutation changes, just before the commit, by what this replica knows. Must
       * not have effects.
       */
      readonly beforeCommit?: BeforeCommit<Fields>;
    };

/** By collection name, which is also the plural root field: `people`. */
export type CollectionSources = Readonly<Record<string, CollectionSource>>;

/** Options of the whole file. */
export interface SiteOptions<Sources extends CollectionSources = CollectionSources> {
  /** The rules of all collections without a definition. */
  readonly otherCollections?: { readonly access: Access<FieldDefinitions> };
  /** Called at the start with the builder of the schema, which is that of Pothos: https://pothos-graphql.dev */
  readonly extend?: Extend<Sources>;
  /** What gets the changes of documents after the commit, by name: `sink`, `webhook` or `feed`. */
  readonly sinks?: Readonly<Record<string, SinkSource<Sources>>>;
  /** Functions of yours that run at fixed times, by name. */
  readonly schedules?: Readonly<Record<string, ScheduleSource<Sources>>>;
}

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

interface CommonOptions {
  readonly description?: string | undefined;
  /** What clients should use instead. GraphiQL and code generators then mark the field as deprecated. */
  readonly deprecated?: string | undefined;
  /**
   * The name under which documents store the field, if it was renamed. Clients may use both names. Keep the option:
   * without it, the stored values are not found.
   */
  readonly was?: string | undefined;
  /** Those who may see the field; with a filter, only in the documents that match. Elsewhere it does not exist. */
  readonly read?: Rules<FieldDefinitions> | undefined;
  /** Those who may write the field; by default, all who may read it. A filter must match before and after the write. */
  readonly write?: Rules<FieldDefinitions> | undefined;
}

/** Of every field that clients write, and do not only increment. */
interface Written {
  /** New documents need a value other than null, and later writes may not take it away. */
  readonly required?: boolean | undefined;
}

interface WithDefault<Value> extends Written {
  /** The value in new documents whose writer gives none. It never wins over a value that somebody writes elsewhere. */
  readonly default?: Value | undefined;
}

interface ValueOptions extends CommonOptions {
  /** Keeps a sorted index, which serves filters and orders on this field. It takes disk space, and slows writes. */
  readonly index?: boolean | undefined;
}

/** The time of the write, for `onCreate` and `onWrite`. */
export const now = { $now: true } as const;

/** Of every field with one value that can be compared. */
interface PlainValueOptions<Source = Claim> extends ValueOptions {
  /** No two documents may have the same value. A replica that is cut off refuses writes of such a field. */
  readonly unique?: boolean | undefined;
  /** The server sets the field when the document is created. Clients cannot write it. */
  readonly onCreate?: Source | undefined;
  /** The server sets the field at each write of the document. Clients cannot write it. */
  readonly onWrite?: Source | undefined;
}

interface MembersOptions extends CommonOptions {
  /** Keeps an index of the members, or of a mapOf's keys, which finds the documents that have one. */
  readonly index?: boolean | undefined;
}

/** Options of a field with a single value; a string is its description. */
export type FieldOptions = string | ValueOptions;

/** Options of a field with members; a string is its description. */
export type GroupOptions = string | (CommonOptions & Written);

type OptionsOf<Value, Source = Claim> = string | (PlainValueOptions<Source> & WithDefault<Value>);

/** Checks of written values; documents that are stored already keep theirs. */
interface Range<Limit> {
  readonly min?: Limit | undefined;
  readonly max?: Limit | undefined;
}

type NumberOptions<Limit> = OptionsOf<Limit> | (PlainValueOptions & WithDefault<Limit> & Range<Limit>);

/** Checks of written texts; documents that are stored already keep theirs. */
interface TextChecks {
  /** In characters. */
  readonly minLength?: number | undefined;
  readonly maxLength?: number | undefined;
  /** Holds for a text that it matches anywhere: write ^ and $ to match the whole text. */
  readonly pattern?: RegExp | undefined;
}

interface ReferenceOptions {
  /** A field of the other documents that lists the documents that refer to them. It keeps an index. */
  readonly reverse?: string | undefined;
  /**
   * What happens when the other document is removed, in the same transaction: `clear` removes the reference,
   * `removeDependents` the document that has it. By default, the reference stays, and reads null. It keeps an index.
   */
  readonly onRemove?: OnRemove | undefined;
  /** Refuses a write that names a document that does not exist, or that the writer may not see. */
  readonly mustExist?: boolean | undefined;
}

interface DateTimeOptions extends PlainValueOptions<Claim | typeof now>, WithDefault<string> {
  /** The site removes the document after this instant, within a minute. It keeps an index. */
  readonly expires?: boolean | undefined;
}

interface SequenceOptions extends Omit<ValueOptions, 'write'>, Written {
  /** Documents that differ in this field, or in one of these fields, are numbered apart. */
  readonly per?: string | readonly string[] | undefined;
}

type ScalarField<Kind extends ScalarDefinition['kind']> = ScalarDefinition & { readonly kind: Kind };
/** An enumeration, a list, a set, a map or a mapOf, whose members the types know. */
type GroupField<Kind extends FieldDefinition['kind'], Members> = Members & {
  readonly kind: Kind;
  readonly description?: string | undefined;
};

const optionsOf = <Options extends object>(options: string | Options | undefined) =>
  typeof options === 'string' ? { description: options } : { description: undefined, ...options };

const scalar = <const Kind, Options extends object>(kind: Kind, options: string | Options | undefined) => ({
  kind,
  ...optionsOf(options),
});

export const string = (
  options?: string | (PlainValueOptions & WithDefault<string> & TextChecks),
): ScalarField<'string'> => scalar('string', options);

/** A text that is an email address. */
export const email = (options?: OptionsOf<string>): ScalarField<'string'> => ({
  kind: 'string',
  format: 'email',
  ...optionsOf(options),
});

/** A text that is an address of the web: http: or https:. */
export const url = (options?: OptionsOf<string>): ScalarField<'string'> => ({
  kind: 'string',
  format: 'url',
  ...optionsOf(options),
});

/** The id of something: a text that is only compared for equality. */
export const id = (options?: OptionsOf<string>): ScalarField<'id'> => scalar('id', options);

/**
 * One of some names, which become a GraphQL enum.
 * @param name the name of the enum, such as NoteStatus; fields with the same values may share it
 */
export const enumeration = <const Values extends readonly [string, ...string[]]>(
  name: string,
  values: Values,
  options?: OptionsOf<Values[number]>,
): GroupField<'enumeration', { readonly name: string; readonly values: Values }> => ({
  kind: 'enumeration',
  name,
  values,
  ...optionsOf(options),
});

/**
 * Another document, by its `_id`.
 * @param to the name of its collection
 */
export const reference = <const To extends string>(
  to: To,
  options?: string | (PlainValueOptions & Written & ReferenceOptions),
): GroupField<'reference', { readonly to: To }> => ({ kind: 'reference', to, ...optionsOf(options) });

/** A 32-bit integer, like GraphQL's `Int`. */
export const int = (options?: NumberOptions<number>): ScalarField<'int'> => scalar('int', options);

/** An int that numbers new documents 1, 2, 3 and so on. A replica that is cut off cannot create such documents. */
export const sequence = (options?: string | SequenceOptions): ScalarField<'int'> => {
  const { per = [], ...others }: SequenceOptions = optionsOf(options);
  return scalar('int', { ...others, sequencePer: per });
};

/** A 64-bit integer. Clients get it as a string, because JavaScript would round it. */
export const int64 = (options?: NumberOptions<number | bigint>): ScalarField<'int64'> => scalar('int64', options);

/** Like int64, from 0 to 2^64 - 1. */
export const uint64 = (options?: NumberOptions<number | bigint>): ScalarField<'uint64'> => scalar('uint64', options);

/** Any finite number, like GraphQL's `Float`. */
export const float = (options?: NumberOptions<number>): ScalarField<'float'> => scalar('float', options);

/**
 * A decimal number of any precision, such as an amount of money. It is a string, `12.50`, because a float would round
 * it; filters and orders compare its value.
 */
export const decimal = (options?: NumberOptions<string>): ScalarField<'decimal'> => scalar('decimal', options);

export const boolean = (options?: OptionsOf<boolean>): ScalarField<'boolean'> => scalar('boolean', options);

/** A day of the calendar, without a time: `2026-02-28`. */
export const date = (options?: OptionsOf<string, Claim | typeof now>): ScalarField<'date'> => scalar('date', options);

/** An instant, in any time zone: `2026-02-28T12:00:00+01:00`. It is stored and shown in UTC. */
export const dateTime = (options?: string | DateTimeOptions): ScalarField<'dateTime'> => scalar('dateTime', options);

/** Any JSON value. */
export const json = (options?: string | (ValueOptions & WithDefault<Value>)): ScalarField<'json'> =>
  scalar('json', options);

/** A number to which concurrent increments add up; 0 until it is written. Not allowed inside `list` and `mapOf`. */
export const counter = (options?: FieldOptions): ScalarField<'counter'> => scalar('counter', options);

/** An uploaded file; the document holds its id. */
export const attachment = (options?: string | (ValueOptions & Written)): ScalarField<'attachment'> =>
  scalar('attachment', options);

/** A list that is written and merged as one value. */
export const list = <const Of extends FieldDefinition>(
  of: Of,
  options?: string | (MembersOptions & WithDefault<readonly Value[]>),
): GroupField<'list', { readonly of: Of }> => ({ kind: 'list', of, ...optionsOf(options) });

/**
 * Distinct members that merge one by one; of a concurrent `add` and `discard`, `add` wins. Reads as a sorted list.
 * @param of `string()`, `id()`, `int()`, an enumeration or a reference
 */
export const setOf = <const Of extends ScalarField<'string' | 'id' | 'int' | 'enumeration' | 'reference'>>(
  of: Of,
  options?: string | (MembersOptions & WithDefault<readonly (string | number)[]>),
): GroupField<'setOf', { readonly of: Of }> => ({ kind: 'setOf', of, ...optionsOf(options) });

/** Named fields that merge one by one. */
export const map = <const Fields extends FieldDefinitions>(
  fields: Fields,
  options?: GroupOptions,
): GroupField<'map', { readonly fields: Fields }> => ({ kind: 'map', fields, ...optionsOf(options) });

/** Arbitrary keys with values of one type, merged key by key. Reads as JSON. */
export const mapOf = <const Of extends FieldDefinition>(
  of: Of,
  options?: string | (MembersOptions & Written),
): GroupField<'mapOf', { readonly of: Of }> => ({ kind: 'mapOf', of, ...optionsOf(options) });

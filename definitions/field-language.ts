/** The kinds of fields and their options, as a `collections.ts` names them. */

import type { Value } from '../replica/values/value.ts';
import type { FieldDefinition, FieldDefinitions, OnRemove, ScalarDefinition } from './definitions.ts';
import type { FormerName, IsPresent, Noted, RowTraits } from './rows.ts';
import type { Claim, Rules, WriteRules } from './rule-language.ts';

interface CommonOptions {
  readonly description?: string | undefined;
  /** What clients should use instead. GraphiQL and code generators then mark the field as deprecated. */
  readonly deprecated?: string | undefined;
  /**
   * The key under which documents store the field: a former name, which clients may still use, or any other text, such
   * as `Flight Date`. Keep the option: without it, the stored values are not found. After another rename, list all
   * former names, the oldest first.
   */
  readonly was?: string | readonly [string, ...string[]] | undefined;
  /** Those who may see the field; with a filter, only in the documents that match. Elsewhere it does not exist. */
  readonly read?: Rules<FieldDefinitions> | undefined;
  /** Those who may write the field; by default, all who may read it. A filter must match before and after the write. */
  readonly write?: WriteRules<FieldDefinitions> | undefined;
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

interface DecimalOptions extends PlainValueOptions, WithDefault<string | number>, Range<string | number> {
  /** The most places after the point that a write may have, such as 2 for cents. Trailing zeros do not count. */
  readonly scale?: number | undefined;
}

/** Checks of written texts; documents that are stored already keep theirs. */
interface TextChecks {
  /** In characters. */
  readonly minLength?: number | undefined;
  readonly maxLength?: number | undefined;
  /** Holds for a text that it matches anywhere: write ^ and $ to match the whole text. */
  readonly pattern?: RegExp | undefined;
}

interface TextOptions extends Omit<PlainValueOptions, 'unique'>, WithDefault<string> {
  /** No two documents may have the same value; with `ignoreCase`, not in another case or normal form either. */
  readonly unique?: boolean | { readonly ignoreCase?: boolean | undefined } | undefined;
  /** Orders the texts as a language does, such as `sv`; `und` is no language in particular. Indexes serve it. */
  readonly collation?: string | undefined;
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

interface CounterOptions extends ValueOptions {
  /**
   * A write that would take the counter below this number is refused. One site decides that, so a replica that is cut
   * off refuses a decrement, and takes an increment.
   */
  readonly min?: number | undefined;
}

interface SequenceOptions extends Omit<ValueOptions, 'write'>, Written {
  /** Documents that differ in this field, or in one of these fields, are numbered apart. */
  readonly per?: string | readonly string[] | undefined;
  /**
   * A signed-in device holds up to so many numbers in advance, so that a document made offline has its final number.
   * Numbers then have gaps, and do not tell which document is older. It cannot be combined with `per`.
   */
  readonly reserve?: number | undefined;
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

export const string = <const Given>(
  options?: Noted<string | (TextOptions & TextChecks), Given>,
): ScalarField<'string'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('string', options);

/** A text that is an email address. */
export const email = <const Given>(
  options?: Noted<string | TextOptions, Given>,
): ScalarField<'string'> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'string',
  format: 'email',
  ...optionsOf(options),
});

/** A text that is an address of the web: http: or https:. */
export const url = <const Given>(
  options?: Noted<string | TextOptions, Given>,
): ScalarField<'string'> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'string',
  format: 'url',
  ...optionsOf(options),
});

/** The id of something: a text that is only compared for equality. */
export const id = <const Given>(
  options?: Noted<OptionsOf<string>, Given>,
): ScalarField<'id'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('id', options);

/**
 * One of some names, which become a GraphQL enum.
 * @param name the name of the enum, such as NoteStatus; fields with the same values may share it
 */
export const enumeration = <
  const Values extends readonly [string, ...string[]],
  const Given = unknown,
  Name extends string = string,
>(
  name: Name,
  values: Values,
  options?: Noted<OptionsOf<Values[number]>, Given>,
): GroupField<'enumeration', { readonly name: Name; readonly values: Values }> &
  RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'enumeration',
  name,
  values,
  ...optionsOf(options),
});

/**
 * Another document, by its `_id`.
 * @param to the name of its collection
 */
export const reference = <const To extends string, const Given = unknown>(
  to: To,
  options?: Noted<string | (PlainValueOptions & Written & ReferenceOptions), Given>,
): GroupField<'reference', { readonly to: To }> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'reference',
  to,
  ...optionsOf(options),
});

/** A 32-bit integer, like GraphQL's `Int`. */
export const int = <const Given>(
  options?: Noted<NumberOptions<number>, Given>,
): ScalarField<'int'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('int', options);

/** An int that numbers new documents 1, 2, 3 and so on. A replica that is cut off cannot create such documents. */
export const sequence = <const Given>(
  options?: Noted<string | SequenceOptions, Given>,
): ScalarField<'int'> & RowTraits<boolean, FormerName<Given>> => {
  const { per = [], reserve, ...others }: SequenceOptions = optionsOf(options);
  return scalar('int', { ...others, sequencePer: per, ...(reserve !== undefined && { sequenceReserve: reserve }) });
};

/** A 64-bit integer. Clients get it as a string, because JavaScript would round it. */
export const int64 = <const Given>(
  options?: Noted<NumberOptions<number | bigint>, Given>,
): ScalarField<'int64'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('int64', options);

/** Like int64, from 0 to 2^64 - 1. */
export const uint64 = <const Given>(
  options?: Noted<NumberOptions<number | bigint>, Given>,
): ScalarField<'uint64'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('uint64', options);

/** Any finite number, like GraphQL's `Float`. */
export const float = <const Given>(
  options?: Noted<NumberOptions<number>, Given>,
): ScalarField<'float'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('float', options);

/**
 * A decimal number of any precision, such as an amount of money. It is a string, `12.50`, because a float would round
 * it; filters and orders compare its value.
 */
export const decimal = <const Given>(
  options?: Noted<string | DecimalOptions, Given>,
): ScalarField<'decimal'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('decimal', options);

export const boolean = <const Given>(
  options?: Noted<OptionsOf<boolean>, Given>,
): ScalarField<'boolean'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('boolean', options);

/** A day of the calendar, without a time: `2026-02-28`. */
export const date = <const Given>(
  options?: Noted<OptionsOf<string, Claim | typeof now>, Given>,
): ScalarField<'date'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('date', options);

/** An instant, in any time zone: `2026-02-28T12:00:00+01:00`. It is stored and shown in UTC. */
export const dateTime = <const Given>(
  options?: Noted<string | DateTimeOptions, Given>,
): ScalarField<'dateTime'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('dateTime', options);

/** Any JSON value. */
export const json = <const Given>(
  options?: Noted<string | (ValueOptions & WithDefault<Value>), Given>,
): ScalarField<'json'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('json', options);

/** A number to which concurrent increments add up; 0 until it is written. Not allowed inside `list`. */
export const counter = <const Given>(
  options?: Noted<string | CounterOptions, Given>,
): ScalarField<'counter'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('counter', options);

/** An uploaded file; the document holds its id. */
export const attachment = <const Given>(
  options?: Noted<string | (ValueOptions & Written), Given>,
): ScalarField<'attachment'> & RowTraits<IsPresent<Given>, FormerName<Given>> => scalar('attachment', options);

/** A list that is written and merged as one value. */
export const list = <const Of extends FieldDefinition, const Given = unknown>(
  of: Of,
  options?: Noted<string | (MembersOptions & WithDefault<readonly Value[]>), Given>,
): GroupField<'list', { readonly of: Of }> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'list',
  of,
  ...optionsOf(options),
});

/**
 * Distinct members that merge one by one; of a concurrent `add` and `discard`, `add` wins. Reads as a sorted list.
 * @param of `string()`, `id()`, `int()`, an enumeration or a reference
 */
export const setOf = <
  const Of extends ScalarField<'string' | 'id' | 'int' | 'enumeration' | 'reference'>,
  const Given = unknown,
>(
  of: Of,
  options?: Noted<string | (MembersOptions & WithDefault<readonly (string | number)[]>), Given>,
): GroupField<'setOf', { readonly of: Of }> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'setOf',
  of,
  ...optionsOf(options),
});

/** Named fields that merge one by one. */
export const map = <const Fields extends FieldDefinitions, const Given = unknown>(
  fields: Fields,
  options?: Noted<GroupOptions, Given>,
): GroupField<'map', { readonly fields: Fields }> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'map',
  fields,
  ...optionsOf(options),
});

/** Arbitrary keys with values of one type, merged key by key. Reads as JSON. */
export const mapOf = <const Of extends FieldDefinition, const Given = unknown>(
  of: Of,
  options?: Noted<string | (MembersOptions & Written), Given>,
): GroupField<'mapOf', { readonly of: Of }> & RowTraits<IsPresent<Given>, FormerName<Given>> => ({
  kind: 'mapOf',
  of,
  ...optionsOf(options),
});

/** The types of the tool `aggregate`. */
import type { NamesOf, Sources, ValueOf } from './document-types.ts';
import type { IdName } from './names.ts';
import type { Matching } from './query-types.ts';

type ExactKind = 'int64' | 'uint64' | 'decimal';
type FloatKind = 'int' | 'float' | 'counter';
type GroupKind = 'string' | 'id' | 'enumeration' | 'reference' | 'boolean' | 'date' | 'dateTime' | 'int' | 'float';

/** What a group's key has of a field; never if documents cannot be grouped by it. */
type KeyValue<Field> = Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item }
  ? ScalarKey<Item>
  : ScalarKey<Field>;

type ScalarKey<Field> = Field extends { readonly kind: ExactKind }
  ? string
  : Field extends { readonly kind: GroupKind }
    ? ValueOf<Field>
    : never;

/** Only the fields of `groupBy` are there. Null stands for the documents without a value. */
type GroupKey<Fields> = {
  readonly [Name in keyof Fields as [KeyValue<Fields[Name]>] extends [never]
    ? never
    : Name | IdName<Name, Fields[Name]>]?: KeyValue<Fields[Name]> | null;
};

/** Each is null if no document of the group has a number in the field. */
type Numbers<Value> = { readonly [Kind in 'sum' | 'avg' | 'min' | 'max']: Value | null };

type Group<Fields> = {
  readonly key: GroupKey<Fields>;
  /** The number of documents. */
  readonly count: number;
} & {
  readonly [Name in Exclude<NamesOf<Fields, ExactKind | FloatKind>, 'key' | 'count'>]: Numbers<
    Fields[Name] extends { readonly kind: ExactKind } ? string : number
  >;
};

export interface Aggregate<Fields> {
  /** In the order of their keys. There is none if no document matches. */
  readonly groups: readonly Group<Fields>[];
}

/** For a collection whose fields the compiler does not know. */
export interface UntypedAggregate {
  readonly groups: readonly ({ readonly key: Readonly<Record<string, unknown>>; readonly count: number } & Readonly<
    Record<string, Numbers<number | string>>
  >)[];
}

export interface AggregateOptions<Source extends Sources[string]> extends Matching<Source> {
  /** Documents with the same values in these fields are one group. Without any, all documents are. */
  readonly groupBy?: readonly (keyof GroupKey<Source['fields']>)[] | null | undefined;
  /** Groups the dates and times of `groupBy` by this span of the calendar. */
  readonly period?: 'DAY' | 'WEEK' | 'MONTH' | 'YEAR' | null | undefined;
  /** An IANA name, such as `Europe/Berlin`. The default is UTC. */
  readonly timeZone?: string | null | undefined;
  /** At most this many groups. */
  readonly first?: number | null | undefined;
}

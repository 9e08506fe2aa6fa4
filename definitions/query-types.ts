/** The types of the filters and orders that a custom resolver passes to `find`. */
import type { Converted, SentFilter, Sources } from './document-types.ts';
import type { IdName } from './names.ts';
import type { FieldCondition } from './rule-language.ts';

/** The comparisons, with further values as their operands. */
type Taking<Tests, Value> = {
  readonly [Kind in keyof Tests]: Kind extends 'exists' | 'is'
    ? Tests[Kind]
    : Kind extends 'in'
      ? Tests[Kind] | readonly (Value | ([Value] extends [never] ? never : string))[]
      : Tests[Kind] | Value;
};

/** Filters of texts may ignore case. */
type Mode<Field> = Field extends { readonly kind: 'string' } ? { readonly mode?: 'DEFAULT' | 'INSENSITIVE' } : unknown;

type ItemOf<Field> = Field extends { readonly kind: 'list' | 'setOf'; readonly of: infer Item } ? Item : Field;

/** Attachments and JSON have no filter in GraphQL, but `find` can test whether they are present. */
type ConditionOn<Field> = Field extends { readonly kind: 'map'; readonly fields: infer Inner }
  ? Conditions<Inner>
  : Field extends { readonly kind: 'attachment' | 'json' }
    ? { readonly exists?: boolean }
    : [FieldCondition<Field>] extends [never]
      ? never
      : Taking<FieldCondition<Field>, Converted<ItemOf<Field>>> & Mode<ItemOf<Field>>;

/** An undefined condition is an absent one. */
type Conditions<Fields> = {
  readonly [Name in keyof Fields as [ConditionOn<Fields[Name]>] extends [never]
    ? never
    : Name | IdName<Name, Fields[Name]>]?: ConditionOn<Fields[Name]> | undefined;
};

interface IdConditions {
  readonly eq?: string;
  readonly ne?: string;
  readonly in?: readonly string[];
  /** With the last `_id` of a page, finds the next page. Unlike `offset`, this skips no document after a removal. */
  readonly gt?: string;
}

/** A filter, as `where` takes it in GraphQL. */
export type Where<Fields> = Conditions<Fields> & {
  readonly _id?: IdConditions | undefined;
  /** The same as `_id`. */
  readonly id?: IdConditions | undefined;
  readonly and?: readonly (Where<Fields> | undefined)[] | undefined;
  readonly or?: readonly (Where<Fields> | undefined)[] | undefined;
  readonly not?: Where<Fields> | undefined;
};

type Direction = 'ASC' | 'DESC';

type FieldOrder<Fields> = {
  readonly [Name in keyof Fields as Name | IdName<Name, Fields[Name]>]?: Fields[Name] extends {
    readonly kind: 'map';
    readonly fields: infer Inner;
  }
    ? FieldOrder<Inner>
    : Direction;
};

export type Order<Fields> = FieldOrder<Fields> & { readonly _id?: Direction; readonly id?: Direction };

export interface Matching<Source extends Sources[string]> {
  readonly where?: Where<Source['fields']> | SentFilter<Source['type']> | null | undefined;
  /** Words to find, if the collection has `search`. Without `orderBy`, the most relevant documents come first. */
  readonly search?: string | null | undefined;
}

export interface Query<Source extends Sources[string]> extends Matching<Source> {
  /** Each member names one field. */
  readonly orderBy?: readonly Order<Source['fields']>[] | undefined;
  /** At most 10,000. Without it, `find` fails if more than that match. */
  readonly first?: number | null | undefined;
}

export interface Offset {
  /** Leaves out this many documents at the beginning. */
  readonly offset?: number | null | undefined;
}

/** The types of the filters and orders that a custom resolver passes to `find`. */
import type { SentFilter, Sources } from './document-types.ts';
import type { FieldConditions } from './rule-language.ts';

type Text = { readonly kind: 'string' };

/** Filters of texts may ignore case. */
type Modes<Fields> = {
  readonly [Name in keyof Fields as Fields[Name] extends
    | Text
    | { readonly kind: 'list' | 'setOf'; readonly of: Text }
    | { readonly kind: 'map' }
    ? Name
    : never]?: Fields[Name] extends { readonly fields: infer Inner }
    ? Modes<Inner>
    : { readonly mode?: 'DEFAULT' | 'INSENSITIVE' };
};

/** Attachments and JSON have no filter in GraphQL, but `find` can test whether they are present. */
type Presences<Fields> = {
  readonly [Name in keyof Fields as Fields[Name] extends { readonly kind: 'attachment' | 'json' | 'map' }
    ? Name
    : never]?: Fields[Name] extends { readonly fields: infer Inner } ? Presences<Inner> : { readonly exists?: boolean };
};

interface IdConditions {
  readonly eq?: string;
  readonly ne?: string;
  readonly in?: readonly string[];
  /** With the last `_id` of a page, finds the next page. Unlike `offset`, this skips no document after a removal. */
  readonly gt?: string;
}

/** A filter, as `where` takes it in GraphQL. */
export type Where<Fields> = FieldConditions<Fields> &
  Modes<Fields> &
  Presences<Fields> & {
    readonly _id?: IdConditions;
    readonly and?: readonly Where<Fields>[];
    readonly or?: readonly Where<Fields>[];
    readonly not?: Where<Fields>;
  };

export type Order<Fields> = {
  readonly [Name in keyof Fields | '_id']?: Name extends keyof Fields
    ? Fields[Name] extends { readonly kind: 'map'; readonly fields: infer Inner }
      ? Order<Inner>
      : 'ASC' | 'DESC'
    : 'ASC' | 'DESC';
};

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

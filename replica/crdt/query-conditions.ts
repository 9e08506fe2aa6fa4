/**
 * C60. A condition on a query: the transaction counts only if the query's matches, at the transaction's position, are
 * as its writer saw them. That also covers documents which did not exist, and so could not be named.
 *
 * The condition lists no matches, as a count may have millions. It has their summary: a sum with one term for each
 * match. So a replica can get the present summary from an earlier one and the documents that changed since.
 */
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import type { ImpliedField } from './implied.ts';
import type { Position } from './version.ts';

/** A filter that means the same at every replica, whatever its definitions and its locale data. @see Filter */
export type LoggedFilter =
  | { readonly kind: 'and' | 'or'; readonly filters: readonly LoggedFilter[] }
  | { readonly kind: 'not'; readonly filter: LoggedFilter }
  | { readonly kind: 'certain'; readonly filter: LoggedFilter }
  | {
      readonly kind: 'eq' | 'ne' | 'gt' | 'gte' | 'lt' | 'lte' | 'contains';
      readonly path: Path;
      readonly value: Value;
    }
  | { readonly kind: 'in'; readonly path: Path; readonly values: readonly Value[] }
  | { readonly kind: 'startsWith'; readonly path: Path; readonly value: string }
  | { readonly kind: 'exists'; readonly path: Path; readonly value: boolean };

/**
 * What a match adds to the summary: 1, or a hash of its id with some top-level fields, or with all of them. With
 * `unseen`, it adds 1 only if the transaction had not seen its last write.
 */
export type Measure =
  | { readonly kind: 'count' }
  | { readonly kind: 'fields'; readonly keys: readonly string[] }
  | { readonly kind: 'documents' }
  | { readonly kind: 'unseen' };

export interface SummarizedQuery {
  readonly collection: string;
  readonly filter: LoggedFilter;
  /** D14. The writer's implied values in the fields that the filter tests. */
  readonly implied: readonly ImpliedField[];
  readonly measure: Measure;
  /** The beginning of the chain hash at `position`. It also salts the hashes, so nobody can prepare a collision. */
  readonly mark: string;
}

export interface QueryCondition extends SummarizedQuery {
  /** The last position of the log that the writer had applied. */
  readonly position: Position;
  /** The summary at `position`. 0 if the filter is a list of ids, as each replica then looks their documents up. */
  readonly logged: number;
  /** The summary that the writer saw, which includes its own writes on their way into the log. */
  readonly expected: number;
  /** Whether an earlier run of the transaction was void. If this one is too, the other replicas give it a turn. */
  readonly isRepeated: boolean;
}

export const isQueryCondition = (condition: object): condition is QueryCondition => 'expected' in condition;

/** Summaries are sums modulo this number, so that doubles add them exactly. */
export const summaryModulus = 2 ** 48;

export const summaryMarkDigits = 16;

/** How deep a logged filter may be. A request's filter has at most half as many levels. */
export const loggedFilterDepth = 64;

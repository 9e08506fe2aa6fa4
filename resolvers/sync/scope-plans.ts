/**
 * The plan of a scope is all that follows from its collection, filter and order. It contains no user's rights, so all
 * syncs with equal scopes share one plan, for as long as one of them holds it.
 */
import type { ReadFrom } from '../../access/rule-filter.ts';
import { both } from '../../access/sight.ts';
import { textOf } from '../../access/text.ts';
import { memoized } from '../../common/memoized.ts';
import { WeakValues } from '../../common/weak-values.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { Context } from '../context.ts';
import { type Sight, type TypedInput, typedOrder } from '../typed/filters.ts';
import { anyOf, checkedWhere } from './each-input.ts';
import { type ScopeQueries, scopeQueriesOf } from './scope-sight.ts';
import type { Window } from './window-edits.ts';
import { WindowSet } from './window-set.ts';

/** What only the schema knows. */
export interface ScopeSchema {
  /** The same object for all requests to one schema. */
  readonly identity: object;
  /** @throws {BadUserInputError} */
  typedWhere(definition: CollectionDefinition, where: unknown): TypedInput | undefined;
  /** @throws {BadUserInputError} */
  typedOrderBy(definition: CollectionDefinition, orderBy: unknown): readonly TypedInput[] | undefined;
}

/** The members of a scope that decide its rows, as the device has sent them. */
export interface ScopeQuery {
  readonly where?: unknown;
  readonly orderBy?: unknown;
  readonly first?: number | null | undefined;
}

export interface ScopePlan {
  readonly definition: CollectionDefinition;
  /** The filter without `$each`. */
  readonly where: TypedInput | undefined;
  readonly orderBy: readonly TypedInput[] | undefined;
  /** Holds for the matches of all values of `$each`. */
  readonly among: Filter | undefined;
  /** The order and size of the window, or of each window. */
  readonly shape: Window | undefined;
  /** The shape, without `$each`. */
  readonly window: Window | undefined;
  /** Set with both `$each` and `first`. */
  readonly windows: WindowSet | undefined;
  readonly queries: ScopeQueries;
  /**
   * The filter whose edits an unordered copy delivers. Undefined for a single window, and if the filter depends on
   * other documents.
   */
  readonly copied: ReadFrom | undefined;
}

const plansIn = memoized((_schema: object) => new WeakValues<ScopePlan>());

/** @throws {BadUserInputError} */
export function* scopePlanOf(
  definition: CollectionDefinition,
  query: ScopeQuery,
  { definitions, reader }: Pick<Context, 'definitions' | 'reader'>,
  schema: ScopeSchema,
): Steps<ScopePlan> {
  const plans = plansIn(schema.identity);
  const name = textOf([definition.name, query.where, query.orderBy, query.first]);
  const known = plans.get(name);
  if (known !== undefined) return known;
  // A value of `$each` that looks like a global id means what this user finds under it now.
  let isPersonal = false;
  const matching: Sight['reader']['matching'] = (collection, filter) => {
    isPersonal = true;
    return reader.matching(collection, filter);
  };
  const plan = yield* newPlan(definition, query, { definitions, reader: { matching } }, schema);
  return isPersonal ? plan : plans.intern(name, plan);
}

function* newPlan(
  definition: CollectionDefinition,
  query: ScopeQuery,
  sight: Sight & Pick<Context, 'definitions'>,
  schema: ScopeSchema,
): Steps<ScopePlan> {
  const { definitions } = sight;
  const typed = (json: unknown) => schema.typedWhere(definition, json);
  const { rest: where, conditions } = yield* checkedWhere(definition, query.where, typed, sight);
  const among = conditions && anyOf(conditions);
  const orderBy = schema.typedOrderBy(definition, query.orderBy);
  const shape = query.first ? { order: typedOrder(definition, orderBy), first: query.first } : undefined;
  const queries = scopeQueriesOf(definitions, definition, where);
  const rest = queries.length === 1 ? queries[0] : undefined;
  const windows = shape && conditions && new WindowSet({ definitions, definition, where, rest, shape }, conditions);
  const window = windows ? undefined : shape;
  const copied = rest && !window ? { collection: definition.name, filter: both(among, rest.filter) } : undefined;
  return { definition, where, orderBy, among, shape, window, windows, queries, copied };
}

/** Resolvers of `aggregate`: groups of documents, as a query and live. */

import { JoinedLiveQuery } from '../access/live/joined-live.ts';
import { BadUserInputError } from '../common/errors.ts';
import { liveLimits } from '../common/limits/live-queries.ts';
import { queryLimits } from '../common/limits/queries.ts';
import type { MaybePromise } from '../replica/environment/turns.ts';
import type { Group, GroupingDefinition } from '../replica/query/aggregates/grouping.ts';
import { formAt, storedPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { type GroupsChange, groupsIn, type LiveAggregateDefinition } from '../replica/query/live/live-aggregate.ts';
import type { LiveEvent } from '../replica/replica.ts';
import { type Json, jsonFromValue } from '../replica/values/json.ts';
import { checkPageSize, type Resuming } from './arguments.ts';
import type { Context } from './context.ts';
import { checkComparedPath, checkFilter, type FilterInput, type Scope, scopeOf } from './filters.ts';
import {
  type AggregateQuery,
  type AggregateShape,
  checkGroupPaths,
  checkPeriods,
  grouped,
  type PeriodArguments,
} from './groups.ts';
import { prepare, waitForAfter } from './live.ts';
import { OpenLiveSource } from './live-source.ts';
import { openCollection } from './open-collections.ts';
import { checkSearch, type SearchArgument } from './search.ts';
import { Source, type SourceListener } from './streams.ts';
import { WatchedGroups } from './watched-groups.ts';

/** Exactly one member is set, as the schema declares it @oneOf. */
export type ComputationInput = Readonly<Partial<Record<GroupingDefinition['compute'][number]['kind'], string | null>>>;

export interface AggregateArguments extends SearchArgument, PeriodArguments {
  readonly collection: string;
  readonly where?: FilterInput | null | undefined;
  readonly groupBy?: readonly string[] | null | undefined;
  readonly compute?: readonly ComputationInput[] | null | undefined;
  readonly first?: number | null | undefined;
}

export const aggregate = (_: unknown, args: AggregateArguments, context: Context): MaybePromise<AggregateShape> =>
  context.turns.run(grouped(context.reader, checkQuery(args, context)));

function checkQuery(args: AggregateArguments, context: Context): AggregateQuery {
  const collection = openCollection(context, args.collection);
  const scope = scopeOf(collection, context);
  const filter = checkFilter(args.where, 'where', scope);
  context.warnings?.query({ collection, filter });
  const query = {
    collection,
    filter,
    definition: checkGrouping(args, scope),
    first: checkPageSize(args.first, 'first'),
  };
  return checkSearch(collection, args, context)(query);
}

/** One event of a live aggregate, or several merged ones. */
export interface LiveAggregateShape extends LiveEvent<GroupsChange> {
  readonly merged: number;
  readonly query: AggregateQuery;
}

export const live = (
  _: unknown,
  args: Resuming<AggregateArguments>,
  context: Context,
): Promise<Source<LiveAggregateShape>> => openLiveAggregate(context, checkQuery(args, context), args.after);

/**
 * @param readsOthers whether the events show other documents, such as those in the keys of groups
 * @throws {BadUserInputError} if `after` is not a token, or there are too many groups @throws {ReplicaBehindError}
 * @throws {PayloadTooLargeError} it would take too much memory, or too many documents match a filter that follows
 * references
 */
export async function openLiveAggregate(
  context: Pick<Context, 'replica' | 'turns' | 'heap'>,
  query: AggregateQuery,
  after: string | null | undefined,
  readsOthers = false,
): Promise<Source<LiveAggregateShape>> {
  const { replica } = context;
  await waitForAfter(replica, after);
  const { readFilter, sources = [] } = query;
  const definitionBy = (filter: Filter | undefined): LiveAggregateDefinition => ({
    collection: query.collection,
    filter,
    grouping: query.definition,
    most: readFilter && liveLimits.liveDocuments,
  });
  const definition = definitionBy(query.filter);
  const prepared = await prepare(context, replica.prepareLiveAggregate(definition), sources);
  const shape = (event: LiveEvent<GroupsChange>, merged: number): LiveAggregateShape => ({ ...event, merged, query });
  const open = (next: (event: LiveEvent<GroupsChange>) => void, ended: (error: Error) => void) => {
    if (readFilter === undefined) return replica.liveAggregate(definition, next, ended);
    return new JoinedLiveQuery({
      read: (find) => definitionBy(readFilter(find)),
      open: (joined, changed) => replica.liveAggregate(joined, changed, ended),
      watch: (watched, changed) => replica.live(watched, changed, ended),
      next,
      ended,
    });
  };
  const openSource = (listener: SourceListener<LiveAggregateShape>) => {
    if (readsOthers) return new WatchedGroups({ replica, open, shape }, listener);
    const { next, ended } = listener;
    const live = open((event) => next(shape(event, 1)), ended);
    return new OpenLiveSource(shape, live);
  };
  return new Source(after, openSource, prepared);
}

export const shownGroups = ({ change, query }: LiveAggregateShape): readonly Group[] =>
  groupsIn(change.after, query.first);
export const removedKeys = (event: LiveAggregateShape): readonly (readonly Json[])[] =>
  event.change.removed.map(groupKey);

/** @throws {BadUserInputError} */
function checkGrouping(args: AggregateArguments, scope: Scope): GroupingDefinition {
  const { groupBy, compute } = args;
  for (const [argument, list] of Object.entries({ groupBy, compute })) {
    if ((list?.length ?? 0) <= queryLimits.orderFields) continue;
    throw new BadUserInputError(argument, `may have at most ${queryLimits.orderFields} members`);
  }
  const paths = (groupBy ?? []).map((text, index) => checkComparedPath(text, `groupBy.${index}`, scope));
  const fields = paths.map((path) => scope.fieldAt(storedPath(path)));
  return {
    groupBy: checkGroupPaths(paths),
    periods: checkPeriods(args, fields),
    compute: (compute ?? []).map((input, index) => computationOf(input, `compute.${index}`, scope)),
  };
}

function computationOf(input: ComputationInput, argument: string, scope: Scope): GroupingDefinition['compute'][number] {
  for (const kind of ['sum', 'avg', 'min', 'max', 'countValues'] as const) {
    const text = input[kind];
    if (typeof text !== 'string') continue;
    const path = checkComparedPath(text, `${argument}.${kind}`, scope);
    if (formAt(path) === 'decimal') return { kind, path, numbers: 'decimals' };
    return { kind, path, numbers: scope.fieldAt(storedPath(path))?.kind === 'counter' ? 'counts' : 'floats' };
  }
  throw new BadUserInputError(argument, 'needs one of sum, avg, min, max, countValues');
}

export const groupKey = ({ key }: Group): readonly Json[] => key.map(jsonFromValue);
export const groupValues = ({ values }: Group): readonly Json[] => values.map(jsonFromValue);

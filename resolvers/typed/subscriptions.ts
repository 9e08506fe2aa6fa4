/** Resolvers of a defined collection's subscriptions. */

import type { GraphQLResolveInfo } from 'graphql';
import { type Find, type JoinedDefinition, JoinedLiveQuery } from '../../access/live/joined-live.ts';
import { both } from '../../access/sight.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import type { LiveEvent } from '../../replica/replica.ts';
import { type LiveAggregateShape, openLiveAggregate } from '../aggregates.ts';
import { checkPageSize, type Resuming } from '../arguments.ts';
import { onlyComplete } from '../complete.ts';
import type { Context } from '../context.ts';
import { checkName, liveQueryOf } from '../document-names.ts';
import { asksForTotal, openLiveDocument, openLiveList } from '../live.ts';
import type { OpenLive } from '../live-selection.ts';
import { checkSearch } from '../search.ts';
import { selectsOthers } from '../selection.ts';
import type { LiveResult, Source } from '../streams.ts';
import { type TypedAggregateArguments, typedAggregates } from './aggregates.ts';
import type { TypedLiveArguments } from './documents.ts';
import { sightOf, typedOrder } from './filters.ts';
import { followedFilter } from './followed-filter.ts';

export function typedSubscriptions(definition: CollectionDefinition) {
  const { name: collection } = definition;
  const { queryOf } = typedAggregates(definition);
  return {
    async live(
      _: unknown,
      args: TypedLiveArguments,
      context: Context,
      info: GraphQLResolveInfo,
    ): Promise<Source<LiveResult>> {
      const query = await context.turns.run(liveBy(definition, args, context, asksForTotal(info)));
      return openLiveList(query, context, args.after, info);
    },

    liveOne(
      _: unknown,
      args: Resuming<{ readonly id: string }>,
      context: Context,
      info: GraphQLResolveInfo,
    ): Promise<Source<LiveResult>> {
      const query = liveQueryOf(checkName(context, collection, args.id));
      return openLiveDocument(context, { ...query, filter: onlyComplete(definition, query.filter) }, args.after, info);
    },

    async liveAggregate(
      _: unknown,
      args: Resuming<TypedAggregateArguments>,
      context: Context,
      info: GraphQLResolveInfo,
    ): Promise<Source<LiveAggregateShape>> {
      const addSearch = checkSearch(definition.name, args, context);
      const { readFilter, ...followed } = await context.turns.run(
        followedFilter(definition, args.where, sightOf(context)),
      );
      const query = queryOf(args, info, ['groups', 'changed', 'removed'], followed.filter);
      return openLiveAggregate(
        context,
        {
          ...query,
          ...addSearch(followed),
          readFilter: readFilter && ((find) => addSearch({ filter: readFilter(find) }).filter),
        },
        args.after,
        selectsOthers(info),
      );
    },
  };
}

/**
 * @param isCounted whether the events have the number of all matches
 * @param among a further condition
 * @returns the live query as of now, and a function that opens it as of then
 */
export function* liveBy(
  definition: CollectionDefinition,
  args: TypedLiveArguments,
  context: Pick<Context, 'definitions' | 'replica' | 'reader'>,
  isCounted: boolean,
  among?: Filter,
): Steps<JoinedDefinition<LiveQueryDefinition> & { readonly open: OpenLive }> {
  const rest = {
    collection: definition.name,
    order: typedOrder(definition, args.orderBy, sightOf(context)),
    first: checkPageSize(args.first, 'first'),
    isCounted,
  };
  const { replica } = context;
  const addSearch = checkSearch(definition.name, args, context);
  const { readFilter, filter, sources } = yield* followedFilter(definition, args.where, sightOf(context));
  const most = readFilter && liveLimits.liveDocuments;
  const present = { definition: addSearch({ ...rest, filter: both(among, filter), most }), sources };
  const open: OpenLive = (next, ended) => {
    if (readFilter === undefined) return replica.live(present.definition, next, ended);
    const openNow = (query: LiveQueryDefinition, changed: (event: LiveEvent) => void) =>
      replica.live(query, changed, ended);
    const read = (find: Find) => addSearch({ ...rest, filter: both(among, readFilter(find)), most });
    return new JoinedLiveQuery({ read, open: openNow, watch: openNow, next, ended });
  };
  return { ...present, open };
}

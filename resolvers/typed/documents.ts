/** Resolvers of a defined collection's typed fields: reads and live queries. */

import type { GraphQLResolveInfo } from 'graphql';
import { type Find, type JoinedDefinition, JoinedLiveQuery } from '../../access/live/joined-live.ts';
import { limits } from '../../common/limits.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { refersTo } from '../../definitions/reference-paths.ts';
import type { MaybePromise, Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import type { LiveEvent } from '../../replica/replica.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { checkPage, checkPageSize, type PageArguments, type Resuming } from '../arguments.ts';
import type { Context } from '../context.ts';
import { checkName, liveQueryOf, namedId } from '../document-names.ts';
import { type Connection, countedPage } from '../documents.ts';
import { allOf } from '../filters.ts';
import { encodeGlobalId } from '../global-ids.ts';
import { asksForTotal, openLiveDocument, openLiveList } from '../live.ts';
import type { OpenLive } from '../live-selection.ts';
import type { TypedDocument } from '../nodes.ts';
import { checkSearch, type SearchArgument } from '../search.ts';
import type { LiveResult, Source } from '../streams.ts';
import { type TypedInput, typedFilter, typedOrder } from './filters.ts';
import { followedFilter } from './followed-filter.ts';

export const globalId = ({ document: { collection, id } }: TypedDocument): string =>
  encodeGlobalId({ view: 'typed', collection, id });

export interface TypedQueryArguments extends SearchArgument {
  readonly where?: TypedInput | null | undefined;
  readonly orderBy?: readonly TypedInput[] | null | undefined;
}

export interface TypedLiveArguments extends TypedQueryArguments {
  readonly first?: number | null | undefined;
  readonly after?: string | null | undefined;
}

/** The resolvers of a collection's root fields for queries and subscriptions. */
export function typedReads(definition: CollectionDefinition) {
  const { name: collection } = definition;
  function* query(args: TypedQueryArguments, context: Context) {
    const addSearch = checkSearch(collection, args, context);
    const filter = yield* typedFilter(definition, args.where, context);
    return addSearch({ collection, filter, order: typedOrder(definition, args.orderBy) });
  }
  /** @param condition holds for the documents besides `where` */
  function* pageBy(
    condition: Filter | undefined,
    args: TypedQueryArguments & PageArguments,
    context: Context,
    info: GraphQLResolveInfo,
  ): Steps<Connection> {
    const { filter, order } = yield* query(args, context);
    const both = allOf([condition, filter].filter((part) => part !== undefined));
    return yield* countedPage(context, { collection, filter: both, order, ...checkPage(args) }, info);
  }
  return {
    query,

    one(_: unknown, { id }: { readonly id: string }, context: Context): TypedDocument | undefined {
      const { reader } = context;
      const document = reader.get(collection, namedId(reader, checkName(context, collection, id)));
      return document && { definition, document };
    },

    page(
      _: unknown,
      args: TypedQueryArguments & PageArguments,
      context: Context,
      info: GraphQLResolveInfo,
    ): MaybePromise<Connection> {
      return context.turns.run(pageBy(undefined, args, context, info));
    },

    /** The documents that refer to one by the keypath. */
    pageOf(
      path: Path,
      id: string,
      args: TypedQueryArguments & PageArguments,
      context: Context,
      info: GraphQLResolveInfo,
    ): MaybePromise<Connection> {
      return context.turns.run(pageBy(refersTo(path, id), args, context, info));
    },

    async live(
      _: unknown,
      args: TypedLiveArguments,
      context: Context,
      info: GraphQLResolveInfo,
    ): Promise<Source<LiveResult>> {
      const query = await context.turns.run(liveBy(definition, args, context, asksForTotal(info)));
      return openLiveList(query.open, context, query, args.after, info);
    },

    liveOne(
      _: unknown,
      args: Resuming<{ readonly id: string }>,
      context: Context,
      info: GraphQLResolveInfo,
    ): Promise<Source<LiveResult>> {
      return openLiveDocument(context, liveQueryOf(checkName(context, collection, args.id)), args.after, info);
    },
  };
}

/**
 * @param isCounted whether the events have the number of all matches
 * @returns the live query as of now, and a function that opens it as of then
 */
export function* liveBy(
  definition: CollectionDefinition,
  args: TypedLiveArguments,
  context: Pick<Context, 'definitions' | 'replica' | 'reader'>,
  isCounted: boolean,
): Steps<JoinedDefinition<LiveQueryDefinition> & { readonly open: OpenLive }> {
  const rest = {
    collection: definition.name,
    order: typedOrder(definition, args.orderBy),
    first: checkPageSize(args.first, 'first'),
    isCounted,
  };
  const { replica } = context;
  const addSearch = checkSearch(definition.name, args, context);
  const { readFilter, filter, sources } = yield* followedFilter(definition, args.where, context);
  const most = readFilter && limits.liveDocuments;
  const present = { definition: addSearch({ ...rest, filter, most }), sources };
  const open: OpenLive = (next, ended) => {
    if (readFilter === undefined) return replica.live(present.definition, next, ended);
    const openNow = (query: LiveQueryDefinition, changed: (event: LiveEvent) => void) =>
      replica.live(query, changed, ended);
    const read = (find: Find) => addSearch({ ...rest, filter: readFilter(find), most });
    return new JoinedLiveQuery({ read, open: openNow, watch: openNow, next, ended });
  };
  return { ...present, open };
}

/** Resolvers of live queries: subscriptions to the result of a query, or to one document. */

import type { GraphQLResolveInfo } from 'graphql';
import { authorOf } from '../access/author.ts';
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import { type JoinedDefinition, preparedTogether, watching } from '../access/live/joined-live.ts';
import type { ReadFrom } from '../access/rule-filter.ts';
import { QueryTag } from '../access/token-tags.ts';
import { TokenUnreachableError } from '../common/errors.ts';
import { operationLimits } from '../common/limits/operations.ts';
import { type MaybePromise, type Steps, unless } from '../replica/environment/turns.ts';
import { decodeToken } from '../replica/names/causality-token.ts';
import type { LiveQueryDefinition, ResultChange } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LiveEvent } from '../replica/replica.ts';
import { checkPageSize, type Resuming } from './arguments.ts';
import type { Context } from './context.ts';
import { CopySource, preparedCopy } from './copy-source.ts';
import { checkName, liveQueryOf } from './document-names.ts';
import type { DocumentArguments, DocumentsArguments } from './documents.ts';
import { checkFilter, checkOrder, scopeOf } from './filters.ts';
import { type DocumentView, encodeGlobalId } from './global-ids.ts';
import { LiveSelection, type OpenLive, type Shown } from './live-selection.ts';
import { JoinableSource, OpenLiveSource, resultsOf } from './live-source.ts';
import { openCollection } from './open-collections.ts';
import { checkSearch } from './search.ts';
import { listSelection, selectedFields, selectsEditsOnly, selectsOthers, shownKeys } from './selection.ts';
import { type LiveResult, type OpenSource, Source, type SourceListener } from './streams.ts';

export type LiveInsertionShape = ResultChange['inserted'][number];
export type LiveRemovalShape = ResultChange['removed'][number] & InView;
export type LiveMoveShape = ResultChange['moved'][number] & InView;

/** The view in which a document was seen; with the `_id` it determines the global id. */
interface InView {
  readonly view: DocumentView;
  readonly collection: string;
}

export const removals =
  (view: DocumentView) =>
  ({ change, collection }: LiveResult): readonly LiveRemovalShape[] =>
    change.removed.map((removal) => ({ ...removal, view, collection }));

export const moves =
  (view: DocumentView) =>
  ({ change, collection }: LiveResult): readonly LiveMoveShape[] =>
    change.moved.map((move) => ({ ...move, view, collection }));

/**
 * A resolver rather than a stored field: it runs once per event and only if selected, as all subscribers share the
 * events.
 */
export const idInView = ({ view, collection, id }: InView & { readonly id: string }): string =>
  encodeGlobalId({ view, collection, id });

/** A live query as of now. */
export interface AskedQuery extends JoinedDefinition<LiveQueryDefinition> {
  /** Opens the query as of then. Needed only if its filter was read from other documents. */
  readonly open?: OpenLive;
}

/**
 * Waits until this replica has reached the version of `after`. The first event is then the change from there to now, or
 * the whole result.
 * @param shown undefined if the events read no other documents
 * @throws {BadUserInputError} if `after` is not a token @throws {ReplicaBehindError}
 * @throws {PayloadTooLargeError} the query would keep too many documents in memory
 */
export async function openLiveBy(
  { definition, sources, open }: AskedQuery,
  context: Pick<Context, 'replica' | 'turns' | 'heap'>,
  after: string | null | undefined,
  shown?: Shown,
): Promise<Source<LiveResult>> {
  const { replica, heap } = context;
  const { collection } = definition;
  await waitForAfter(replica, after);
  const prepared = await prepare(context, replica.prepareLive(definition), sources);
  const isJoinable = sources.length === 0 && !replica.rights.isUnlimited && !shown?.isPersonal;
  const openSource = (listener: SourceListener<LiveResult>): OpenSource<LiveResult> => {
    const options = { replica, heap, shown, query: isJoinable || open === undefined ? definition : open };
    if (isJoinable) return new JoinableSource(collection, (told) => LiveSelection.open(options, told), listener);
    const { ended } = listener;
    const shape = resultsOf(collection);
    const next = (event: LiveEvent) => listener.next(shape(event, 1));
    if (shown !== undefined) return new OpenLiveSource(shape, LiveSelection.open(options, { next, ended }));
    return new OpenLiveSource(shape, open?.(next, ended) ?? replica.live(definition, next, ended));
  };
  return new Source(after && new QueryTag(definition).takeFrom(after), openSource, prepared);
}

/**
 * Prepares a live result, and the live queries that watch what its filter was read from.
 * @throws {TooManySubscriptionsError} the heap has filled up meanwhile
 */
export function prepare(
  { replica, turns, heap }: Pick<Context, 'replica' | 'turns' | 'heap'>,
  preparing: Steps<Disposable>,
  sources: readonly ReadFrom[] = [],
): MaybePromise<Disposable> {
  const all = preparedTogether(function* (keep) {
    keep(yield* preparing);
    for (const source of sources) keep(yield* replica.prepareLive(watching(source)));
  });
  return turns.run(unless(() => heap?.refusal, all));
}

/** L64. Subscribes to a list, and to what the client selects beyond its documents. @see openLiveBy */
export function openLiveList(
  query: AskedQuery,
  context: Context,
  after: string | null | undefined,
  info: GraphQLResolveInfo,
): Promise<Source<LiveResult>> {
  const { definition } = query;
  const { order, first, most } = definition;
  const isUnordered = order.length === 0 && first === undefined && most === undefined;
  if (isUnordered && !context.turns.profile?.isExplained && selectsEditsOnly(info))
    return openCopy(context, definition, after);
  if (!selectsOthers(info)) return openLiveBy(query, context, after);
  const shown = { mayShow: shownKeys(info, context.definitions), list: listSelection(info), order };
  return openLiveBy(query, context, after, shown);
}

async function openCopy(context: Context, query: ReadFrom, given: string | null | undefined) {
  const { replica } = context;
  await waitForAfter(replica, given);
  const after = new QueryTag(query).takeFrom(given ?? undefined);
  const prepared = await prepare(context, preparedCopy(replica, query, after));
  return new Source<LiveResult>(after, (listener) => new CopySource(replica, query, listener), prepared);
}

/** Subscribes to one document, and to what the client selects beyond it. @see openLiveBy */
export function openLiveDocument(
  context: Context,
  definition: LiveQueryDefinition,
  after: string | null | undefined,
  info: GraphQLResolveInfo,
): Promise<Source<LiveResult>> {
  const shown = selectsOthers(info) ? { mayShow: shownKeys(info, context.definitions) } : undefined;
  return openLiveBy({ definition, sources: [] }, context, after, shown);
}

/**
 * Waits until this replica has reached the version of a token. Does not wait for a token of another history.
 * @returns false for such a token
 * @throws {BadUserInputError} if `after` is not a token @throws {ReplicaBehindError}
 */
export async function waitForAfter(replica: GuardedReplica, after: string | null | undefined): Promise<boolean> {
  if (after === null || after === undefined) return true;
  decodeToken(after, 'after');
  try {
    await replica.waitFor(after, operationLimits.tokenWaitMilliseconds);
    return true;
  } catch (error) {
    if (!(error instanceof TokenUnreachableError)) throw error;
    return false;
  }
}

/** Whether the client asks how many documents match. */
export const asksForTotal = (info: GraphQLResolveInfo): boolean => selectedFields(info, []).has('totalCount');

export function documents(
  _: unknown,
  args: Omit<DocumentsArguments, 'last' | 'before'>,
  context: Context,
  info: GraphQLResolveInfo,
): Promise<Source<LiveResult>> {
  const collection = openCollection(context, args.collection);
  const scope = scopeOf(collection, context);
  const query = {
    collection,
    filter: checkFilter(args.where, 'where', scope),
    order: checkOrder(args.orderBy, scope),
    first: checkPageSize(args.first, 'first'),
    isCounted: asksForTotal(info),
  };
  context.warnings?.query(query);
  const definition = checkSearch(collection, args, context)(query);
  return openLiveList({ definition, sources: [] }, context, args.after, info);
}

export function document(
  _: unknown,
  args: Resuming<DocumentArguments>,
  context: Context,
  info: GraphQLResolveInfo,
): Promise<Source<LiveResult>> {
  const definition = liveQueryOf(checkName(context, openCollection(context, args.collection), args.id));
  context.warnings?.query(definition);
  return openLiveDocument(context, definition, args.after, info);
}

/** The names of the reader's own writes that an event is the first to show. */
export const writes = ({ writes: range }: LiveResult, _: unknown, { replica, principal }: Context): readonly string[] =>
  replica.writesBy(authorOf(principal), range);

/** How many documents match, past `first`, too. */
export const totalCount = ({ change }: LiveResult): number => change.after.total;

/** The document that a live document shows after an event. */
export const shownDocument = ({ change }: LiveResult): StoredDocument | undefined => change.after.at(0);

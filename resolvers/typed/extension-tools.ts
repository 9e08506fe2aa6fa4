/**
 * The tools that custom resolvers read and write with. Resolvers are not compiled with the server, so only their types
 * in definitions/tool-types.ts hold them to these signatures.
 */

import { handled } from '../../common/handled.ts';
import { atOnce, done, type Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../context.ts';
import { type EraseOptions, eraseDocument } from '../erasure.ts';
import { openLiveBy } from '../live.ts';
import type { SharedContext } from '../shared-context.ts';
import type { LiveResult, Source } from '../streams.ts';
import { endSessionsOf } from '../viewer.ts';
import { aggregateDocuments } from './aggregate-tool.ts';
import type { TypedAggregateArguments } from './aggregates.ts';
import { definitionOf } from './collection-named.ts';
import type { TypedLiveArguments, TypedQueryArguments } from './documents.ts';
import { fileUrl } from './file-url.ts';
import type { CallingContext } from './resolver-call.ts';
import type { ResolverDocument } from './resolver-documents.ts';
import { countDocuments, findDocuments, getDocument, type ResolverQuery, readingIn, shown } from './resolver-writer.ts';
import { liveBy } from './subscriptions.ts';
import { checkOptions } from './tool-options.ts';

/** An event of a live query, as a custom resolver sees it. */
interface ResolverEvent {
  readonly initial: boolean;
  readonly documents: readonly ResolverDocument[];
  readonly token: string;
}

/** A read that fails at once rejects, too. */
const inTurns = async <Result>(context: Context, read: Steps<Result>): Promise<Result> => context.turns.run(read);

/** In a mutation, what the resolver reads must still be true at the commit. */
function reading<Result>(context: CallingContext, read: (context: SharedContext) => Steps<Result>): Steps<Result> {
  const call = context.resolverCall;
  return call?.isRunning ? call.read(context, (within) => read(readingIn(within))) : read(context);
}

function writing<Result>(context: CallingContext, write: (context: Context) => Result): Result {
  return context.resolverCall ? context.resolverCall.write(context, write) : write(context);
}

function reader(context: Context) {
  const finding = (collection: string, query?: ResolverQuery) =>
    context.turns.run(reading(context, (within) => findDocuments(within, collection, query)));
  const running = <Result>(read: (context: SharedContext) => Steps<Result>) =>
    handled(inTurns(context, reading(context, read)));
  return {
    get: (collection: string, id?: string | null) =>
      id == null ? undefined : atOnce(reading(context, (within) => done(getDocument(within, collection, id)))),
    find: (collection: string, query?: ResolverQuery) =>
      handled(context.memory.amongFinds(() => finding(collection, query))),
    count: (collection: string, query?: TypedQueryArguments) =>
      running((within) => countDocuments(within, collection, query)),
    aggregate: (collection: string, options?: TypedAggregateArguments) =>
      running((within) => aggregateDocuments(within, collection, options)),
  };
}

async function openLive(
  context: Context,
  collection: string,
  query: TypedLiveArguments = {},
): Promise<Source<LiveResult>> {
  checkOptions('live', query);
  const reading = liveBy(definitionOf(context, collection), query, context, false);
  const { definition, sources, open } = await context.turns.run(reading);
  return openLiveBy({ definition, sources, open }, context, query.after, { isPersonal: true });
}

const live = (context: Context, collection: string, query?: TypedLiveArguments): Promise<Source<LiveResult>> =>
  handled(openLive(context, collection, query));

export const resolverEvent = ({ initial, change, token }: LiveResult, context: Context): ResolverEvent => ({
  initial,
  token,
  documents: Array.from(change.after, (document) => shown(document, context)),
});

function erase(context: Context, collection: string, id: string, options?: EraseOptions): boolean {
  if (context.transaction === undefined) throw new Error('custom resolvers can erase in mutations only');
  return writing(context, (within) => eraseDocument(within, definitionOf(within, collection).name, id, options));
}

function endSessions(context: Context, subject: string): void {
  if (context.transaction === undefined) throw new Error('custom resolvers can end sessions in mutations only');
  writing(context, (within) => endSessionsOf(within.asAdmin(), subject));
}

export const extensionTools = { reader, live, erase, endSessions, fileUrl };

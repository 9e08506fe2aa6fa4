/**
 * The tools that custom resolvers read and write with. Resolvers are not compiled with the server, so only their types
 * in definitions/tool-types.ts hold them to these signatures.
 */

import type { GuardedWriter } from '../../access/guarded-writer.ts';
import { handled } from '../../common/handled.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Context } from '../context.ts';
import { type NewId, seeded } from '../device-operation.ts';
import { type EraseOptions, eraseDocument } from '../erasure.ts';
import { openLiveBy } from '../live.ts';
import { RequestMemory } from '../request-memory.ts';
import type { LiveResult, Source } from '../streams.ts';
import { endSessionsOf } from '../viewer.ts';
import { aggregateDocuments } from './aggregate-tool.ts';
import type { TypedAggregateArguments } from './aggregates.ts';
import { definitionOf } from './collection-named.ts';
import { events } from './document-events.ts';
import type { TypedLiveArguments, TypedQueryArguments } from './documents.ts';
import { fileUrl } from './file-url.ts';
import { ResolverDocument } from './resolver-documents.ts';
import { countDocuments, findDocuments, getDocument, type ResolverQuery, shown, writerIn } from './resolver-writer.ts';
import { shared } from './shared-resolver.ts';
import { liveBy } from './subscriptions.ts';
import { writeLogger } from './write-log.ts';

/** An event of a live query, as a custom resolver sees it. */
interface ResolverEvent {
  readonly initial: boolean;
  readonly documents: readonly ResolverDocument[];
  readonly token: string;
}

/** A read that fails at once rejects, too. */
const inTurns = async <Result>(context: Context, read: Steps<Result>): Promise<Result> => context.turns.run(read);

const reader = (context: Context) => ({
  get: (collection: string, id: string) => getDocument(context, collection, id),
  find: (collection: string, query?: ResolverQuery) =>
    handled(context.memory.amongFinds(() => context.turns.run(findDocuments(context, collection, query)))),
  count: (collection: string, query?: TypedQueryArguments) =>
    handled(inTurns(context, countDocuments(context, collection, query))),
  aggregate: (collection: string, options?: TypedAggregateArguments) =>
    handled(inTurns(context, aggregateDocuments(context, collection, options))),
});

/** Each run of a transaction reads what it has written so far, and counts the memory of its own writes. */
export const writerOf = (context: Context, writer: GuardedWriter, newId: NewId) =>
  writerIn({ ...context, reader: writer, memory: new RequestMemory() }, writer, newId);

function transaction(
  context: Context,
  run: (writer: ReturnType<typeof writerOf>) => ResolverDocument | readonly ResolverDocument[],
): ResolverDocument | readonly ResolverDocument[] {
  if (context.transaction === undefined) throw new Error('custom resolvers can write in mutations only');
  const stored = (own: ResolverDocument): StoredDocument => ResolverDocument.typed(own).document;
  const logged = writeLogger(context);
  const write = (writer: GuardedWriter, newId: NewId): StoredDocument | readonly StoredDocument[] => {
    const written = run(logged(writerOf(context, writer, newId)));
    if (written instanceof ResolverDocument) return stored(written);
    if (Array.isArray(written)) return written.map(stored);
    throw new Error('the function of a transaction must return a document or a list of documents, and no promise');
  };
  const result = context.transaction.request(
    seeded(context.device, (writer, newId) => writer.atomically(() => write(writer, newId))),
  );
  return 'state' in result ? shown(result, context) : result.map((document) => shown(document, context));
}

async function openLive(
  context: Context,
  collection: string,
  query: TypedLiveArguments = {},
): Promise<Source<LiveResult>> {
  const reading = liveBy(definitionOf(context, collection), query, context, false);
  const { definition, sources, open } = await context.turns.run(reading);
  context.warnings?.query(definition);
  return openLiveBy({ definition, sources, open }, context, query.after, { isPersonal: true });
}

const live = (context: Context, collection: string, query?: TypedLiveArguments): Promise<Source<LiveResult>> =>
  handled(openLive(context, collection, query));

export const resolverEvent = ({ initial, change, token }: LiveResult, context: Context): ResolverEvent => ({
  initial,
  token,
  documents: Array.from(change.after, (document) => shown(document, context)),
});

const asAdmin = (context: Context): Context => context.asAdmin();

function erase(context: Context, collection: string, id: string, options?: EraseOptions): boolean {
  if (context.transaction === undefined) throw new Error('custom resolvers can erase in mutations only');
  return eraseDocument(context, definitionOf(context, collection).name, id, options);
}

function endSessions(context: Context, subject: string): void {
  if (context.transaction === undefined) throw new Error('custom resolvers can end sessions in mutations only');
  endSessionsOf(context.asAdmin(), subject);
}

export const extensionTools = { shared, reader, transaction, live, events, asAdmin, erase, endSessions, fileUrl };

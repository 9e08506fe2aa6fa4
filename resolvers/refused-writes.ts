/**
 * S7. Resolvers for the writes that a hub has refused. The hub dismisses one by removing it, which its spoke follows.
 * A spoke may not change the hub's record, so it only notes that its operator has seen it.
 */

import type { GraphQLResolveInfo } from 'graphql';
import type { GuardedReader } from '../access/guarded-reader.ts';
import type { GuardedWriter } from '../access/guarded-writer.ts';
import { BadUserInputError } from '../common/errors.ts';
import { linkStatusLimits } from '../common/limits/linked-sites.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { converted, type MaybePromise, type Steps } from '../replica/environment/turns.ts';
import { partIdsOf, refusedPartsCollection } from '../replica/hub-records/refused-writes.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { refusedCollection } from '../replica/values/collections.ts';
import type { Json } from '../replica/values/json.ts';
import { checkAdmin } from './admin-only.ts';
import type { Context } from './context.ts';
import { type Connection, countedPage } from './documents.ts';
import { inspectionFor } from './inspection.ts';
import type { AppliedWrites } from './link-status.ts';
import { transactionOf } from './write-requests.ts';

export const dismissedCollection = '__dismissedWrites';

type Given<Value> = Value | null | undefined;

export const text = ({ state }: StoredDocument, field: 'spoke' | 'reason' | 'subject' | 'writes') => {
  const value = valueAt(state, [field]);
  return typeof value === 'string' ? value : undefined;
};

export const time = ({ state }: StoredDocument, field: 'writtenAt' | 'refusedAt') => Number(valueAt(state, [field]));

export const writes = (document: StoredDocument): Json => JSON.parse(text(document, 'writes') ?? 'null');

/** @param isDismissed reads the same version as the query */
export const undismissed = (isDismissed: (id: string) => boolean): Filter => ({
  kind: 'passes',
  path: ['_id'],
  test: (id) => !isDismissed(String(id)),
});

/** Undefined where it can be, as a count then reads no document. */
function* filterOf(reader: GuardedReader, spoke: Given<string>, until?: Given<string>): Steps<Filter | undefined> {
  const filters: Filter[] = [];
  if (typeof spoke === 'string') filters.push({ kind: 'eq', path: ['spoke'], value: spoke });
  if (typeof until === 'string') filters.push({ kind: 'lte', path: ['refusedAt'], value: Date.parse(until) });
  if (yield* reader.hasDocuments(dismissedCollection))
    filters.push(undismissed((id) => reader.system(dismissedCollection, id) !== undefined));
  return filters.length > 0 ? { kind: 'and', filters } : undefined;
}

interface PageArguments {
  readonly first: number;
  readonly after?: Given<string>;
  readonly spoke?: Given<string>;
}

/** @throws {ForbiddenError} @throws {BadUserInputError} */
export function page(
  _: unknown,
  args: PageArguments,
  context: Context,
  info: GraphQLResolveInfo,
): MaybePromise<Connection> {
  checkAdmin(context, 'refusedWrites');
  const most = linkStatusLimits.refusedPage;
  if (args.first < 0 || args.first > most) throw new BadUserInputError('first', `must be from 0 to ${most}`);
  return context.turns.run(newestFirst(args, context, info));
}

function* newestFirst({ first, after, spoke }: PageArguments, context: Context, info: GraphQLResolveInfo) {
  const filter = yield* filterOf(context.reader, spoke);
  const order = ['refusedAt', 'writtenAt'].map((field) => ({ path: [field], direction: 'DESC' }) as const);
  const request = { collection: refusedCollection, filter, order, first, after: after ?? undefined };
  return yield* countedPage(context, request, { first }, info);
}

interface Choice {
  readonly ids?: Given<readonly string[]>;
  readonly until?: Given<string>;
  readonly spoke?: Given<string>;
}

/** @throws {ForbiddenError} @throws {BadUserInputError} */
export function dismiss(_: unknown, args: Choice, context: Context): MaybePromise<number> {
  const isSpoke = inspectionFor(context, 'dismissRefusedWrites').links.hub() !== undefined;
  checkChoice(args, 'dismiss');
  const dismissed = transactionOf(context).requestInSteps(function* (writer) {
    const ids = yield* someIds(writer, refusedCollection, yield* chosen(writer, args));
    for (const id of ids) {
      if (isSpoke) writer.upsert(dismissedCollection, id, {}, 'MERGE', () => false);
      else yield* removeRecord(writer, id, context);
      yield;
    }
    yield* dropNeedlessNotes(writer, context);
    return ids;
  });
  return context.turns.run(converted(dismissed, ({ length }) => length));
}

function* removeRecord(writer: GuardedWriter, id: string, { definitions }: Context): Steps<void> {
  const record = writer.system(refusedCollection, id);
  for (const part of record ? partIdsOf(record) : []) yield* writer.remove(refusedPartsCollection, part, definitions);
  yield* writer.remove(refusedCollection, id, definitions);
}

/**
 * Applies refused writes at the hub.
 * @throws {ForbiddenError} @throws {BadUserInputError} @throws {StoreUnavailableError}
 */
export async function apply(_: unknown, args: Choice, context: Context): Promise<AppliedWrites> {
  const { links } = inspectionFor(context, 'applyRefusedWrites');
  if (links.hub() !== undefined)
    throw new BadUserInputError('applyRefusedWrites', 'this site is a spoke: send it to the hub');
  if (context.isDryRun)
    throw new BadUserInputError('applyRefusedWrites', 'has no dry run: read the writes in `replica.refusedWrites`');
  checkChoice(args, 'apply');
  return await links.applyRefused(await context.turns.run(chosen(context.reader, args)));
}

function checkChoice({ ids, until }: Choice, verb: 'apply' | 'dismiss'): void {
  const { dismissals } = linkStatusLimits;
  if (!ids && !until) throw new BadUserInputError('ids', `say which writes to ${verb}: give \`ids\` or \`until\``);
  if (ids && ids.length > dismissals)
    throw new BadUserInputError('ids', `may have at most ${dismissals} ids: ${verb} the others in a further request`);
}

function* chosen(reader: GuardedReader, { ids, until, spoke }: Choice): Steps<Filter> {
  const found = yield* filterOf(reader, spoke, until);
  const named: Filter | undefined = ids ? { kind: 'in', path: ['_id'], values: ids } : undefined;
  return { kind: 'and', filters: [named, found].flatMap((one) => one ?? []) };
}

/** The hub has dismissed their writes since. */
function* dropNeedlessNotes(writer: GuardedWriter, { definitions }: Context): Steps<void> {
  const test = (id: unknown) => writer.system(refusedCollection, String(id)) === undefined;
  for (const id of yield* someIds(writer, dismissedCollection, { kind: 'passes', path: ['_id'], test }))
    yield* writer.remove(dismissedCollection, id, definitions);
}

/** In the order of the ids, so that the run at commit finds the same. */
function* someIds(reader: GuardedReader, collection: string, filter: Filter): Steps<readonly string[]> {
  const { documents } = yield* reader.page({ collection, filter, order: [], first: linkStatusLimits.dismissals });
  return documents.map(({ id }) => id);
}

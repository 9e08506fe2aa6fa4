/** Resolver of `changes`: the documents that changed since a token, for clients that keep a copy. */
import { QueryTag } from '../access/token-tags.ts';
import { queryLimits } from '../common/limits/queries.ts';
import type { ChangesPage } from '../replica/changes-page.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { checkPageSize } from './arguments.ts';
import type { Context } from './context.ts';
import { checkFilter, type FilterInput, scopeOf } from './filters.ts';
import { waitForAfter } from './live.ts';
import { openCollection } from './open-collections.ts';

export interface ChangesArguments {
  readonly collection: string;
  readonly where?: FilterInput | null | undefined;
  readonly after?: string | null | undefined;
  readonly first?: number | null | undefined;
}

export interface ChangesShape extends Omit<ChangesPage, 'removed'> {
  readonly removed: readonly RemovedDocumentShape[];
}

export type RemovedDocumentShape = Pick<StoredDocument, 'collection' | 'id'>;

/** @throws {BadUserInputError} @throws {ReplicaBehindError} */
export async function since(_: unknown, args: ChangesArguments, context: Context): Promise<ChangesShape> {
  const collection = openCollection(context, args.collection);
  const filter = checkFilter(args.where, 'where', scopeOf(collection, context));
  const first = checkPageSize(args.first, 'first') ?? queryLimits.pageSize;
  context.warnings?.query({ collection, filter });
  const tag = new QueryTag({ collection, filter });
  const page = await context.turns.runAfter(
    waitForAfter(context.replica, args.after),
    context.replica.changes({ collection, filter, first, after: tag.takeFrom(args.after ?? undefined) }),
  );
  for (const document of page.documents) context.memory.hold(document);
  return { ...page, token: tag.addTo(page.token), removed: page.removed.map((id) => ({ collection, id })) };
}

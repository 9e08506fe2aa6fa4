/** Resolvers that read documents: one document, pages of many, and the list of collections. */

import type { GraphQLResolveInfo } from 'graphql';
import { BadUserInputError } from '../common/errors.ts';
import { queryLimits } from '../common/limits/queries.ts';
import { shownDefinition } from '../definitions/shown.ts';
import type { ShownDefinition } from '../definitions/shown-types.ts';
import type { MaybePromise, Steps } from '../replica/environment/turns.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { cursorOf } from '../replica/query/pages/cursor.ts';
import type { Page, PageRequest } from '../replica/query/pages/page-request.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { checkAdmin } from './admin-only.ts';
import { checkPage, type PageArguments } from './arguments.ts';
import type { Context } from './context.ts';
import { checkName, namedId } from './document-names.ts';
import { checkFilter, checkOrder, type FilterInput, type OrderInput, scopeOf } from './filters.ts';
import { isOpenTo, openCollection } from './open-collections.ts';
import { checkSearch, type SearchArgument } from './search.ts';
import type { Info } from './selection.ts';
import { selectedFields } from './selection.ts';
import type { SharedContext } from './shared-context.ts';

export interface DocumentArguments {
  readonly collection: string;
  readonly id: string;
}

export function one(_: unknown, args: DocumentArguments, context: Context): StoredDocument | undefined {
  const collection = openCollection(context, args.collection);
  const name = checkName(context, collection, args.id);
  context.warnings?.query({ collection });
  return context.reader.get(collection, namedId(context.reader, name));
}

export interface DocumentsArguments extends PageArguments, SearchArgument {
  readonly collection: string;
  readonly where?: FilterInput | null | undefined;
  readonly orderBy?: readonly OrderInput[] | null | undefined;
}

/** What is beside the documents is computed when a client selects it. */
export type Connection = Page;

export interface Edge {
  readonly document: StoredDocument;
  readonly order: readonly OrderField[];
}

export function page(
  _: unknown,
  args: DocumentsArguments,
  context: Context,
  info: GraphQLResolveInfo,
): MaybePromise<Connection> {
  const collection = openCollection(context, args.collection);
  const scope = scopeOf(collection, context);
  const request = {
    collection,
    filter: checkFilter(args.where, 'where', scope),
    order: checkOrder(args.orderBy, scope),
    ...checkPage(args),
  };
  context.warnings?.query(request);
  return context.turns.run(countedPage(context, checkSearch(collection, args, context)(request), args, info));
}

/** The fields of a connection that need none of its documents. */
const countFields: ReadonlySet<string> = new Set(['totalCount', '__typename']);

/**
 * @param args and `info` are those of the field that shows the page
 * @throws {BadUserInputError} the page is cut, and the client has neither given a size nor asked if there is more
 */
export function* countedPage(
  { reader, memory }: SharedContext,
  request: PageRequest,
  args: PageArguments,
  info: Info,
): Steps<Connection> {
  const selected = selectedFields(info, []);
  const isCount = request.first !== 0 && [...selected].every((name) => countFields.has(name));
  const page = yield* reader.page(isCount ? { ...request, first: 0 } : { ...request, hold: memory.hold });
  const expectsAll = (args.first ?? args.last) == null && !selected.has('pageInfo') && !selected.has('totalCount');
  if (expectsAll) yield* checkWhole(page, request.collection, 'first', 'give it a value, and continue with `pageInfo`');
  return page;
}

/** @throws {BadUserInputError} more documents match than the largest page has */
export function* checkWhole(page: Page, collection: string, argument: string, remedy: string): Steps<void> {
  if (page.documents.length === queryLimits.pageSize && (yield* page.hasNextPage()))
    throw new BadUserInputError(
      argument,
      `more than ${queryLimits.pageSize} documents of ${collection} match: ${remedy}`,
    );
}

export const hasNextPage = (page: Connection, _: unknown, { turns }: SharedContext): MaybePromise<boolean> =>
  turns.run(page.hasNextPage());

export const hasPreviousPage = (page: Connection, _: unknown, { turns }: SharedContext): MaybePromise<boolean> =>
  turns.run(page.hasPreviousPage());

export const totalCount = (page: Connection, _: unknown, { turns }: SharedContext): MaybePromise<number> =>
  turns.run(page.totalCount());

export const edges = ({ documents, order }: Connection): readonly Edge[] =>
  documents.map((document) => ({ document, order }));

export const cursor = ({ document, order }: Edge): string => cursorOf(document, order);

export const startCursor = ({ documents: [first], order }: Connection): string | undefined =>
  first && cursorOf(first, order);

export function endCursor({ documents, order }: Connection): string | undefined {
  const last = documents.at(-1);
  return last && cursorOf(last, order);
}

export interface CollectionShape {
  readonly name: string;
  readonly documentCount: number;
}

/** All non-empty collections, sorted by name. @throws {ForbiddenError} */
export function collections(
  _: unknown,
  { includeEmpty }: { readonly includeEmpty: boolean },
  context: Context,
): MaybePromise<readonly CollectionShape[]> {
  if (!includeEmpty) return context.turns.run(countedCollections(context));
  checkAdmin(context, 'includeEmpty');
  const defined = context.definitions.collections.map(({ name }) => name);
  return context.turns.run(countedCollections(context, defined));
}

/** @throws {ForbiddenError} */
export function definition({ name }: CollectionShape, _: unknown, context: Context): ShownDefinition | undefined {
  checkAdmin(context, 'definition');
  const defined = context.definitions.get(name);
  return defined && shownDefinition(defined, context.definitions);
}

/** @param others are listed even if they are empty */
export function* countedCollections(
  context: Context,
  others: readonly string[] = [],
): Steps<readonly CollectionShape[]> {
  const { reader } = context;
  const counted: CollectionShape[] = [];
  for (const name of [...new Set([...(yield* reader.collections()), ...others])].sort())
    if (isOpenTo(context, name)) counted.push({ name, documentCount: yield* reader.count(name) });
  return counted;
}

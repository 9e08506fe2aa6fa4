/** The helpers of `transaction` in a custom resolver, which an optimistic function gets on a device. */

import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import type { Page } from '../../replica/query/pages/page-request.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { checkPage } from '../arguments.ts';
import { onlyComplete } from '../complete.ts';
import type { NewId } from '../device-operation.ts';
import { checkName, hasIn, idNamedBy, namedId, writableId } from '../document-names.ts';
import { checkWhole } from '../documents.ts';
import type { TypedDocument } from '../nodes.ts';
import { checkPrecondition, type PreconditionArguments } from '../preconditions.ts';
import type { SharedContext, SharedWriter } from '../shared-context.ts';
import { removeDocument } from '../write-requests.ts';
import { aggregateDocuments } from './aggregate-tool.ts';
import type { TypedAggregateArguments } from './aggregates.ts';
import { definitionOf } from './collection-named.ts';
import { type TypedQueryArguments, typedReads } from './documents.ts';
import type { TypedInput } from './filters.ts';
import { type ResolverDocument, resolverDocument } from './resolver-documents.ts';
import { checkOptions } from './tool-options.ts';
import { checkChanges, checkUpsert, type TypedChanges } from './writes.ts';

const forResolver = (typed: TypedDocument, { onFieldRead, guardOf, reader }: SharedContext): ResolverDocument =>
  resolverDocument(typed, onFieldRead, guardOf?.(typed, reader));

export const shown = (document: StoredDocument, context: SharedContext): ResolverDocument =>
  forResolver({ definition: definitionOf(context, document.collection), document }, context);

export function getDocument(context: SharedContext, collection: string, id: string): ResolverDocument | undefined {
  const found = typedReads(definitionOf(context, collection)).one(undefined, { id }, context);
  const { device, reader } = context;
  const isFound = found !== undefined;
  device?.observer?.got?.({ collection, id: idNamedBy(collection, id, hasIn(reader)) }, reader.isUnlimited, isFound);
  return found && forResolver(found, context);
}

export interface ResolverQuery extends TypedQueryArguments {
  readonly first?: number | null | undefined;
  readonly offset?: number | null | undefined;
}

function* pageOf(context: SharedContext, collection: string, query: ResolverQuery): Steps<Page> {
  const definition = definitionOf(context, collection);
  const request = yield* typedReads(definition).query(query, context);
  const filter = onlyComplete(definition, request.filter);
  const cut = checkPage({ first: query.first, offset: query.offset });
  return yield* context.reader.page({ ...request, filter, ...cut, hold: context.memory.roomForFind?.() });
}

/** @throws {BadUserInputError} without `first`, if one page cannot have all matches: a sum or a check would be wrong */
export function* findDocuments(
  context: SharedContext,
  collection: string,
  query: ResolverQuery = {},
): Steps<readonly ResolverDocument[]> {
  checkOptions('find', query);
  context.device?.observer?.searched?.(collection, context.reader.isUnlimited);
  const page = yield* pageOf(context, collection, query);
  const remedy = 'read them in pages with `first` and `offset`, or use `count` or `aggregate`';
  if (query.first == null) yield* checkWhole(page, collection, 'find', remedy);
  return page.documents.map((document) => shown(document, context));
}

/** As `totalCount` counts: an index that decides the filter spares the documents. */
export function* countDocuments(
  context: SharedContext,
  collection: string,
  query: TypedQueryArguments = {},
): Steps<number> {
  checkOptions('count', query);
  const { where, search } = query;
  return yield* (yield* pageOf(context, collection, { where, search, first: 0 })).totalCount();
}

/** Shows own code the document that it has written. */
function written(document: StoredDocument, context: SharedContext, writer: SharedWriter): ResolverDocument {
  const { collection, id } = document;
  context.device?.observer?.wrote({ collection, id }, writer.isUnlimited);
  return shown(document, context);
}

/** A write reads too, for its rules and references. Only the tools that read use the checking reader. */
export const readingIn = (context: SharedContext): SharedContext =>
  context.checkingReader ? { ...context, reader: context.checkingReader() } : context;

/** The tools that read, in shared resolvers, transactions and `beforeCommit`. */
export const readerIn = (context: SharedContext) => ({
  get: (collection: string, id?: string | null) =>
    id == null ? undefined : getDocument(readingIn(context), collection, id),
  find: (collection: string, query?: ResolverQuery) => atOnce(findDocuments(readingIn(context), collection, query)),
  count: (collection: string, query?: TypedQueryArguments) =>
    atOnce(countDocuments(readingIn(context), collection, query)),
  aggregate: (collection: string, options?: TypedAggregateArguments) =>
    atOnce(aggregateDocuments(readingIn(context), collection, options)),
});

/** Own code may catch the error of a write, so each is atomic. */
export const writerIn = (context: SharedContext, writer: SharedWriter, newId: NewId) => ({
  upsert(collection: string, document: TypedInput): ResolverDocument {
    const upsert = checkUpsert(definitionOf(context, collection), document, 'document', 'MERGE', context);
    return writer.atomically(() => written(atOnce(upsert(writer, newId)), context, writer));
  },

  update(collection: string, id: string, changes: TypedChanges & PreconditionArguments): ResolverDocument {
    checkOptions('update', changes);
    const update = checkChanges(definitionOf(context, collection), changes, context, id)(writer);
    const named = writableId(writer, checkName(context, collection, id));
    return writer.atomically(() =>
      written(atOnce(update(checkPrecondition(collection, changes)(writer, named))), context, writer),
    );
  },

  remove(collection: string, id: string, options: PreconditionArguments = {}): boolean {
    checkOptions('remove', options);
    const named = namedId(writer, checkName(context, collection, id));
    const unchanged = checkPrecondition(collection, options)(writer, named);
    const row = { collection, id: named };
    if (context.device) writer.shownRows.checkRemoval(row, context.device.showed(row), context.device.doubts);
    const removal = context.isOwnRemoval?.(row)
      ? writer.remove(collection, unchanged, context.definitions, 'remove')
      : removeDocument(writer, collection, unchanged, context);
    const isRemoved = writer.atomically(() => atOnce(removal));
    if (isRemoved) context.device?.observer?.wrote(row, writer.isUnlimited);
    else context.device?.observer?.removedNothing?.(writer.isUnlimited);
    return isRemoved;
  },
});

/** Reads pages for programs that use the store. A reader of their own need not list its indexes. */
import { idPath } from '../query/filters/fields.ts';
import { pathsOfFilter } from '../query/filters/selection.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import { shapeOfPath, textOfName } from '../query/indexes/index-shape.ts';
import * as pages from '../query/pages/page.ts';
import type { PageRequest } from '../query/pages/page-request.ts';

/** @see pages.readPage */
export const readPage: typeof pages.readPage = (reader, request, documentOf) =>
  pages.readPage(reader.indexes ? reader : withIndexesFor(reader, request), request, documentOf);

/** The same reader, with a list of those indexes that it has on the keypaths of a request. */
function withIndexesFor(reader: DocumentReader, { collection, filter, order }: PageRequest): DocumentReader {
  const paths = [idPath, ...pathsOfFilter(filter), ...order.map(({ path }) => path)];
  const distinct = new Map(paths.map((path) => [textOfName(path), path]));
  const shapes = [...distinct.values()].filter((path) => reader.index(collection, path)).map(shapeOfPath);
  return {
    indexes: () => shapes,
    get: reader.get.bind(reader),
    all: reader.all.bind(reader),
    collections: reader.collections.bind(reader),
    count: reader.count.bind(reader),
    index: reader.index.bind(reader),
    documentsWith: reader.documentsWith.bind(reader),
    noteQuery: reader.noteQuery.bind(reader),
  };
}

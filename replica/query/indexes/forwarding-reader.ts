/** A reader that passes each call on to another. */
import { type DocumentReader, indexesOf } from './document-reader.ts';
import { scanned, selected } from './scan.ts';

/** @param target is asked at each call, so it may change @param own answer in its place */
export const forwardingReader = (target: () => DocumentReader, own?: Partial<DocumentReader>): DocumentReader => ({
  get: (collection, id) => target().get(collection, id),
  select: (collection, id, selection) => selected(target(), collection, id, selection),
  scan: (collection, selection) => scanned(target(), collection, selection),
  all: (collection) => target().all(collection),
  collections: () => target().collections(),
  count: (collection) => target().count(collection),
  indexes: (collection) => indexesOf(target(), collection),
  index: (collection, path) => target().index(collection, path),
  lateIndexes: target().lateIndexes,
  documentsWith: (attachment) => target().documentsWith(attachment),
  noteQuery: (how, note) => target().noteQuery(how, note),
  ...own,
});

/** The plainest requests: the generic API, which every release has, without rules. */
import type { Work } from '../pairs.ts';

/** A work whose time is divided by the documents that a request handles. */
export interface PlainWork extends Work {
  readonly documents: number;
}

const plain = { user: '', events: 0, documents: 1 };
const noteAt = (index: number) => ({ _id: `n${index}`, title: `Ebb and flood ${index}`, rank: index, isDone: false });

export const manyWriters: PlainWork = {
  ...plain,
  name: 'a small upsert from 64 writers, µs',
  query: 'mutation ($document: JSON!) { upsert(collection: "notes", document: $document) { document { _id } } }',
  variablesOf: (index) => ({ document: { _id: `n${index % 1_000}`, title: 'Ebb and flood', rank: index } }),
  requests: 2_000,
  writers: 64,
};
export const oneWriter: PlainWork = {
  ...manyWriters,
  name: 'from one writer, µs',
  requests: 150,
  writers: 1,
};
export const page: PlainWork = {
  ...plain,
  name: 'a page of 20, µs',
  query: 'query ($first: Int!) { documents(collection: "notes", first: $first) { nodes { _id value } } }',
  variablesOf: () => ({ first: 20 }),
  requests: 1_000,
};

const batch = 1_000;

/** @param documents that one round writes */
export const bulkOf = (documents: number): PlainWork => ({
  ...plain,
  name: 'a document in `upsertMany`, µs',
  query: 'mutation ($documents: [JSON!]!) { upsertMany(collection: "archive", documents: $documents) { __typename } }',
  variablesOf: (index) => ({ documents: Array.from({ length: batch }, (_, place) => noteAt(index * batch + place)) }),
  requests: Math.ceil(documents / batch),
  writers: 1,
  documents: batch,
});

/** Each request has another filter, so that no server can remember its answer. @param written by `rounds` of it */
export function scanOf(written: PlainWork, rounds: number): PlainWork {
  const documents = rounds * written.requests * written.documents;
  return {
    ...plain,
    name: `a scanned document, of ${documents.toLocaleString('en-US')}, µs`,
    query:
      'query ($rank: JSON!) { documents(collection: "archive", where: { path: "rank", eq: $rank }) { nodes { _id } } }',
    variablesOf: (rank) => ({ rank }),
    requests: 1,
    writers: 1,
    documents,
  };
}

/** Updates or removes all matches of a filter on a running server. Each batch is one transaction, safe to resend. */

import { isRecord } from '../../common/is-record.ts';
import { fittingPage } from './fitting-page.ts';
import type { Document } from './reading.ts';
import { notUnderstood, type Server } from './server.ts';

export interface ManyWrites {
  readonly server: Server;
  readonly collection: string;
  /** A `Filter` of the API; undefined selects all documents. */
  readonly where: Document | undefined;
  /** New values by keypath; undefined removes the documents. */
  readonly set: Document | undefined;
  readonly batchDocuments: number;
  /** Ends the work after the current batch. */
  readonly stopped: AbortSignal;
  readonly onProgress: (progress: Readonly<Progress>) => void;
}

export interface Progress {
  written: number;
  /** The cursor after which to continue; undefined at the beginning. */
  after: string | undefined;
  isFinished: boolean;
}

const countQuery = /* GraphQL */ `
  query Count($collection: String!, $where: Filter) {
    documents(collection: $collection, where: $where, first: 0) { totalCount }
  }
`;

const pageQuery = /* GraphQL */ `
  query Select($collection: String!, $where: Filter, $first: Int!, $after: String) {
    documents(collection: $collection, where: $where, first: $first, after: $after) {
      nodes { _id }
      pageInfo { hasNextPage endCursor }
    }
  }
`;

const updateMany = /* GraphQL */ `
  mutation Update($collection: String!, $where: Filter!, $operations: [UpdateOperation!]!) {
    updateMany(collection: $collection, where: $where, operations: $operations) { documents { _id } }
  }
`;

const removeMany = /* GraphQL */ `
  mutation Remove($collection: String!, $where: Filter!) {
    removeMany(collection: $collection, where: $where) { ids }
  }
`;

/** @throws {RefusedError} @throws {UnusableServerError} */
export async function countMatches({
  server,
  collection,
  where,
}: Pick<ManyWrites, 'server' | 'collection' | 'where'>): Promise<number> {
  const { documents } = await server.ask(countQuery, { collection, where });
  if (!isRecord(documents)) throw notUnderstood();
  return Number(documents.totalCount);
}

/**
 * Goes through the documents in the order of their `_id`s. A document that no longer matches when its batch is
 * written stays as it is.
 * @param progress is updated, also if the work fails
 * @throws {RefusedError} @throws {UnusableServerError}
 */
export const writeMany = (work: ManyWrites, progress: Progress): Promise<void> =>
  writeBatches(work, progress, (ids) => writeBatch(work, ids));

/** @param write returns the number of documents written @see writeMany */
export async function writeBatches(
  work: Omit<ManyWrites, 'set'>,
  progress: Progress,
  write: (ids: readonly unknown[]) => Promise<number>,
): Promise<void> {
  const { server, collection, where, batchDocuments: first, stopped, onProgress } = work;
  while (!progress.isFinished && !stopped.aborted) {
    const page = await fittingPage(
      (cut) => server.ask(pageQuery, { collection, where, ...cut }),
      first,
      progress.after,
    );
    const ids = page.nodes.map(({ _id }) => _id);
    if (ids.length > 0) progress.written += await write(ids);
    progress.after = page.endCursor ?? progress.after;
    progress.isFinished = !page.hasNextPage;
    onProgress(progress);
  }
}

/** @returns the number of documents written */
async function writeBatch({ server, collection, where, set }: ManyWrites, ids: readonly unknown[]): Promise<number> {
  const ofBatch = { path: '_id', in: ids };
  const selected = { collection, where: where === undefined ? ofBatch : { and: [ofBatch, where] } };
  const data =
    set === undefined
      ? await server.ask(removeMany, selected)
      : await server.ask(updateMany, { ...selected, operations: operationsOf(set) });
  const payload = data.removeMany ?? data.updateMany;
  const written = isRecord(payload) ? (payload.ids ?? payload.documents) : undefined;
  if (!Array.isArray(written)) throw notUnderstood();
  return written.length;
}

const operationsOf = (set: Document) => Object.entries(set).map(([path, value]) => ({ set: { path, value } }));

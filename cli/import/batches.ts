/**
 * Makes the batches of an import from the items of its file. A large file is sorted by `_id` first, so that the server
 * fills one page of its table after the other, and changes its indexes in few places. Each batch says where an
 * interrupted import resumes after it, so that no unwritten document is left out.
 */
import type { DocumentFile } from '../client/reading.ts';
import type { Server } from '../client/server.ts';
import { type Batch, Batcher, type BatcherOptions, type Outgoing, outgoingOf, ownIdOf } from './batcher.ts';
import { ascendingIds } from './new-ids.ts';
import { SortedPart, type Sorting, sortingShare } from './sorted-part.ts';
import { AttachmentIds } from './upgrades/attachment-ids.ts';

export interface Batching extends DocumentFile, BatcherOptions, Sorting {
  readonly server: Server;
  /** Ends the import after the current batch. */
  readonly stopped: AbortSignal;
}

export async function* batchesOf(work: Batching): AsyncGenerator<Batch, void> {
  const { server, items, idField, fromId, stopped, warn } = work;
  const attachments = new AttachmentIds(server, warn);
  const batcher = new Batcher(work);
  const newId = ascendingIds();
  await using sorted = new SortedPart(work, batcher);
  const batchBefore = ({ number }: { readonly number: number }) =>
    batcher.take({ number: sorted.first ?? number, id: fromId }, sorted.first ? sortingShare : 1);

  for await (const item of items) {
    if (stopped.aborted) return;
    let one = outgoingOf(item, idField, newId);
    if ('json' in one && isLeftOut(one, work)) continue;
    if ('json' in one && hasNewAttachment(one, work)) one = { ...one, json: await attachments.renew(one.json) };
    const offer = 'json' in one ? sorted.offer(one) : 'passed';
    if (offer === 'full') yield* sorted.makeRoom();
    if (offer !== 'passed') continue;
    if (batcher.isFullBefore(one)) yield batchBefore(one);
    batcher.add(one);
  }
  yield* sorted.batches(true);
  yield batcher.take(undefined, 1);
}

/** A document before `from` matters only for its `_id`. */
function isLeftOut(one: Outgoing, { from, fromId }: Batching): boolean {
  const id = ownIdOf(one);
  return id === undefined ? one.number < from : fromId !== undefined && id < fromId;
}

const hasNewAttachment = ({ number, json }: Outgoing, { from }: Batching): boolean =>
  number >= from && json.includes('{"$attachment":');

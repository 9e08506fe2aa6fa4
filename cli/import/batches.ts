/**
 * Makes the batches of an import from the items of its file. A large file is sorted by `_id` first, so that the server
 * fills one page of its table after the other, and changes its indexes in few places. Each batch says where an
 * interrupted import resumes after it, so that no unwritten document is left out.
 */
import { tmpdir } from 'node:os';
import { commandLimits } from '../../common/limits/commands.ts';
import type { DocumentFile } from '../client/reading.ts';
import { messageOf, type Server } from '../client/server.ts';
import { type Batch, Batcher, type BatcherOptions, type Outgoing, outgoingOf, ownIdOf } from './batcher.ts';
import { DocumentSorter } from './document-sorter.ts';
import { ascendingIds } from './new-ids.ts';
import { AttachmentIds } from './upgrades/attachment-ids.ts';

export interface Batching extends DocumentFile, BatcherOptions {
  readonly server: Server;
  readonly warn: (topic: string, message: string) => void;
  /** The memory of the sort; undefined keeps the order of the file. */
  readonly sortBytes: number | undefined;
  readonly fromId?: string | undefined;
  /** Ends the import after the current batch. */
  readonly stopped: AbortSignal;
  /** @param share how much of the work is done on the part of the file that was read, from 0 to 1 */
  readonly onProgress: (share: number) => void;
}

/** About the part of an import's time that reading and sorting take. */
const sortingShare = 0.25;

export async function* batchesOf(work: Batching): AsyncGenerator<Batch, void> {
  const { server, items, idField, sortBytes, from, fromId, stopped, warn, onProgress } = work;
  const attachments = new AttachmentIds(server, warn);
  const batcher = new Batcher(work);
  const newId = ascendingIds();
  await using sorter = new DocumentSorter(sortBytes ?? 0);
  let isSorted = sortBytes !== undefined;
  /** The first item that waits in the sorter. Documents without an `_id` need not wait unless it comes before them. */
  let firstSorted: number | undefined;

  /** @param hasAll whether the sorter has the rest of the file: otherwise an unread document may have any `_id` */
  async function* sortedBatches(first: number, hasAll: boolean): AsyncGenerator<Batch, void> {
    let taken = 0;
    for await (const some of sorter.sorted())
      for (const one of some) {
        if (batcher.isFullBefore(one)) {
          const id = ownIdOf(one);
          const next = { number: id === undefined ? one.number : first, id: hasAll ? (id ?? fromId) : fromId };
          yield batcher.take(next, sortingShare + ((1 - sortingShare) * taken) / sorter.count);
        }
        batcher.add(one);
        taken += 1;
      }
  }

  for await (const item of items) {
    if (stopped.aborted) return;
    let one = outgoingOf(item, idField, newId);
    if ('json' in one) {
      const id = ownIdOf(one);
      if (isLeftOut(one, work)) continue;
      if (one.number >= from && one.json.includes('{"$attachment":'))
        one = { ...one, json: await attachments.renew(one.json) };
      if (isSorted && id !== undefined) firstSorted ??= Math.max(from, one.number);
      if (firstSorted !== undefined) {
        if (sorter.add(one) && !(await madeRoom(sorter, warn))) {
          yield* sortedBatches(firstSorted, false);
          [isSorted, firstSorted] = [false, undefined];
        } else if (sorter.count % commandLimits.importDocuments === 0) onProgress(sortingShare);
        continue;
      }
    }
    if (batcher.isFullBefore(one))
      yield batcher.take({ number: firstSorted ?? one.number, id: fromId }, firstSorted ? sortingShare : 1);
    batcher.add(one);
  }
  if (firstSorted !== undefined) yield* sortedBatches(firstSorted, true);
  yield batcher.take(undefined, 1);
}

/** A document before `from` matters only for its `_id`. */
function isLeftOut(one: Outgoing, { from, fromId }: Batching): boolean {
  const id = ownIdOf(one);
  return id === undefined ? one.number < from : fromId !== undefined && id < fromId;
}

/** The sort only saves time, so an import must not fail for lack of a temporary file. */
async function madeRoom(sorter: DocumentSorter, warn: Batching['warn']): Promise<boolean> {
  try {
    await sorter.putAway();
    return true;
  } catch (error) {
    const problem = `the file cannot be sorted in ${tmpdir()} (${messageOf(error)})`;
    warn('unsorted', `${problem}, so the import is slower: set TMPDIR to a folder with room for it`);
    return false;
  }
}

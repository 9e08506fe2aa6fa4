/**
 * Removes unused attachments, and bytes that no attachment has.
 * - Bytes are deleted if they are a month old and have no record. So an upload in progress is safe, and so are uploads
 *   whose records another replica has not delivered yet.
 * - Such bytes stay if another site has used the store, as they may be its files.
 * - The bytes of an erased file wait only until no record of a new upload can be on its way.
 * - A replica removes no record while it is cut off from its site, has evicted documents, or is building the index of
 *   attachments: it cannot know then what documents contain.
 * - Nor does a spoke whose writes have long waited for the hub: they may name files that the hub has yet to get (S21).
 */

import { unusedCollection } from '../access/unused.ts';
import { TidelineError } from '../common/errors.ts';
import { attachmentLimits } from '../common/limits/attachments.ts';
import { httpLimits } from '../common/limits/http.ts';
import { operationLimits } from '../common/limits/operations.ts';
import type { Logger } from '../common/logger.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { Timers } from '../replica/environment/timers.ts';
import { tombstonesCollection } from '../replica/erasure/tombstones.ts';
import { awaitedCollection, owedCollection } from '../replica/hub-records/owed-attachments.ts';
import { attachmentsOfRefused } from '../replica/hub-records/refused-writes.ts';
import { decodeToken } from '../replica/names/causality-token.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { Replica } from '../replica/replica.ts';
import type { PeerStatus } from '../replica/status.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { attachmentsCollection, refusedCollection, uploadsCollection } from '../replica/values/collections.ts';
import type { Blobs, StoredBlob } from './blobs/blobs.ts';
import { attachmentsWith } from './records/attachments.ts';
import { recordPages } from './records/record-pages.ts';
import type { AttachmentService } from './service.ts';
import { dueStep, hasArrived, isLeftOver, isNeedlessDebt, takeStep } from './unused.ts';

/** Counts since the start. */
export interface CollectorCounters {
  /** Not a count since the start: unused attachments at present. */
  unusedAttachments: number;
  attachmentsRemoved: number;
  blobsDeleted: number;
  bytesDeleted: number;
}

export interface CollectorOptions {
  readonly replica: Replica;
  readonly blobs: Blobs;
  readonly attachments: Pick<AttachmentService, 'deleteBlob'>;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class Collector implements AsyncDisposable {
  readonly counters: CollectorCounters = {
    unusedAttachments: 0,
    attachmentsRemoved: 0,
    blobsDeleted: 0,
    bytesDeleted: 0,
  };
  /** The erased files whose bytes the last look had to leave. */
  erasedBlobsLeft = 0;
  readonly #options: CollectorOptions;
  #next: Disposable | undefined;
  #running: Promise<void> | undefined;
  #isOver = false;

  constructor(options: CollectorOptions) {
    this.#options = options;
  }

  /** Collects at intervals from now on. */
  start(milliseconds: number = attachmentLimits.unusedFirstLookMilliseconds): void {
    if (this.#isOver) return;
    this.#next = this.#options.timers.after(milliseconds, () => {
      this.#running = this.collect()
        .catch((err: unknown) => {
          if (!this.#isOver) this.#options.logger.error({ err }, 'unused attachments could not be removed');
        })
        .then(() => this.start(attachmentLimits.unusedLookMilliseconds));
    });
  }

  async collect(): Promise<void> {
    const { replica, blobs, timers } = this.#options;
    await blobs.prune(timers.now());
    const hasOtherSites = await this.#markUse();
    const { connected, evictedCount } = replica.status;
    if (!connected || evictedCount > 0) return;
    if (replica.hub.backlogAgeMilliseconds() > attachmentLimits.unusedLookMilliseconds) return;
    const spoke = replica.hub.status?.name;
    const refused = await this.#ofRefusedWrites();
    await this.#change(
      attachmentsCollection,
      (reader, id, now) => {
        const step = !refused.has(id) && dueStep(reader, id, now, spoke);
        // An undo may bring the attachment back.
        return step === 'UNMARK' || (step && !replica.versions.hasAttachment(id));
      },
      (writer, ids, now) => ids.filter((id) => takeStep(writer, id, now, spoke) === 'REMOVE'),
    );
    await this.#removeNotes(uploadsCollection, isLeftOver);
    // A spoke only has copies of its hub's notes.
    if (spoke === undefined) await this.#removeNotes(owedCollection, isNeedlessDebt);
    await this.#removeNotes(awaitedCollection, hasArrived);
    await this.#deleteBytes(hasOtherSites);
    using view = replica.read();
    this.counters.unusedAttachments = view.count(unusedCollection);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    this.#next?.[Symbol.dispose]();
    await this.#running;
  }

  /** @returns whether another site uses the store */
  async #markUse(): Promise<boolean> {
    const { replica, blobs, logger } = this.#options;
    const site = { token: replica.token, hasGiven: (token: string) => isOwnToken(replica, token) };
    const hasOtherSites = await blobs.markUse?.(site);
    if (hasOtherSites) logger.warn({}, usedByOthers);
    return hasOtherSites ?? false;
  }

  /** The attachments that an operator may yet put into documents. */
  async #ofRefusedWrites(): Promise<ReadonlySet<string>> {
    const named = new Set<string>();
    for await (const { ids, view } of recordPages(this.#options.replica, refusedCollection))
      for (const record of ids.flatMap((id) => view.get(refusedCollection, id) ?? []))
        for (const attachment of attachmentsOfRefused(record)) named.add(attachment);
    return named;
  }

  #removeNotes(collection: string, isOver: (reader: DocumentReader, note: string) => boolean): Promise<void> {
    return this.#change(collection, isOver, (writer, ids) => {
      for (const id of ids) if (writer.get(collection, id) && isOver(writer, id)) writer.remove(collection, id);
      return [];
    });
  }

  /**
   * Changes documents of a system collection, a transaction a page.
   * @param change decides anew what is due, as documents may have changed meanwhile; returns the ids of removed
   * attachments
   */
  async #change(
    collection: string,
    isDue: (reader: DocumentReader, id: string, now: number) => unknown,
    change: (writer: DocumentWriter, ids: readonly string[], now: number) => readonly string[],
  ): Promise<void> {
    const { replica, timers } = this.#options;
    for await (const { ids, view } of recordPages(replica, collection)) {
      if (this.#isOver) return;
      const now = timers.now();
      const due = ids.filter((id) => isDue(view, id, now));
      if (due.length === 0) continue;
      const transaction = replica.begin();
      try {
        const removed = transaction.request((writer) => change(writer, due, now));
        await replica.commit(transaction);
        this.counters.attachmentsRemoved += removed.length;
      } finally {
        transaction.close();
      }
    }
  }

  async #deleteBytes(hasOtherSites: boolean): Promise<void> {
    const { replica, blobs, timers } = this.#options;
    const erased = await erasedContents(replica);
    let left = 0;
    for await (const blob of blobs.list()) {
      if (this.#isOver) return;
      const keptBefore = timers.now() - attachmentLimits.expiredKeepMilliseconds;
      if (erased.has(blob.sha256)) left += (await this.#deleteErased(blob)) ? 0 : 1;
      else if (!hasOtherSites && blob.keptAt < keptBefore && !isRecorded(replica, blob.sha256))
        await this.#delete(blob, keptBefore);
    }
    this.erasedBlobsLeft = left;
  }

  /** @returns false if the bytes must wait */
  async #deleteErased(blob: StoredBlob): Promise<boolean> {
    const { replica, blobs, timers } = this.#options;
    if (isRecorded(replica, blob.sha256)) return true;
    if (!(await this.#delete(blob, timers.now() - this.#erasedKeepMilliseconds))) return false;
    await blobs.deleteOldVersions?.(blob.sha256);
    return true;
  }

  async #delete({ sha256, size }: StoredBlob, keptBefore: number): Promise<boolean> {
    if (!(await this.#options.attachments.deleteBlob(sha256, keptBefore))) return false;
    this.counters.blobsDeleted += 1;
    this.counters.bytesDeleted += size;
    return true;
  }

  /**
   * How long the bytes of an erased file stay. In a bucket, they may be another replica's new upload, whose record
   * exists once its request is over.
   */
  get #erasedKeepMilliseconds(): number {
    const { replica, blobs } = this.#options;
    if (!blobs.isShared) return 0;
    return hasHeardAll(replica) ? httpLimits.requestMilliseconds : attachmentLimits.expiredKeepMilliseconds;
  }
}

const usedByOthers =
  'another site has used the store of the files, or this one before a restore, so unused files stay: once this site alone uses it, delete the objects under sites/ there';

/** A linked site can reach the tokens of the others too. */
async function isOwnToken(replica: Replica, token: string): Promise<boolean> {
  const spokeOf = (one: string) => decodeToken(one, 'token').spoke?.name;
  try {
    if (spokeOf(token) !== spokeOf(replica.token)) return false;
    await replica.waitFor(token, operationLimits.tokenWaitMilliseconds);
    return true;
  } catch (error) {
    if (error instanceof TidelineError) return false;
    throw error;
  }
}

async function erasedContents(replica: Replica): Promise<ReadonlySet<unknown>> {
  const contents = new Set<unknown>();
  for await (const { ids, view } of recordPages(replica, tombstonesCollection))
    for (const { state } of ids.flatMap((id) => view.get(tombstonesCollection, id) ?? []))
      contents.add(valueAt(state, ['sha256']));
  return contents;
}

/** Whether all replicas run, and this one has what they had written at their last heartbeats. */
export function hasHeardAll({ status, forgetting }: Pick<Replica, 'status' | 'forgetting'>): boolean {
  const [own] = status.version;
  const isHeard = ({ unsent, version: [head] }: PeerStatus) =>
    unsent === 0 && own && head?.log === own.log && head.position <= own.position;
  // No replica has done this request, so each that does not run is away.
  const { replicas } = forgetting.status(Number.POSITIVE_INFINITY);
  return status.connected && status.peers.every(isHeard) && replicas.every(({ state }) => state !== 'AWAY');
}

/** Whether an attachment has this content. */
function isRecorded(replica: Pick<Replica, 'read'>, sha256: string): boolean {
  using view = replica.read();
  for (const _ of attachmentsWith(view, sha256)) return true;
  return false;
}

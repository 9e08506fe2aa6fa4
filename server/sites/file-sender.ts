/**
 * S21. Sends the files that a spoke owes to its hub. The hub's notes of them are documents of the spoke's scope, so the
 * sender keeps nothing that a restart would lose.
 */

import { setMaxListeners } from 'node:events';
import { AttachmentUnavailableError } from '../../common/errors.ts';
import { linkedFileLimits } from '../../common/limits/linked-sites.ts';
import { transferLimits } from '../../common/limits/transfers.ts';
import type { Logger } from '../../common/logger.ts';
import { Backoff, type Timers } from '../../replica/environment/timers.ts';
import { attachmentOfNote, owedCollection } from '../../replica/hub-records/owed-attachments.ts';
import type { Replica } from '../../replica/replica.ts';
import { FaultLog } from '../../uploads/blobs/fault-log.ts';
import { type AttachmentRecord, recordOf } from '../../uploads/records/attachments.ts';
import { recordPages } from '../../uploads/records/record-pages.ts';
import type { AttachmentService } from '../../uploads/service.ts';
import { Alarm, wait } from '../jobs/waiting.ts';
import { lacksRecordStatus } from './attachment-paths.ts';
import type { HubFiles, Reception } from './hub-files.ts';

export interface FileSenderOptions {
  readonly replica: Pick<Replica, 'read' | 'turns' | 'watches'>;
  readonly attachments: Pick<AttachmentService, 'open' | 'isReady'>;
  readonly hub: Pick<HubFiles, 'send' | 'sendRecord' | 'isOffline'>;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface Attempts {
  readonly backoff: Backoff;
  /** Milliseconds since 1970; infinite while one runs. */
  nextAt: number;
  /** The most bytes in one request. */
  pieceBytes: number;
  /** The last one that was logged. */
  problem?: string;
}

const { retryMilliseconds, refusedRetryMilliseconds, sentAtOnce } = linkedFileLimits;
const { pieceBytes, leastPieceBytes, leastCutPieceBytes, pieceOffers } = linkedFileLimits;

const noAttempts = (): Attempts => ({ backoff: new Backoff(refusedRetryMilliseconds), nextAt: 0, pieceBytes });

export class FileSender {
  readonly #options: FileSenderOptions;
  readonly #signal: AbortSignal;
  readonly #running = new Set<Promise<void>>();
  readonly #faults: FaultLog;
  #attemptsByNote = new Map<string, Attempts>();

  constructor(options: FileSenderOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#faults = new FaultLog(options.logger, 'files cannot be sent to the hub');
    // Each request listens to it.
    setMaxListeners(0, signal);
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { replica, attachments, timers } = this.#options;
    const alarm = new Alarm(timers, this.#signal);
    const watch = {
      collection: owedCollection,
      filter: undefined,
      watcher: { judge() {}, notify: () => alarm.ring() },
    };
    replica.watches.add(watch);
    try {
      while (!this.#signal.aborted) {
        if (attachments.isReady) await this.#sendDue();
        await alarm.wait(retryMilliseconds);
      }
    } finally {
      replica.watches.delete(watch);
      await Promise.all(this.#running);
    }
  }

  /** A file that is large, lost or refused holds up no other. */
  async #sendDue(): Promise<void> {
    const { replica, timers } = this.#options;
    const owed = new Map<string, Attempts>();
    for await (const { ids } of recordPages(replica, owedCollection))
      for (const note of ids) owed.set(note, this.#attemptsByNote.get(note) ?? noAttempts());
    this.#attemptsByNote = owed;
    for (const [note, attempts] of owed) {
      const rest = attempts.nextAt - timers.now();
      // No delay is longer, unless the clock was ahead when it began.
      if (rest === Number.POSITIVE_INFINITY || (rest > 0 && rest <= refusedRetryMilliseconds[1])) continue;
      while (this.#running.size >= sentAtOnce) await Promise.race(this.#running);
      if (this.#signal.aborted) return;
      attempts.nextAt = Number.POSITIVE_INFINITY;
      const running = this.#attempt(attachmentOfNote(note), attempts).then((milliseconds) => {
        attempts.nextAt = timers.now() + milliseconds;
        this.#running.delete(running);
      });
      this.#running.add(running);
    }
  }

  /** Never rejects. @returns the time until the next attempt, should the file still be owed then */
  async #attempt(attachment: string, attempts: Attempts): Promise<number> {
    const { timers, logger } = this.#options;
    const failed = (problem: string) => {
      if (problem !== attempts.problem) logger.warn({ attachment, problem }, 'a file cannot be sent to the hub yet');
      attempts.problem = problem;
      return attempts.backoff.next();
    };
    try {
      const reception = await this.#send(this.#recordOf(attachment), attempts);
      // The note goes with the next refresh, which may be far off.
      if (reception.kind === 'WHOLE') return attempts.backoff.next();
      if (reception.kind === 'REFUSED') {
        if (reception.status < 500) return failed(reception.problem);
        this.#fault(reception.problem, reception.status);
      }
    } catch (error) {
      if (error instanceof AttachmentUnavailableError) return failed('no replica that answers has its bytes');
      this.#fault(error);
    }
    // It is no fault of this file. The place stays taken, so many files make few requests.
    await wait(timers, retryMilliseconds, this.#signal);
    return 0;
  }

  /** The state of the link says if the hub is away, but not if its disk or a proxy fails only the files. */
  #fault(error: unknown, status?: number): void {
    if (!this.#signal.aborted && !this.#options.hub.isOffline()) this.#faults.add(error, status);
  }

  #recordOf(attachment: string): AttachmentRecord {
    using view = this.#options.replica.read();
    const record = recordOf(view, attachment);
    if (record === undefined) throw new AttachmentUnavailableError(attachment);
    return record;
  }

  /** Sends the record first if the hub asks for it. */
  async #send(record: AttachmentRecord, attempts: Attempts): Promise<Reception> {
    const first = await this.#sendBytes(record, attempts);
    if (first.kind !== 'REFUSED' || first.status !== lacksRecordStatus) return first;
    const ofRecord = await this.#options.hub.sendRecord(record, this.#signal);
    return ofRecord.kind === 'WHOLE' ? await this.#sendBytes(record, attempts) : ofRecord;
  }

  /**
   * Before a large file, it sends none of the bytes, and so learns how many the hub has. Replicas of a hub without a
   * bucket each have an offset of their own. If they took turns and the sender always went back, no file would end.
   */
  async #sendBytes(record: AttachmentRecord, attempts: Attempts): Promise<Reception> {
    const { size } = record;
    let offers = 0;
    for (let offset = size > transferLimits.transferChunkBytes ? size : 0; ;) {
      const reception = await this.#sendPiece(record, offset, attempts);
      if (reception.kind !== 'PART' || reception.offset === offset || reception.offset > size) return reception;
      const isFarBehind = offset < size && reception.offset < Math.min(offset, size - attempts.pieceBytes);
      offers += 1;
      if (!isFarBehind || offers >= pieceOffers) [offset, offers] = [reception.offset, 0];
    }
  }

  /** A proxy answers a body that is too large with 413, or hangs up. Either halves the pieces of this file. */
  async #sendPiece(record: AttachmentRecord, offset: number, attempts: Attempts): Promise<Reception> {
    const { attachments, hub } = this.#options;
    for (;;) {
      const length = Math.min(attempts.pieceBytes, record.size - offset);
      const half = Math.max(leastPieceBytes, Math.ceil(length / 2));
      const body = length > 0 ? await attachments.open(record, { start: offset, end: offset + length - 1 }) : undefined;
      try {
        const reception = await hub.send(record, { offset, length, body }, this.#signal);
        if (reception.kind !== 'REFUSED' || reception.status !== 413 || half >= length) return reception;
        attempts.pieceBytes = half;
      } catch (error) {
        if (length > leastCutPieceBytes) attempts.pieceBytes = Math.max(half, leastCutPieceBytes);
        throw error;
      }
    }
  }
}

/** Sends the records of the backlog that the hub lacks, in their order. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Delta, Numbers } from '../../crdt/delta.ts';
import type { Steps, Turns } from '../../environment/turns.ts';
import { refusalId } from '../../names/spoke-names.ts';
import { attachmentsCollection, refusedCollection } from '../../values/collections.ts';
import { attachmentsPutIn, type PushedRecord, pushedRecord } from '../attachments.ts';
import { Unanswered } from '../connection/unanswered.ts';
import type { Wire } from '../connection/wire.ts';
import type { Message } from '../messages.ts';
import type { HubRecords, StateReader } from '../records.ts';

export interface PushingParts {
  readonly hub: HubRecords;
  readonly documents: StateReader;
  readonly wire: Wire;
  readonly turns: Turns;
  /** The hub's numbers when the connection began. */
  readonly confirmed: Numbers;
  readonly mayPush: () => boolean;
  /** P41. Whether the hub should go on without writes that it has lost. */
  readonly isOverdue: () => boolean;
}

export class Pushing {
  readonly #parts: PushingParts;
  /** The count of the last record that was sent or passed over. */
  #sent: number;
  readonly #unanswered = new Unanswered();
  #isReading = false;
  /** The hub may have lost the records up to this count. */
  readonly #lostUpTo: number;
  /** The answers that are missing for those records; undefined until all are sent. */
  #answersDue: number | undefined;

  constructor(parts: PushingParts) {
    const { hub, confirmed } = parts;
    this.#parts = parts;
    const wentBack = [...hub.numbers('confirmed')].some(([origin, number]) => number > (confirmed.get(origin) ?? 0));
    this.#sent = wentBack ? hub.settings.dropped : hub.settled;
    this.#lostUpTo = wentBack ? hub.newest : 0;
  }

  /** S15. Whether the hub has judged the writes again that it had lost. */
  get hasReturnedLost(): boolean {
    return this.#answersDue === 0;
  }

  /** Whether the hub gets all records before a message that is sent now, and has room for that message. */
  get isDrained(): boolean {
    return !this.#isReading && this.#sent >= this.#parts.hub.newest && this.#hasRoom;
  }

  get #hasRoom(): boolean {
    return this.#unanswered.size < siteLimits.pushesAtOnce && this.#unanswered.bytes <= siteLimits.unansweredBytes;
  }

  answered(): void {
    this.#unanswered.answered();
    if (this.#answersDue) this.#answersDue -= 1;
  }

  /** Runs until the connection ends. */
  async run(): Promise<void> {
    const { hub, wire, turns, mayPush, isOverdue } = this.#parts;
    for (;;) {
      if (this.#sent >= this.#lostUpTo) this.#answersDue ??= this.#unanswered.size;
      wire.wake();
      await wire.until(() => this.#hasRoom && this.#sent < hub.newest && mayPush());
      this.#isReading = true;
      const { deltas, records, refused } = await turns.inBackground(this.#next());
      this.#isReading = false;
      if (deltas.length === 0) continue;
      this.#unanswered.add(wire.send({ kind: 'push', deltas, records, refused, isOverdue: isOverdue() }));
    }
  }

  *#next(): Steps<Pick<Message<'push'>, 'deltas' | 'records' | 'refused'>> {
    const { hub, confirmed } = this.#parts;
    const deltas: Uint8Array[] = [];
    const records: PushedRecord[] = [];
    const refused: number[] = [];
    let bytes = 0;
    for (; this.#sent < hub.newest && deltas.length < siteLimits.pushTransactions; this.#sent += 1) {
      const record = hub.record(this.#sent + 1);
      if (record && record.delta.number > (confirmed.get(record.delta.origin) ?? 0)) {
        const named = yield* this.#recordsOf(record.delta, record.bytes.length);
        bytes += named.bytes;
        if (bytes > siteLimits.pushBytes && deltas.length > 0) break;
        if (this.#wasRefused(record.delta)) refused.push(deltas.length);
        deltas.push(record.bytes);
        records.push(...named.records);
      }
      yield;
    }
    return { deltas, records, refused };
  }

  /**
   * Whether the hub has refused this write before (S7). After a rollback it must refuse it again, because later
   * increments were made without it.
   */
  #wasRefused(delta: Delta): boolean {
    const { hub, documents } = this.#parts;
    const isConfirmed = delta.number <= hub.number('confirmed', delta.origin);
    return isConfirmed && documents.state(refusedCollection, refusalId(delta)) !== undefined;
  }

  /** S21. The records of the attachments that a write names, as far as one message holds them beside its bytes. */
  *#recordsOf({ operations }: Delta, deltaBytes: number): Steps<{ records: readonly PushedRecord[]; bytes: number }> {
    const records: PushedRecord[] = [];
    let bytes = deltaBytes;
    for (const id of new Set(operations.flatMap(attachmentsPutIn))) {
      const state = this.#parts.documents.state(attachmentsCollection, id);
      if (state === undefined) continue;
      const record = pushedRecord(id, state);
      bytes += Buffer.byteLength(JSON.stringify(record));
      if (bytes > siteLimits.pushMessageBytes || records.length === siteLimits.messageItems) break;
      records.push(record);
      yield;
    }
    return { records, bytes };
  }
}

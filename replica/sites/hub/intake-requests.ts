/** S60. Tells a request's first run from its second, and makes the hub's notes on both. Serves one message. */
import type { KeyedTransaction } from '../../codec/idempotency-codec.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import { type Delta, type DocumentName, type DocumentOperations, type DotName, keyOf } from '../../crdt/delta.ts';
import type { Steps } from '../../environment/turns.ts';
import type { HubCollections } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Transition } from '../departures.ts';
import type { StateReader } from '../records.ts';
import { notesOfWrite } from '../requests/client-writes.ts';
import {
  horizonId,
  horizonIn,
  recordedRequest,
  recordOfRequest,
  requestRecordsCollection,
} from '../requests/request-records.ts';
import { noteOfRuns } from '../requests/second-runs.ts';
import { SeenElsewhere } from '../requests/seen-elsewhere.ts';
import type { SpokeWrite } from './moved-writes.ts';
import { doubtfulRequests } from './refusals.ts';

interface Taker {
  readonly prefix: Prefix;
  readonly spoke: string;
  readonly collections: HubCollections | undefined;
  readonly now: number;
}

type Written = DocumentOperations & Transition;

export class IntakeRequests {
  readonly #taker: Taker;
  readonly #drafts: StateReader;
  /** By idempotency key, the requests of this message that count. */
  readonly #counted = new Map<string, KeyedTransaction>();

  constructor(taker: Taker, drafts: StateReader) {
    this.#taker = taker;
    this.#drafts = drafts;
  }

  /** The transaction that has taken the idempotency key of a write. It may be of another request. */
  firstRunOf({ idempotency }: Delta): KeyedTransaction | undefined {
    if (idempotency === undefined) return undefined;
    const { prefix } = this.#taker;
    const { key } = idempotency;
    return this.#counted.get(key) ?? prefix.idempotencyKeys.find(key) ?? recordedRequest(prefix, key);
  }

  /** What the hub stores with a write that it accepts, so that it recognizes a retry and the device's other writes. */
  *notesOfFirstRun({ delta, ordered }: SpokeWrite, written: readonly Written[]): Steps<readonly DocumentOperations[]> {
    const { origin, number, idempotency } = delta;
    const notes = [...(yield* this.#recordOf(delta, written)), ...this.#doubtAbout(delta)];
    if (idempotency) this.#counted.set(idempotency.key, { ...idempotency, origin, number });
    const { spoke, now } = this.#taker;
    const seen = SeenElsewhere.ofDelta(delta, spoke);
    if (ordered === undefined && seen === undefined) return notes;
    for (const document of written) {
      yield;
      if (ordered) notes.push(...notesOfWrite(this.#drafts, ordered, document, now));
      if (seen) notes.push(...seen.notesOf(this.#drafts, document, delta, now));
    }
    return notes;
  }

  *notesOfSecondRun(second: Delta, first: DotName): Steps<readonly DocumentOperations[]> {
    const { spoke, now } = this.#taker;
    const notes: DocumentOperations[] = [];
    for (const document of second.operations) {
      yield;
      notes.push(noteOfRuns(this.#drafts, spoke, document, { first, second }, now));
    }
    return notes;
  }

  *#recordOf({ idempotency, operations }: Delta, written: readonly Written[]): Steps<readonly DocumentOperations[]> {
    const { prefix, collections, now } = this.#taker;
    if (idempotency === undefined || collections === undefined) return [];
    const transitions = new Map(written.map((document) => [keyOf(document), document]));
    const transitionOf = (name: DocumentName): Transition =>
      transitions.get(keyOf(name)) ?? { former: undefined, state: this.#drafts.state(name.collection, name.id) };
    const recording = { collections, implied: prefix.documents.implied, now, transitionOf };
    return yield* recordOfRequest(recording, idempotency, operations);
  }

  /** Tells the operator if the hub may have dropped the record of an earlier run. */
  #doubtAbout(delta: Delta): readonly DocumentOperations[] {
    if (delta.idempotency === undefined) return [];
    const { overdueUntil } = horizonIn(this.#taker.prefix.state(requestRecordsCollection, horizonId));
    const writtenAt = millisecondsOf((delta.earlier ?? delta).time);
    return writtenAt <= overdueUntil ? doubtfulRequests(this.#taker, delta, overdueUntil) : [];
  }
}

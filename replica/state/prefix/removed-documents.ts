/**
 * The removed documents, and the positions of their removals. Merging does not need them: they tell a client that was
 * away what to delete. They are stored like documents, for logLimits.removedMilliseconds. The newest time in the log is
 * the clock, so every replica keeps the same ones.
 */
import { logLimits } from '../../../common/limits/log.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import type { Position, Time } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import type { RemovedDocument } from '../../log/log.ts';
import type { PrefixDocuments } from './prefix-documents.ts';

/** Removals that a sweep looks at in one step: a millisecond or two. */
const sweptAtOnce = 256;

export class RemovedDocuments {
  /** The position of the newest removal that was forgotten here. */
  forgottenUpTo: Position = 0;
  readonly #documents: PrefixDocuments;
  #newest: Time = 0;
  /** The newest time when the last sweep began; undefined before the first. */
  #sweptAt: Time | undefined;

  constructor(documents: PrefixDocuments) {
    this.#documents = documents;
  }

  /** @throws {MalformedBytesError} the table's record of it is damaged */
  get(collection: string, id: string): RemovedDocument | undefined {
    const removal = this.#documents.removal(collection, id);
    return removal && this.reachBackTo(removal.time) ? removal : undefined;
  }

  /** The newest time in the log, as far as it is known. */
  get newest(): Time {
    return this.#newest;
  }

  /** Takes the time of a transaction in the log. */
  advanceTo(time: Time): void {
    if (time > this.#newest) this.#newest = time;
  }

  /** Whether all removals since a time are known. The time must have been the newest in the log. */
  reachBackTo(time: Time): boolean {
    return this.#millisecondsSince(time) <= logLimits.removedMilliseconds;
  }

  /** Deletes old removals, unless that was done lately. @throws {MalformedBytesError} a record is damaged */
  *sweep(): Steps<void> {
    if (this.#sweptAt !== undefined && this.#millisecondsSince(this.#sweptAt) < logLimits.removedSweepMilliseconds)
      return;
    this.#sweptAt = this.#newest;
    let visited = 0;
    for (const removal of this.#documents.removals()) {
      if (!this.reachBackTo(removal.time)) this.#forget(removal);
      visited += 1;
      if (visited % sweptAtOnce === 0) yield;
    }
  }

  #forget({ collection, id, position }: RemovedDocument): void {
    const documents = this.#documents;
    const state = documents.state(collection, id);
    if (state === undefined) documents.indexes.touches.change({ collection, id, from: () => position, to: undefined });
    documents.set(collection, id, state);
    this.forgottenUpTo = Math.max(this.forgottenUpTo, position);
  }

  #millisecondsSince(time: Time): number {
    return millisecondsOf(this.#newest) - millisecondsOf(time);
  }
}

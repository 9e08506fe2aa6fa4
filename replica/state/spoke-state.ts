/** What the readers of a spoke need to know besides its documents (S19). */
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { type Delta, keyOf } from '../crdt/delta.ts';
import { documentExists } from '../crdt/document.ts';
import type { Origin } from '../crdt/version.ts';
import { type SpokePart, tokenMarkDigits } from '../names/causality-token.ts';
import type { HubRecords } from '../sites/records.ts';
import type { JournaledNumbers } from './journaled-numbers.ts';
import type { PreparedTransaction } from './prefix/prefix.ts';

export class SpokeState {
  readonly #journaled: JournaledNumbers;
  /** By origin, the last journaled transaction that will go to the hub. The hub would wait in vain for any other. */
  readonly #outgoing = new Map<Origin, number>();
  /** The documents that left the scope, oldest first. */
  readonly #departed = new Set<string>();

  constructor(journaled: JournaledNumbers) {
    this.#journaled = journaled;
  }

  /** Takes each transaction that is shown from the journal. */
  journaled({ settings }: HubRecords, { origin, number, operations }: Delta): void {
    if (operations.some(({ collection }) => settings.shared.includes(collection))) this.#outgoing.set(origin, number);
  }

  /** Takes each transaction of the log, before readers learn of it. */
  applying({ spoke, after }: PreparedTransaction): void {
    if (spoke === undefined) return;
    for (const record of after) {
      if (documentExists(record.state)) this.#departed.delete(keyOf(record));
      else if (record.hasLeft && documentExists(record.before)) this.#departed.add(keyOf(record));
    }
    for (const oldest of this.#departed) {
      if (this.#departed.size <= siteLimits.departures) break;
      this.#departed.delete(oldest);
    }
  }

  /** Whether a document that is missing has left the scope. */
  hasLeft(collection: string, id: string): boolean {
    return this.#departed.size > 0 && this.#departed.has(keyOf({ collection, id }));
  }

  /**
   * What a spoke's token means at the hub (S19). The hub takes the backlog in its order, so the last writes stand for
   * all.
   * @returns undefined unless the site is a spoke that has had a refresh
   */
  tokenPart(hub: HubRecords): SpokePart | undefined {
    const { cursor } = hub;
    if (cursor === undefined) return undefined;
    const journaled = new Map<Origin, number>();
    for (const origin of hub.latest) {
      const number = hub.number('previous', origin);
      if (number > hub.number('confirmed', origin)) journaled.set(origin, number);
    }
    for (const [origin, number] of this.#outgoing) {
      if (this.#journaled.has(origin, number)) journaled.set(origin, number);
      else this.#outgoing.delete(origin);
    }
    return { name: hub.settings.name, atHub: { ...cursor, mark: cursor.mark.slice(0, tokenMarkDigits), journaled } };
  }
}

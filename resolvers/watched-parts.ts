/** L64. The parts of a live query, each with what was read for it: the documents of the result, and the rest. */

import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import type { Parting } from '../access/live/members.ts';
import type { SharedRead } from '../access/live/shared-read.ts';
import {
  type HeldReads,
  noReads,
  type Owner,
  type ReadsListener,
  slots,
  type WatchedReads,
} from '../access/live/watched-reads.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { type Place, rest } from './event-places.ts';

/** A document of the result, named by its `_id`, or the rest of an event. */
export interface Part extends Owner {
  document: StoredDocument | undefined;
  /** The number of the last event that changed it. */
  changedIn: number;
}

export type PlacedReads = readonly [Place, HeldReads];

const newPart = (name: string): Part => ({
  name,
  inNodes: noReads,
  inChanges: noReads,
  document: undefined,
  changedIn: 0,
});

export class WatchedParts implements ReadsListener<Part>, Disposable {
  readonly #rest = newPart(rest);
  readonly owners = new Map([[rest, this.#rest]]);
  readonly reads: WatchedReads<Part>;
  readonly #listener: Pick<ReadsListener<Part>, 'changed' | 'ended'>;
  /** The parts to update in the next event, each with whether a write outdated it during its execution. */
  #outdated: Map<Part, boolean> | undefined;

  constructor(replica: GuardedReplica, listener: Pick<ReadsListener<Part>, 'changed' | 'ended'>) {
    this.#listener = listener;
    this.reads = replica.watchReads(this);
  }

  get hasOutdated(): boolean {
    return this.#outdated !== undefined;
  }

  outdated(part: Part, isLate: boolean): void {
    this.#outdated ??= new Map();
    if (!this.#outdated.get(part)) this.#outdated.set(part, isLate);
  }

  changed(): void {
    this.#listener.changed();
  }

  ended(error: Error): void {
    this.#listener.ended(error);
  }

  /** @param number of the event with this change */
  follow(change: ResultChange, number: number): void {
    for (const { id } of change.removed) {
      const part = this.owners.get(id);
      if (part === undefined) continue;
      part.document = undefined;
      this.reads.forget(part);
      this.owners.delete(id);
    }
    for (const { document } of [...change.inserted, ...change.updated]) {
      const part = this.owners.getOrInsertComputed(document.id, () => newPart(document.id));
      part.document = document;
      part.changedIn = number;
    }
  }

  /** Gives the outdated parts to an event. @returns those that its change does not list */
  takeOutdated(number: number): readonly Part[] {
    const parts = [...(this.#outdated?.keys() ?? [])].filter(({ changedIn }) => changedIn < number);
    this.#outdated = undefined;
    this.#rest.changedIn = number;
    for (const part of parts) part.changedIn = number;
    return parts;
  }

  changedSince(number: number): readonly Part[] {
    return [...this.owners.values()].filter(({ changedIn }) => changedIn >= number);
  }

  heldAt({ name, slot }: Place): HeldReads {
    return this.owners.get(name)?.[slot] ?? noReads;
  }

  /**
   * Watches the reads of an execution. It skips the documents that a later event has changed, whose execution records
   * newer reads.
   * @param hasFailed whether the execution may have left out fields
   */
  hold(placed: readonly PlacedReads[], number: number, outdated: ReadonlySet<SharedRead>, hasFailed: boolean): void {
    for (const [{ name, slot }, reads] of placed) {
      const part = this.owners.get(name);
      if (part === undefined || part.changedIn > number || part[slot].size + reads.size === 0) continue;
      if (hasFailed) this.reads.holdBeside(part, slot, reads, outdated);
      else this.reads.hold(part, slot, reads, outdated);
    }
  }

  /** Copies the parts of a shared query, as they would be for the members who leave it. */
  copy(host: WatchedParts, { outdated, spared }: Parting): void {
    const isCurrent = (read: SharedRead) => spared.has(read) || (!outdated.has(read) && host.reads.isCurrent(read));
    for (const theirs of host.owners.values()) {
      const part = this.owners.get(theirs.name) ?? newPart(theirs.name);
      part.document = theirs.document;
      part.changedIn = theirs.changedIn;
      this.owners.set(part.name, part);
      if (host.#outdated?.get(theirs)) this.outdated(part, true);
      for (const slot of slots) {
        this.reads.replace(part, slot, theirs[slot], isCurrent);
        for (const read of theirs[slot].values()) if (outdated.has(read)) this.outdated(part, false);
      }
    }
  }

  /** Whether the other has the same parts and reads, all of them current. */
  areLike(other: WatchedParts): boolean {
    if (this.hasOutdated || other.hasOutdated || this.owners.size !== other.owners.size) return false;
    for (const part of this.owners.values())
      for (const slot of slots) {
        const theirs = other.owners.get(part.name)?.[slot];
        if (theirs?.size !== part[slot].size) return false;
        for (const [key, read] of part[slot])
          if (theirs.get(key) !== read || !other.reads.isCurrent(read)) return false;
      }
    return true;
  }

  [Symbol.dispose](): void {
    this.reads[Symbol.dispose]();
  }
}

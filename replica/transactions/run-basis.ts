/**
 * The documents over which one run writes: those of staging, and this replica's undecided writes as far as the run may
 * see them. It notes what the run requires of them, and whether the run has missed an undecided write (C2).
 */
import { seenState } from '../crdt/conditions.ts';
import type { Condition } from '../crdt/delta.ts';
import { DocumentMap } from '../state/prefix/document-map.ts';
import type { Undecided } from '../state/undecided.ts';
import type { FormerState, OpenView } from '../state/views.ts';
import type { CounterRun } from './counter-run.ts';

/** This replica's undecided transactions: those that have conditions, which the log has yet to accept or reject. */
export interface Beside {
  readonly undecided: Undecided;
  /** In which documents a run sees their writes: in none, in those that it requires, or in all that it reads by id. */
  readonly buildsOn: 'none' | 'required' | 'all';
}

export class RunBasis {
  /** Undefined unless the transaction lowers a counter that has a minimum. */
  counters: CounterRun | undefined;
  /** Whether the run has overlooked a write to something that it uses, because the log has yet to accept that write. */
  hasMissed = false;
  /** Whether it has seen an undecided write. */
  hasBuiltOn = false;
  readonly #base: OpenView;
  readonly #beside: Beside | undefined;
  readonly #onRead: (collection: string, id: string) => void;
  /** The documents of its conditions, as it found them. */
  #required: DocumentMap<FormerState> | undefined;
  /** A cache of one document, because a request reads the document that it writes several times. */
  #lastCollection: string | undefined;
  #lastId: string | undefined;
  #lastFormer: FormerState = { state: undefined, hidden: false };

  /** @param beside undefined if nothing was undecided when the run began */
  constructor(base: OpenView, beside: Beside | undefined, onRead: (collection: string, id: string) => void) {
    this.#base = base;
    this.#beside = beside;
    this.#onRead = onRead;
  }

  /** Whether it sees every undecided write in the documents that it reads by id. */
  get buildsOnAll(): boolean {
    return this.#beside === undefined || this.#beside.buildsOn === 'all';
  }

  get isConditional(): boolean {
    return (this.#required ?? this.counters) !== undefined;
  }

  /** The conditions on whole documents and on counters. Undefined if there are none. */
  conditions(): readonly Condition[] | undefined {
    if (!this.isConditional) return undefined;
    const required = Array.from(this.#required ?? []);
    const unchanged = required.map(([collection, id, { state }]) => ({ collection, id, seen: seenState(state) }));
    return [...unchanged, ...(this.counters?.conditions ?? [])];
  }

  /** @see DocumentWriter.require */
  require(collection: string, id: string): void {
    this.#required ??= new DocumentMap();
    if (this.#required.has(collection, id)) return;
    const buildsOn = this.#mayBuildOn(collection, id) && !this.counters?.formerOf(collection, id);
    const former = buildsOn
      ? { state: this.#beside?.undecided.outcome(collection, id), hidden: false }
      : this.former(collection, id);
    if (buildsOn) this.#onRead(collection, id);
    this.hasBuiltOn ||= buildsOn;
    this.#required.set(collection, id, former);
  }

  /** Without this, each of many checks of one document would wait for the log's answer to the one before it. */
  buildOn(collection: string, id: string): void {
    if (this.#mayBuildOn(collection, id) && !this.pinned(collection, id)) this.require(collection, id);
  }

  /** The document as the conditions of this run have it, which may be with undecided writes. */
  pinned(collection: string, id: string): FormerState | undefined {
    return this.#required?.get(collection, id) ?? this.counters?.formerOf(collection, id);
  }

  /** The document without the run's own writes. */
  former(collection: string, id: string): FormerState {
    if (this.#beside?.buildsOn === 'all') this.buildOn(collection, id);
    const pinned = this.pinned(collection, id);
    if (pinned) return pinned;
    if (id !== this.#lastId || collection !== this.#lastCollection) {
      this.noteRead(collection, id);
      this.#lastFormer = this.#base.former(collection, id);
      this.#lastCollection = collection;
      this.#lastId = id;
    }
    return this.#lastFormer;
  }

  noteRead(collection: string, id: string): void {
    this.#onRead(collection, id);
    if (this.#beside?.undecided.writes(collection, id)) this.hasMissed = true;
  }

  noteQuery(collection: string): void {
    if (this.#beside?.undecided.writesIn(collection)) this.hasMissed = true;
  }

  #mayBuildOn(collection: string, id: string): boolean {
    const beside = this.#beside;
    return beside !== undefined && beside.buildsOn !== 'none' && beside.undecided.writes(collection, id);
  }
}

/**
 * The log's recent history in memory: which document was touched at which position, and its state before. With it, a
 * reader that resumes with a token gets only the changes since.
 * If a collection was not touched since a token, the age of the token does not matter.
 * The history has at most so many records and bytes. The oldest go first, and tokens from before them get the
 * whole result.
 */

import type { DocumentState } from '../../crdt/document-node.ts';
import type { Position } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import type { IsErased } from '../../log/journal.ts';
import { Queue } from '../../values/queue.ts';

/** A document's state in the log before the transaction at a position. */
export interface Former {
  readonly position: Position;
  readonly id: string;
  readonly state: DocumentState | undefined;
  readonly bytes: number;
  /** The client of that transaction, if it was made earlier. */
  readonly client?: string | undefined;
}

interface Collection {
  /** By position, rising. */
  readonly formers: Queue<Former>;
  lastTouched: Position;
  /** The previous states up to this position are withheld, because some belong to erased documents. */
  forgotten: Position;
  /** Undefined until somebody asks for single documents. */
  byId: Map<string, Former[]> | undefined;
}

/** By document, oldest first; no list is empty. */
export type Formers = ReadonlyMap<string, readonly [Former, ...Former[]]>;

export interface HistoryLimits {
  readonly records: number;
  readonly bytes: number;
  readonly collections: number;
}

export class RecentHistory {
  readonly #limits: HistoryLimits;
  readonly #collections = new Map<string, Collection>();
  /** The collection of each record. */
  readonly #order = new Queue<Collection>();
  #bytes = 0;
  /** The history knows nothing of writes up to this position, not even which collections they touched. */
  #begun: Position;
  /** The history has every touch after this position. */
  #complete: Position;

  /** @param position the position of the log's state */
  constructor(position: Position, limits: HistoryLimits) {
    this.#begun = position;
    this.#complete = position;
    this.#limits = limits;
  }

  get size(): { readonly records: number; readonly bytes: number } {
    return { records: this.#order.size, bytes: this.#bytes };
  }

  /** Forgets everything, because a state was loaded as of this position without the writes before it. */
  restart(position: Position): void {
    this.#collections.clear();
    this.#order.clear();
    this.#bytes = 0;
    this.#begun = position;
    this.#complete = position;
  }

  /** Records that a document is touched. Call it in the order of the log. */
  record(
    position: Position,
    collection: string,
    id: string,
    former: DocumentState | undefined,
    /** See retainedBytes. */
    bytes: number,
    client?: string,
  ): void {
    const touched = this.#collectionOf(collection, position);
    const record = { position, id, state: former, bytes, client };
    touched.formers.add(record);
    if (touched.byId) file(touched.byId, record);
    touched.lastTouched = position;
    this.#order.add(touched);
    this.#bytes += bytes;
    const { records, bytes: maximumBytes } = this.#limits;
    while (this.#order.size > records || this.#bytes > maximumBytes) this.#forgetOldest();
  }

  /**
   * The former states of the documents that changed since a position, oldest first: the first of each is its state at
   * the position. Undefined if they are not known any more.
   */
  since(collection: string, position: Position): Formers | undefined {
    const touched = this.#collections.get(collection);
    if (position < this.#complete && position < (touched?.lastTouched ?? this.#begun)) return undefined;
    return position < (touched?.forgotten ?? 0) ? undefined : formersAfter(touched, position);
  }

  /** Like `since`, for some documents. @param position not before `startOf` */
  among(collection: string, position: Position, ids: Iterable<string>): Formers {
    const touched = this.#collections.get(collection);
    const formers = new Map<string, [Former, ...Former[]]>();
    if (touched === undefined) return formers;
    for (const id of ids) {
      touched.byId ??= byIdOf(touched.formers);
      const [first, ...later] = touched.byId.get(id)?.filter((former) => former.position > position) ?? [];
      if (first !== undefined) formers.set(id, [first, ...later]);
    }
    return formers;
  }

  /** The touches after a position, up to the end of the transaction that has the last wanted one. */
  next(collection: string, position: Position, wanted: number): readonly Former[] {
    const formers = this.#collections.get(collection)?.formers;
    if (formers === undefined) return [];
    const first = formers.partitionPoint((former) => former.position <= position);
    const last = formers.at(first + wanted - 1)?.position ?? Number.POSITIVE_INFINITY;
    const end = formers.partitionPoint((former) => former.position <= last);
    return formers.slice(first, end);
  }

  /** The oldest position for which `since` has an answer. */
  startOf(collection: string): Position {
    const touched = this.#collections.get(collection);
    return Math.max(Math.min(this.#complete, touched?.lastTouched ?? this.#begun), touched?.forgotten ?? 0);
  }

  /**
   * Cuts the history of each collection, so that it begins after its last state of an erased document, up to a
   * position.
   */
  *forget(isErased: IsErased, upTo: Position): Steps<void> {
    for (const [collection, touched] of [...this.#collections])
      for (const { position, id, state } of touched.formers.slice(0).toReversed()) {
        if (position <= touched.forgotten) break;
        if (position <= upTo && state && isErased(collection, id)) touched.forgotten = position;
        yield;
      }
  }

  /** How often documents of a collection were touched since a position, as far as it is known. */
  touchesSince(collection: string, position: Position): number {
    const formers = this.#collections.get(collection)?.formers;
    return formers === undefined ? 0 : formers.size - formers.partitionPoint((former) => former.position <= position);
  }

  /** All former states that are known, however far they reach back. */
  known(collection: string): Formers {
    const touched = this.#collections.get(collection);
    return formersAfter(touched, touched?.forgotten ?? 0);
  }

  #collectionOf(name: string, position: Position): Collection {
    const known = this.#collections.get(name);
    if (known !== undefined) return known;
    // Only made-up names lead to so many collections.
    if (this.#collections.size >= this.#limits.collections) this.restart(position - 1);
    const made = { formers: new Queue<Former>(), lastTouched: position, forgotten: 0, byId: undefined };
    this.#collections.set(name, made);
    return made;
  }

  #forgetOldest(): void {
    const touched = this.#order.removeOldest();
    const former = touched?.formers.removeOldest();
    if (former === undefined) return;
    const ofDocument = touched?.byId?.get(former.id);
    ofDocument?.shift();
    if (ofDocument?.length === 0) touched?.byId?.delete(former.id);
    this.#bytes -= former.bytes;
    this.#complete = former.position;
  }
}

function file(byId: Map<string, Former[]>, former: Former): void {
  if (!byId.get(former.id)?.push(former)) byId.set(former.id, [former]);
}

function byIdOf(formers: Iterable<Former>): Map<string, Former[]> {
  const byId = new Map<string, Former[]>();
  for (const former of formers) file(byId, former);
  return byId;
}

function formersAfter(touched: Collection | undefined, position: Position): Formers {
  const formers = new Map<string, [Former, ...Former[]]>();
  if (touched === undefined) return formers;
  const first = touched.formers.partitionPoint((former) => former.position <= position);
  for (let index = first; index < touched.formers.size; index += 1) {
    const former = touched.formers.at(index);
    if (former === undefined) continue;
    const known = formers.get(former.id);
    if (known === undefined) formers.set(former.id, [former]);
    else known.push(former);
  }
  return formers;
}

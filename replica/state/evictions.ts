/**
 * The documents that this replica hides. A mark hides a document as long as the marked write is the document's last
 * one.
 */
import type { DocumentState } from '../crdt/document-node.ts';
import type { Eviction } from '../log/journal.ts';
import type { DocumentKey } from '../log/log.ts';
import type { JournaledNumbers } from './journaled-numbers.ts';
import { DocumentMap } from './prefix/document-map.ts';
import type { States } from './prefix/states.ts';

interface NumberedMark {
  readonly mark: Eviction;
  /** The version that began with this mark. */
  readonly version: number;
}

export class Evictions {
  readonly #layers: () => readonly Pick<States, 'state'>[];
  readonly #journaled: Pick<JournaledNumbers, 'has'>;
  readonly #marks = new DocumentMap<NumberedMark>();
  /** Marks of writes that this replica has not applied yet: after a start, its disk may be behind the log. */
  readonly #awaited = new DocumentMap<Eviction>();
  /** By collection, the version that began when one of its marks last ended. */
  readonly #lastEnded = new Map<string, number>();
  /** Rises whenever a mark is added or ends. */
  version = 0;

  /** @param layers the states of the log, with journaled transactions, and with pending ones */
  constructor(layers: () => readonly Pick<States, 'state'>[], journaled: Pick<JournaledNumbers, 'has'>) {
    this.#layers = layers;
    this.#journaled = journaled;
  }

  get size(): number {
    return this.#marks.size;
  }

  /** Whether one of the documents has a mark, or awaits one. */
  concerns(keys: readonly DocumentKey[]): boolean {
    if (this.#marks.size + this.#awaited.size === 0) return false;
    return keys.some(({ collection, id }) => this.#marks.has(collection, id) || this.#awaited.has(collection, id));
  }

  has(collection: string, id: string): boolean {
    return this.#marks.has(collection, id);
  }

  /** @param states are asked only for a document with a mark: a scan does not read the last writers of the others */
  hides(collection: string, id: string, states: Pick<States, 'state'>): boolean {
    const mark = this.#markOf(collection, id);
    return mark !== undefined && namesLastWrite(mark, states.state(collection, id));
  }

  /**
   * Whether the marked write is the last one in any layer. It counts in each of them: the transactions above may be
   * refused, or come earlier in the log than the marked write.
   */
  isCurrent(mark: Eviction): boolean {
    return this.#layers().some((states) => namesLastWrite(mark, states.state(mark.collection, mark.id)));
  }

  add(marks: readonly Eviction[]): void {
    this.version += 1;
    for (const mark of marks) this.#marks.set(mark.collection, mark.id, { mark, version: this.version });
  }

  /** Keeps a mark until the write that it names arrives. */
  expect(mark: Eviction): void {
    this.#awaited.set(mark.collection, mark.id, mark);
  }

  /** Adds a document's awaited mark if its write has arrived. @returns whether it did */
  addIfArrived(collection: string, id: string): boolean {
    const mark = this.#awaited.get(collection, id);
    if (!mark || !this.isCurrent(mark) || this.#mayComeLast(this.#markOf(collection, id))) return false;
    this.#awaited.delete(collection, id);
    this.add([mark]);
    return true;
  }

  /** Removes a document's mark if a later write has ended it for good. @returns the removed mark */
  removeIfEnded(collection: string, id: string): Eviction | undefined {
    const mark = this.#markOf(collection, id);
    if (!mark || this.#mayComeLast(mark)) return undefined;
    this.#marks.delete(collection, id);
    this.version += 1;
    this.#lastEnded.set(collection, this.version);
    return mark;
  }

  /** The documents that have a mark, or await one. */
  *keys(): Generator<readonly [collection: string, id: string]> {
    for (const marks of [this.#marks, this.#awaited]) for (const [collection, id] of marks) yield [collection, id];
  }

  ofCollection(collection: string): Iterable<string> {
    return this.#marks.idsOf(collection);
  }

  /** The ids whose marks were added after a version. */
  *addedSince(collection: string, since: number): Iterable<string> {
    if (since === this.version) return;
    for (const [id, { version }] of this.#marks.ofCollection(collection)) if (version > since) yield id;
  }

  /** Whether a mark of the collection ended after a version. */
  hasEndedSince(collection: string, since: number): boolean {
    return (this.#lastEnded.get(collection) ?? 0) > since;
  }

  #markOf(collection: string, id: string): Eviction | undefined {
    return this.#marks.get(collection, id)?.mark;
  }

  /** Whether the marked write is the last one, or may become the last one when it reaches the log. */
  #mayComeLast(mark: Eviction | undefined): boolean {
    return (
      mark !== undefined &&
      (this.isCurrent(mark) || this.#journaled.has(mark.lastWriter.origin, mark.lastWriter.number))
    );
  }
}

const namesLastWrite = ({ lastWriter }: Eviction, state: DocumentState | undefined): boolean =>
  state?.lastWriter.origin === lastWriter.origin && state.lastWriter.number === lastWriter.number;

/**
 * The documents that this replica hides. A mark hides a document as long as the marked write is the document's last
 * one.
 */
import type { DocumentState } from '../crdt/document-node.ts';
import type { Eviction } from '../log/journal.ts';
import { DocumentMap } from './document-map.ts';
import type { States } from './overlay.ts';

interface NumberedMark {
  readonly mark: Eviction;
  /** Its place in the order in which marks were added, from 1. */
  readonly number: number;
}

/**
 * Whether the marked write is the last one in one of these. It counts in each of them: the transactions above may be refused,
 * or come earlier in the log than the marked write.
 */
export const isLastIn = (layers: readonly Pick<States, 'state'>[], { collection, id, lastWriter }: Eviction): boolean =>
  layers.some((states) => {
    const last = states.state(collection, id)?.lastWriter;
    return last?.origin === lastWriter.origin && last.number === lastWriter.number;
  });

export class Evictions {
  readonly #marks = new DocumentMap<NumberedMark>();
  #size = 0;
  /** The number of marks that were ever added. */
  added = 0;

  add(mark: Eviction): void {
    if (!this.#marks.has(mark.collection, mark.id)) this.#size += 1;
    this.added += 1;
    this.#marks.set(mark.collection, mark.id, { mark, number: this.added });
  }

  addAll(marks: readonly Eviction[]): void {
    for (const mark of marks) this.add(mark);
  }

  hides(collection: string, id: string, state: DocumentState): boolean {
    const mark = this.get(collection, id);
    return (
      mark !== undefined &&
      mark.lastWriter.origin === state.lastWriter.origin &&
      mark.lastWriter.number === state.lastWriter.number
    );
  }

  get size(): number {
    return this.#size;
  }

  *ofCollection(collection: string): Iterable<string> {
    for (const [id] of this.#marks.ofCollection(collection)) yield id;
  }

  /** The ids whose marks came after the first `added` ones. */
  *addedSince(collection: string, added: number): Iterable<string> {
    if (added === this.added) return;
    for (const [id, { number }] of this.#marks.ofCollection(collection)) if (number > added) yield id;
  }

  get(collection: string, id: string): Eviction | undefined {
    return this.#marks.get(collection, id)?.mark;
  }

  delete(collection: string, id: string): void {
    if (this.#marks.has(collection, id)) this.#size -= 1;
    this.#marks.delete(collection, id);
  }
}

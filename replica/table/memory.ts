/** Tables in memory, as bytes, for a replica without a disk. */
import type { RemovedDocument } from '../log/log.ts';
import { CountedList } from '../query/structures/counted-list.ts';
import { compareStrings } from '../values/value.ts';
import type { DocumentTable, RecordsByDocument, StoredState, TableChange, Tables } from './table.ts';

/** By id. */
type Collection<Content> = CountedList<string, Content>;

class MemoryRecords<Content> implements RecordsByDocument<Content> {
  protected readonly byCollection = new Map<string, Collection<Content>>();

  get(collection: string, id: string): Content | undefined {
    const documents = this.byCollection.get(collection);
    const place = documents === undefined ? -1 : placeOf(documents, id);
    return documents?.at(place) === id ? documents.keyAt(place) : undefined;
  }

  ids(collection: string, after: string, limit: number): readonly string[] {
    const documents = this.byCollection.get(collection);
    if (documents === undefined) return [];
    const from = placeAfter(documents, after);
    return [...documents.between(from, Math.min(documents.length, from + limit))];
  }

  collections(): readonly string[] {
    return [...this.byCollection.keys()];
  }

  put(collection: string, id: string, content: Content | undefined): void {
    if (content === undefined && !this.byCollection.has(collection)) return;
    const documents = this.byCollection.get(collection) ?? new CountedList<string, Content>([], []);
    const place = placeOf(documents, id);
    if (documents.at(place) === id) documents.deleteAt(place);
    if (content !== undefined) documents.insertAt(place, id, content);
    if (documents.length > 0) this.byCollection.set(collection, documents);
    else this.byCollection.delete(collection);
  }
}

class MemoryTable extends MemoryRecords<Uint8Array> implements DocumentTable {
  readonly removals = new MemoryRecords<RemovedDocument>();
  /** By number. */
  readonly #indexRecords = new CountedList<number, Uint8Array>([], []);

  states(collection: string, after: string, bytes: number): readonly StoredState[] {
    const documents = this.byCollection.get(collection);
    const states: StoredState[] = [];
    if (documents === undefined) return states;
    let left = bytes;
    for (let place = placeAfter(documents, after); place < documents.length && left > 0; place += 1) {
      const [id, state] = [documents.at(place), documents.keyAt(place)];
      if (id === undefined || state === undefined) break;
      states.push([id, state]);
      left -= state.length;
    }
    return states;
  }

  indexRecord(number: number): Uint8Array | undefined {
    const place = this.#placeOfRecord(number);
    return this.#indexRecords.at(place) === number ? this.#indexRecords.keyAt(place) : undefined;
  }

  indexRecords(from: number, limit: number): readonly number[] {
    const place = this.#placeOfRecord(from);
    return [...this.#indexRecords.between(place, Math.min(this.#indexRecords.length, place + limit))];
  }

  async write({ documents, indexRecords = [] }: TableChange): Promise<void> {
    for (const { collection, id, state, removed } of documents) {
      this.put(collection, id, state);
      this.removals.put(collection, id, removed);
    }
    for (const { number, bytes } of indexRecords) {
      const place = this.#placeOfRecord(number);
      if (this.#indexRecords.at(place) === number) this.#indexRecords.deleteAt(place);
      if (bytes !== undefined) this.#indexRecords.insertAt(place, number, bytes);
    }
  }

  #placeOfRecord(number: number): number {
    return this.#indexRecords.countWhile((other) => other < number);
  }
}

const placeOf = <Content>(documents: Collection<Content>, id: string): number =>
  documents.countWhile((other) => compareStrings(other, id) < 0);

const placeAfter = <Content>(documents: Collection<Content>, id: string): number =>
  id === '' ? 0 : documents.countWhile((other) => compareStrings(other, id) <= 0);

/** Nothing outlives the process, so there is never one to load. */
export const memoryTables: Tables = {
  keepEntries: false,
  load: async () => undefined,
  begin: () => new MemoryTable(),
};

import { partitionPoint } from '../../values/binary-search.ts';
import { compareStrings, sortStrings } from '../../values/value.ts';

/** The ids of a collection as they were sorted last, and those that came since. Some may be gone. */
interface SortedIds {
  readonly ids: readonly string[];
  readonly added: string[];
}

const nothing: ReadonlyMap<string, never> = new Map<string, never>();

/** A map by collection and id. Empty collections leave nothing behind, and an empty map takes next to no memory. */
export class DocumentMap<Value> {
  #collections: Map<string, Map<string, Value>> | undefined;
  #size = 0;
  /** Only of collections whose ids were asked for in order. */
  #sorted: Map<string, SortedIds> | undefined;

  constructor(entries: Iterable<readonly [collection: string, id: string, value: Value]> = []) {
    for (const [collection, id, value] of entries) this.set(collection, id, value);
  }

  get(collection: string, id: string): Value | undefined {
    return this.#collections?.get(collection)?.get(id);
  }

  has(collection: string, id: string): boolean {
    return this.#collections?.get(collection)?.has(id) ?? false;
  }

  hasCollection(collection: string): boolean {
    return this.#collections?.has(collection) ?? false;
  }

  set(collection: string, id: string, value: Value): void {
    let values = this.#collections?.get(collection);
    if (!values) {
      values = new Map();
      this.#collections ??= new Map();
      this.#collections.set(collection, values);
    }
    const { size } = values;
    if (values.set(id, value).size === size) return;
    this.#size += 1;
    const sorted = this.#sorted?.get(collection);
    if (sorted && sorted.added.push(id) > sorted.ids.length) this.#sorted?.delete(collection);
  }

  delete(collection: string, id: string): void {
    const values = this.#collections?.get(collection);
    if (!values?.delete(id)) return;
    this.#size -= 1;
    if (values.size > 0) return;
    this.#collections?.delete(collection);
    this.#sorted?.delete(collection);
  }

  clear(): void {
    this.#collections = undefined;
    this.#sorted = undefined;
    this.#size = 0;
  }

  get size(): number {
    return this.#size;
  }

  collections(): Iterable<string> {
    return (this.#collections ?? nothing).keys();
  }

  idsOf(collection: string): Iterable<string> {
    return (this.#collections?.get(collection) ?? nothing).keys();
  }

  /**
   * The ids that come after one and up to another, in their order: at most `limit`.
   * @param after '': from the first on @param last undefined: up to the end
   */
  idsBetween(
    collection: string,
    after: string,
    last: string | undefined,
    limit = Number.POSITIVE_INFINITY,
  ): readonly string[] {
    const values = this.#collections?.get(collection);
    if (values === undefined) return [];
    let sorted = this.#sorted?.get(collection);
    if (sorted === undefined || sorted.added.length > 0) {
      // What is nearly in order is sorted in linear time.
      const all = sortStrings(sorted ? [...sorted.ids, ...sorted.added] : [...values.keys()]);
      sorted = { ids: all.filter((id, place) => id !== all[place - 1] && values.has(id)), added: [] };
      this.#sorted ??= new Map();
      this.#sorted.set(collection, sorted);
    }
    const { ids } = sorted;
    const countUpTo = (id: string) => partitionPoint(0, ids.length, (at) => compareStrings(ids[at] ?? '', id) <= 0);
    const end = last === undefined ? ids.length : countUpTo(last);
    const found: string[] = [];
    for (let at = countUpTo(after); at < end && found.length < limit; at += 1) {
      const id = ids[at];
      if (id !== undefined && values.has(id)) found.push(id);
    }
    return found;
  }

  ofCollection(collection: string): Iterable<readonly [string, Value]> {
    return this.#collections?.get(collection) ?? nothing;
  }

  /** A copy of all values, which takes a fraction of the time of an iteration. */
  values(): readonly Value[] {
    return Array.from(this.#collections?.values() ?? [], (values) => [...values.values()]).flat();
  }

  *[Symbol.iterator](): Iterator<readonly [string, string, Value]> {
    for (const [collection, values] of this.#collections ?? nothing)
      for (const [id, value] of values) yield [collection, id, value];
  }
}

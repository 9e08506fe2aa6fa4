const nothing: ReadonlyMap<string, never> = new Map<string, never>();

/** A map by collection and id. Empty collections leave nothing behind, and an empty map takes next to no memory. */
export class DocumentMap<Value> {
  #collections: Map<string, Map<string, Value>> | undefined;
  #size = 0;

  constructor(entries: Iterable<readonly [collection: string, id: string, value: Value]> = []) {
    for (const [collection, id, value] of entries) this.set(collection, id, value);
  }

  get(collection: string, id: string): Value | undefined {
    return this.#collections?.get(collection)?.get(id);
  }

  has(collection: string, id: string): boolean {
    return this.#collections?.get(collection)?.has(id) ?? false;
  }

  set(collection: string, id: string, value: Value): void {
    let values = this.#collections?.get(collection);
    if (!values) {
      values = new Map();
      this.#collections ??= new Map();
      this.#collections.set(collection, values);
    }
    const { size } = values;
    this.#size += values.set(id, value).size - size;
  }

  delete(collection: string, id: string): void {
    const values = this.#collections?.get(collection);
    if (!values?.delete(id)) return;
    this.#size -= 1;
    if (values.size === 0) this.#collections?.delete(collection);
  }

  clear(): void {
    this.#collections = undefined;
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

/** Maps whose entries are made when they are first needed. */

export function entryOf<Key, Value>(map: Map<Key, Value>, key: Key, make: () => NoInfer<Value>): Value {
  let value = map.get(key);
  if (value === undefined) {
    value = make();
    map.set(key, value);
  }
  return value;
}

/** Something for each of some documents. */
export class ByDocument<Value> {
  readonly #collections = new Map<string, Map<string, Value>>();

  get isEmpty(): boolean {
    for (const values of this.#collections.values()) if (values.size > 0) return false;
    return true;
  }

  /** By id. */
  in(collection: string): Map<string, Value> {
    return entryOf(this.#collections, collection, () => new Map());
  }

  each(take: (collection: string, id: string, value: Value) => void): void {
    for (const [collection, values] of this.#collections) for (const [id, value] of values) take(collection, id, value);
  }
}

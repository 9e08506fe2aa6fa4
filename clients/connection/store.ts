/** State for a user interface, in the form that React's `useSyncExternalStore` takes. */

export interface Store<Value> {
  /** The same snapshot until something changes. It is never changed in place. */
  readonly get: () => Value;
  /** @returns a function that ends the subscription */
  readonly subscribe: (listener: () => void) => () => void;
}

export class WritableStore<Value> implements Store<Value> {
  readonly #listeners = new Set<() => void>();
  #value: Value;

  constructor(value: Value) {
    this.#value = value;
  }

  readonly get = (): Value => this.#value;

  readonly subscribe = (listener: () => void): (() => void) => {
    // A function that subscribes twice must unsubscribe twice.
    const call = () => listener();
    this.#listeners.add(call);
    return () => void this.#listeners.delete(call);
  };

  set(value: Value): void {
    if (Object.is(value, this.#value)) return;
    this.#value = value;
    for (const listener of [...this.#listeners]) if (this.#listeners.has(listener)) guarded(listener);
  }
}

/** Calls a function of the app. One that throws must not stop the adapter. */
export function guarded(call: () => void): void {
  try {
    call();
  } catch (error) {
    console.error(error);
  }
}

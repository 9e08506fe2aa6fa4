/** State for a user interface, in a form that React's `useSyncExternalStore` and Svelte's `$store` both take. */

/** The rest parameter lets a store that a program builds, as for a unit test, call its listeners without the value. */
type Listener<Value> = ((...value: Value[]) => void) | (() => void);

export interface Store<Value> {
  /** The same snapshot until something changes. It is never changed in place. */
  readonly get: () => Value;
  /**
   * Calls the listener after each change. One that declares a parameter gets the value, and is also called at once.
   * @returns a function that ends the subscription
   */
  readonly subscribe: (listener: Listener<Value>) => () => void;
}

/** A promise's `resolve` declares a parameter, but `subscribe(resolve)` waits for a change. */
const isResolve = (listener: () => void): boolean => listener.name === '' && String(listener).includes('[native code]');

/**
 * Svelte needs a call at once. That would break a listener that counts changes, or that ends its own subscription, so
 * only a listener that asks for the value gets it.
 * @param onChange subscribes to the changes of the value
 */
export function storeOf<Value>(get: () => Value, onChange: (call: () => void) => () => void): Store<Value> {
  const subscribe = (listener: Listener<Value>) => {
    const takesValue = listener.length > 0 && !isResolve(listener);
    // Each subscription has its own function, so a listener that subscribes twice must unsubscribe twice.
    const call = () => (takesValue ? listener(get()) : listener());
    const unsubscribe = onChange(call);
    if (takesValue) guarded(call);
    return unsubscribe;
  };
  return { get, subscribe };
}

export class WritableStore<Value> implements Store<Value> {
  readonly #listeners = new Set<() => void>();
  #value: Value;

  constructor(value: Value) {
    this.#value = value;
  }

  readonly get = (): Value => this.#value;

  readonly subscribe: Store<Value>['subscribe'] = storeOf(this.get, (call) => {
    this.#listeners.add(call);
    return () => void this.#listeners.delete(call);
  }).subscribe;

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

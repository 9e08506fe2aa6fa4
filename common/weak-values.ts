/** A map that keeps an entry only for as long as something else holds its value. */
export class WeakValues<Value extends object> {
  readonly #byName = new Map<string, WeakRef<Value>>();
  readonly #collected = new FinalizationRegistry<string>((name) => {
    // The name may have got another value meanwhile.
    if (this.get(name) === undefined) this.#byName.delete(name);
  });

  get(name: string): Value | undefined {
    return this.#byName.get(name)?.deref();
  }

  /** Stores the value unless the name has one. @returns the value that the name now has */
  intern(name: string, value: Value): Value {
    const known = this.get(name);
    if (known !== undefined) return known;
    this.#byName.set(name, new WeakRef(value));
    this.#collected.register(value, name);
    return value;
  }
}

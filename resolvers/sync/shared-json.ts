/** Values that many devices get, and that are encoded once. To any other code they are plain JSON. */

export class SharedJson {
  readonly value: object;
  #json: string | undefined;

  constructor(value: object) {
    this.value = value;
  }

  get json(): string {
    this.#json ??= JSON.stringify(this.value);
    return this.#json;
  }
}

const byValue = new WeakMap<object, SharedJson>();

/** @param value must never change */
export function shared<Value extends object>(value: Value): Value {
  if (!byValue.has(value)) byValue.set(value, new SharedJson(value));
  return value;
}

export const sharedJsonOf = (value: unknown): SharedJson | undefined =>
  typeof value === 'object' && value !== null ? byValue.get(value) : undefined;

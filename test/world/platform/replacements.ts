/** Replaces functions of this process for a while. */
import { syncBuiltinESMExports } from 'node:module';

type Callable = ((...values: never[]) => unknown) | (new (...values: never[]) => unknown);

/** The replacements in force, by their originals. */
const inForce = new Map<Callable, Callable>();

/** A library that loads meanwhile may keep the function. Its calls then reach the original, or a later replacement. */
function forwarderOf(original: Callable): Callable {
  const present = () => inForce.get(original) ?? original;
  return new Proxy(original, {
    apply: (_, self, values) => Reflect.apply(present(), self, values),
    construct: (_, values, subclass) => Reflect.construct(present(), values, subclass),
  });
}

export class Replacements implements Disposable {
  readonly #undo: (() => void)[] = [];

  replace(owner: object, functions: Readonly<Record<string, Callable>>): void {
    for (const [name, replacement] of Object.entries(functions)) {
      const original = Reflect.get(owner, name);
      inForce.set(original, replacement);
      this.set(owner, { [name]: forwarderOf(original) });
    }
  }

  set(owner: object, values: Readonly<Record<string, unknown>>): void {
    for (const [name, value] of Object.entries(values)) {
      const former = Object.getOwnPropertyDescriptor(owner, name);
      Object.defineProperty(owner, name, { value, configurable: true, writable: true });
      this.#undo.push(() =>
        former ? Object.defineProperty(owner, name, former) : Reflect.deleteProperty(owner, name),
      );
    }
  }

  defer(cleanUp: () => void): void {
    this.#undo.push(cleanUp);
  }

  [Symbol.dispose](): void {
    for (const undo of this.#undo.splice(0).reverse()) undo();
    inForce.clear();
    syncBuiltinESMExports();
  }
}

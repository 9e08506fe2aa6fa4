/**
 * The app gets copies of a result's data. A form that is bound to a result changes it in place, and the next result
 * would then look like a repeat and be dropped.
 */
import { isData } from '../../device/values/server-values.ts';

/** @returns a function that copies JSON. An object that it has copied before gets the same copy. */
export function copier(): <Json>(value: Json) => Json {
  const copies = new WeakMap<object, unknown>();
  function copyOf(value: unknown): unknown {
    if (!isData(value)) return value;
    const known = copies.get(value);
    if (known) return known;
    const copy = Array.isArray(value) ? value.map(copyOf) : copyMembers({ ...value });
    copies.set(value, copy);
    return copy;
  }
  function copyMembers(object: Record<string, unknown>): object {
    for (const key in object) if (isData(object[key])) object[key] = copyOf(object[key]);
    return object;
  }
  return <Json>(value: Json) => copyOf(value) as Json;
}

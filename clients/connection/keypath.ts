/** Keypaths as the server spells them in a conflict: `address.city`, `prices["1.5"]`. */
import { finalErrors, RequestError } from './request-error.ts';

const keyHere = /(?:^|(?!^)\.)([^.[\]"]+)|\[("(?:[^"\\]|\\.)*")\]/gsy;

/** @throws {RequestError} it is malformed */
export function keysOf(keypath: string): readonly string[] {
  const parts = [...keypath.matchAll(keyHere)];
  const keys = parts.map(([, bare, quoted = '""']) => bare ?? String(JSON.parse(quoted)));
  const isWhole = parts.map(([part]) => part).join('') === keypath;
  if (isWhole && keys.length > 0 && keys[0] !== '_id' && !keys.includes('__proto__')) return keys;
  const problem = `${JSON.stringify(keypath)} is not the keypath of a field: pass the path of a conflict`;
  throw new RequestError(finalErrors('BAD_USER_INPUT', problem));
}

/** Values such as {"$attachment": …} are no maps. */
export const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !/^\$/.test(Object.keys(value)[0] ?? '');

/** A copy of a row with another value in one place. @param value undefined removes it @throws {RequestError} */
export function withValueAt<Row extends object>(row: Row, keypath: string, value: unknown): Row {
  const put = <Fields extends object>(fields: Fields, [key = '', ...below]: readonly string[]): Fields => {
    const copy = { ...fields };
    const inner: unknown = Reflect.get(fields, key);
    if (below.length > 0) Reflect.set(copy, key, put(isMap(inner) ? inner : {}, below));
    else if (value === undefined) Reflect.deleteProperty(copy, key);
    else Reflect.set(copy, key, value);
    return copy;
  };
  return put(row, keysOf(keypath));
}

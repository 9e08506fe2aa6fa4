/** Values of a program as the server's JSON. `JSON.stringify` throws on some of them, and silently changes others. */
import { finalErrors, RequestError } from './request-error.ts';

/** The server reads no deeper request. */
const deepest = 256;

type Path = readonly string[];

/**
 * Integers beyond 2^53 become `$int64` or `$uint64`, dates and other objects with `toJSON` what that returns, and
 * members that are undefined are left out.
 * @param path names the value in the error
 * @throws {RequestError} BAD_USER_INPUT: JSON cannot hold a part of the value
 */
export const jsonFieldsOf = (fields: object, path: Path): Record<string, unknown> =>
  members(fields, [...path], [fields]);

export const documentJson = (id: string, fields: object): Record<string, unknown> =>
  jsonFieldsOf(fields, [`document ${JSON.stringify(id)}`]);

function converted(given: unknown, path: string[], parents: object[]): unknown {
  const value = hasToJson(given) && !isInvalidDate(given) ? given.toJSON() : given;
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  if (typeof value === 'bigint') return integer(value, path);
  if (typeof value === 'number' || value === undefined) throw refusal(path, `is ${value}`, 'write a value, or null');
  if (isInvalidDate(value)) throw refusal(path, 'is an invalid Date', 'write a valid one, or null');
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (typeof value !== 'object' || (kind !== 'Object' && kind !== 'Array')) {
    throw refusal(path, `is of the type ${kind}`, 'write a plain object, a list or a text');
  }
  if (parents.includes(value)) throw refusal(path, 'contains itself', 'refer to it by an id');
  if (parents.length >= deepest) throw refusal(path.slice(0, 4), 'is nested too deeply', 'make it flatter');
  parents.push(value);
  const json = Array.isArray(value)
    ? Array.from(value, (item, index) => member(item, String(index), path, parents))
    : members(value, path, parents);
  parents.pop();
  return json;
}

function members(object: object, path: string[], parents: object[]): Record<string, unknown> {
  // Libraries that copy an object make its prototype of this key, or drop it.
  if (Object.hasOwn(object, '__proto__')) throw refusal(path, 'has the key __proto__', 'give it another name');
  return Object.fromEntries(
    Object.entries(object)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [key, member(value, key, path, parents)]),
  );
}

function member(value: unknown, key: string, path: string[], parents: object[]): unknown {
  path.push(key);
  const json = converted(value, path, parents);
  path.pop();
  return json;
}

function integer(value: bigint, path: Path): unknown {
  if (Number.isSafeInteger(Number(value))) return Number(value);
  if (BigInt.asIntN(64, value) === value) return { $int64: String(value) };
  if (BigInt.asUintN(64, value) === value) return { $uint64: String(value) };
  throw refusal(path, 'is an integer of more than 64 bits', 'write it as a text');
}

const hasToJson = (value: unknown): value is { toJSON(): unknown } =>
  typeof value === 'object' && value !== null && 'toJSON' in value && typeof value.toJSON === 'function';

const isInvalidDate = (value: unknown): boolean => value instanceof Date && Number.isNaN(value.getTime());

const refusal = (path: Path, problem: string, remedy: string): RequestError =>
  new RequestError(finalErrors('BAD_USER_INPUT', `${path.join('.')} ${problem}, which cannot be stored: ${remedy}`));

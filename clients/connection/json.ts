/** Values of a program as the server's JSON. `JSON.stringify` throws on some of them, and silently changes others. */
import { finalErrors, RequestError } from './request-error.ts';

/** The server reads no deeper request. */
const deepest = 256;

type Path = readonly string[];

/** @returns what stands for the file in the JSON */
type OnFile = (file: Blob, path: Path) => unknown;

interface Walk {
  readonly path: string[];
  readonly parents: object[];
  readonly onFile: OnFile | undefined;
}

const kindOf = (value: unknown): string => Object.prototype.toString.call(value).slice('[object '.length, -1);

/** The file may come from another frame, whose classes differ. */
const isFile = (value: unknown): value is Blob => ['File', 'Blob'].includes(kindOf(value));

/**
 * Integers beyond 2^53 become `$int64` or `$uint64`, dates and other objects with `toJSON` what that returns, and
 * members that are undefined are left out.
 * @param path names the value in the error @param onFile without it, a file is refused
 * @throws {RequestError} BAD_USER_INPUT: JSON cannot hold a part of the value
 */
export const jsonFieldsOf = (fields: object, path: Path, onFile?: OnFile): Record<string, unknown> =>
  members(fields, { path: [...path], parents: [fields], onFile });

export const documentJson = (id: string, fields: object): Record<string, unknown> =>
  jsonFieldsOf(fields, [`document ${JSON.stringify(id)}`]);

function converted(given: unknown, walk: Walk): unknown {
  const { path, parents, onFile } = walk;
  const value = hasToJson(given) && !isInvalidDate(given) ? given.toJSON() : given;
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  if (typeof value === 'bigint') return integer(value, path);
  if (typeof value === 'number' || value === undefined) throw refusal(path, `is ${value}`, 'write a value, or null');
  if (isInvalidDate(value)) throw refusal(path, 'is an invalid Date', 'write a valid one, or null');
  if (onFile && isFile(value)) return onFile(value, [...path]);
  const kind = kindOf(value);
  if (onFile && kind === 'FileList') return converted(Array.from(Object(value)), walk);
  if (typeof value !== 'object' || (kind !== 'Object' && kind !== 'Array')) {
    throw refusal(path, `is of the type ${kind}`, 'write a plain object, a list or a text');
  }
  if (parents.includes(value)) throw refusal(path, 'contains itself', 'refer to it by an id');
  if (parents.length >= deepest) throw refusal(path.slice(0, 4), 'is nested too deeply', 'make it flatter');
  parents.push(value);
  const json = Array.isArray(value)
    ? Array.from(value, (item, index) => member(item, String(index), walk))
    : members(value, walk);
  parents.pop();
  return json;
}

function members(object: object, walk: Walk): Record<string, unknown> {
  // Libraries that copy an object make its prototype of this key, or drop it.
  if (Object.hasOwn(object, '__proto__')) throw refusal(walk.path, 'has the key __proto__', 'give it another name');
  return Object.fromEntries(
    Object.entries(object)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [key, member(value, key, walk)]),
  );
}

function member(value: unknown, key: string, walk: Walk): unknown {
  walk.path.push(key);
  const json = converted(value, walk);
  walk.path.pop();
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

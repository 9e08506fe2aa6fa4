/** Canonical and relaxed Extended JSON: https://www.mongodb.com/docs/manual/reference/mongodb-extended-json/ */

import { isRecord } from '../../common/is-record.ts';
import { instantFrom } from '../../replica/values/times.ts';
import { isJsonNumber, JsonProblem } from '../client/exact-json.ts';
import { shown } from '../client/notation.ts';

/**
 * What an object stands for whose only key is `type`. No document has such an object, so none is misread.
 * @returns a number as `{ $number: text }`; undefined if the type is not MongoDB's
 * @throws {JsonProblem} a document cannot hold the value
 */
export function fromExtendedJson(type: string, content: unknown): unknown {
  if (!Object.hasOwn(readers, type)) return undefined;
  const value = readers[type]?.(content);
  if (value !== undefined) return value;
  throw new JsonProblem(
    `a document cannot hold MongoDB's ${type} ${shown(typeof content === 'string' ? content : JSON.stringify(content))}`,
  );
}

const text = (content: unknown) => (typeof content === 'string' ? content : undefined);
const numeral = (content: unknown) => (typeof content === 'string' && isJsonNumber(content) ? content : undefined);
const number = (content: unknown) => numeral(content) && { $number: content };

const readers: Readonly<Record<string, (content: unknown) => unknown>> = {
  $oid: text,
  $uuid: text,
  $symbol: text,
  $code: text,
  $numberInt: number,
  $numberLong: number,
  $numberDouble: number,
  $numberDecimal: numeral,
  $date: instant,
  $binary: binary,
  $timestamp: (content) => (isRecord(content) ? content : undefined),
  $regularExpression: (content) => (isRecord(content) ? `/${content.pattern}/${content.options}` : undefined),
  $undefined: () => null,
  $minKey: () => undefined,
  $maxKey: () => undefined,
  $dbPointer: () => undefined,
};

function instant(content: unknown): string | undefined {
  if (typeof content === 'string') return instantFrom(content);
  const milliseconds = isRecord(content) ? numeral(content.$numberLong ?? content.$number) : content;
  const date = new Date(Number(milliseconds ?? Number.NaN));
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString();
}

/** Subtype 4 is a UUID. */
function binary(content: unknown): string | undefined {
  if (!isRecord(content) || typeof content.base64 !== 'string') return undefined;
  if (Number(content.subType) !== 4) return content.base64;
  if (!/^[A-Za-z\d+/]{22}(?:==)?$/.test(content.base64)) return undefined;
  return Array.from(atob(content.base64), (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0'))
    .join('')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

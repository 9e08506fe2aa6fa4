/**
 * Turns an item of DynamoDB, whose every value is wrapped in its type, into plain JSON. The result is text, so that
 * numbers keep their digits.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/S3DataExport.Output.html
 */

import { isRecord } from '../../common/is-record.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { decimalFrom } from '../../replica/values/decimal.ts';
import { isLostInDouble, JsonProblem } from '../client/exact-json.ts';
import { type Field, keyOrReference, memberOf, storedKey } from '../client/fields.ts';
import { shown } from '../client/notation.ts';
import type { Reading } from '../client/reading.ts';
import { withoutAmplifyMarks } from './amplify-items.ts';
import { mayNameTables, namesTables } from './dynamodb-tables.ts';

const firstAttribute = /^\{\s*"Items?"\s*:\s*(?:\[\s*)?\{\s*"[^"]+"\s*:\s*\{\s*"(?:[SNB]S?|[ML]|BOOL|NULL)"\s*:/;

/** @param start of a file */
export const looksLikeDynamoDb = (start: string): boolean => firstAttribute.test(start) || namesTables(start);

/** Whether a file's start is too short for `looksLikeDynamoDb`, which needs the names of three members. */
export const mayBecomeDynamoDb = (start: string): boolean =>
  /^\{(?:[^:]*|\s*"Items?"\s*(?::[^:]*){1,2})$/.test(start) || mayNameTables(start);

/** Whether a file begins as the output of `aws dynamodb scan` or `query` does, which has its items in `Items`. */
export const isScanOutput = (start: string): boolean =>
  /^\{\s*"(?:Items"\s*:\s*\[|(?:Scanned)?Count"\s*:\s*\d|(?:ConsumedCapacity|LastEvaluatedKey|\$metadata)")/.test(
    start,
  );

/**
 * @param text an item, a line of an export, or a request of a batch
 * @returns undefined if Amplify DataStore has marked the item as deleted
 * @throws {JsonProblem} @throws {SyntaxError}
 */
export function plainJsonOfItem(text: string, reading: Reading): string | undefined {
  const line: unknown = JSON.parse(text);
  if (!isRecord(line)) throw new JsonProblem('an item must be a JSON object');
  if (isRecord(line.Metadata) && 'WriteTimestampMicros' in line.Metadata)
    throw new JsonProblem('it is a change of an incremental export: make a full export');
  if (wrappedIn(line, 'DeleteRequest')?.Key !== undefined)
    throw new JsonProblem('it is a DeleteRequest, and an import removes no document');
  const request = wrappedIn(line, 'PutRequest') ?? line;
  const item = withoutAmplifyMarks(wrappedIn(request, 'Item') ?? line, reading);
  if (item === undefined) return undefined;
  const members = Object.entries(item).map(
    ([key, value]) => [keyOrReference(reading.definition, key, item), value] as const,
  );
  return objectText(members, { field: reading.definition, depth: 0, reading });
}

function wrappedIn(object: Record<string, unknown>, key: string): Record<string, unknown> | undefined {
  const inner = object[key];
  return Object.keys(object).length === 1 && isRecord(inner) ? inner : undefined;
}

interface Place {
  readonly field: Field | undefined;
  readonly depth: number;
  readonly reading: Reading;
}

function objectText(members: readonly (readonly [string, unknown])[], { field, depth, reading }: Place): string {
  const texts = members.map(([key, attribute]) => {
    const place = { field: memberOf(field, storedKey(field, key)), depth: depth + 1, reading };
    try {
      return `${JSON.stringify(key)}:${attributeText(attribute, place)}`;
    } catch (error) {
      throw error instanceof JsonProblem ? error.within(key) : error;
    }
  });
  return `{${texts.join()}}`;
}

function attributeText(attribute: unknown, place: Place): string {
  if (place.depth > documentLimits.documentDepth)
    throw new JsonProblem(`it is nested more than ${documentLimits.documentDepth} levels deep`);
  const [first, second] = isRecord(attribute) ? Object.entries(attribute) : [];
  const text = first === undefined || second !== undefined ? undefined : contentText(...first, place);
  if (text !== undefined) return text;
  throw new JsonProblem('it is no value of DynamoDB, such as {"S": "a"} or {"N": "1"}');
}

/** Undefined if the content does not fit the type. */
function contentText(type: string, content: unknown, place: Place): string | undefined {
  switch (type) {
    case 'S':
    case 'B':
      return typeof content === 'string' ? JSON.stringify(content) : undefined;
    case 'N':
      return typeof content === 'string' ? numberText(content, place) : undefined;
    case 'BOOL':
      return typeof content === 'boolean' ? String(content) : undefined;
    case 'NULL':
      return content === true ? 'null' : undefined;
    case 'M':
      return isRecord(content) ? objectText(Object.entries(content), place) : undefined;
    case 'L':
      return Array.isArray(content) ? listText(content, place) : undefined;
    case 'SS':
    case 'NS':
    case 'BS': {
      const members = Array.isArray(content) ? content.map((member) => ({ [type.charAt(0)]: member })) : undefined;
      return members && listText(members, place);
    }
    default:
      return undefined;
  }
}

function listText(attributes: readonly unknown[], { field, depth, reading }: Place): string {
  const place = { field: field?.of, depth: depth + 1, reading };
  const texts = attributes.map((attribute) => attributeText(attribute, place));
  // A schema's `[String]` allows null items. Without them, the later items would change their places.
  if (field?.of !== undefined && texts.includes('null'))
    throw new JsonProblem('a defined list cannot hold null: remove that item, or define the field as json()');
  return `[${texts.join()}]`;
}

/** DynamoDB keeps 38 digits. Where no field says what to do with them, only a string does. */
function numberText(text: string, { field, reading }: Place): string | undefined {
  const decimal = decimalFrom(text);
  if (decimal === undefined) return undefined;
  const hasKind = field !== undefined && field.kind !== 'json';
  if (hasKind || reading.marksNumbers || isStoredExactly(decimal)) return decimal;
  reading.warn?.('digits', `${shown(text)} is stored as a string, to keep its digits: define its field as decimal()`);
  return JSON.stringify(decimal);
}

function isStoredExactly(decimal: string): boolean {
  if (decimal.includes('.')) return !isLostInDouble(decimal);
  const integer = BigInt(decimal);
  return BigInt.asIntN(64, integer) === integer || BigInt.asUintN(64, integer) === integer;
}

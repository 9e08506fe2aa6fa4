/** Takes out of a DynamoDB item what Amplify has added for its own use. */

import { isRecord } from '../../common/is-record.ts';
import { memberOf } from '../client/fields.ts';
import { quoted, shown } from '../client/notation.ts';
import type { Document, Reading } from '../client/reading.ts';

const ofDataStore = ['_version', '_lastChangedAt', '_deleted', '_ttl'];

/** The `sub` of a Cognito user, at the start of a text. */
const cognitoId = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/;

/** @returns undefined if DataStore has marked the item as deleted */
export function withoutAmplifyMarks(item: Document, reading: Reading): Document | undefined {
  // Other apps may have a `_version` or a `_deleted` of their own.
  const isOfDataStore = '_lastChangedAt' in item;
  if (isOfDataStore && isRecord(item._deleted) && item._deleted.BOOL === true) {
    reading.warn?.('deleted', 'items that DataStore has marked as deleted are left out');
    return undefined;
  }
  const isMark = (key: string) => {
    if (memberOf(reading.definition, key) !== undefined) return false;
    return ofDataStore.includes(key) ? isOfDataStore : key === '__typename' || isSortKey(key, item);
  };
  const kept = Object.entries(item).filter(([key]) => !isMark(key));
  return Object.fromEntries(kept.map(([key, attribute]) => [key, withShortOwners(key, attribute, reading)]));
}

/** For an index, Amplify joins `status` and `date` in `status#date`. Field rules would not protect that copy. */
function isSortKey(key: string, item: Document): boolean {
  if (!key.includes('#') || !('__typename' in item)) return false;
  return key.split('#').every((part) => Object.hasOwn(item, part));
}

function withShortOwners(key: string, attribute: unknown, reading: Reading): unknown {
  const ofText = (one: unknown) =>
    isRecord(one) && typeof one.S === 'string' ? { ...one, S: ownerIn(one.S, key, reading) } : one;
  if (!isRecord(attribute) || !Array.isArray(attribute.L)) return ofText(attribute);
  return { ...attribute, L: attribute.L.map(ofText) };
}

/** Amplify stores an owner as `sub::username`, and a rule compares the field with `sub`. */
function ownerIn(text: string, key: string, { owners = [], warn }: Reading): string {
  const end = text.indexOf('::');
  if (!owners.includes(key)) {
    if (end !== -1 && cognitoId.exec(text)?.[0].length === end)
      warn?.(`owners ${key}`, `${key} holds sub::username: to store only the sub, give --owners ${quoted(key)}`);
    return text;
  }
  if (end !== -1) return text.slice(0, end);
  if (!cognitoId.test(text))
    warn?.(`owners ${key}`, `${key}: ${shown(text)} may be a username, which no rule matches: replace it with the sub`);
  return text;
}

/** E1. The value of a member: small JSON, kept as text. */
import { BadUserInputError, PayloadTooLargeError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { jsonFromValue, valueFromJson } from '../values/json.ts';

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export function presenceJson(value: unknown): string {
  const json = jsonFromValue(valueFromJson(value, 'value'));
  if (isDeeperThan(limits.presenceDepth, json)) {
    throw new BadUserInputError('value', `is nested more than ${limits.presenceDepth} levels deep: flatten it`);
  }
  const text = JSON.stringify(json);
  const bytes = Buffer.byteLength(text);
  if (bytes <= limits.presenceBytes) return text;
  throw new PayloadTooLargeError('value', bytes, limits.presenceBytes, 'keep larger data in a document');
}

function isDeeperThan(levels: number, json: unknown): boolean {
  if (typeof json !== 'object' || json === null) return false;
  return levels === 0 || Object.values(json).some((member) => isDeeperThan(levels - 1, member));
}

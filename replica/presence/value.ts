/** The value of a member: small JSON. It is kept as text, because parsed JSON can take many times more memory. */
import { BadUserInputError, PayloadTooLargeError } from '../../common/errors.ts';
import { presenceLimits } from '../../common/limits/presence.ts';
import { jsonFromValue, valueFromJson } from '../values/json.ts';

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export function presenceJson(value: unknown): string {
  const json = jsonFromValue(valueFromJson(value, 'value'));
  if (isDeeperThan(presenceLimits.presenceDepth, json)) {
    throw new BadUserInputError('value', `is nested more than ${presenceLimits.presenceDepth} levels deep: flatten it`);
  }
  const text = JSON.stringify(json);
  const bytes = Buffer.byteLength(text);
  if (bytes <= presenceLimits.presenceBytes) return text;
  throw new PayloadTooLargeError('value', bytes, presenceLimits.presenceBytes, 'keep larger data in a document');
}

function isDeeperThan(levels: number, json: unknown): boolean {
  if (typeof json !== 'object' || json === null) return false;
  return levels === 0 || Object.values(json).some((member) => isDeeperThan(levels - 1, member));
}

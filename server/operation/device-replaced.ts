/** Checks `extensions.device.replaced`: the digests of the values that a device's mutation replaces. */
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import type { ReplacedValue } from '../../replica/values/value-digests.ts';
import type { OperationRequest } from './request.ts';

const isTextList = (list: unknown): list is readonly string[] =>
  Array.isArray(list) && list.every((item) => typeof item === 'string');

function isReplacedValue(value: unknown): value is ReplacedValue {
  if (!isRecord(value) || typeof value.row !== 'string') return false;
  return isTextList(value.path) && isTextList(value.digests) && value.digests.length > 0;
}

function isWithinLimit(list: unknown): list is readonly ReplacedValue[] {
  if (!Array.isArray(list) || !list.every(isReplacedValue)) return false;
  return list.reduce((sum, { digests }) => sum + digests.length, 0) <= syncLimits.replacedDigests;
}

/** @returns the values by their row, or undefined if the request has none @throws {BadUserInputError} */
export function replacedValuesIn({
  extensions,
}: Pick<OperationRequest, 'extensions'>): ReadonlyMap<string, readonly ReplacedValue[]> | undefined {
  const list = isRecord(extensions?.device) ? extensions.device.replaced : undefined;
  if (list === undefined) return undefined;
  if (!isWithinLimit(list))
    throw new BadUserInputError(
      'extensions.device.replaced',
      `must be a list of objects, each with a row, a path and digests, with at most ${syncLimits.replacedDigests} digests in all`,
    );
  return Map.groupBy(list, ({ row }) => row);
}

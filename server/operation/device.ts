/** `extensions.device`: what a mutation that a device has run already says about that run. docs/guide/syncing.md */
import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { DeviceOperation } from '../../resolvers/device-operation.ts';
import type { OperationRequest } from './request.ts';

export const isFromDevice = (request: unknown): boolean => Object(request).extensions?.device?.seed !== undefined;

const areIds = (ids: unknown): boolean =>
  Array.isArray(ids) && ids.length <= documentLimits.transactionDocuments && ids.every((id) => typeof id === 'string');

const isMatched = (matched: unknown): matched is Readonly<Record<string, readonly string[]>> =>
  typeof matched === 'object' && matched !== null && Object.values(matched).every(areIds);

/** @throws {BadUserInputError} */
export function deviceOperationOf(
  request: Pick<OperationRequest, 'extensions' | 'principal'>,
): DeviceOperation | undefined {
  if (!isFromDevice(request)) return undefined;
  const { seed, matched = {} }: Readonly<Record<string, unknown>> = Object(request.extensions?.device);
  const most = operationLimits.clientNameCharacters;
  if (typeof seed !== 'string' || seed === '' || seed.length > most)
    throw new BadUserInputError('extensions.device.seed', `must be a string of 1 to ${most} characters`);
  if (!isMatched(matched)) {
    const problem = `must have a list of at most ${documentLimits.transactionDocuments} ids for each write by filter`;
    throw new BadUserInputError('extensions.device.matched', problem);
  }
  return new DeviceOperation({ seed, matched, subject: request.principal.subject });
}

/** `extensions.device`: what a mutation that a device has run already says about that run. docs/guide/syncing.md */

import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import type { Doubt, Doubts } from '../../access/shown-rows.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { soughtCollections } from '../../definitions/rule-reach.ts';
import { DeviceOperation, type NamedRows } from '../../resolvers/device-operation.ts';
import { EffectCheck } from '../../resolvers/effect-check.ts';
import { checkedEffects } from './device-effects.ts';
import { checkedNumbers } from './device-numbers.ts';
import type { OperationRequest } from './request.ts';

export const isFromDevice = (request: unknown): boolean => Object(request).extensions?.device?.seed !== undefined;

const areIds = (ids: unknown): boolean =>
  Array.isArray(ids) && ids.length <= documentLimits.transactionDocuments && ids.every((id) => typeof id === 'string');

const isMatched = (matched: unknown): matched is Readonly<Record<string, readonly string[]>> =>
  typeof matched === 'object' && matched !== null && Object.values(matched).every(areIds);

const areTexts = (list: unknown): boolean => Array.isArray(list) && list.every((text) => typeof text === 'string');

const areRows = (rows: unknown): rows is NamedRows => isRecord(rows) && areTexts(rows.shown) && areTexts(rows.absent);

/** V27. The rows that a queued operation names, whether its device showed them or not. */
export function namedRowsOf({ extensions }: Pick<OperationRequest, 'extensions'>): readonly string[] {
  const device = extensions?.device;
  return isRecord(device) && areRows(device.rows) ? [...device.rows.shown, ...device.rows.absent] : [];
}

interface Site {
  readonly rightsOf: (principal: Principal) => Rights;
  readonly definitions: Definitions;
  readonly logger: Logger;
}

const warnings: Readonly<Record<Doubt, string>> = {
  membership:
    'a device that was away for over 30 days creates a membership, which may have been removed meanwhile: check it',
  creation: 'a queued upsert creates a document, whose removal its device may have missed: check the document',
  removal: 'a queued removal passes over a document that its user may not see: check whether the document should stay',
};

/** @throws {BadUserInputError} */
export function deviceOperationOf(
  request: Pick<OperationRequest, 'extensions' | 'principal'>,
  { rightsOf, definitions, logger }: Site,
): DeviceOperation | undefined {
  if (!isFromDevice(request)) return undefined;
  const { seed, matched = {}, rows, effects, numbers } = membersOf(request.extensions?.device);
  const most = operationLimits.clientNameCharacters;
  if (typeof seed !== 'string' || seed === '' || seed.length > most)
    throw new BadUserInputError('extensions.device.seed', `must be a string of 1 to ${most} characters`);
  if (!isMatched(matched)) {
    const problem = `must have a list of at most ${documentLimits.transactionDocuments} ids for each write by filter`;
    throw new BadUserInputError('extensions.device.matched', problem);
  }
  if (rows !== undefined && !areRows(rows))
    throw new BadUserInputError(
      'extensions.device.rows',
      'must have the lists shown and absent, such as ["notes plan"]',
    );
  const { principal } = request;
  const rights = rightsOf(principal);
  const doubts: Doubts = {
    hasMemberships: (collection) => soughtCollections(definitions.collections).has(collection),
    warnOf: (doubt, { collection, id }) => logger.warn({ collection, id }, warnings[doubt]),
  };
  const { awaited, listsSkips } = membersOf(request.extensions?.causality);
  const caller = { isUnlimited: rights.isUnlimited, isWaiting: awaited === true, listsSkips: listsSkips === true };
  return new DeviceOperation({
    seed,
    matched,
    rows,
    numbers: numbers === undefined ? undefined : checkedNumbers(numbers),
    subject: principal.subject,
    rights,
    doubts,
    observer: effects === undefined ? undefined : new EffectCheck(checkedEffects(effects, definitions), caller),
  });
}

const membersOf = (given: unknown): Readonly<Record<string, unknown>> => (isRecord(given) ? given : {});

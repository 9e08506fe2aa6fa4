/**
 * Decides whether the server serves a client. It serves the present protocol and the previous one, so an open tab
 * outlasts one upgrade. A refusal is temporary, so that the client keeps its writes for the page that replaces it.
 */
import { hash } from 'node:crypto';
import {
  BadUserInputError,
  StoreUnavailableError,
  type TidelineError,
  UpgradeRequiredError,
} from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { presentProtocol, protocolParameter } from '../../common/protocol.ts';
import type { OperationRequest } from './request.ts';

const upgradeRequired = () => new UpgradeRequiredError(operationLimits.upgradeRetrySeconds);

/** @param named the client's number. Plain GraphQL clients name none, nor does release 0.4.0, whose protocol is 1. */
export function protocolRefusal(named: unknown): TidelineError | undefined {
  if (named == null) return undefined;
  const isWhole = (typeof named === 'string' || typeof named === 'number') && /^\d+$/.test(String(named));
  if (!isWhole) return new BadUserInputError(protocolParameter, `must be a whole number, such as ${presentProtocol}`);
  if (Number(named) < presentProtocol - 1) return upgradeRequired();
  // During a rolling upgrade, another replica may serve this client.
  if (Number(named) > presentProtocol) return new StoreUnavailableError('this replica is older than the client');
  return undefined;
}

/**
 * Clients before 0.4.0 name no number either, but some of their operations give them away.
 * @throws {UpgradeRequiredError}
 */
export function checkNotOutdated(request: OperationRequest): void {
  if (hasOutdatedDocument(request) || isOutdatedMutation(request)) throw upgradeRequired();
}

/** The start of each text's SHA-256, by the text's length, which spares nearly all requests the hash. */
const outdatedDocuments: ReadonlyMap<number, string> = new Map([
  // The adapters of Preview 2.
  [102, '90104befab9ac2a3'],
  [117, 'a3655e7006527781'],
  [230, 'cc7e62500a1eee4e'],
  [309, '63cab735fb701783'],
  // The sync of 0.2.0.
  [394, '2f756949a7ff2fb4'],
]);

/** The client of 0.4.0 tries the sync of 0.2.0 if a plugin refuses its own, but adds the variable `answered`. */
function hasOutdatedDocument({ query, variables }: OperationRequest): boolean {
  const digest = outdatedDocuments.get(query.length);
  return digest !== undefined && variables?.answered === undefined && hash('sha256', query).startsWith(digest);
}

/**
 * Only `tideline/client` sends `trusted`. From 0.4.0 on, it stores `lastContact` with each mutation, and adds `order`
 * to one that an older client has stored.
 */
function isOutdatedMutation({ extensions }: OperationRequest): boolean {
  if (extensions?.trusted === undefined || !isRecord(extensions.causality)) return false;
  const { collections, lastContact, order } = extensions.causality;
  return collections !== undefined && lastContact === undefined && order === undefined;
}

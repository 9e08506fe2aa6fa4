/** Decides up to when a device's write has seen the documents that the device never loaded. */
import { operationLimits } from '../../common/limits/operations.ts';
import type { EarlierRequest } from './earlier.ts';
import type { OperationRequest } from './request.ts';

/** Only `tideline/client` sends `trusted`. Other clients keep the documented meaning of a missing `lastContact`. */
function isFromOlderClient({ collections, lastContact }: EarlierRequest, { extensions }: OperationRequest): boolean {
  return collections !== undefined && lastContact === undefined && extensions?.trusted !== undefined;
}

/**
 * A device that was connected when its user wrote was in contact at that moment, although its last token may be hours
 * old. A network can fail unnoticed and deliver a request much later, so that holds only for a prompt arrival.
 * Clients up to 0.3.0 say nothing of their connection, and the version of their sync is their last known contact.
 * @param now the time of the arrival, in milliseconds since 1970
 */
export function withLastContact(earlier: EarlierRequest, request: OperationRequest, now: number): EarlierRequest {
  if (earlier.writtenAt === undefined) return earlier;
  const delay = now - earlier.writtenAt;
  if (isFromOlderClient(earlier, request))
    return delay > operationLimits.olderOnlineWriteMilliseconds
      ? { ...earlier, lastContact: earlier.basedOn }
      : earlier;
  const wasInContact = earlier.isOnline && delay <= operationLimits.onlineWriteMilliseconds;
  return wasInContact ? { ...earlier, wasInContact: true } : earlier;
}

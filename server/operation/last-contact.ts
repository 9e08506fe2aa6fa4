/** Decides up to when a device's write has seen the documents that the device never loaded. */
import { operationLimits } from '../../common/limits/operations.ts';
import type { EarlierRequest } from './earlier.ts';
import type { OperationRequest } from './request.ts';

/**
 * A device that was connected when its user wrote was in contact at that moment, although its last token may be hours
 * old. A network can fail unnoticed and deliver a request much later, so that holds only for a prompt arrival.
 * @param now the time of the arrival, in milliseconds since 1970
 */
export function withLastContact(earlier: EarlierRequest, request: OperationRequest, now: number): EarlierRequest {
  if (earlier.writtenAt === undefined) return earlier;
  // A tab of 0.4.0 names none for a write that it found in an older store. Other clients, which do not send `trusted`,
  // keep the documented meaning of a missing `lastContact`.
  const isUnmigrated = request.extensions?.trusted !== undefined && earlier.collections && !earlier.lastContact;
  if (isUnmigrated) return { ...earlier, lastContact: earlier.basedOn };
  const wasInContact = earlier.isOnline && now - earlier.writtenAt <= operationLimits.onlineWriteMilliseconds;
  return wasInContact ? { ...earlier, wasInContact: true } : earlier;
}

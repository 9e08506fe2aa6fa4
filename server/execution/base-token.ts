/**
 * W4. A mutation waits for the token on which it is based, and then runs whether or not the token has come. It covers
 * less then, and so loses nothing.
 */
import { ReplicaBehindError, TokenUnreachableError } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import { encodeToken, type Token } from '../../replica/names/causality-token.ts';
import type { Replica } from '../../replica/replica.ts';
import { type EarlierRequest, nothingSeen } from '../operation/earlier.ts';
import { codeOf, type Result } from '../operation/result.ts';

/** Refusals that a document may cause which the client has seen, and the replica lacks. */
const causedByLack: ReadonlySet<string | undefined> = new Set([
  'DOCUMENT_NOT_FOUND',
  'ATTACHMENT_NOT_FOUND',
  'FORBIDDEN',
  'PRECONDITION_FAILED',
]);

/** A token of another history than that of the sync is one that the device has left behind, and may never arrive. */
function isLater(token: Token, after: Token): boolean {
  if (after === nothingSeen) return token !== nothingSeen;
  return token.log === after.log && token.position > after.position;
}

/** @throws {ReplicaBehindError} a replica that is cut off, or a spoke, has refused the write, and may take it later */
export async function runAfterBase(
  replica: Replica,
  { basedOn = nothingSeen, after = nothingSeen, lastContact = nothingSeen }: EarlierRequest,
  mutate: () => MaybePromise<Result>,
): Promise<Result> {
  const lacksCause = after === nothingSeen ? undefined : await waitFor(replica, encodeToken(after));
  if (lacksCause) throw lacksCause;
  // Another replica may have given the device a later token than its sync has. Without it, seen values would conflict.
  if (isLater(lastContact, after)) await waitFor(replica, encodeToken(lastContact));
  // A device has left behind a `basedOn` that `after` does not include, so nothing waits for it.
  if (after !== nothingSeen) return await mutate();
  const behind = basedOn === nothingSeen ? undefined : await waitFor(replica, encodeToken(basedOn));
  const result = await mutate();
  if (behind === undefined || !causedByLack.has(codeOf(result))) return result;
  // S19. What a spoke lacks of another site's token comes with its hub.
  const spoke = replica.hub.status?.name;
  if (!replica.status.connected || (spoke !== undefined && spoke !== basedOn.spoke?.name)) throw behind;
  return result;
}

/** @returns the error of a replica that is still behind the token */
async function waitFor(replica: Replica, token: string, milliseconds = 0): Promise<ReplicaBehindError | undefined> {
  try {
    await replica.waitFor(token, milliseconds);
    return undefined;
  } catch (error) {
    if (error instanceof TokenUnreachableError) return undefined;
    if (!(error instanceof ReplicaBehindError)) throw error;
    // Nothing reaches a replica that is cut off, and each write of an outbox would wait in vain.
    const mayCome = milliseconds === 0 && replica.status.connected;
    return mayCome ? waitFor(replica, token, operationLimits.tokenWaitMilliseconds) : error;
  }
}

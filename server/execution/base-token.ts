/**
 * A backdated mutation waits for the token on which it is based, and then runs even if that version has not arrived
 * (W4). It then replaces fewer values, and so loses nothing. A removal would lose its effect, and is put off.
 */
import { ReplicaBehindError, TokenUnreachableError } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import { encodeToken, type Token } from '../../replica/names/causality-token.ts';
import type { Replica } from '../../replica/replica.ts';
import { type EarlierRequest, nothingSeen } from '../operation/earlier.ts';
import { codeOf, type Result } from '../operation/result.ts';

/** @param isBaseToCome whether the replica lacks a version that the client had seen, and may still get it */
export type BasedMutation = (isBaseToCome: boolean) => MaybePromise<Result>;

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
  if (token.log !== after.log) return false;
  if (token.position > after.position) return true;
  return [...token.journaled].some(([origin, number]) => number > (after.journaled.get(origin) ?? 0));
}

/** What the user has seen besides `after`. Without it, seen values would conflict, and seen rows would be missing. */
function awaitedTokensOf(earlier: EarlierRequest): readonly Token[] {
  const { basedOn = nothingSeen, after = nothingSeen, lastContact = nothingSeen, shown } = earlier;
  // Only a replica that is cut off shows writes that the last contact lacks, so one such token is enough.
  const apart = [...(shown?.values() ?? [])].findLast((token) => isLater(token, lastContact)) ?? nothingSeen;
  // A device has left behind a `basedOn` that `after` does not include, so nothing waits for it.
  const base = after === nothingSeen ? basedOn : nothingSeen;
  return [...new Set([lastContact, apart, base])].filter((token) => isLater(token, after));
}

/**
 * @param isAwaited false for the tokens that the caller has dealt with
 * @throws {ReplicaBehindError} a replica that is cut off, or a spoke, has refused the write, and may take it later
 */
export async function runAfterBase(
  replica: Replica,
  earlier: EarlierRequest,
  mutate: BasedMutation,
  isAwaited = (_token: Token) => true,
): Promise<Result> {
  const { after = nothingSeen } = earlier;
  const lacksCause = after !== nothingSeen && isAwaited(after) && (await waitFor(replica, encodeToken(after)));
  if (lacksCause) throw lacksCause;
  const tokens = awaitedTokensOf(earlier).filter(isAwaited);
  const waits = await Promise.all(
    tokens.map(async (token) => ({ token, error: await waitFor(replica, encodeToken(token)) })),
  );
  const behind = waits.find(({ token, error }) => error && mayGetLater(replica, token))?.error;
  const result = await mutate(behind !== undefined);
  if (behind && causedByLack.has(codeOf(result))) throw behind;
  return result;
}

function mayGetLater(replica: Replica, token: Token): boolean {
  if (!replica.status.connected) return true;
  // A spoke that lacks another site's version may still get it from its hub (S19).
  const spoke = replica.hub.status?.name;
  return spoke !== undefined && spoke !== token.spoke?.name;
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

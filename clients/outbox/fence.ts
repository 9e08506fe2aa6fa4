/**
 * W36. Only the log decides which request has used a key. A replica that is cut off takes a fence into its journal,
 * although another replica may have committed an attempt, or may yet commit one. The token of its answer shows that.
 */
import { decodeToken } from '../../replica/names/causality-token.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { tokenOfTakenKey } from './transitions.ts';

/**
 * Whether the answer to a fence may still be overturned, so that the fence must be sent again.
 * @param answer the token of a fence that was taken, or its refusal
 */
export function isProvisional(answer: string | RequestError | undefined): boolean {
  const token = answer instanceof RequestError ? tokenOfTakenKey(answer) : answer;
  try {
    return decodeToken(token ?? '', 'token').journaled.size > 0;
  } catch {
    // An answer without a readable token would be the same at each repetition, so it has to stand.
    return false;
  }
}

const problem = 'the server is cut off from its site, and cannot tell yet whether an earlier attempt has counted';

export const undecidedFence = (): RequestError => new RequestError(temporaryErrors('STORE_UNAVAILABLE', problem));

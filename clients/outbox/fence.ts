/**
 * W36. Only the log decides which request has used a key. A replica that is cut off takes a fence into its journal,
 * although another replica may have committed an attempt, or may yet commit one. The token of its answer shows that.
 */
import { textOfBase64Url } from '../../common/utf8.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { tokenOfTakenKey } from './transitions.ts';

/**
 * In a token, `origin:number` follows the format, the log, the position and its mark. The adapters ship without
 * replica/names/causality-token.ts, which defines that.
 */
const namesJournaled = /^(\S+ ){4}\S+:/;

/**
 * Whether the answer to a fence may still be overturned, so that the fence must be sent again.
 * @param answer the token of a fence that was taken, or its refusal
 */
export function isProvisional(answer: string | RequestError | undefined): boolean {
  const token = answer instanceof RequestError ? tokenOfTakenKey(answer) : answer;
  const [untagged = ''] = token?.split('.') ?? [];
  return namesJournaled.test(textOfBase64Url(untagged));
}

const problem = 'the server is cut off, so an earlier attempt may have counted';

export const undecidedFence = (): RequestError => new RequestError(temporaryErrors('STORE_UNAVAILABLE', problem));

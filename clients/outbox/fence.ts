/**
 * Checks that a fence is in the log (W36), which alone decides which request has used a key. A disconnected replica
 * takes a fence into its journal, although another replica may commit an attempt. The token of its answer shows that.
 */
import { textOfBase64Url } from '../../common/utf8.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';

/**
 * In a token, `origin:number` follows the format, the log, the position and its mark. The adapters ship without
 * replica/names/causality-token.ts, which defines that.
 */
const namesJournaled = /^(\S+ ){4}\S+:/;

const problem = 'the server is cut off, so an earlier attempt may have counted';

/**
 * Pass it as `checkToken` with a fence. Its error is temporary, so the fence is sent again.
 * @throws {RequestError} the log may overturn the answer that has this token
 */
export function requireLogged(token = ''): void {
  const [untagged = ''] = token.split('.');
  if (namesJournaled.test(textOfBase64Url(untagged)))
    throw new RequestError(temporaryErrors('STORE_UNAVAILABLE', problem));
}

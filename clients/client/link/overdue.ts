/** `fetch` reports no progress of an upload, so a slow mutation looks like a stuck one. The status says so. */
import { lineLimits } from '../../../common/limits/lines.ts';
import type { Connection } from '../../connection/connection.ts';
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';

export const overdueCode = 'ANSWER_OVERDUE';

const problem = `a mutation has had no answer for ${lineLimits.overdueMilliseconds / 1_000} s, and is slow or hangs: wait, or cancel it`;

/**
 * Reports an error if the status looks healthy for too long while the mutation has no answer.
 * @returns a function to call once the mutation is answered
 */
export function whenOverdue({ status }: Connection, report: (error: RequestError) => void): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const expire = () => report(new RequestError(temporaryErrors(overdueCode, problem)));
  const review = () => {
    const { isConnected, error } = status.get();
    if (isConnected && error === undefined) timer ??= setTimeout(expire, lineLimits.overdueMilliseconds);
    else {
      clearTimeout(timer);
      timer = undefined;
    }
  };
  const unsubscribe = status.subscribe(review);
  review();
  return () => {
    unsubscribe();
    clearTimeout(timer);
  };
}

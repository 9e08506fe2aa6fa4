/** W57. `fetch` shows no progress of an upload, so the status admits that a silent mutation may hang. */
import { lineLimits } from '../../../common/limits/lines.ts';
import type { Connection } from '../../connection/connection.ts';
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';

export const overdueCode = 'ANSWER_OVERDUE';

const problem = `a mutation has had no answer for ${lineLimits.overdueMilliseconds / 1_000} s, and is slow or hangs: wait, or cancel it`;

/** Reports a status that has looked healthy for too long. @returns a function to call once the mutation is answered */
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
  const leave = status.subscribe(review);
  review();
  return () => {
    leave();
    clearTimeout(timer);
  };
}

/** The errors of a call that finds no session. */
import { finalErrors, RequestError, temporaryErrors } from '../../connection/request-error.ts';
import { StorageError } from '../../storage/storage.ts';

export const closed = (): RequestError =>
  new RequestError(finalErrors('BAD_USER_INPUT', 'the client is closed: create another'));

export const cleared = temporaryErrors('NOT_SYNCED', 'the app has cleared the data of this user: reload the page');

export function unknownUser(cause: unknown): RequestError {
  if (cause instanceof RequestError) return cause;
  const problem = `the device cannot tell who is signed in${cause === undefined ? '' : ` (${String(cause)})`}`;
  return new RequestError(temporaryErrors('NOT_SYNCED', `${problem}: go online, or check accessToken`));
}

export const mayHaveUnsent = (): StorageError =>
  new StorageError(
    'its storage does not answer',
    'It may have unsent mutations, so nothing was deleted: try again later',
  );

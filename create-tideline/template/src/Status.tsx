import { useSyncStatus } from 'tideline/react';
import { client } from './client.ts';

/** The server's messages are written for developers. */
const reasons: Record<string, string> = {
  ALREADY_LISTED: 'it is on the list already',
  FORBIDDEN: 'you may not make this change',
  NOT_UNIQUE: 'the value is taken',
  DOCUMENT_NOT_FOUND: 'the note is gone',
  PRECONDITION_FAILED: 'it depends on something that has changed',
};

/** The server may refuse a write that already shows. It leaves the list, and stays here until it is dismissed. */
export function Status({ problem }: { readonly problem: Error | undefined }) {
  const { isConnected, waiting, error, refused } = useSyncStatus(client);
  // A query may fail for the same reason as the sync.
  const messages = new Set([error?.message, problem?.message].filter(Boolean));
  return (
    <>
      <p role="status" className="hint">
        {isConnected ? 'Online' : 'Offline'}
        {waiting > 0 && `, ${waiting} waiting`}
      </p>
      {[...messages].map((message) => (
        <p key={message} role="alert">
          {message}
        </p>
      ))}
      {refused.map(({ id, variables: { details, text = details }, error, dismiss }) => (
        <p key={id} role="alert">
          {text ? `“${text}”` : 'Your change'} was not saved: {reasons[error.code] ?? error.message}{' '}
          <button type="button" onClick={dismiss}>
            Dismiss
          </button>
        </p>
      ))}
    </>
  );
}

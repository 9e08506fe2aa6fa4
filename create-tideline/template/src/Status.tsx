import { useSyncStatus } from 'tideline/react';
import { client } from './client.ts';

/** The server may refuse a write that was made offline. It leaves the list, and stays here until it is dismissed. */
export function Status({ problem }: { readonly problem: Error | undefined }) {
  const { isConnected, waiting, error = problem, refused } = useSyncStatus(client);
  return (
    <>
      <p role="status" className="hint">
        {isConnected ? 'Online' : 'Offline'}
        {waiting > 0 && `, ${waiting} waiting`}
      </p>
      {error && <p role="alert">{error.message}</p>}
      {refused.map(({ id, variables: { details, text = details }, error, dismiss }) => (
        <p key={id} role="alert">
          {text ? `“${text}”` : 'Your change'} was not saved: {error.message}{' '}
          <button type="button" onClick={dismiss}>
            Dismiss
          </button>
        </p>
      ))}
    </>
  );
}

/** The changes that wait on this phone, and when it was last in step with the server. */
import { useSyncStatus } from 'tideline/react';
import { client } from './client.ts';

const names: Record<string, string> = {
  AddCheck: 'New check',
  AddPhoto: 'Photo',
  CompleteJob: 'Completed job',
  SendMessage: 'Message',
  SetCheck: 'Check',
  UsePart: 'Used part',
};

const time = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

export function Unsent() {
  const { unsent, lastSyncedAt } = useSyncStatus(client);
  return (
    <>
      {unsent.length > 0 && (
        <section className="card">
          <h2>Not sent yet</h2>
          {unsent.map(({ id, operationName, queuedAt, error, cancel }) => (
            <div key={id} className="row">
              <p className="grow">
                {names[operationName ?? ''] ?? 'Change'}
                <small>{error?.message ?? time.format(queuedAt)}</small>
              </p>
              <button type="button" className="quiet" onClick={cancel}>
                Cancel
              </button>
            </div>
          ))}
        </section>
      )}
      {lastSyncedAt !== undefined && <small className="last-synced">Last synced {time.format(lastSyncedAt)}</small>}
    </>
  );
}

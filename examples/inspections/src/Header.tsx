/** The top of each page: its title, the state of the sync, and the changes that the server has refused. */
import { ChevronLeft } from 'lucide-react';
import type { ClientStatus, RefusedOperation } from 'tideline/client/early';
import { useSyncStatus } from 'tideline/react';
import { Link } from 'wouter';
import { client } from './client.ts';
import { Problem } from './common.tsx';
import { Photo } from './Photos.tsx';
import { setToken } from './session.ts';

export function Header({ title, back }: { title: string | null | undefined; back?: string }) {
  const status = useSyncStatus(client);
  const [tone, words] = stateOf(status);
  return (
    <header>
      <div className="row">
        {back && (
          <Link href={back} aria-label="Back" className="back">
            <ChevronLeft />
          </Link>
        )}
        <h1>{title}</h1>
        <output className={`badge ${tone}`}>{words}</output>
      </div>
      {status.loading?.total !== undefined && (
        <progress aria-label="Loading" value={status.loading.loaded} max={status.loading.total} />
      )}
      <div className="notices">
        {status.error?.code === 'UNAUTHENTICATED' ? (
          <button type="button" onClick={() => setToken(undefined)}>
            Sign in again to send your changes
          </button>
        ) : (
          <Problem error={status.error} />
        )}
        {status.refused.map((refused) => (
          <Refusal key={refused.id} {...refused} />
        ))}
      </div>
    </header>
  );
}

function stateOf({ isConnected, waiting, loading, error, refused }: ClientStatus) {
  if (!isConnected) return ['warn', waiting > 0 ? `Offline · ${waiting} waiting` : 'Offline'];
  if (error) return ['warn', 'Not synced'];
  if (waiting > 0) return ['', `Sending ${waiting}`];
  if (refused.length > 0) return ['bad', `${refused.length} refused`];
  return loading ? ['', 'Loading'] : ['good', 'Synced'];
}

const headlines: Record<string, string> = {
  AddPhoto: 'A photo was not saved',
  CompleteJob: 'A job was not completed',
  SendMessage: 'A message was not sent',
  UsePart: 'A part was not booked',
};

function Refusal({ operationName, variables, files, error, retry, dismiss }: RefusedOperation) {
  return (
    <div className="problem" role="alert">
      <strong>{headlines[operationName ?? ''] ?? 'A change was not saved'}</strong>
      <p>{error.code === 'FORBIDDEN' ? 'You no longer have access to this job.' : error.message}</p>
      {typeof variables.text === 'string' && <q>{variables.text}</q>}
      {files.map((id) => (
        <div key={id} className="photos">
          <Photo id={id} />
        </div>
      ))}
      <div className="row">
        <button type="button" onClick={() => retry()}>
          Retry
        </button>
        <button type="button" className="quiet" onClick={dismiss}>
          Dismiss
        </button>
      </div>
    </div>
  );
}

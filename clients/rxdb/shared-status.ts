/** Only the tab that replicates talks to the server. It tells the others how that goes. */
import type { RxCollection } from 'rxdb';
import type { Connection } from '../connection/connection.ts';
import { type GraphQLAnswerError, RequestError, temporaryErrors } from '../connection/request-error.ts';
import { type Status, type SyncStatus, statusOf } from '../connection/status.ts';
import { joinTabs } from '../storage/tabs.ts';

interface Report extends Pick<SyncStatus, 'isConnected' | 'loading'> {
  readonly errors: readonly GraphQLAnswerError[] | undefined;
  readonly identifier: string;
}

export interface TabsOptions {
  readonly database: RxCollection['database'];
  readonly connection: Connection;
  /** The same in all tabs. */
  readonly name: string;
  /** Of the replication, with its `where`. */
  readonly identifier: string;
  readonly status: Status;
  readonly closed: AbortSignal;
}

const otherFilter = temporaryErrors(
  'BAD_USER_INPUT',
  'where: another tab replicates this collection with another filter, and all tabs share its documents: use one filter in all tabs, or a collection for each',
);

export function shareStatus({ database, connection, name, identifier, status, closed }: TabsOptions): void {
  if (!database.multiInstance) return;
  const told = status.part();
  let isLeader = false;
  let last = '';
  const tell = (isAsked = false) => {
    if (!isLeader || closed.aborted) return;
    const { isConnected, loading, error } = status.get();
    const report: Report = { isConnected, loading, errors: error?.errors, identifier };
    const text = JSON.stringify(report);
    if (isAsked || text !== last) post(report);
    last = text;
  };
  const hear = (data: Report | 'ask'): void => {
    if (data === 'ask') tell(true);
    if (data === 'ask' || isLeader) return;
    const errors = data.errors ?? (data.identifier === identifier ? undefined : otherFilter);
    told.set({ loading: data.loading, error: errors && new RequestError(errors) });
    statusOf(connection).setConnected(data.isConnected);
  };
  const post = joinTabs(name, hear, closed);
  post('ask');
  status.subscribe(tell);
  void database.waitForLeadership().then(() => {
    isLeader = true;
    told.close();
    tell();
  });
}

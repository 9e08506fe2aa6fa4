/** The socket's handshake takes three round trips, which can pass while the storage opens. */
import type { Connection } from '../../connection/connection.ts';
import { probes } from '../../connection/documents.ts';
import type { User } from '../../connection/users.ts';

const ignore = (): void => {};

/** The socket lingers after the work, until the sync takes it. The sync also reports a failure. */
export async function whileDialing<Value>(connection: Connection, user: User, work: Promise<Value>): Promise<Value> {
  const ended = new AbortController();
  void connection.follow(probes.token, () => ({}), ignore, ended.signal, { user, waiting: ignore }).catch(ignore);
  return await work.finally(() => ended.abort());
}

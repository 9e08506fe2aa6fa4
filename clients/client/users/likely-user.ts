/** Finds the user when `accessToken` has not answered in time. */
import type { Connection } from '../../connection/connection.ts';
import { probes } from '../../connection/documents.ts';
import { post } from '../../connection/http.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import type { User } from '../../connection/users.ts';
import { patienceMilliseconds } from '../link/server-operations.ts';

/**
 * Online, it waits longer for the token: that may be a new user's, who must not get the former user's store.
 * @param storedUser gives the guess for a device that is offline
 */
export async function likelyUser(
  connection: Connection,
  storedUser: () => Promise<User | undefined>,
): Promise<User | undefined> {
  const url = connection.lastAddress;
  const probe = { fetch: connection.fetch, body: JSON.stringify({ query: probes.typename }), accessToken: undefined };
  const signal = timeoutSignal(2_000);
  const answer = url && (await post({ ...probe, url: new URL(url), signal }).catch(() => undefined));
  const isOnline = answer && answer.status < 500 && answer.headers.get('content-type')?.includes('json');
  return await (isOnline ? connection.user(patienceMilliseconds) : storedUser());
}

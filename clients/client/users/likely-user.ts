/** Who is signed in, if `accessToken` has not told in time. */
import type { Connection } from '../../connection/connection.ts';
import { probes } from '../../connection/documents.ts';
import { post } from '../../connection/http.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import type { User } from '../../connection/users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { patienceMilliseconds } from '../link/server-operations.ts';
import { onlyUserOf } from '../storage/user-storage.ts';

/** Online, a slow token may be that of a new user, who must not get the former's store. */
export async function likelyUser(connection: Connection, storage: DeviceStorage): Promise<User | undefined> {
  const url = connection.lastAddress;
  const probe = { fetch: connection.fetch, body: JSON.stringify({ query: probes.typename }), accessToken: undefined };
  const signal = timeoutSignal(2_000);
  const answer = url && (await post({ ...probe, url: new URL(url), signal }).catch(() => undefined));
  const isOnline = answer && answer.status < 500 && answer.headers.get('content-type')?.includes('json');
  return await (isOnline ? connection.user(patienceMilliseconds) : onlyUserOf(storage));
}

/**
 * Better Auth sets a session's cookie inside its transaction, as a commit seldom fails on SQL. Here a rival can still
 * win at the commit. The cookie of a session that was never stored would then replace the rival's in the browser.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { isRecord } from '../../common/is-record.ts';

/** The package `better-auth` exports no way to the running endpoint, but all its copies share this entry. */
const sharedKey = Symbol.for('better-auth:global');

const memberOf = (holder: unknown, key: PropertyKey): unknown =>
  typeof holder === 'object' && holder !== null ? Reflect.get(holder, key) : undefined;

function runningEndpoint(): unknown {
  const storage = memberOf(memberOf(memberOf(globalThis, sharedKey), 'context'), 'endpointContextAsyncStorage');
  return storage instanceof AsyncLocalStorage ? storage.getStore() : undefined;
}

/** If the attempt fails, this takes back the cookies and the new session that it has given the response. */
export async function withCookiesIfCommitted<Result>(attempt: () => Promise<Result>): Promise<Result> {
  const endpoint = runningEndpoint();
  const headers = memberOf(endpoint, 'responseHeaders');
  const context = memberOf(endpoint, 'context');
  if (!(headers instanceof Headers) || !isRecord(context)) return await attempt();
  const cookies = headers.getSetCookie();
  const { newSession } = context;
  try {
    return await attempt();
  } catch (error) {
    headers.delete('set-cookie');
    for (const cookie of cookies) headers.append('set-cookie', cookie);
    Object.assign(context, { newSession });
    throw error;
  }
}

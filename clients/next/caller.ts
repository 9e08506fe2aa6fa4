/** The user and credentials with which the Next.js server calls Tideline for one request. */
import { ignore } from '../../common/ignore.ts';
import type { ConnectionOptions } from '../connection/connection.ts';
import { probes } from '../connection/documents.ts';
import { authorizationOf } from '../connection/http.ts';
import { nobody, userOf } from '../connection/users.ts';
import { valueAt } from '../libraries/data.ts';
import { ask, type Caller } from './request-link.ts';

type RequestHeaders = Pick<Headers, 'get'>;

/** Tideline cannot see which page has called a route handler, so the check of the origin happens here. */
function cookieOf(headers: RequestHeaders): Record<string, string> {
  const cookie = headers.get('cookie');
  const origin = headers.get('origin');
  const host = headers.get('x-forwarded-host')?.split(',')[0] ?? headers.get('host');
  const isOwn = origin === null || (URL.canParse(origin) && new URL(origin).host === host);
  return cookie && isOwn ? { cookie } : {};
}

export async function callerOf(
  url: string,
  headers: RequestHeaders,
  accessToken?: ConnectionOptions['accessToken'],
): Promise<Caller> {
  const credentials = accessToken ? authorizationOf((await accessToken()) || undefined) : cookieOf(headers);
  const caller = { url, credentials: () => credentials };
  if (Object.keys(credentials).length === 0) return { ...caller, user: nobody };
  // Without Tideline, the page must still reach the browser, where the device answers.
  const result = await ask(caller, { query: probes.viewer }).catch(ignore);
  const subject = valueAt(result, ['data', 'viewer', 'subject']);
  if (subject === undefined) return caller;
  return { ...caller, user: subject === null && !accessToken ? nobody : userOf(subject) };
}

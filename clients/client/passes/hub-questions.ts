/** What a device asks its hub about passes, directly or through a spoke. No function rejects. */
import { cookieUserHeader, isCookieAuthorization } from '../../../common/cookie-user.ts';
import { passLimits } from '../../../common/limits/passes.ts';
import { type PassAnswer, passPath } from '../../../common/passes.ts';
import { addressOf } from '../../connection/address.ts';
import { probes } from '../../connection/documents.ts';
import { type Fetch, namingProtocol, parsed, post } from '../../connection/http.ts';
import { anySignal, timeoutSignal, unlessAborted } from '../../connection/signals.ts';

export interface Asking {
  readonly fetch: Fetch;
  /** GraphQL endpoints, in the order in which they are asked. */
  readonly endpoints: readonly string[];
  readonly signal: AbortSignal;
}

export type PassOutcome =
  | { readonly kind: 'given'; readonly answer: PassAnswer }
  | { readonly kind: 'turnedOff' }
  | { readonly kind: 'failed' };

interface Question {
  readonly url: string;
  readonly body: object;
  readonly accessToken: string | undefined;
}

/** A question without a bearer token is about the cookie. @returns undefined if there is no answer */
async function ask({ fetch, signal }: Asking, { url, body, accessToken }: Question) {
  const needsCookie = accessToken === undefined || isCookieAuthorization(accessToken);
  const send: Fetch = (href, init) => fetch(href, needsCookie ? { ...init, credentials: 'include' } : init);
  const ended = anySignal([signal, timeoutSignal(passLimits.requestMilliseconds)]);
  try {
    const response = await post({
      fetch: namingProtocol(send),
      url: { href: url },
      body: JSON.stringify(body),
      accessToken,
      signal: ended,
    });
    return {
      headers: response.headers,
      json: parsed<Partial<PassAnswer>>(await unlessAborted(response.text(), ended)),
    };
  } catch {
    return undefined;
  }
}

export async function askForPass(asking: Asking, accessToken: string): Promise<PassOutcome> {
  for (const endpoint of asking.endpoints) {
    const url = addressOf(passPath, endpoint).href;
    const { pass, subject, renewAfterSeconds, errors } =
      (await ask(asking, { url, body: {}, accessToken }))?.json ?? {};
    if (pass && subject && renewAfterSeconds) return { kind: 'given', answer: { pass, subject, renewAfterSeconds } };
    if (errors?.[0]?.extensions?.code === 'NOT_FOUND') return { kind: 'turnedOff' };
  }
  return { kind: 'failed' };
}

/** @returns the header `Cookie-User` of the first site that reads the cookie */
export async function askForCookieUser(asking: Asking): Promise<string | undefined> {
  for (const url of asking.endpoints) {
    const answer = await ask(asking, { url, body: { query: probes.typename }, accessToken: undefined });
    const cookieUser = answer?.headers.get(cookieUserHeader);
    if (cookieUser) return cookieUser;
  }
  return undefined;
}

/** One request of a tunnel, and the events of its response. */
import { parseTunnelEvent, type TunnelRequest } from '../../../common/tunnel-format.ts';
import type { Address } from '../address.ts';
import { authorizationOf, type Fetch, failureOf, parsed } from '../http.ts';
import { newKey } from '../random.ts';
import { anySignal, throwIfAborted, unlessAborted } from '../signals.ts';

export interface TunnelRoute {
  readonly fetch: Fetch;
  readonly address: Address;
  readonly accessToken: string | undefined;
}

export interface Asking {
  /** How long the network may be silent, besides the time for which the server waits. */
  readonly patienceMilliseconds: number;
  readonly signal: AbortSignal;
  take(name: string, data: string): void;
}

/** If a response pauses this long after its first event, no proxy is buffering it. */
const tellingPauseMilliseconds = 1_000;

export function postToTunnel(route: TunnelRoute, tunnel: TunnelRequest, init: RequestInit): Promise<Response> {
  return route.fetch(route.address.href, {
    ...init,
    method: 'POST',
    headers: {
      accept: 'application/json, text/event-stream',
      'content-type': 'application/json',
      ...authorizationOf(route.accessToken),
    },
    // Some caches store the answer to a GraphQL request under its body.
    body: JSON.stringify({ tunnel, nonce: newKey().slice(0, 12) }),
  });
}

/**
 * @returns whether the response has proved that streams pass
 * @throws {RequestError} the server or a proxy refused the request @throws {Error} the response broke off
 */
export async function askTunnel(route: TunnelRoute, request: TunnelRequest, asking: Asking): Promise<boolean> {
  const { waitMilliseconds = 0, streams = false } = request.read ?? {};
  const ended = new AbortController();
  const signal = anySignal([asking.signal, ended.signal]);
  const allow = (milliseconds: number) => setTimeout(() => ended.abort(), milliseconds + asking.patienceMilliseconds);
  let silence = allow(streams ? 0 : waitMilliseconds);
  try {
    const response = await postToTunnel(route, request, { signal });
    if (!response.ok) throw failureOf(route.address, response, parsed(await response.text()));
    let rest = '';
    let events = 0;
    let heardAt = 0;
    let hasPaused = false;
    const read = readText(response, (text) => {
      throwIfAborted(signal);
      hasPaused ||= events === 1 && rest === '' && performance.now() - heardAt > tellingPauseMilliseconds;
      heardAt = performance.now();
      clearTimeout(silence);
      silence = allow(waitMilliseconds);
      const whole = (rest + text).split('\n\n');
      rest = whole.pop() ?? '';
      for (const { name, data } of whole.map(parseTunnelEvent)) {
        if (events === 0 && name !== 'open') throw failureOf(route.address, response, undefined);
        events += 1;
        asking.take(name, data);
      }
    });
    await unlessAborted(read, signal);
    if (events === 0) throw failureOf(route.address, response, parsed(rest));
    return hasPaused;
  } finally {
    clearTimeout(silence);
    ended.abort();
  }
}

/** @param take is called for each part, and at the end */
async function readText(response: Response, take: (text: string) => void): Promise<void> {
  const reader = response.body?.getReader?.();
  // React Native has no streams.
  if (reader === undefined) return take(await response.text());
  const decoder = new TextDecoder();
  for (let part = await reader.read(); !part.done; part = await reader.read())
    take(decoder.decode(part.value, { stream: true }));
  take('');
}

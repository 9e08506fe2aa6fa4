/** `fetch` over simulated sockets. Node's own has a pool and timers that would outlast a world. */

import type { Duplex } from 'node:stream';
import { fetchOver } from '../../../server/http/fetch.ts';
import type { Listener, Wiretap } from './wiretap.ts';

export const fetchThrough =
  (connect: (port: number) => Duplex, jar?: { cookie: string | undefined }, wiretap?: Wiretap) =>
  async (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    // A request with a signal would stay in memory until the garbage collector has run twice.
    const request = new Request(input, { ...init, signal: null });
    const signal = init?.signal ?? (input instanceof Request ? input : request).signal;
    const { url, method, headers } = request;
    const isStreamed = init?.body instanceof ReadableStream;
    const body = isStreamed || request.body === null ? request.body : await request.arrayBuffer();
    if (body instanceof ArrayBuffer) headers.set('content-length', String(body.byteLength));
    if (jar?.cookie) headers.set('cookie', jar.cookie);
    if (!headers.has('accept')) headers.set('accept', '*/*');
    if (!headers.has('accept-encoding')) headers.set('accept-encoding', 'gzip');
    signal.throwIfAborted();
    const hear = wiretap?.listen();
    try {
      const parts = { method, headers, body, duplex: 'half' };
      const sent = new Request(url, parts);
      const response = await fetchOver(connect(Number(new URL(url).port)), sent, signal);
      // The jar holds one cookie, and ignores its attributes.
      const [cookie] = response.headers.getSetCookie();
      if (jar && cookie) jar.cookie = cookie.split(';')[0];
      return Object.defineProperty(decoded(response, signal, hear), 'url', { value: url });
    } catch (cause) {
      throw failureOf(cause, signal);
    }
  };

const failureOf = (cause: unknown, signal: AbortSignal): unknown =>
  signal.aborted ? signal.reason : new TypeError('fetch failed', { cause });

function decoded(response: Response, signal: AbortSignal, hear: Listener | undefined): Response {
  const { body, headers } = response;
  if (body === null) return response;
  const isCompressed = headers.get('content-encoding') === 'gzip';
  const reader = (isCompressed ? body.pipeThrough(new DecompressionStream('gzip')) : body).getReader();
  const plain = new ReadableStream({
    async pull(controller) {
      const { done, value } = await reader.read().catch((cause) => Promise.reject(failureOf(cause, signal)));
      if (done) return controller.close();
      hear?.(value);
      controller.enqueue(value);
    },
    cancel: (reason) => reader.cancel(reason),
  });
  return new Response(plain, response);
}

/** As in React Native, a response arrives whole, and has no `body`. */
export const withoutStreams =
  (streaming: typeof fetch): typeof fetch =>
  async (input, init) => {
    const response = await streaming(input, init);
    const whole = new Response(response.body && (await response.arrayBuffer()), response);
    return Object.defineProperties(whole, { url: { value: response.url }, body: { value: undefined } });
  };

/**
 * `fetch` unpacks a response, and keeps its Content-Encoding. A proxy that passes on both sends what no client can
 * read. Every client reads a plain response, so these tests err on the side of suspecting a proxy.
 */
import type { IncomingMessage } from 'node:http';

const scriptRuntime = /^(?:node|undici|bun|deno|next\.js)\b/i;
const proxyHeaders = ['forwarded', 'via', 'x-forwarded-for', 'x-real-ip'];
/** Browsers and tools capitalise these names. Each `fetch` passes on at least one of a browser's in lower case. */
const respelledNames = ['user-agent', 'sec-fetch-mode', 'sec-fetch-site'];

export function mayBeOfFetchProxy({ headers, rawHeaders }: IncomingMessage): boolean {
  const agent = headers['user-agent'];
  // Every `fetch` adds both headers.
  if (agent === undefined || headers.accept === undefined) return false;
  // Browsers and tools begin with `Host`, unlike `fetch`. A further proxy hides that sign.
  if (rawHeaders[0] !== 'Host' || proxyHeaders.some((name) => name in headers)) return true;
  // Bun sorts the names, so `Host` can lead if its client sent few. Bun then adds a browser's codings.
  if (headers['accept-encoding']?.startsWith('gzip, deflate, br') && !('sec-fetch-mode' in headers)) return true;
  return scriptRuntime.test(agent) || respelledNames.some((name) => rawHeaders.includes(name));
}

/**
 * `fetch` unpacks a response, and keeps its Content-Encoding. A proxy that passes on both sends what no client can
 * read. Every client reads a plain response, so these tests err on the side of suspecting a proxy.
 */
import type { IncomingMessage } from 'node:http';

const scriptRuntime = /^(?:node|undici|bun|deno|next\.js)\b/i;
const proxyHeaders = ['forwarded', 'via', 'x-forwarded-for'];

export function mayBeOfFetchProxy({ headers, rawHeaders }: IncomingMessage): boolean {
  if (scriptRuntime.test(headers['user-agent'] ?? '')) return true;
  // Browsers send this header, and Node's `fetch` adds it to the headers of any client.
  if (headers['sec-fetch-mode'] === undefined) return false;
  // `fetch` passes on a browser's headers in lower case, but a further proxy may capitalise them again.
  return !rawHeaders.includes('Sec-Fetch-Site') || proxyHeaders.some((name) => name in headers);
}

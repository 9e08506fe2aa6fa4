/** Writes a response of the Fetch API, as Yoga and plugins make them, to a response of Node. */
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { httpLimits } from '../../common/limits/http.ts';
import type { SecretFinder } from '../operation/result.ts';
import { gzipOptions, secretsFor } from './json-response.ts';

export function setHead(res: ServerResponse, { status, headers }: Response): void {
  res.statusCode = status;
  for (const [name, value] of headers) {
    if (name.toLowerCase() === 'vary') res.appendHeader(name, value);
    // A plugin may have replaced the body, and kept the headers.
    else if (!/^(content-length|set-cookie)$/i.test(name)) res.setHeader(name, value);
  }
  for (const cookie of headers.getSetCookie()) res.appendHeader('Set-Cookie', cookie);
}

/** @param secrets undefined if the body must not be compressed */
export async function sendResponse(res: ServerResponse, response: Response, secrets?: SecretFinder): Promise<void> {
  if (res.headersSent || res.destroyed) return;
  setHead(res, response);
  if (!response.headers.get('content-type')?.includes('json') || response.headers.has('content-encoding')) {
    // `pipeline` adds seven `close` listeners to ours. Above ten, Node prints a warning of a leak into the log.
    res.setMaxListeners(0);
    // It fails if the client leaves.
    await pipeline(response.body ?? [], res).catch(() => res.destroy());
    return;
  }
  const text = await response.text();
  const isLong = text.length >= httpLimits.leastCompressedAnswerBytes;
  const isCompressed = isLong && secretsFor(res, { compressUnless: secrets })?.areIn(text) === false;
  if (isCompressed) res.setHeader('Content-Encoding', 'gzip').appendHeader('Vary', 'Accept-Encoding');
  res.end(isCompressed ? await promisify(gzip)(text, gzipOptions) : text);
}

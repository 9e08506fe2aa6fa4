/** Adapts the requests of all tus clients to @tus/server, and answers where that departs from the protocol. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { contentTypeOf } from '../records/given-names.ts';

export const tusVersion = '1.0.0';

export const extensions = ['creation', 'creation-defer-length', 'creation-with-upload', 'termination'];

/** What an OPTIONS request learns of the protocol: name, value, name, value, … */
export const protocolHeaders = [
  'Tus-Resumable',
  tusVersion,
  'Tus-Version',
  tusVersion,
  'Tus-Extension',
  extensions.join(),
];
const bytesType = 'application/offset+octet-stream';

/** Changes the request in place. */
export function normalise(request: IncomingMessage): void {
  const { headers } = request;
  // For clients that cannot send PATCH or DELETE, such as that of Java.
  const method = headers['x-http-method-override'];
  if (typeof method === 'string' && method !== '') request.method = method.toUpperCase();
  // HTTP libraries add a charset.
  if (contentTypeOf(headers['content-type'] ?? '') === bytesType) setHeader(request, 'content-type', bytesType);
  setHeader(request, 'upload-metadata', metadataOf(String(headers['upload-metadata'] ?? '')));
  // It is not used, but refused if it names the protocols of several proxies.
  setHeader(request, 'x-forwarded-proto', '');
}

/** @returns whether it has refused the request */
export function refuseForeign({ method, headers }: IncomingMessage, response: ServerResponse): boolean {
  if (method !== 'OPTIONS' && headers['tus-resumable'] !== tusVersion) {
    response.setHeader('Tus-Version', tusVersion);
    refuse(response, 412, `Tus-Resumable must be ${tusVersion}`);
  } else if (method === 'PATCH' && headers['content-type'] !== bytesType) {
    refuse(response, 415, `Content-Type must be ${bytesType}`);
  }
  return response.headersSent;
}

function refuse(response: ServerResponse, status: number, problem: string): void {
  response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8' }).end(`${problem}\n`);
}

/** Without spaces around its pairs, without empty pairs, and with the padding of base64. */
function metadataOf(header: string): string {
  const pairs = header.split(',').map((pair) => pair.trim().split(/ +/));
  const padded = (value: string) => value.padEnd(Math.ceil(value.length / 4) * 4, '=');
  return pairs.flatMap(([key, ...values]) => (key ? [[key, ...values.map(padded)].join(' ')] : [])).join();
}

/** @tus/server reads both forms of the headers. @param value empty to remove the header */
function setHeader(request: IncomingMessage, name: string, value: string): void {
  const { headers, rawHeaders } = request;
  const others = rawHeaders.filter((_, index) => rawHeaders[index - (index % 2)]?.toLowerCase() !== name);
  request.rawHeaders = value === '' ? others : [...others, name, value];
  if (value === '') delete headers[name];
  else headers[name] = value;
}

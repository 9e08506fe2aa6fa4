/** The requests and responses of the Fetch API that the hooks of HTTP see. */
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { GraphQLParams, Plugin, processRegularResult } from 'graphql-yoga';
import { httpLimits } from '../../common/limits/http.ts';
import { pluginHooks } from '../../definitions/check-plugins.ts';
import { eventStream } from '../http/accept.ts';
import { gzipOptions, secretsFor } from '../http/json-response.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { SecretFinder } from '../operation/result.ts';

/** The hooks of operations run in the plugins' own Yoga, whatever the transport. */
export function httpHooksOf<Context extends object>(plugin: Plugin): Plugin<object, Context> {
  const only = (members: object, names: readonly string[]) =>
    Object.fromEntries(names.filter((name) => name in members).map((name) => [name, Reflect.get(members, name)]));
  const instrumentation = only(plugin.instrumentation ?? {}, ['request', 'requestParse', 'resultProcess']);
  return { ...only(plugin, pluginHooks.http), instrumentation };
}

export const parametersOf = ({
  query,
  documentId,
  operationName,
  variables,
  extensions,
}: OperationRequest): GraphQLParams => ({
  query,
  operationName: operationName || undefined,
  variables: variables ?? undefined,
  extensions: extensions ?? undefined,
  ...(documentId != null && { documentId }),
});

export type Processor = typeof processRegularResult;

/** The events themselves are written by their connection. */
export const streamHead: Processor = (_, { Response }) =>
  new Response(null, { headers: { 'Content-Type': eventStream } });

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

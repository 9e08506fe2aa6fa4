/** Sends results as JSON: a small one in one write, a large one compressed and in pieces. */
import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createGzip, gzipSync } from 'node:zlib';
import { ServerBusyError } from '../../common/errors.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { turns } from '../../replica/store/machine.ts';
import { mayBeOfFetchProxy } from '../compression/fetch-proxies.ts';
import { clientError } from '../operation/graphql-errors.ts';
import type { Answer, Result } from '../operation/result.ts';
import type { ByteBudget } from '../traffic/byte-budget.ts';
import { allRoughBytes, jsonPieces, roughBytes } from '../traffic/json-pieces.ts';
import { acceptsGzip, graphqlResponse, type JsonType, json } from './accept.ts';
import { headersOf, statusOf } from './graphql-status.ts';
import type { HeaderList } from './origin-policy.ts';

const contentTypes: Readonly<Record<JsonType, string>> = {
  [json]: `${json}; charset=utf-8`,
  [graphqlResponse]: `${graphqlResponse}; charset=utf-8`,
};

export const gzipOptions = { level: constants.Z_BEST_SPEED };
const withGzip = (headers: HeaderList): HeaderList => [
  ...headers,
  'Content-Encoding',
  'gzip',
  'Vary',
  'Accept-Encoding, Origin',
];

/**
 * @param headers in addition to those of every GraphQL response
 * @returns once it is handed on, or the client has disconnected
 */
export function sendJson(
  response: ServerResponse,
  headers: HeaderList,
  mediaType: JsonType,
  { result, token, hasWritten, compressUnless }: Answer,
  budget: ByteBudget,
): Promise<void> | undefined {
  const { errors } = result;
  const status = errors === undefined || 'data' in result ? 200 : statusOf(errors, mediaType === graphqlResponse);
  return send(
    response,
    headers,
    { mediaType, status, json: result, errors, token, hasWritten, compressUnless },
    budget,
  );
}

/**
 * Sends the answers in the order of their operations. A batch always has status 200, and the newest of their tokens.
 */
export function sendBatch(
  response: ServerResponse,
  headers: HeaderList,
  answers: readonly Answer[],
  budget: ByteBudget,
): Promise<void> | undefined {
  const token = answers.findLast((answer) => answer.token !== undefined)?.token;
  const hasWritten = answers.some((answer) => answer.hasWritten);
  const compressUnless = answers.every((answer) => answer.compressUnless) ? answers[0]?.compressUnless : undefined;
  const results = answers.map(({ result }) => result);
  return send(
    response,
    headers,
    { mediaType: json, status: 200, json: results, token, hasWritten, compressUnless },
    budget,
  );
}

/** Whether a response is sent in pieces, and counts as bytes in flight. */
export const isLarge = (result: unknown): boolean =>
  roughBytes(result, httpLimits.largeAnswerBytes) > httpLimits.largeAnswerBytes;

/** A response with its errors, which may need headers of their own. */
interface Sent {
  readonly mediaType: JsonType;
  readonly status: number;
  readonly json: unknown;
  readonly errors?: Result['errors'];
  readonly token: string | undefined;
  readonly hasWritten: boolean | undefined;
  readonly compressUnless: Answer['compressUnless'];
}

/** Undefined if the response is sent plain in any case. */
export function secretsFor(
  { req }: ServerResponse,
  { compressUnless }: Pick<Answer, 'compressUnless'>,
): Answer['compressUnless'] {
  if (compressUnless === undefined || !acceptsGzip(req.headers['accept-encoding'])) return undefined;
  return compressUnless.sparesFetchProxies && mayBeOfFetchProxy(req) ? undefined : compressUnless;
}

export const mayBeCompressed = (response: ServerResponse, answer: Answer): boolean =>
  roughBytes(answer.result, httpLimits.leastCompressedAnswerBytes) >= httpLimits.leastCompressedAnswerBytes &&
  secretsFor(response, answer) !== undefined;

/** @param headers in addition to those of every response */
export function send(
  response: ServerResponse,
  headers: HeaderList,
  sent: Sent,
  budget: ByteBudget,
): Promise<void> | undefined {
  const { status, json: value, errors } = sent;
  if (isLarge(value)) return sendLarge(response, headers, sent, budget);
  const text = JSON.stringify(value);
  const isCompressed =
    text.length >= httpLimits.leastCompressedAnswerBytes && secretsFor(response, sent)?.areIn(text) === false;
  const body = isCompressed ? gzipSync(text, gzipOptions) : text;
  const responseHeaders = headersFor(sent, isCompressed ? withGzip(headers) : headers);
  responseHeaders.push('Content-Length', String(Buffer.byteLength(body)));
  if (status !== 200)
    for (const error of errors ?? []) responseHeaders.push(...Object.entries(headersOf(error) ?? {}).flat());
  // All headers in one call, as setHeader is slower. Node sends a body of text together with the head.
  response.writeHead(status, responseHeaders);
  response.write(body);
  // Flush now: a corked socket would write head and tail as two buffers at end().
  response.socket?.uncork();
  response.end();
  return undefined;
}

async function sendLarge(response: ServerResponse, headers: HeaderList, sent: Sent, budget: ByteBudget): Promise<void> {
  // The result is in memory already, so one that is larger than the budget may pass if nothing else is in flight.
  const bytes = Math.min(await turns.run(allRoughBytes(sent.json)), budget.maximumBytes);
  const claim = budget.claim(response);
  if (sent.hasWritten) claim.mustHold(bytes);
  else if (!claim.holds(bytes)) {
    const errors = [publicServerBusy()];
    return await send(response, headers, { ...sent, status: 503, json: { errors }, errors }, budget);
  }
  const pieces = () => jsonPieces(sent.json, httpLimits.answerPieceCharacters);
  const secrets = secretsFor(response, sent);
  const isCompressed = secrets !== undefined && !(await turns.run(secrets.areInPieces(pieces())));
  response.writeHead(sent.status, headersFor(sent, isCompressed ? withGzip(headers) : headers));
  await (isCompressed ? writeCompressed : writePieces)(response, pieces());
}

/** Waits for the response's end, as Yoga answers a response that is still open once more. */
async function writeCompressed(response: ServerResponse, pieces: Iterable<string>): Promise<void> {
  const gzip = createGzip(gzipOptions);
  // A client that leaves destroys both streams, which ends the writing.
  const sent = pipeline(gzip, response).catch(() => undefined);
  await writePieces(gzip, pieces);
  await sent;
}

function headersFor({ mediaType, token }: Sent, headers: HeaderList): string[] {
  const all = [...headers, 'Cache-Control', 'no-store', 'Content-Type', contentTypes[mediaType]];
  if (token !== undefined) all.push('Causality-Token', token);
  return all;
}

const publicServerBusy = () => {
  const { message, code } = new ServerBusyError();
  return clientError(message, { extensions: { code } });
};

/** Writes each piece once the client has taken the one before. */
async function writePieces(response: Writable, pieces: Iterable<string>): Promise<void> {
  for (const piece of pieces) {
    if (!response.write(piece)) await drained(response);
    await turns.pause('requests');
    if (response.destroyed) return;
  }
  response.end();
}

function drained(response: Writable): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      response.off('drain', done);
      response.off('close', done);
      resolve();
    };
    response.on('drain', done);
    response.on('close', done);
    if (response.closed) done();
  });
}

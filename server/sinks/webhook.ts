/**
 * Sends events to a URL. Source: Standard Webhooks 1.0.0, https://www.standardwebhooks.com
 *
 * A request has an id, the time of the attempt, and a signature for each secret. Only 2xx succeeds, 410 pauses the
 * sink, and no redirect is followed. The URL comes from the environment, never from a document or a request.
 */
import { createHash, createHmac } from 'node:crypto';
import { type IncomingMessage, request as plainRequest, type RequestOptions } from 'node:http';
import { request as secureRequest } from 'node:https';
import { slowHandshakes } from '../../common/http/handshakes.ts';
import { sinkLimits } from '../../common/limits/sinks.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { WebhookTarget } from '../../definitions/sinks.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Environment } from '../config/kinds.ts';
import { jsonOfEvent } from './event-json.ts';
import type { Attempt, Receiver, Refusal } from './receiver.ts';

export interface Endpoint {
  readonly url: URL;
  readonly secrets: readonly Buffer[];
}

/** The specification asks for 24 to 64. */
const leastSecretBytes = 24;
/** How long the body of an answer may take after its status. */
const bodyMilliseconds = 1_000;

/**
 * No fault repeats a value: a URL may contain a secret, too.
 * @param faults receives a line for each variable that is missing or wrong; then the result is undefined
 */
export function readEndpoint(sink: string, target: WebhookTarget, environment: Environment, faults: string[]) {
  const read = <Value>(variable: string, expected: string, parse: (text: string) => Value | undefined) => {
    const text = environment[variable]?.trim() ?? '';
    const value = text === '' ? undefined : parse(text);
    const problem = text === '' ? 'is not set' : 'is not valid';
    if (value === undefined) faults.push(`${variable}: ${problem}: the webhook ${sink} needs ${expected}`);
    return value;
  };
  const url = read(target.urlFrom, 'its http: or https: URL', (text) =>
    /^https?:\/\//i.test(text) && URL.canParse(text) ? new URL(text) : undefined,
  );
  const expected = `a secret of at least ${leastSecretBytes} bytes, or two with a space between them: make one with npx tideline secret`;
  const secrets = read(target.secretFrom, expected, secretsIn);
  return url && secrets && { url, secrets };
}

function secretsIn(text: string): readonly Buffer[] | undefined {
  const secrets = text
    .split(/[\s,]+/)
    .map((secret) => Buffer.from(/^(?:whsec_)?([A-Za-z0-9+/]+={0,2})$/.exec(secret)?.[1] ?? '', 'base64'));
  return secrets.length <= 2 && secrets.every(({ length }) => length >= leastSecretBytes) ? secrets : undefined;
}

export function webhookReceiver(
  { url, secrets }: Endpoint,
  { batch }: WebhookTarget,
  { definitions, timers }: { readonly definitions: Definitions; readonly timers: Timers },
): Receiver {
  return async ({ events, signal, traceHeaders }) => {
    const json = events.map((event) => jsonOfEvent(event, definitions));
    const body = Buffer.from(JSON.stringify(batch === undefined ? json[0] : { events: json }));
    const id = batch === undefined ? events[0].id : idOfBatch(events);
    const timestamp = Math.floor(timers.now() / 1_000);
    const sign = (secret: Buffer) =>
      `v1,${createHmac('sha256', secret).update(`${id}.${timestamp}.`).update(body).digest('base64')}`;
    const headers = {
      'content-type': 'application/json',
      'content-length': body.length,
      'user-agent': 'Tideline',
      'webhook-id': id,
      'webhook-timestamp': timestamp,
      'webhook-signature': secrets.map(sign).join(' '),
      ...traceHeaders,
    };
    const response = await post(url, { ...slowHandshakes, method: 'POST', headers, signal }, body);
    return refusalIn(response, await beginningOf(response, timers), timers.now());
  };
}

function idOfBatch(events: Attempt['events']): string {
  const hash = createHash('sha256');
  for (const { id } of events) hash.update(id);
  return `batch_${hash.digest('hex').slice(0, 32)}`;
}

/** Not by fetch, which refuses some ports and a password in the URL, and unpacks what it reads. */
function post(url: URL, options: RequestOptions, body: Buffer): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    let isAnswered = false;
    const request = (url.protocol === 'https:' ? secureRequest : plainRequest)(url, options, (response) => {
      isAnswered = true;
      resolve(response);
    });
    request.on('error', (error: NodeJS.ErrnoException) => {
      if (isAnswered) return;
      // A receiver may close an idle connection just as it is used again. That is no failure of the event.
      if (request.reusedSocket && error.code === 'ECONNRESET') resolve(post(url, options, body));
      else reject(error);
    });
    request.end(body);
  });
}

/** Reads a short body to its end, so that the connection can be used again. The status decides, whatever follows it. */
async function beginningOf(response: IncomingMessage, timers: Timers): Promise<string> {
  using _ = timers.after(bodyMilliseconds, () => response.destroy());
  const chunks: Buffer[] = [];
  let bytes = 0;
  response.on('data', (chunk: Buffer) => {
    if (bytes < sinkLimits.problemCharacters) chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > sinkLimits.answerBytes) response.destroy();
  });
  await new Promise((ended) => response.on('close', ended).on('error', ended));
  return Buffer.concat(chunks).toString().trim();
}

function refusalIn(
  { statusCode: status = 0, headers }: IncomingMessage,
  body: string,
  now: number,
): Refusal | undefined {
  if (status >= 200 && status < 300) return undefined;
  const detail = status >= 300 && status < 400 ? 'redirects are not followed: set the URL to the final one' : body;
  return {
    problem: `the receiver answered with status ${status}${detail === '' ? '' : `: ${detail}`}`,
    status,
    retryAfterMilliseconds: retryAfterIn(headers['retry-after'] ?? '', now),
    isGone: status === 410,
    isTooLarge: status === 413,
  };
}

/** Seconds, or a date. Source: RFC 9110, section 10.2.3. */
function retryAfterIn(header: string, now: number): number | undefined {
  const milliseconds = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - now;
  return milliseconds > 0 ? Math.min(milliseconds, sinkLimits.retryAfterMilliseconds) : undefined;
}

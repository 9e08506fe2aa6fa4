/**
 * One subscription over server-sent events, in the distinct connections mode of graphql-sse: an event `next` for each
 * result, then `complete`. A device may ask for compressed frames instead.
 * It shares executions and serialised events with all other transports, and the same limits apply.
 */

import type { ServerResponse } from 'node:http';
import type { GraphQLError } from 'graphql';
import { bulkType } from '../../common/bulk-format.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Secrets } from '../compression/secrets.ts';
import type { Execution } from '../execution/execution.ts';
import type { Identity } from '../identity/identity.ts';
import type { Prepared } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import { Connection, type Outlet } from '../subscriptions/connection.ts';
import { Payload } from '../subscriptions/payload.ts';
import { Subscription } from '../subscriptions/subscription.ts';
import type { Reader } from '../subscriptions/subscriptions.ts';
import { type Dismissals, untilIdle } from '../traffic/dismissals.ts';
import type { SocketBuffer, SocketBuffers } from '../traffic/socket-buffers.ts';
import { takenBytes } from '../traffic/taken-bytes.ts';
import { acceptedTypes } from './accept.ts';
import { BulkFrames } from './bulk-frames.ts';
import { cookiesByRequest } from './credentials.ts';
import type { StreamFormat } from './stream-format.ts';

export const ping = ':\n\n';

const serverSentEvents: StreamFormat = {
  ping,
  complete: 'event: complete\ndata:\n\n',
  begin: beginEventStream,
  encode: (payload) => payload.serverSentEvent,
};

class EventStreamOutlet implements Outlet {
  readonly #response: ServerResponse;
  readonly #buffer: SocketBuffer;
  readonly #format: StreamFormat;
  /** Called if the format ends the response before its subscription has ended. */
  onLast = () => {};

  constructor(response: ServerResponse, socketBuffers: SocketBuffers, format: StreamFormat) {
    this.#format = format;
    this.#response = response;
    this.#buffer = socketBuffers.open(this, () => response.destroy());
    response.once('close', () => this.#buffer.close());
    response.on('drain', () => this.#buffer.written());
  }

  get unsentBytes(): number {
    return this.#response.writableLength;
  }

  get bufferedBytes(): number {
    return this.unsentBytes;
  }

  get takenBytes(): number {
    const { socket } = this.#response;
    return socket === null ? 0 : takenBytes(socket);
  }

  write(id: string, payload: Payload): void {
    if (!isOpen(this.#response)) return;
    if (!this.#response.headersSent) this.#format.begin(this.#response);
    const { bytes, shared, isLast } = this.#format.encode(payload);
    this.#response.write(bytes, shared && this.#buffer.share(shared));
    this.#buffer.written();
    if (!isLast) return;
    this.end(id, undefined);
    this.onLast();
  }

  end(id: string, error: GraphQLError | undefined): void {
    if (error !== undefined) this.write(id, new Payload({ errors: [error] }));
    if (!isOpen(this.#response)) return;
    if (!this.#response.headersSent) this.#format.begin(this.#response);
    this.#response.end(this.#format.complete);
  }

  closeUnread(): void {
    this.#response.destroy();
  }
}

const isOpen = ({ destroyed, writableEnded }: ServerResponse): boolean => !destroyed && !writableEnded;

export function beginEventStream(response: ServerResponse): void {
  // X-Accel-Buffering stops proxies from buffering events.
  response.writeHead(200, { 'Content-Type': 'text/event-stream', Connection: 'keep-alive', 'X-Accel-Buffering': 'no' });
  response.flushHeaders();
}

export interface EventStreamOptions {
  readonly execution: Execution;
  readonly identity: Identity;
  /** Undefined if compression is off. */
  readonly secrets?: Secrets | undefined;
  readonly socketBuffers: SocketBuffers;
  readonly dismissals: Dismissals;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/** @returns the error of a refused subscription; undefined once the stream has ended */
export async function streamEvents(
  prepared: Prepared,
  response: ServerResponse,
  { execution, identity, socketBuffers, dismissals, elapsed, secrets }: EventStreamOptions,
  subscribe = (reader: Reader) => execution.subscribe(prepared, reader),
): Promise<Result | undefined> {
  const isBulk = acceptedTypes(response.req.headers.accept).includes(bulkType);
  const format = isBulk ? new BulkFrames(prepared, secrets) : serverSentEvents;
  const outlet = new EventStreamOutlet(response, socketBuffers, format);
  const { principal, client } = prepared.request;
  const connection = new Connection({
    outlet,
    client,
    elapsed,
    unreadMilliseconds: httpLimits.unreadAnswerMilliseconds,
  });
  const closed = new Promise<void>((resolve) => response.once('close', resolve));
  const restart = () => void response.destroy();
  const subscription = await subscribe({ connection, id: '', isWaiting: () => !response.closed, restart });
  if (!(subscription instanceof Subscription)) return subscription;
  response.once('close', () => subscription.leave());
  outlet.onLast = () => subscription.leave();
  response.on('drain', () => connection.drained());
  // If the server has passed its limit while the subscription was opening, it could not dismiss this stream.
  if (execution.cutOffErrorFor(principal) !== undefined) response.destroy();
  if (!isOpen(response)) return undefined;
  if (!response.headersSent) format.begin(response);
  response.write(format.ping);
  const pings = setInterval(() => {
    if (isOpen(response) && response.writableLength === 0) response.write(format.ping);
  }, socketLimits.signOfLifeMilliseconds);
  const looks = setInterval(() => connection.look(), socketLimits.lookMilliseconds);
  // Clients reconnect after a stream that breaks off, and then send a new token.
  using _ = identity.hold({ principal, cookie: cookiesByRequest.get(response.req), refused: restart });
  const stream = {
    async dismiss() {
      connection.renewToken(subscription);
      await untilIdle(() => isOpen(response) && (connection.hasWaiting || response.writableLength > 0));
      response.destroy();
    },
  };
  dismissals.add(stream);
  await closed;
  dismissals.delete(stream);
  clearInterval(pings);
  clearInterval(looks);
  return undefined;
}

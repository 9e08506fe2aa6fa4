/**
 * Answers web-standard requests (https://fetch.spec.whatwg.org), for hosts that have no others. Each passes through
 * Node's own HTTP parser, over a connection in memory: so there is only one handler, and all of it applies, from
 * limits to events.
 */
import { createServer, type IncomingMessage, type Server, request as send } from 'node:http';
import { Duplex, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { RequestHandler } from './listener.ts';

/** Headers about one connection, which ends here. Source: RFC 9110, section 7.6.1. */
const ofConnection: ReadonlySet<string> = new Set([
  'connection',
  'expect',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** The statuses of responses without a body, which the constructor of Response refuses to give one. */
const withoutBody: ReadonlySet<number | undefined> = new Set([204, 205, 304]);

export function answerFetch(handler: RequestHandler['handler']): (request: Request) => Promise<Response> {
  // It never listens.
  const server = createServer(handler);
  return (request) => fetchInMemory(server, request, request.signal);
}

export function fetchInMemory(server: Server, request: Request, signal: AbortSignal): Promise<Response> {
  const [near, far] = End.pair();
  server.emit('connection', far);
  return fetchOver(near, request, signal);
}

/** Sends the only request of a connection. */
export async function fetchOver(connection: Duplex, request: Request, signal: AbortSignal): Promise<Response> {
  const { host, pathname, search } = new URL(request.url);
  const headers = Object.fromEntries([...request.headers].filter(([name]) => !ofConnection.has(name)));
  const sent = send({
    createConnection: () => connection,
    method: request.method,
    path: `${pathname}${search}`,
    headers: { host, ...headers },
    signal,
  });
  const answered = new Promise<IncomingMessage>((resolve, reject) => sent.on('response', resolve).on('error', reject));
  if (request.body === null) sent.end();
  // A refused request is answered before all of its body is read.
  else pipeline(request.body, sent).catch((error: Error) => sent.destroy(error));
  return responseOf(await answered, request.method);
}

function responseOf(message: IncomingMessage, method: string): Response {
  const { statusCode: status, statusMessage: statusText, rawHeaders } = message;
  const headers = new Headers();
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    const [name = '', value = ''] = rawHeaders.slice(index, index + 2);
    if (!ofConnection.has(name.toLowerCase())) headers.append(name, value);
  }
  const body: unknown = method === 'HEAD' || withoutBody.has(status) ? message.resume() : Readable.toWeb(message);
  return new Response(body instanceof ReadableStream ? body : null, { status, statusText, headers });
}

/**
 * One end of a connection in memory: what one end writes, the other reads. It has what Node's HTTP asks of a socket.
 */
export class End extends Duplex {
  #other: End | undefined;
  /** Called once the other end wants more. */
  #taken: (() => void) | undefined;
  /** The bytes that the other end has taken, and those that came from it, as sockets count them. */
  bytesWritten = 0;
  bytesRead = 0;

  static pair(): [End, End] {
    const ends: [End, End] = [new End(), new End()];
    [ends[0].#other, ends[1].#other] = [ends[1], ends[0]];
    return ends;
  }

  override _read(): void {
    const taken = this.#taken;
    this.#taken = undefined;
    taken?.();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: () => void): void {
    const other = this.#other;
    if (other === undefined || other.destroyed) {
      callback();
      return;
    }
    other.bytesRead += chunk.length;
    other.#taken = () => {
      this.bytesWritten += chunk.length;
      callback();
    };
    if (other.push(chunk)) other._read();
  }

  override _final(callback: () => void): void {
    this.#other?.push(null);
    callback();
  }

  override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
    // An end that has finished leaves the other one what it has not read yet.
    if (!this.writableFinished) this.#other?.destroy();
    callback(error);
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }
}

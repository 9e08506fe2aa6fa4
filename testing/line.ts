/** A network in memory between one client and the server. Its bytes pass Node's HTTP parser and `ws` at both ends. */
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import { WebSocket } from 'ws';
import { End, fetchInMemory } from '../server/http/fetch.ts';
import type { RequestHandler } from '../server/http/listener.ts';

/** Only a name: RFC 2606 reserves it, and nothing looks it up. */
export const origin = 'http://tideline.test';

export class Line {
  readonly #server: () => RequestHandler | undefined;
  readonly #sockets = new Set<WebSocket>();
  readonly #events = new EventEmitter().setMaxListeners(0);
  /** Since the cut, by idempotency key. */
  readonly #attempts = new Map<string, number>();
  #cut = new AbortController();

  /** @param server gives undefined while none runs */
  constructor(server: () => RequestHandler | undefined) {
    this.#server = server;
  }

  get isCut(): boolean {
    return this.#cut.signal.aborted;
  }

  readonly fetch = async (url: string | URL, init?: RequestInit): Promise<Response> => {
    const request = new Request(new URL(url, origin), init);
    if (this.isCut && this.#isPersistent(request)) await once(this.#events, 'mended', { signal: request.signal });
    const signal = AbortSignal.any([this.#cut.signal, ...(init?.signal ? [init.signal] : [])]);
    // As a platform's fetch does, it tells the length.
    const body = request.body && (await request.arrayBuffer());
    if (body) request.headers.set('content-length', String(body.byteLength));
    const server = this.#server();
    signal.throwIfAborted();
    if (server === undefined) throw new TypeError('fetch failed: the test site is not running');
    const { method, headers } = request;
    const response = await fetchInMemory(
      createServer(server.handler),
      new Request(request.url, { method, headers, body }),
      signal,
    );
    // Node writes this machine's time there, and a device would correct the site's clock by it.
    response.headers.delete('date');
    return response;
  };

  readonly webSocketImpl: unknown = ((line: Line) =>
    class extends WebSocket {
      constructor(url: string, protocols?: string | string[]) {
        super(url, protocols, { createConnection: () => line.#connect() });
        line.#sockets.add(this);
        this.once('close', () => line.#sockets.delete(this));
      }
    })(this);

  /** Resolves once the client has seen its WebSockets close. */
  async cut(): Promise<void> {
    this.#cut.abort(new TypeError('fetch failed: the device is offline'));
    const closing = [...this.#sockets].map(
      (socket) => new Promise((closed) => socket.once('close', closed).terminate()),
    );
    await Promise.all(closing);
  }

  mend(): void {
    if (this.isCut) this.#cut = new AbortController();
    this.#attempts.clear();
    this.#events.emit('mended');
  }

  /**
   * A client gives up after two attempts, or never. A third one waits for the line: if it failed, the client's pauses
   * would grow beyond the time-out of a test.
   */
  #isPersistent({ headers }: Request): boolean {
    const key = headers.get('idempotency-key');
    if (key === null) return false;
    const attempts = (this.#attempts.get(key) ?? 0) + 1;
    this.#attempts.set(key, attempts);
    return attempts > 2;
  }

  #connect(): End {
    const [near, far] = End.pair();
    const server = this.isCut ? undefined : this.#server();
    if (server === undefined) far.end();
    else createServer(server.handler).on('upgrade', server.upgrade).emit('connection', far);
    return near;
  }
}

/** GraphQL over WebSocket (protocol graphql-transport-ws): queries, mutations and subscriptions on one connection. */
import { type IncomingMessage, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import type { ExecutionArgs, GraphQLSchema } from 'graphql';
import { CloseCode, handleProtocols, makeServer, type Server } from 'graphql-ws';
import { type WebSocket, WebSocketServer } from 'ws';
import { anonymous } from '../../access/principal.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Intercept } from '../execution/interceptor.ts';
import { Prepared } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import { ClientShares } from '../traffic/client-shares.ts';
import { clientOf } from '../traffic/clients.ts';
import type { Dismissals } from '../traffic/dismissals.ts';
import type { Arrivals } from '../traffic/precedence.ts';
import { Rounds } from '../traffic/rounds.ts';
import { withinTime } from '../traffic/within-time.ts';
import { Handshakes } from './handshakes.ts';
import { serviceRestart } from './outlet.ts';
import { closeAfter } from './refusals.ts';
import { WebSocketSession } from './session.ts';
import type { SessionServices, Upgraded } from './session-options.ts';

export interface WebSocketsOptions extends SessionServices {
  readonly schema: GraphQLSchema;
  readonly dismissals: Dismissals;
  readonly arrivals: Arrivals;
  /** The maximum for all clients together. */
  readonly maximumSockets: number;
  readonly compressesSockets: boolean;
  /** Milliseconds since 1970. */
  now(): number;
  /** Undefined without plugins. */
  interceptorOf?(upgrade: IncomingMessage): Intercept;
  /** Called with 1 when a WebSocket opens, and with -1 when it closes. */
  sockets(change: 1 | -1): void;
}

/** Closes sockets on a shutdown without a delay: clients reconnect. */
const goingAway = { code: 1001, reason: 'Going away' };

export class WebSockets {
  readonly #server: WebSocketServer;
  readonly #options: WebSocketsOptions;
  readonly #protocol: Server<WebSocketSession>;
  readonly #sessions = new Rounds<WebSocketSession>(socketLimits.lookMilliseconds, (session) => session.look());
  readonly #shares: ClientShares;
  readonly #handshakes: Handshakes;
  #declines = false;
  #isClosing = false;

  constructor(options: WebSocketsOptions) {
    this.#options = options;
    this.#server = new WebSocketServer({
      noServer: true,
      handleProtocols,
      maxPayload: httpLimits.requestBytes,
      // L81. With a context, a client would compress its token together with later messages.
      perMessageDeflate: options.compressesSockets && { serverNoContextTakeover: true, clientNoContextTakeover: true },
      // Pongs go through the outlet, so that they are counted.
      autoPong: false,
      // Otherwise one packet is handled in one turn, and an id that it completes and reuses would still be in use.
      allowSynchronousEvents: false,
    });
    this.#shares = new ClientShares(options.maximumSockets);
    const { schema, elapsed, turns, arrivals } = options;
    this.#handshakes = new Handshakes(elapsed, turns, arrivals);
    this.#protocol = makeServer<Record<string, unknown> | undefined, WebSocketSession>({
      connectionInitWaitTimeout: socketLimits.connectionInitMilliseconds,
      onConnect: async (context) => {
        const isAccepted = await context.extra.connect(context);
        if (!isAccepted) return false;
        // W41. A page cannot read the `Date` header of an upgrade.
        const time = context.connectionParams?.wantsTime === true ? { time: options.now() } : undefined;
        const { outlet, identification } = context.extra;
        return outlet.sendsPieces
          ? {
              ...time,
              sendsPieces: true,
              cookieUser: identification.cookieUser,
              passes: options.identity.passes.announcement,
            }
          : (time ?? true);
      },
      onSubscribe: ({ extra: session }, id, payload) => {
        const asked = session.begin(id, payload);
        if (!(asked instanceof Prepared)) return asked;
        const { operation, request } = asked;
        const contextValue = () => session.run(id, asked);
        return { schema, document: operation.document, operationName: request.operationName, contextValue };
      },
      execute: runPrepared,
      onComplete: ({ extra: session }, id) => session.executed(id),
    });
    this.#server.on('error', (err) => options.logger.error({ err }, 'the WebSocket server failed'));
  }

  /** Leaves new sockets to the other replicas. */
  decline(): void {
    this.#declines = true;
  }

  /** Upgrades an accepted request to a WebSocket. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer, client: Upgraded): void {
    const { maximumSockets, limited, audit, failures } = this.#options;
    const sender = clientOf(anonymous, client.address);
    if (this.#turnsAway(socket)) return;
    if (this.#server.clients.size + this.#handshakes.waiting >= maximumSockets) {
      refuseUpgrade(socket, 503, 'too many connections');
      return;
    }
    if (!this.#shares.hasRoom(sender)) {
      limited();
      audit?.refused({ principal: anonymous, address: client.address }, 'RATE_LIMITED');
      failures.request({ principal: anonymous, address: client.address }, 'WebSocket', 'RATE_LIMITED');
      refuseUpgrade(socket, 429, 'too many connections from this address');
      return;
    }
    // Node has taken its own listener away, and ws adds one only for the handshake.
    socket.on('error', destroy);
    this.#shares.change(sender, 1);
    this.#handshakes.add(() => {
      this.#shares.change(sender, -1);
      if (this.#turnsAway(socket)) return;
      this.#server.handleUpgrade(request, socket, head, (opened) => this.#opened(opened, request, client));
    });
  }

  /** @returns whether the socket was turned away, as this server drains or shuts down */
  #turnsAway(socket: Duplex): boolean {
    // Without an answer, nginx tries its next server and avoids this one for a while. It would pass a 503 on.
    if (this.#declines) socket.destroy();
    else if (this.#isClosing) refuseUpgrade(socket, 503, 'this server is shutting down');
    return this.#declines || this.#isClosing;
  }

  /**
   * Stops reading, waits for running operations, and closes all sockets with a code on which clients reconnect.
   * Both steps have a time limit; sockets that are still open after it are terminated.
   * @param hasDrained whether the code is 1012, as for the sockets that were dismissed; otherwise 1001
   */
  async close(hasDrained: boolean): Promise<void> {
    const { clients } = this.#server;
    for (const client of clients) client.pause();
    await withinTime(this.#options.execution.settled(), shutdownLimits.settleMilliseconds);
    this.#isClosing = true;
    for (const client of clients) client.resume();
    const { code, reason } = hasDrained ? serviceRestart : goingAway;
    for (const client of clients) client.close(code, reason);
    this.#sessions[Symbol.dispose]();
    await withinTime(
      new Promise<void>((resolve) => this.#server.close(() => resolve())),
      shutdownLimits.goodbyeMilliseconds,
    );
    for (const client of clients) client.terminate();
  }

  #opened(socket: WebSocket, request: IncomingMessage, client: Upgraded): void {
    const stream = request.socket;
    const { execution, admissions, turns, presence, identity, audit, failures, logger } = this.#options;
    const { socketBuffers, costs, limited, elapsed, sockets, dismissals } = this.#options;
    // Each socket keeps these, and a spread of all the server's options would take three kilobytes.
    const session = new WebSocketSession(socket, stream, {
      shares: this.#shares,
      intercept: this.#options.interceptorOf?.(request),
      deflates: socket.extensions !== '' && takesWholeWindow(request),
      isClosing: () => this.#isClosing,
      execution,
      admissions,
      turns,
      presence,
      identity,
      audit,
      failures,
      logger,
      socketBuffers,
      costs,
      limited,
      elapsed,
      ...client,
    });
    const { outlet } = session;
    const closed = this.#protocol.opened(
      {
        protocol: socket.protocol,
        // Returns nothing to wait for: unsent bytes are counted, and a waiting caller would keep the request in memory.
        send: (text) => session.send(text),
        close: (code = CloseCode.InternalServerError, reason = '') => outlet.close(code, reason),
        onMessage: (handle) => {
          session.handle = handle;
        },
        onPing: (payload) => session.pinged(payload),
      },
      session,
    );
    this.#sessions.add(session);
    dismissals.add(session);
    const held = identity.hold(session);
    sockets(1);
    this.#shares.change(session.client, 1);
    // Must run before the listener of ws, which parses the bytes.
    stream.prependListener('data', (chunk: Buffer) => outlet.receiving(chunk));
    socket.on('ping', (data) => {
      outlet.receivedControl(data);
      outlet.pong(data);
    });
    socket.on('pong', (data) => {
      outlet.receivedControl(data);
      outlet.confirmed(data);
    });
    socket.on('message', (data) => {
      this.#options.arrivals.noteRequest();
      outlet.received();
      const message = String(data);
      session.received(message).catch((err: unknown) => closeAfter(err, message, outlet, logger));
    });
    socket.once('close', (code, reason) => {
      this.#sessions.delete(session);
      dismissals.delete(session);
      session.leaveRooms();
      held[Symbol.dispose]();
      sockets(-1);
      this.#shares.change(session.client, -1);
      closed(code, String(reason)).catch((err: unknown) => logger.error({ err }, 'a WebSocket could not be left'));
    });
    // ws has closed the connection already, with the appropriate code.
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      session.leaveRooms();
      // A stack would make the client's fault look like the server's.
      logger.info({ code, reason: message }, 'a WebSocket was closed because of invalid data from its client');
    });
  }
}

function destroy(this: Duplex): void {
  this.destroy();
}

/** Answers an upgrade request with an error, and closes the connection. */
export function refuseUpgrade(socket: Duplex, status: number, problem: string): void {
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\nContent-Type: text/plain; charset=utf-8\r\n`;
  socket.on('error', destroy);
  // Otherwise it stays open for as long as the client likes, and Node's server does not close before.
  socket.once('finish', destroy);
  socket.end(`${head}Content-Length: ${Buffer.byteLength(problem)}\r\n\r\n${problem}`);
}

function runPrepared({ contextValue: run }: ExecutionArgs): Promise<Result> {
  if (typeof run !== 'function') throw new Error('an operation was executed without being prepared');
  return run();
}

/** A message is compressed once for all readers, so a client that limits the window gets it plain. */
const takesWholeWindow = ({ headers }: IncomingMessage) =>
  !/server_max_window_bits(?!=15)/.test(headers['sec-websocket-extensions'] ?? '');

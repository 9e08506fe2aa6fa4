/** Node's HTTP server, with or without TLS. */
import { createServer, type IncomingMessage, type Server, type ServerOptions, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { awaitExpectation } from '../../common/http/expectation.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import type { Certificate } from './certificate.ts';
import { offersWebSocket } from './offered-protocol.ts';

/** What answers the requests. */
export interface RequestHandler {
  handler(request: IncomingMessage, response: ServerResponse): void;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
}

export interface Listener {
  /**
   * @param port 0 for any free port
   * @returns its URL without a path
   * @throws {Error} Node's error if it cannot listen: `code` is EADDRINUSE, EACCES, …
   */
  listen(host: string, port: number): Promise<string>;
  /**
   * Accepts no more connections, and closes all once the running requests have finished.
   * @param nextTurn given if a proxy may still be sending requests, none of which may fail
   */
  close(finish: () => Promise<void>, nextTurn?: () => Promise<void>): Promise<void>;
}

/** Node's servers take these as options, and also as properties. */
export const timeoutsOf = (idleMilliseconds: number): ServerOptions => ({
  headersTimeout: httpLimits.headersMilliseconds,
  requestTimeout: httpLimits.requestMilliseconds,
  keepAliveTimeout: idleMilliseconds,
});

/** @param certificate undefined for plain HTTP */
export function createListener(
  { handler, upgrade }: RequestHandler,
  certificate: Certificate | undefined,
  idleMilliseconds: number = httpLimits.idleConnectionMilliseconds,
): Listener {
  const options = { ...timeoutsOf(idleMilliseconds), shouldUpgradeCallback: offersWebSocket };
  const { server, cutConnections } = certificate === undefined ? plain(options) : overTls(options, certificate);
  server.maxConnections = httpLimits.connections;
  /** The requests that wait until the port is closed. */
  let held: (() => void)[] | undefined;
  server.on('request', (request, response) => {
    if (held) held.push(() => handler(request, response));
    else handler(request, response);
  });
  server.on('checkContinue', (request, response) => {
    awaitExpectation(request, response);
    handler(request, response);
  });
  server.on('upgrade', upgrade);
  return {
    listen(host, port) {
      return new Promise((resolve, reject) => {
        server.once('error', reject);
        // All clients may return at once. The system caps the backlog, on Linux at net.core.somaxconn.
        server.listen({ host, port, backlog: httpLimits.connections }, () => {
          server.off('error', reject);
          const address = server.address();
          const bound = typeof address === 'object' && address !== null ? address.port : port;
          const scheme = certificate === undefined ? 'http' : 'https';
          resolve(`${scheme}://${host.includes(':') ? `[${host}]` : host}:${bound}`);
        });
      });
    },
    async close(finish, nextTurn) {
      // Without their work the turns are short, so even an overloaded server empties its backlog.
      held = [];
      if (nextTurn) await untilLull(server, nextTurn);
      const closed = new Promise((resolve) => server.close(resolve));
      for (const answer of held.splice(0)) answer();
      held = undefined;
      await finish();
      cutConnections();
      await closed;
    },
  };
}

/**
 * Closing a port resets the connections that wait in its backlog, and a proxy cannot repeat their mutations. Node
 * accepts as few as one in each turn of the event loop. So this waits for a turn that accepted none, and was so short
 * that hardly any can have come since. The longer a busy server has waited, the longer that turn may be.
 */
async function untilLull(server: Server, nextTurn: () => Promise<void>): Promise<void> {
  let hasAccepted = false;
  const accepted = () => {
    hasAccepted = true;
  };
  server.on('connection', accepted);
  const begun = performance.now();
  await nextTurn();
  for (let waited = 0; waited < shutdownLimits.lullMilliseconds;) {
    const before = performance.now();
    hasAccepted = false;
    await nextTurn();
    const now = performance.now();
    waited = now - begun;
    if (!hasAccepted && now - before < waited / 100) break;
  }
  server.off('connection', accepted);
}

interface Connections {
  readonly server: Server;
  cutConnections(): void;
}

function plain(options: ServerOptions): Connections {
  const server = createServer(options);
  return { server, cutConnections: () => server.closeAllConnections() };
}

function overTls(options: ServerOptions, certificate: Certificate): Connections {
  const server = createTlsServer({
    ...options,
    ...certificate.served,
    handshakeTimeout: httpLimits.headersMilliseconds,
  });
  certificate.renewed = (pair) => server.setSecureContext(pair);
  // Node's closeAllConnections leaves out those whose handshake is not finished.
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  return {
    server,
    cutConnections() {
      for (const socket of sockets) socket.destroy();
    },
  };
}

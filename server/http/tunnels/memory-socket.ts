/** Opens the WebSocket of a tunnel, over a connection in memory. */
import { createServer, type IncomingMessage } from 'node:http';
import { GRAPHQL_TRANSPORT_WS_PROTOCOL } from 'graphql-ws';
import { WebSocket } from 'ws';
import type { Upgraded } from '../../websocket/session-options.ts';
import type { WebSockets } from '../../websocket/websocket.ts';
import { End } from '../fetch.ts';

/** Headers that describe the POST itself. Plugins see the others, as they see those of an upgrade. */
const ofPost = /^(?:accept|accept-encoding|content-.*|expect|sec-websocket-.*|transfer-encoding)$/;

/** @returns undefined if the server takes no further socket */
export function openMemorySocket(
  webSockets: WebSockets,
  post: IncomingMessage,
  client: Upgraded,
): Promise<WebSocket | undefined> {
  const [near, far] = End.pair();
  const headers = Object.fromEntries(Object.entries(post.headers).filter(([name]) => !ofPost.test(name)));
  const server = createServer().on('upgrade', (upgrade, stream, head) => {
    upgrade.url = post.url;
    upgrade.headers = { ...headers, ...upgrade.headers, host: post.headers.host };
    webSockets.upgrade(upgrade, stream, head, client);
  });
  server.emit('connection', far);
  const options = { createConnection: () => near, perMessageDeflate: false };
  const socket = new WebSocket('ws://localhost', GRAPHQL_TRANSPORT_WS_PROTOCOL, options);
  return new Promise((resolve) => {
    socket.on('open', () => resolve(socket));
    socket.on('error', () => resolve(undefined));
  });
}

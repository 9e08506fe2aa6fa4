/**
 * Requests that offer an upgrade to a protocol that this server does not support: HTTP/2 (Java's HttpClient, curl
 * --http2). A server may ignore the offer and answer over HTTP/1.1: RFC 9110, section 7.8.
 */
import { EventEmitter } from 'node:events';
import { type IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';

/** Our own server gives this to Node as `shouldUpgradeCallback`, so any other offer arrives as an ordinary request. */
export const offersWebSocket = ({ headers: { upgrade = '' } }: IncomingMessage): boolean =>
  upgrade.split(',').some((protocol) => protocol.trim().toLowerCase() === 'websocket');

/**
 * For an application's own server, which reports each offer as an upgrade. Node parses no further request on that
 * connection, so it closes after the response.
 * @param upgraded the socket, or a stream that stands for it until the request's body has come
 */
export function declineOffer(request: IncomingMessage, upgraded: Duplex): void {
  const { socket } = request;
  const server: unknown = 'server' in socket ? socket.server : undefined;
  upgraded.on('error', () => socket.destroy());
  if (server instanceof EventEmitter) answerInTurn(server, request);
  else socket.destroy();
}

function answerInTurn(server: EventEmitter, request: IncomingMessage): void {
  const { socket } = request;
  if (socket.destroyed) return;
  // HTTP/1.1 sends responses in the order of their requests, so this one waits for one that is still being sent.
  const earlier: unknown = '_httpMessage' in socket ? socket._httpMessage : null;
  if (earlier instanceof ServerResponse) {
    earlier.once('close', () => answerInTurn(server, request));
    return;
  }
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  // Node's server has removed its own listeners from the socket.
  socket.on('drain', () => response.emit('drain'));
  socket.once('close', () => request.destroy());
  response.once('finish', () => socket.destroySoon());
  if (request.headers.expect?.toLowerCase() === '100-continue') response.writeContinue();
  server.emit('request', request, response);
}

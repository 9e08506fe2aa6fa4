/**
 * A client may send a request before the former one is answered (RFC 9112, section 9.3.2). Its response then waits for
 * the socket, and Node does not close it if the client leaves: all that is released on `close` would stay.
 */
import type { ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { memoized } from '../../common/memoized.ts';

const waitingFor = memoized((socket: Socket) => {
  const responses = new Set<ServerResponse>();
  socket.once('close', () => {
    // A response closes with its socket. A destroyed one emits `close` in the next tick.
    for (const response of responses) response.assignSocket(new Socket().destroy());
  });
  return responses;
});

/** Closes a response if its connection ends before it has got the socket. */
export function closeWithConnection(response: ServerResponse): void {
  if (response.socket !== null) return;
  const waiting = waitingFor(response.req.socket).add(response);
  response.once('socket', () => waiting.delete(response));
}

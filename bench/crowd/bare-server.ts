/** A server of ws that does nothing but send given messages to all its sockets. */
import { once } from 'node:events';
import { WebSocketServer } from 'ws';
import { answerQuestions, cpuMicroseconds } from '../site/child.ts';

const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
await once(server, 'listening');

answerQuestions({
  port: () => Object(server.address()).port,
  /** @returns the processor time, in microseconds */
  send(messages) {
    const begun = cpuMicroseconds();
    for (const message of Array.isArray(messages) ? messages : []) {
      const bytes = Buffer.from(String(message));
      for (const socket of server.clients) socket.send(bytes, { binary: false });
    }
    return cpuMicroseconds() - begun;
  },
});

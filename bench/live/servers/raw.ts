/** The upper limit: sends each write to every WebSocket, in the same bytes as Tideline, and does nothing else. */
import { createServer } from 'node:http';
import { WebSocketServer } from 'ws';
import { serve } from '../../site/servers/serve.ts';
import { eventOf, sentence } from '../work.ts';

await serve(async () => {
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk) => chunks.push(chunk));
    request.on('end', () => {
      const { n } = JSON.parse(Buffer.concat(chunks).toString());
      const event = eventOf({ n, text: sentence });
      const payload = { data: { documents: event }, extensions: { causality: { token: event.token } } };
      const message = JSON.stringify({ id: '1', type: 'next', payload });
      for (const client of sockets.clients) client.send(message);
      response.writeHead(200, { 'Content-Type': 'application/json', 'Content-Length': 2 }).end('{}');
    });
  });
  const sockets = new WebSocketServer({ server });
  return server;
});

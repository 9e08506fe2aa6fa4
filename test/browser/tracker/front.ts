/** What stands in front of a replica in production: it serves the built page, and passes the API on. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { extname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { freePort } from '../../servers/free-port.ts';

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
};

export interface Front extends AsyncDisposable {
  readonly url: string;
  /** Ends all connections and takes no new ones, for the page's files as for the API. */
  cut(): Promise<void>;
  mend(): Promise<void>;
}

export async function startFront(built: string, replicaUrl: string): Promise<Front> {
  const { hostname: host, port } = new URL(replicaUrl);
  const server = createServer(async (asked, answer) => {
    const { url: path = '/', method, headers } = asked;
    if (/^\/(graphql|attachments|api)\b/.test(path)) {
      const passed = request({ host, port, path, method, headers, agent: false }, (answered) =>
        answered.pipe(answer.writeHead(answered.statusCode ?? 502, answered.headers)),
      );
      asked.pipe(passed.on('error', () => answer.destroy()));
      return;
    }
    const file = join(built, /^\/(assets\/|[\w-]+\.(js|png|webmanifest)$)/.test(path) ? path : 'index.html');
    answer.setHeader('content-type', types[extname(file)] ?? 'application/octet-stream').end(await readFile(file));
  });
  server.on('upgrade', ({ url, headers }, socket) => {
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    const replica = connect(Number(port), host);
    replica.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`);
    pipeline(socket, replica, socket, () => undefined);
  });
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))));
  const own = await freePort();
  const mend = async () => void (await once(server.listen(own, '127.0.0.1'), 'listening'));
  async function cut() {
    const closed = new Promise((resolve) => server.close(resolve));
    for (const socket of sockets) socket.destroy();
    await closed;
  }
  await mend();
  return { url: `http://127.0.0.1:${own}`, cut, mend, [Symbol.asyncDispose]: cut };
}

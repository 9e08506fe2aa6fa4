import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';

/**
 * Each process takes ports from a range of its own: otherwise a server that restarts on its port could find there a
 * server of another worker, or of another test run. A process holds its range by listening on the first port of it.
 */
const firstPort = 15_000;
const rangeSize = 100;
const rangeCount = 70;
let range: Promise<number> | undefined;
let taken = 0;

/**
 * Finds a loopback port on which nothing listened a moment ago, for servers that cannot choose a port themselves or
 * must restart on the same one. It is outside the range from which systems give ports to clients: a client that keeps
 * trying to connect to a port of that range sooner or later gets that port itself, and is connected to itself.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = await nextPort();
    if (await isFree(port)) return port;
  }
}

/** Finds such a port for a node of a cluster, which also listens on the port 10,000 above. */
export async function freeClusterPort(): Promise<number> {
  for (;;) {
    const port = await nextPort();
    if ((await isFree(port)) && (await isFree(port + 10_000))) return port;
  }
}

async function nextPort(): Promise<number> {
  range ??= holdRange();
  return (await range) + 1 + (taken++ % (rangeSize - 1));
}

/** @returns its first port */
async function holdRange(): Promise<number> {
  for (;;) {
    const port = firstPort + rangeSize * randomInt(rangeCount);
    if (await listens(createServer((socket) => socket.destroy()).unref(), port)) return port;
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const free = await listens(server, port);
  await new Promise((closed) => server.close(closed));
  return free;
}

const listens = (server: Server, port: number) =>
  new Promise<boolean>((known) => {
    server.once('error', () => known(false));
    server.listen(port, '127.0.0.1', () => known(true));
  });

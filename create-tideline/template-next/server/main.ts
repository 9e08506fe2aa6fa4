/** One process serves Next.js, Better Auth and Tideline. A route of Next.js could not hold Tideline's WebSockets. */
import './environment.ts';
import { createServer, type IncomingMessage } from 'node:http';
import { toNodeHandler } from 'better-auth/node';
import next from 'next';
import { authenticateWith } from 'tideline/better-auth';
import { createTideline } from 'tideline/server';
import collections from '../collections.ts';
import { port, publicUrl } from './addresses.ts';
import { addressHeader, createAuth } from './auth.ts';
import { isDevelopment, secret } from './environment.ts';

const proxies = Number(process.env.TRUST_PROXY || 0);

const auth = createAuth(secret);
// createTideline reads no environment variables: pass each setting that you need.
const tideline = await createTideline({
  collections,
  authenticate: authenticateWith(auth),
  publicUrl: publicUrl(),
  trustProxy: proxies,
  compression: process.env.COMPRESSION === 'http' ? 'http' : 'auto',
  adminSecret: process.env.ADMIN_SECRET,
  dataDir: process.env.DATA_DIR,
  redisUrl: process.env.REDIS_URL,
  maxCutOffSeconds: process.env.MAX_CUT_OFF_SECONDS ? Number(process.env.MAX_CUT_OFF_SECONDS) : undefined,
  shutdownDelaySeconds: Number(process.env.SHUTDOWN_DELAY_SECONDS || 0),
  logLevel: 'warn',
});

// Next.js would close each WebSocket whose path matches a page. So it listens here, and gets only its own.
const pageSockets = createServer();
const pages = next({ dev: isDevelopment, port: port(), httpServer: pageSockets });
await Promise.all([tideline.ready, pages.prepare()]);

const answerAuth = toNodeHandler(auth);
const answerPage = pages.getRequestHandler();
const isTideline = ({ url = '' }: IncomingMessage) =>
  /^\/(graphql|attachments|api\/v1|console|sinks|schedules|backup|health)(\/|\?|$)/.test(url);

function addressOf({ headers, socket }: IncomingMessage): string | undefined {
  const forwarded = headers['x-forwarded-for']?.toString().split(',') ?? [];
  return (proxies > 0 && forwarded.at(-proxies)?.trim()) || socket.remoteAddress;
}

const server = createServer(async (request, response) => {
  request.headers[addressHeader] = addressOf(request);
  try {
    if (isTideline(request)) tideline.handler(request, response);
    else if (request.url?.startsWith('/api/auth/')) await answerAuth(request, response);
    else await answerPage(request, response);
  } catch (error) {
    console.error(error);
    response.destroy();
  }
});
server.on('upgrade', (request, socket, head) => {
  if (isTideline(request)) tideline.upgrade(request, socket, head);
  else if (!isDevelopment || !pageSockets.emit('upgrade', request, socket, head)) socket.destroy();
});
server.on('error', (error) => {
  console.error(error.message);
  process.exit(1);
});
server.listen(port(), process.env.HOST || '127.0.0.1', () => console.log(`Ready at ${publicUrl()}`));

async function stop(): Promise<void> {
  await tideline.drain();
  server.close();
  await tideline.close();
  process.exit();
}
process.on('SIGINT', stop).on('SIGTERM', stop);

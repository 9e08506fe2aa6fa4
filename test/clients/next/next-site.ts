/** The app in site/ under Next's own commands, before a Tideline whose connections are counted. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { claim, collection, defineCollections, signedIn, string } from '../../../definitions/language.ts';
import { createTideline } from '../../../server/embedded.ts';
import { jwtSecret } from '../../server/identity/tokens.ts';
import { startChild } from '../../servers/child.ts';
import { freePort } from '../../servers/free-port.ts';
import { root } from '../../tidy/source-files.ts';

const fields = { text: string(), owner: string({ onCreate: claim('sub'), index: true }) };
const access = { read: signedIn({ owner: { eq: claim('sub') } }), create: signedIn };
const collections = defineCollections({ notes: collection('Note', fields, { access }) });

const next = join(root, 'test/clients/node_modules/next/dist/bin/next');
const cwd = join(root, 'test/clients/next/site');

export const sessionOf = (user: string): string => `secret-of-${user}`;
export const cookieOf = (user: string): string => `session=${sessionOf(user)}`;

function authenticate(request: Request) {
  const sub = /session=secret-of-(\w+)/.exec(request.headers.get('cookie') ?? '')?.[1];
  return sub ? { sub } : undefined;
}

export async function openNextSite(command: 'dev' | 'start') {
  const backendPort = await freePort();
  const port = await freePort();
  const url = `http://localhost:${port}`;
  const { PATH, HOME } = process.env;
  const env = {
    PATH,
    HOME,
    NEXT_TELEMETRY_DISABLED: '1',
    TIDELINE_URL: `http://localhost:${backendPort}/graphql`,
    // `next dev` asks the registry for its latest version.
    npm_config_registry: `http://127.0.0.1:${backendPort}/`,
    npm_config_update_notifier: 'false',
  };
  if (command === 'start') await promisify(execFile)(process.execPath, [next, 'build'], { cwd, env });

  const dataDir = await mkdtemp(join(tmpdir(), 'tideline-next-'));
  const tideline = await createTideline({
    collections,
    authenticate,
    jwtSecret,
    dataDir,
    corsOrigins: [url],
    logLevel: 'error',
  });
  const line = { requests: 0, sockets: 0, isCutForNext: false };
  const backend = createServer((request, response) => {
    line.requests += 1;
    if (line.isCutForNext && request.headers.origin === undefined) response.destroy();
    else tideline.handler(request, response);
  });
  backend.on('upgrade', (request, socket, head) => {
    line.sockets += 1;
    tideline.upgrade(request, socket, head);
  });
  await Promise.all([tideline.ready, once(backend.listen(backendPort, '127.0.0.1'), 'listening')]);
  const child = startChild(process.execPath, [next, command, '-p', String(port), '-H', '127.0.0.1'], { cwd, env });
  await child.said('Ready in');

  const textAt = async (path: string, init?: RequestInit) => await (await fetch(url + path, init)).text();
  return {
    url,
    line,
    textAt,
    add: (user: string, body: string, origin = url) =>
      textAt('/add', { method: 'POST', body, headers: { cookie: cookieOf(user), origin } }),
    /** Those that remain once the idle connections of HTTP are closed. */
    connections(): Promise<number> {
      backend.closeIdleConnections();
      return promisify(backend.getConnections).call(backend);
    },
    async [Symbol.asyncDispose]() {
      await child.end('SIGTERM');
      await tideline.close();
      backend.close();
      await rm(dataDir, { recursive: true });
    },
  };
}

/** Real proxies in front of a server, with the configurations of the guide. */
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseEnv } from 'node:util';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { showing } from '../servers/answers.ts';
import { type Child, startChild } from '../servers/child.ts';
import { eventReader } from '../servers/event-reader.ts';
import { freePort } from '../servers/free-port.ts';
import { program } from '../servers/programs.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { clientOf, type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { forReplicas, forServer, startNginx } from './nginx.ts';
import { blockOf, withAddress } from './pages.ts';

const page = 'docs/guide/proxies.md';

/** The headers that a browser sends from a page of the proxy. */
interface Visitor {
  readonly host: string;
  readonly origin: string;
}

function post(port: number, { host, origin }: Visitor, query: string, accept = 'application/json') {
  const headers = { host, origin, accept, 'content-type': 'application/json' };
  return new Promise<IncomingMessage>((answered, failed) => {
    const sent = request({ port, host: '127.0.0.1', path: '/graphql', method: 'POST', headers }, answered);
    sent.once('error', failed).end(JSON.stringify({ query }));
  });
}

/** Subscribes over a WebSocket with a visitor's headers. @returns the first event */
async function firstEvent(port: number, visitor: Visitor, query: string): Promise<unknown> {
  class Socket extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol, { headers: { host: visitor.host, origin: visitor.origin } });
    }
  }
  const client = createClient({ url: `ws://127.0.0.1:${port}/graphql`, webSocketImpl: Socket, retryAttempts: 0 });
  const events = client.iterate({ query });
  const { value } = await events.next();
  await events.return?.();
  await client.dispose();
  return value;
}

async function expectThrough(port: number, visitor: Visitor): Promise<void> {
  const written = 'mutation { upsertPerson(person: { _id: "ada", name: "Ada" }) { person { name } } }';
  expect(await json(await post(port, visitor, written))).toEqual(
    showing({ upsertPerson: { person: { name: 'Ada' } } }),
  );
  const watch = 'subscription { person(id: "ada") { person { name } } }';
  expect(await firstEvent(port, visitor, watch)).toEqual(showing({ person: { person: { name: 'Ada' } } }));
  await using events = eventReader(await post(port, visitor, watch, 'text/event-stream'));
  expect(await events.next()).toMatch(/^event: next\ndata: .*"Ada"/);
}

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-proxies-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Waits until the proxy answers. */
async function answers(port: number, child: Child): Promise<void> {
  const ask = () =>
    fetch(`http://127.0.0.1:${port}/health/live`).then(
      ({ status }) => status,
      () => 0,
    );
  await expect.poll(ask, { timeout: 20_000, message: child.lastWords }).toBeGreaterThan(0);
}

/** Serves plain HTTP, as a test cannot get a certificate. */
async function startCaddy(block: string, port: number): Promise<Child> {
  const file = join(folder, 'Caddyfile');
  await writeFile(file, `{\n  admin off\n}\n${block.replace(/^\w+\.example\.org \{/, `http://:${port} {`)}`);
  const env = { ...process.env, HOME: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder };
  return startChild(program('caddy'), ['run', '--config', file, '--adapter', 'caddyfile'], { env });
}

describe('behind a proxy from the guide', { timeout: 60_000 }, () => {
  const visitor = { host: 'api.example.org', origin: 'https://api.example.org' };
  let server: EmbeddedServer;
  beforeAll(async () => {
    server = await openServer({ PUBLIC_URL: 'https://api.example.org', ACCESS: 'open' });
  });
  afterAll(() => server[Symbol.asyncDispose]());

  it('a page of the public address can write and subscribe through nginx', async () => {
    await using nginx = await startNginx(folder, forServer(server.url));
    await expectThrough(nginx.port, visitor);
  });

  it('a page of the public address can write and subscribe through Caddy', async () => {
    const port = await freePort();
    await using caddy = await startCaddy(withAddress(blockOf(page, 'caddy', 'proxy').text, server.url), port);
    await answers(port, caddy);
    await expectThrough(port, visitor);
  });
});

it("without Compose, the Next.js template's Caddyfile sends each path to its process", {
  timeout: 60_000,
}, async () => {
  const [port, internalPort, pagePort] = [await freePort(), await freePort(), await freePort()];
  const origin = `http://127.0.0.1:${port}`;
  await using server = await openServer({ PUBLIC_URL: origin, TRUST_PROXY: '1', ACCESS: 'open' });
  await using _ = createServer((_request, response) => response.end('the page')).listen(pagePort, '127.0.0.1');
  const template = await readFile(join(root, 'create-tideline/template-next/Caddyfile'), 'utf8');
  await writeFile(join(folder, 'Caddyfile'), `{\n  admin off\n}\n${template.replace(/^:8080/m, `:${internalPort}`)}`);
  await writeFile(join(folder, 'caddy.env'), `PUBLIC_URL=${origin}\n`);
  const block = withAddress(blockOf('docs/guide/deploy.md', 'sh', 'next').text, server.url);
  const [, settings = '', args = ''] = /^(.*) caddy (.*)$/m.exec(block.replaceAll(':3000', `:${pagePort}`)) ?? [];
  const env = { HOME: folder, ...parseEnv(settings.replaceAll(' ', '\n')) };

  await using caddy = startChild(program('caddy'), args.split(' '), { cwd: folder, env });

  await answers(port, caddy);
  await expectThrough(port, { host: `127.0.0.1:${port}`, origin });
  expect(await (await fetch(`${origin}/sign-in`)).text()).toBe('the page');
  expect((await fetch(`http://127.0.0.1:${internalPort}/health/live`)).status).toBe(200);
  await expect(fetch(`http://127.0.0.2:${internalPort}/health/live`)).rejects.toThrow('fetch failed');
});

it('nginx fails no request while a replica drains and closes, and moves its sockets', { timeout: 60_000 }, async () => {
  await using redis = await startRedisWithLog();
  const open = (REPLICA_ID: string) => openServer({ REDIS_URL: redis.url, REPLICA_ID, SHUTDOWN_DELAY_SECONDS: '1' });
  await using a = await open('a');
  await using b = await open('b');
  // The third replica has closed its port already.
  const ports = [...[a, b].map(({ url }) => Number(new URL(url).port)), await freePort()];
  await using nginx = await startNginx(folder, forReplicas(ports));
  const { socketUrl, run } = clientOf(`http://127.0.0.1:${nginx.port}`);
  const [closes, shown]: [unknown[], unknown[]] = [[], []];
  for (const index of [0, 1, 2, 3]) {
    const client = createClient({
      url: socketUrl,
      webSocketImpl: WebSocket,
      retryWait: async () => {},
      on: { closed: (event) => closes.push(Reflect.get(Object(event), 'code')) },
    });
    onTestFinished(() => client.dispose());
    client.subscribe(
      { query: 'subscription { person(id: "ada") { person { name } } }' },
      { next: ({ data }) => (shown[index] = data), error: (error) => closes.push(error), complete() {} },
    );
    await expect.poll(() => shown[index]).toBeDefined();
  }
  const rename = (name: string) =>
    run(`mutation { upsertPerson(person: { _id: "ada", name: "${name}" }) { __typename } }`);

  let isClosed = false;
  const closing = a.tideline.drain().then(a.tideline.close);
  void closing.finally(() => (isClosed = true));
  while (!isClosed) await Promise.all([rename('Ada'), sleep(10)]);
  await rename('Lovelace');

  await expect.poll(() => shown).toEqual(Array(4).fill({ person: { person: { name: 'Lovelace' } } }));
  expect(new Set(closes)).toEqual(new Set([1012]));
});

it('a page of Vite can write and subscribe through its proxy', { timeout: 60_000 }, async () => {
  await using server = await openServer();
  const port = await freePort();
  const file = join(folder, 'vite.config.js');
  await writeFile(file, withAddress(blockOf(page, 'js', 'vite').text, server.url));
  const vite = join(root, 'examples/todo/node_modules/vite/bin/vite.js');
  const args = [vite, folder, '--config', file, '--host', '127.0.0.1', '--port', String(port), '--strictPort'];
  await using child = startChild(process.execPath, args, { cwd: folder });
  await answers(port, child);
  await expectThrough(port, { host: `127.0.0.1:${port}`, origin: `http://127.0.0.1:${port}` });
});

/** A server whose log tells which address it sees, because it logs the client of a refused origin. */
async function openTellingServer(settings: Record<string, string>) {
  const logged: object[] = [];
  const logger = { ...silentLogger, warn: (fields: object) => void logged.push(fields) };
  const server = await openServer({ PUBLIC_URL: 'https://api.example.org', ACCESS: 'open', ...settings }, { logger });
  async function loggedFor(port: number, headers: Record<string, string>): Promise<object | undefined> {
    const init = { method: 'POST', headers: { ...headers, origin: 'https://other.example' } };
    await (await fetch(`http://127.0.0.1:${port}/graphql`, init)).text();
    return logged.at(-1);
  }
  return { ...server, loggedFor };
}

it("Caddy behind Cloudflare passes the client's address on", { timeout: 60_000 }, async () => {
  await using server = await openTellingServer({ TRUST_PROXY: '1', CLIENT_ADDRESS_HEADER: 'CF-Connecting-IP' });
  const port = await freePort();
  await using caddy = await startCaddy(withAddress(blockOf(page, 'caddy', 'proxy').text, server.url), port);
  await answers(port, caddy);

  const ofCloudflare = { 'cf-connecting-ip': '203.0.113.9', 'x-forwarded-for': '6.6.6.6, 203.0.113.9' };
  expect(await server.loggedFor(port, ofCloudflare)).toMatchObject({ client: '203.0.113.9' });
});

it("the rewrites of Next.js pass writes, subscriptions, uploads and a proxy's X-Forwarded-For", async () => {
  await using server = await openTellingServer({ TRUST_PROXY: '1' });
  const port = await freePort();
  const cwd = join(folder, 'next');
  await mkdir(join(cwd, 'app'), { recursive: true });
  await symlink(join(root, 'test/clients/node_modules'), join(cwd, 'node_modules'));
  await writeFile(join(cwd, 'next.config.mjs'), withAddress(blockOf(page, 'js', 'next').text, server.url));
  // `next dev` asks the registry for its latest version.
  const env = { PATH: process.env.PATH, NEXT_TELEMETRY_DISABLED: '1', npm_config_registry: server.url };
  const args = ['node_modules/next/dist/bin/next', 'dev', '--webpack', '-p', String(port), '-H', '127.0.0.1'];
  const next = startChild(process.execPath, args, { cwd, env });
  // SIGKILL would leave the process behind that `next dev` forks.
  await using _ = { [Symbol.asyncDispose]: () => next.end('SIGTERM') };
  await next.said('Ready in');

  await expectThrough(port, { host: 'api.example.org', origin: 'https://api.example.org' });
  const offset = await fetch(`http://127.0.0.1:${port}/attachments/uploads/${'a'.repeat(64)}`, { method: 'HEAD' });
  expect(offset.headers.get('tus-resumable')).toBe('1.0.0');
  expect(await server.loggedFor(port, { 'x-forwarded-for': '203.0.113.9' })).toMatchObject({ client: '203.0.113.9' });
});

/**
 * A spoke reaches its hub over TLS: through a forward proxy, and nginx with the configuration of docs/guide/proxies.md.
 */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Duplex, pipeline } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { forServer, type Nginx, startNginx } from '../../guide/nginx.ts';
import { writeCertificate } from '../../servers/certificate.ts';
import { startChild } from '../../servers/child.ts';
import { freePort } from '../../servers/free-port.ts';
import type { HubSite } from '../../servers/sites.ts';
import { openServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { admin, download, largeText, openShops, order } from './files.ts';
import { healthAt, recordingLogger } from './shop.ts';

let folder: string;
let certificate: string;
let hub: HubSite;
let nginx: Nginx;
let tlsPort: number;
let proxyPort: number;
let closedPort: number;
const tunnels = new Set<Duplex>();

/** Leads only to nginx, for the user `shop`. It leaves the user `silent` without an answer. */
const forwardProxy = createServer().on('connect', ({ url, headers }, socket) => {
  tunnels.add(socket);
  socket.on('error', () => socket.destroy()).once('close', () => tunnels.delete(socket));
  const user = atob(headers['proxy-authorization']?.slice('Basic '.length) ?? '');
  if (user === 'silent:') socket.resume().once('end', () => socket.destroy());
  else if (user !== 'shop:p@ss') socket.resume().end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
  else if (url !== `127.0.0.1:${tlsPort}`) socket.resume().end('HTTP/1.1 403 Forbidden\r\n\r\n');
  else {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, connect(tlsPort, '127.0.0.1'), socket, () => {});
  }
});

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-link-proxy-'));
  const files = await writeCertificate(folder, 'hub');
  certificate = files.certificate;
  [tlsPort, proxyPort, closedPort] = [await freePort(), await freePort(), await freePort()];
  await once(forwardProxy.listen(proxyPort, '127.0.0.1'), 'listening');
  hub = await openShops();
  const tls = `listen 127.0.0.1:${tlsPort} ssl; ssl_certificate ${certificate}; ssl_certificate_key ${files.key};`;
  const locations = `${tls} location /api/ {$1/$2} location /small/ { client_max_body_size 1k; $1/$2}
    location /usual/ { client_max_body_size 1m; $1/$2}`;
  nginx = await startNginx(folder, forServer(hub.url).replace(/location \/ {(\s+proxy_pass [^;]+)([^}]+)}/, locations));
});
afterAll(async () => {
  forwardProxy.close();
  for (const open of [nginx, hub]) await open?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

const hubAt = (port: number) => ({ HUB_URL: `https://127.0.0.1:${port}/api` });
const through = (user: string, port = proxyPort) => ({ HUB_PROXY: `http://${user}127.0.0.1:${port}` });
const shop = 'shop:p%40ss@';

it.each<[string, () => Record<string, string>]>([
  ['name its authority in NODE_EXTRA_CA_CERTS', () => ({})],
  ['behind a forward proxy, set HUB_PROXY', () => hubAt(closedPort)],
  ["the hub's certificate is not accepted", () => through(shop)],
  ['status 407: put its user and password into HUB_PROXY', () => through('')],
  ['status 403: check that it allows and reaches 127.0.0.1', () => ({ ...through(shop), ...hubAt(closedPort) })],
  ['cannot be reached (ECONNREFUSED): check HUB_PROXY', () => through(shop, closedPort)],
  ['handshake has timed out): check HUB_PROXY', () => through('silent@')],
])('a spoke that does not get through says "%s", and leaves no tunnel open', async (problem, given) => {
  const environment = { ...hubAt(tlsPort), ...given() };
  const system = { linkLimits: { handshakeMilliseconds: 300 } };
  await using spoke = await hub.openSpoke('store-7', { environment, system, isReady: false });

  await expect.poll(() => healthAt(spoke)).toMatchObject({ problem: expect.stringContaining(problem) });
  expect(JSON.stringify(await healthAt(spoke))).not.toContain('shop:');
  await spoke.tideline.close();
  await expect.poll(() => tunnels.size).toBe(0);
});

it('HUB_PROXY needs a hub with TLS', async () => {
  await expect(hub.openSpoke('store-7', { environment: through(shop) })).rejects.toThrow('HUB_PROXY: carries only TLS');
});

it('S21: a spoke says that a proxy refuses its file', async () => {
  const [logger, HUB_URL] = [recordingLogger(), `http://127.0.0.1:${nginx.port}/small`];
  await using spoke = await hub.openSpoke('store-8', { environment: { HUB_URL }, system: { logger } });

  await order(spoke, '8a', largeText(2_048));

  await expect.poll(() => logger.about('status 413: its proxy must pass PATCH with bodies of')).toHaveLength(1);
});

it('S21: a file passes the default limit of nginx in pieces', async () => {
  const [content, HUB_URL] = [largeText(5 * 2 ** 20), `http://127.0.0.1:${nginx.port}/usual`];
  await using spoke = await hub.openSpoke('store-9', { environment: { HUB_URL } });

  await order(spoke, '9a', content);

  await expect.poll(async () => (await download(hub, '9a')) === content).toBe(true);
});

it('S21: `tideline serve --adopt` links through both proxies, below a path, and files cross', async () => {
  const [up, down] = [largeText(2 * 2 ** 20), largeText(3 * 2 ** 20)];
  await using former = await openServer(hub.environment);
  await former.ask('mutation { upsertTeam(team: { _id: "t", member: "ada" }) { team { _id } } }', {}, admin);
  await order(former, '7a', up);
  await former.ask('mutation { removeTeam(id: "t") { __typename } }', {}, admin);
  await former.tideline.close();
  const ofHub = await order(hub, '7b', down);
  const linking = { ...hubAt(tlsPort), ...through(shop), HUB_TOKEN: await hub.tokenOf('store-7') };
  const own = { PORT: `${await freePort()}`, DATA_DIR: former.dataFolder, NODE_EXTRA_CA_CERTS: certificate };
  const env = { ...process.env, ...hub.environment, SPOKE_SECRET: '', ...linking, ...own };

  await using spoke = startChild(process.execPath, [join(root, 'scripts/cli.js'), 'serve', '--adopt'], { env });

  await spoke.said(`This site is the spoke store-7 of the hub at ${linking.HUB_URL}`);
  await expect.poll(async () => (await download(hub, '7a')) === up).toBe(true);
  const fetched = await fetch(`http://127.0.0.1:${own.PORT}/attachments/${ofHub}`, { headers: admin });
  expect((await fetched.text()) === down).toBe(true);
  expect(tunnels.size).toBeGreaterThan(1);
  for (const tunnel of tunnels) tunnel.destroy();
  const later = await order(hub, '7c', 'after a cut');
  const text = async () => (await fetch(new URL(later, fetched.url), { headers: admin })).text();
  await expect.poll(text).toBe('after a cut');
  await spoke.end('SIGTERM');
  expect(spoke.process.exitCode).toBe(0);
  for (const secret of [linking.HUB_TOKEN, 'shop:p']) expect(spoke.lastWords).not.toContain(secret);
});

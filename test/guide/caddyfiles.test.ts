/** The templates' Caddyfiles in a real Caddy, before stand-ins for the server and the page. */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ownPrefixes } from '../../server/http/routes.ts';
import { appFolder } from '../server/app/app-folder.ts';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { program } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';

async function standIn(listener: RequestListener): Promise<string> {
  const port = await freePort();
  const server = createServer(listener).listen(port, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, 'listening');
  return `127.0.0.1:${port}`;
}

/** @returns a function that asks Caddy for a path */
async function startCaddy(template: string, server: RequestListener, builds: Readonly<Record<string, string>> = {}) {
  const folder = await appFolder(builds);
  const text = await readFile(join(root, 'create-tideline', template, 'Caddyfile'), 'utf8');
  const local = text.replace(/^:8080/m, `:${await freePort()}`).replaceAll(' /builds', ` ${folder}`);
  await writeFile(join(folder, 'Caddyfile'), `{\n  admin off\n  default_bind 127.0.0.1\n}\n${local}`);
  const env = {
    HOME: folder,
    PUBLIC_URL: `http://127.0.0.1:${await freePort()}`,
    SERVERS: await standIn(server),
    PAGE: await standIn((_request, response) => response.end('the page')),
    INTERNAL_HOST: '127.0.0.1',
  };
  const caddy = startChild(program('caddy'), ['run'], { cwd: folder, env });
  onTestFinished(() => caddy[Symbol.asyncDispose]());
  const ask = async (path: string, headers = {}) => {
    const response = await fetch(env.PUBLIC_URL + path, { headers });
    return { status: response.status, text: await response.text(), caching: response.headers.get('cache-control') };
  };
  await caddy.said('serving initial configuration');
  return { ask, caddy };
}

describe('Caddy', { timeout: 25_000 }, () => {
  it("passes all of Tideline's paths on beside Next.js, except those that stay closed", async () => {
    const { ask } = await startCaddy('template-next', (_request, response) => response.end('the server'));

    const ofPage: string[] = [];
    for (const path of ownPrefixes) if ((await ask(path)).text !== 'the server') ofPage.push(path);

    expect(ofPage).toEqual(['/events', '/dev/collections', '/metrics']);
    expect((await ask('/events/42')).text).toBe('the page');
    expect((await ask('/events/billing', { authorization: 'Bearer secret' })).text).toBe('the server');
  });

  it.each(['template', 'template-next'])('lets an unready server of the %s say why', async (template) => {
    const { ask, caddy } = await startCaddy(template, ({ url }, response) => {
      response.writeHead(url === '/health/ready' ? 503 : 200).end(url === '/health/ready' ? 'no hub' : 'an answer');
    });
    await caddy.said('status code out of tolerances');

    await expect.poll(() => ask('/health/ready')).toMatchObject({ status: 503, text: 'no hub' });
    for (const path of ['/health/live', '/console', '/console/assets/a.js'])
      expect(await ask(path)).toMatchObject({ status: 200, text: 'an answer' });
  });

  it("serves a former build's file only if the server lacks it", async () => {
    const server: RequestListener = ({ url }, response) => {
      const isKnown = url === '/assets/logo.svg' || url === '/health/ready';
      response.writeHead(isKnown ? 200 : 404, { 'cache-control': 'no-cache' }).end('new');
    };
    const builds = { 'build-1/assets/logo.svg': 'old', 'build-1/assets/index-Bx3k9_aQ.js': 'old' };
    const { ask } = await startCaddy('template', server, builds);

    expect(await ask('/assets/logo.svg')).toEqual({ status: 200, text: 'new', caching: 'no-cache' });
    expect(await ask('/assets/index-Bx3k9_aQ.js')).toMatchObject({ status: 200, text: 'old' });
    expect((await ask('/assets/missing.js')).status).toBe(404);
  });
});

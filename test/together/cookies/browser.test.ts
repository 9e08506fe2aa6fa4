/** An HttpOnly cookie in Chromium. The server and both pages differ in their ports, so all get the cookie. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { createTideline } from '../../../server/embedded.ts';
import { openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { emptyFolder } from '../../package/installed.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { freePort } from '../../servers/free-port.ts';
import { clientOf } from '../../servers/tideline.ts';
import { asAdmin, collections, Sessions, seed } from './app.ts';
import { listNotes, textsIn } from './operations.ts';

async function serve(allowed: string) {
  const folder = await emptyFolder();
  const sessions = new Sessions();
  const { authenticate } = sessions;
  const settings = { dataDir: folder.path, corsOrigins: [allowed], adminSecret, logLevel: 'silent' } as const;
  const tideline = await createTideline({ collections, authenticate, ...settings });
  const line = { isCut: false };
  const server = createServer((request, response) => {
    const [, route, user = ''] = request.url?.split('/') ?? [];
    if (route === 'sign-out') sessions.signOut(request.headers.cookie);
    else if (route !== 'sign-in') return tideline.handler(request, response);
    else response.setHeader('set-cookie', `${sessions.signIn(user)}; Path=/; HttpOnly; SameSite=Lax; Max-Age=3600`);
    response.end();
  });
  const port = await freePort();
  server.on('upgrade', tideline.upgrade).on('connection', (socket) => line.isCut && socket.destroy());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  await tideline.ready;
  onTestFinished(async () => {
    await tideline.close();
    server.close().closeAllConnections();
    await folder[Symbol.asyncDispose]();
  });
  const url = `http://127.0.0.1:${port}`;
  const { ask } = clientOf(url);
  await ask(seed, {}, asAdmin);
  return { url, ask, line, sessions };
}

it('follows the cookie at an allowed origin, offline across a restart, and gives another origin nothing', async () => {
  await using app = await servePage('test/together/cookies/page.ts');
  await using other = await servePage('test/together/cookies/page.ts');
  const { url, ask, line, sessions } = await serve(app.url);
  await using browser = await openBrowser();
  const open = async (origin: string) => {
    const page = await browser.context.newPage();
    await page.goto(`${origin}/#${url}`);
    return page;
  };

  const first = await open(app.url);
  await first.evaluate("visit('/sign-in/ann').then(preload)");
  await expect.poll(() => first.title()).toBe('[of ann]');

  line.isCut = true;
  await browser.restart();
  const page = await open(app.url);
  await page.evaluate("add('typed')");
  await expect.poll(() => page.title()).toBe('[of ann,typed by ann]');
  line.isCut = false;
  await expect.poll(async () => textsIn(await ask(listNotes, {}, asAdmin))).toContain('typed by ann');

  const stranger = await open(other.url);
  const opensSocket = await stranger.evaluate(async (server) => {
    const init = { mode: 'no-cors', credentials: 'include' } as const;
    await fetch(`${server}/graphql?query={__typename}&forged`, init);
    await fetch(`${server}/attachments?forged`, { ...init, referrerPolicy: 'no-referrer' }).catch(() => {});
    await fetch(`${server}/attachments?forged`, { ...init, method: 'POST', body: new FormData() });
    const socket = new WebSocket(`${server}/graphql?forged`, 'graphql-transport-ws');
    return await new Promise((resolve) => {
      socket.onopen = () => resolve(true);
      socket.onclose = () => resolve(false);
    });
  }, url);
  expect(opensSocket).toBe(false);
  expect(sessions.requests.filter((request) => request.url.includes('forged'))).toEqual([]);

  const second = await open(app.url);
  await second.evaluate("visit('/sign-out')");
  await expect.poll(() => page.title()).toBe('[]');
  await second.evaluate("visit('/sign-in/bob')");
  await expect.poll(() => page.title()).toBe('[of bob,typed by ann]');
});

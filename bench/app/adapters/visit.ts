/** One visit of a page that loads a member's issues, in a real browser and through a proxy that counts bytes. */
import { z } from 'zod';
import type { Browser } from '../../../test/browser/browser.ts';
import { startProxy } from '../../../test/servers/proxy.ts';
import { idle } from '../server.ts';
import type { Tideline } from '../tideline.ts';

export interface Visit {
  readonly firstMilliseconds: number;
  readonly allMilliseconds: number;
  readonly httpBytes: number;
  readonly socketBytes: number;
  /** The processor time of the server. */
  readonly serverMilliseconds: number;
  /** Answers with status 429. */
  readonly refused: number;
}

export interface Visitor {
  readonly browser: Browser;
  readonly pageUrl: string;
  readonly adapter: string;
  readonly member: string;
  /** How many issues the page must show. */
  readonly rows: number;
}

const times = z.object({ firstMilliseconds: z.number(), allMilliseconds: z.number() });

/**
 * @param titled how many of the issues must have a changed title
 * @param meanwhile runs while the page is open, after the measurement. It returns the number of changed titles then
 */
export async function visit(
  { browser, pageUrl, adapter, member, rows }: Visitor,
  server: Tideline,
  titled: number,
  meanwhile?: () => Promise<number>,
): Promise<Visit> {
  await using proxy = await startProxy({ port: Number(new URL(server.url).port) });
  const page = await browser.context.newPage();
  let refused = 0;
  page.on('response', (response) => {
    if (response.status() === 429) refused += 1;
  });
  page.on('pageerror', (error) => console.error(error));
  page.on('console', (message) => message.type() === 'error' && console.error(message.text()));
  const hasEvent = page
    .waitForEvent('websocket', { timeout: 60_000 })
    .then((socket) => socket.waitForEvent('framereceived', ({ payload }) => payload.includes('"next"')));
  const url = `http://127.0.0.1:${proxy.port}/graphql`;
  const token = await server.tokenOf(member);
  const before = await server.seconds();
  await page.goto(`${pageUrl}/?${new URLSearchParams({ adapter, url, token, rows: `${rows}`, titled: `${titled}` })}`);
  await hasEvent;
  await page.waitForFunction('seen.allMilliseconds > 0', undefined, { polling: 250, timeout: 120_000 });
  const serverMilliseconds = 1_000 * ((await server.seconds()) - before);
  const { http: httpBytes, webSocket: socketBytes } = proxy.answered;
  const seen = times.parse(await page.evaluate('seen'));
  if (meanwhile) await page.waitForFunction(`seen.titled === ${await meanwhile()}`, undefined, { polling: 250 });
  // The page stores its rows meanwhile.
  await idle(server);
  await page.close();
  return { ...seen, httpBytes, socketBytes, serverMilliseconds, refused };
}

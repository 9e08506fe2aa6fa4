/** The example's production build, two replicas that share a Redis, and phones with a profile and a network each. */
import { execFile } from 'node:child_process';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { addSample } from '../../../examples/inspections/dev/sample.ts';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { openBrowser } from '../browser.ts';
import { type Front, startFront } from '../tracker/front.ts';

export const example = join(root, 'examples/inspections');
export const run = promisify(execFile);

type Replica = 'a' | 'b';

export interface Phone {
  readonly page: Page;
  readonly network: Front;
  /** Ends the browser's process, and opens the app in a new one. */
  restart(): Promise<Page>;
}

export interface Stage extends AsyncDisposable {
  /** Errors of the pages. */
  readonly complaints: readonly string[];
  /** Their addresses outlast a deploy. */
  readonly replicas: readonly { readonly url: string }[];
  /** A new phone that shows the sign-in page, and has the service worker. */
  phoneAt(replica: Replica): Promise<Phone>;
  /** @returns the data @throws {Error} the answer has errors */
  asAdmin(replica: Replica, query: string, variables?: object): Promise<unknown>;
  /** Restarts one replica after the other with these definitions. */
  deploy(definitionsFile: string): Promise<void>;
}

/** @returns a new folder, which the caller removes */
export async function buildExample(): Promise<string> {
  const built = await mkdtemp(join(tmpdir(), 'tideline-inspections-'));
  await run(process.execPath, ['scripts/build.js', 'package'], { cwd: root });
  // Vite refuses two builds of a project at once. Two test files may overlap, and each has its own output folder.
  await run(process.execPath, ['node_modules/vite/bin/vite.js', 'build', '--bypass-lock', '--outDir', built], {
    cwd: example,
    env: { ...process.env, NODE_ENV: 'production' },
  });
  return built;
}

export async function openStage(built: string): Promise<Stage> {
  const redis = await startRedisWithLog();
  const opened: AsyncDisposable[] = [redis];
  const complaints: string[] = [];

  async function start(REPLICA_ID: Replica, COLLECTIONS: string, former?: ServerProcess) {
    await former?.stop();
    const server = await startServer({
      REPLICA_ID,
      COLLECTIONS,
      REDIS_URL: redis.url,
      JWT_SECRET: jwtSecret,
      ADMIN_SECRET: adminSecret,
      SHUTDOWN_DELAY_SECONDS: '0',
      ...(former ? { PORT: new URL(former.url).port, DATA_DIR: former.dataFolder } : { PORT: `${await freePort()}` }),
    });
    opened.push(server);
    return server;
  }
  const first = join(example, 'collections.ts');
  const [a, b] = await Promise.all([start('a', first), start('b', first)]);
  const replicas = { a, b };

  // With the last token, each replica answers only once it has all that the admin wrote or saw.
  let causality = {};
  async function ask(replica: Replica, query: string, variables = {}) {
    const { data, errors, token } = await replicas[replica].ask(query, variables, {
      ...bearer(adminSecret),
      ...causality,
    });
    if (errors.length > 0) throw new Error(JSON.stringify(errors));
    if (token !== undefined) causality = { 'causality-token': token };
    return data;
  }
  await addSample(async (query, variables) => ({ data: await ask('a', query, variables) }));
  await ask('b', '{ jobs { totalCount } }');

  return {
    complaints,
    replicas: [a, b],
    asAdmin: ask,
    async deploy(file) {
      for (const id of ['a', 'b'] as const) replicas[id] = await start(id, file, replicas[id]);
    },
    async phoneAt(replica) {
      const [network, browser] = [await startFront(built, replicas[replica].url), await openBrowser()];
      opened.push(network, browser);
      async function openPage(): Promise<Page> {
        const page = await browser.context.newPage();
        page.on('pageerror', ({ message }) => complaints.push(message));
        await page.setViewportSize({ width: 390, height: 844 });
        await page.goto(network.url);
        return page;
      }
      const page = await openPage();
      await page.waitForFunction('navigator.serviceWorker.controller?.state === "activated"');
      return { page, network, restart: () => browser.restart().then(openPage) };
    },
    async [Symbol.asyncDispose]() {
      for (const each of opened.reverse()) await each[Symbol.asyncDispose]();
    },
  };
}

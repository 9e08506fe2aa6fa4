/** The tests open guards of their own, which take the place of the file's guard. */
import { describe, expect, it } from 'vitest';
import { collection, defineCollections, string } from '../../definitions/language.ts';
import { createTideline } from '../../server/embedded.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { World } from '../world/world.ts';
import failingCollections from './failing-collections.ts';
import { allowAnswer, allowLoggedError, FailureGuard, guardedEnvironment, noteAnswerToPage } from './failure-guard.ts';
import { silentLogger } from './silent-logger.ts';
import { openServer, startServer } from './tideline.ts';

const failing = { COLLECTIONS: 'test/servers/failing-collections.ts' };
const lines = /allowLoggedError\("the plugin is broken"\);\n {2}allowAnswer\(500, '\/graphql'\);$/;

/** The plugin throws for this request. A server publishes an answer after it is sent, so a second request follows. */
async function provoke(send: (request: Request) => Promise<Response>, url: string): Promise<void> {
  const headers = { accept: 'application/graphql-response+json' };
  const response = await send(new Request(`${url}/graphql?query={__typename}`, { headers }));
  expect([response.status, await response.text()]).toEqual([500, expect.stringContaining('Unexpected error')]);
  await (await send(new Request(`${url}/health/live`))).text();
}

describe('a logged error and a 5xx answer fail the check, which names the lines that allow them', () => {
  it.each([
    ['in this process', openServer],
    ['in a child process', startServer],
  ])('%s, although the log is silent', async (_, open) => {
    using guard = new FailureGuard();
    await using server = await open(failing);
    expect(() => guard.check()).not.toThrow();

    await provoke(fetch, server.url);

    expect(() => guard.check()).toThrow(lines);
    expect(() => guard.check()).not.toThrow();
  });

  it('in a fetch handler with a logger of the app', async () => {
    using guard = new FailureGuard();
    await using folder = await temporaryFolder();
    const options = { collections: failingCollections, logger: silentLogger, dataDir: folder.path };
    const tideline = await createTideline({ ...options, access: 'open' });
    await tideline.ready;

    await provoke(tideline.fetch, 'http://localhost').finally(tideline.close);

    expect(() => guard.check()).toThrow(lines);
  });

  it('in the world', async () => {
    using guard = new FailureGuard();
    await using world = await World.open();
    const site = await world.openSite({ collections: failingCollections });

    await provoke(fetch, site.at(0).url);

    expect(() => guard.check()).toThrow(lines);
  });
});

it('allows only what is declared, and for one test unless the file declares it', async () => {
  using guard = new FailureGuard();
  await using server = await openServer(failing);
  async function runTest(declare: () => void): Promise<void> {
    guard.beginTest();
    declare();
    await provoke(fetch, server.url);
    guard.endTest();
  }
  allowLoggedError('the plugin is broken');

  await runTest(() => allowAnswer(500, '/graphql'));

  const others = [
    () => {},
    () => allowAnswer(503, '/graphql'),
    () => allowAnswer(500, '/attachments'),
    () => allowLoggedError('500'),
  ];
  for (const declare of others) await expect(runTest(declare)).rejects.toThrow(/\):\n {2}allowAnswer\(500[^\n]+$/);
});

it('accepts the 503 of a server that has closed', async () => {
  using guard = new FailureGuard();
  await using folder = await temporaryFolder();
  const collections = defineCollections({ notes: collection('Note', { text: string() }) });
  const tideline = await createTideline({ collections, logger: silentLogger, dataDir: folder.path, access: 'open' });
  await tideline.ready;
  await tideline.close();

  for (const path of ['/graphql', '/health/ready', '/attachments']) {
    const response = await tideline.fetch(new Request(`http://localhost${path}`, { method: 'POST' }));
    expect([response.status, await response.text()]).toEqual([503, expect.any(String)]);
  }

  expect(() => guard.check()).not.toThrow();
});

it("reports a page's 500, but not the answers of a gateway", () => {
  using guard = new FailureGuard();

  for (const status of [200, 404, 502, 503, 504]) noteAnswerToPage(status, 'GET', 'http://localhost/teams/1');
  expect(() => guard.check()).not.toThrow();
  noteAnswerToPage(500, 'GET', 'http://localhost/teams/1?tab=2');

  expect(() => guard.check()).toThrow(/answered GET \/teams\/1 with 500\n.+\n {2}allowAnswer\(500, '\/teams'\);/);
});

it('is open in each test file', () => {
  expect(guardedEnvironment({ NODE_OPTIONS: '--no-warnings' }).NODE_OPTIONS).toMatch(/^--no-warnings --require=/);
});

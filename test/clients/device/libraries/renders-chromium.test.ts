/** V25. What the hooks of React render after a change of user, while their library has the former user's result. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Browser, openBrowser } from '../../../browser/browser.ts';
import { type ServedPage, servePage } from '../../../browser/bundled-page.ts';
import { type EmbeddedServer, openServer } from '../../../servers/tideline.ts';
import { addMember, closedSite, upsert } from '../../adapters/members.ts';
import { compileRelay } from '../../relay-artefacts.ts';
import type { App } from './renders-page.ts';
import { schemaOf } from './schema.ts';

declare const app: App;

const tokens = { ann: '', bob: '' };
let served: ServedPage;
let server: EmbeddedServer;
let browser: Browser;
beforeAll(async () => {
  served = await servePage('test/clients/device/libraries/renders-page.ts');
  server = await openServer({ ...closedSite, CORS_ORIGINS: served.url });
  browser = await openBrowser();
  const query = 'query AppNotesQuery { notes { nodes { text } } }';
  await using artefacts = await compileRelay('App', await schemaOf(server), [query]);
  await browser.context.addInitScript(`globalThis.artefacts = ${JSON.stringify(artefacts.all)}`);
  for (const person of ['ann', 'bob'] as const) {
    const { name, token } = await addMember(server, person);
    tokens[person] = token;
    await upsert(server, 'notes', { project: name, text: person });
  }
});
afterAll(async () => {
  for (const opened of [browser, server, served]) await opened[Symbol.asyncDispose]();
});

const hooks = ['TanStack Query', 'TanStack Query, suspending', 'Relay, suspending', 'urql', 'urql, suspending'];

describe.each(hooks)('V25: %s', (hook) => {
  it.each(['sync', 'async'])('renders nothing of the former user in a new hook; the token is %s', async (kind) => {
    await using page = await browser.context.newPage();
    const faults: string[] = [];
    page.on('pageerror', (error) => faults.push(String(error.stack)));
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
    const shows = (text: string) => expect.poll(() => page.textContent('main')).toBe(`${text} `);
    const rendersOf = async (name: string) => {
      const renders = await page.evaluate((name) => app.rendersOf(name), name);
      return [...new Set(renders)].filter((text) => text !== 'nothing' || hook.includes('suspending'));
    };
    const search = new URLSearchParams({ hook, server: `${server.url}/graphql`, token: tokens.ann, [kind]: '' });
    await page.goto(`${served.url}/?${search}`);
    await shows('first: ann.');

    await page.evaluate((token) => app.signIn(token, ['first', 'beside']), tokens.bob);
    await shows('first: bob. beside: bob.');
    expect(await rendersOf('beside')).toEqual(['bob']);
    // urql cannot make a mounted hook suspend.
    if (kind === 'async' && hook !== 'urql, suspending') expect(await rendersOf('first')).toEqual(['bob']);

    await page.evaluate((token) => app.signIn(token, ['instead']), tokens.ann);
    await shows('instead: ann.');
    expect(await rendersOf('instead')).toEqual(['ann']);
    expect(faults).toEqual([]);
  });
});

/** `tideline/next` in the real Next.js, with Tideline as a server of its own. */
import { ApolloLink, gql, HttpLink } from '@apollo/client';
import { InMemoryCache } from '@apollo/client-integration-nextjs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { newApollo } from '../../../clients/next/instance.ts';
import { renderingApollo } from '../../../clients/next/rendering-apollo.ts';
import { requestLink } from '../../../clients/next/request-link.ts';
import { unseal } from '../../../clients/next/sealed-request.ts';
import { openBrowser } from '../../browser/browser.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { cookieOf, openNextSite, sessionOf } from './next-site.ts';

const patient = { timeout: 600_000 };
const within = { timeout: 180_000 };

/** The page reads in three ways. */
const thrice = (text: string) => [text, text, text];

describe.each([
  ['start', 100],
  ['dev', 4],
] as const)('Under next %s', patient, (command, renders) => {
  let site: Awaited<ReturnType<typeof openNextSite>>;
  beforeAll(async () => {
    site = await openNextSite(command);
    for (const user of ['ann', 'bob']) await site.add(user, `note of ${user}`);
    // On a busy machine, loading the page's code may outlast the time limit of its queries.
    await site.textAt('/cookie');
  }, patient.timeout);
  afterAll(() => site?.[Symbol.asyncDispose]());

  async function openPage(user: string) {
    const browser = await openBrowser();
    onTestFinished(() => browser[Symbol.asyncDispose]());
    const signIn = (name: string) =>
      browser.context.addCookies([{ url: site.url, name: 'session', value: sessionOf(name), httpOnly: true }]);
    await signIn(user);
    const tab = await browser.context.newPage();
    await tab.goto(`${site.url}/cookie`, within);
    return { tab, signIn, texts: () => expect.poll(() => tab.locator('body > p').allTextContents(), within) };
  }

  it.each(['cookie', 'token'])("pages have the rows of their %s's user, and leave no socket", async (by) => {
    const { sockets, requests } = site.line;
    async function browse(user: string) {
      const secret = by === 'token' ? await tokenOf({ sub: user }) : sessionOf(user);
      const cookie = by === 'token' ? `token=${secret}` : cookieOf(user);
      for (let count = 0; count < renders / 2; count += 1) {
        const html = await site.textAt(`/${by}`, { headers: { cookie } });
        expect(html.match(/(?<=<p>)[^<]*/g)).toEqual(thrice(`note of ${user}`));
        expect(new Set(html.match(/note of \w+/g)).size).toBe(1);
        expect(html.includes(secret), 'has the secret').toBe(false);
      }
    }

    await Promise.all(['ann', 'bob'].map(browse));

    expect(site.line).toMatchObject({ sockets, requests: requests + 4 * renders });
    await expect.poll(site.connections).toBe(0);
  });

  it('a route handler lends the cookie to no other origin', async () => {
    expect(await site.add('eve', 'forged', 'http://localhost:1')).toBe('refused');
    expect(await site.add('eve', 'forged', 'null')).toBe('refused');
    expect(await site.add('eve', 'own')).toBe('added');
  });

  it('a page becomes live with one socket, and changes with its user', async () => {
    const { sockets } = site.line;
    const { tab, signIn, texts } = await openPage('cat');
    await site.add('cat', 'live');
    await texts().toEqual(['', 'live', 'live']);
    await expect.poll(() => site.line.sockets).toBe(sockets + 1);

    await signIn('bob');
    await tab.evaluate("dispatchEvent(new Event('focus'))");

    await texts().toEqual(thrice('note of bob'));
  });

  it('the device answers if Next.js cannot reach Tideline', async () => {
    site.line.isCutForNext = true;
    onTestFinished(() => {
      site.line.isCutForNext = false;
    });

    const { texts } = await openPage('ann');

    await texts().toEqual(['', 'note of ann', 'note of ann']);
  });
});

it('A render asks for a query once, also if Apollo repeats it after a failure', async () => {
  const forwarded = vi.fn<ApolloLink.RequestHandler>((operation, forward) => forward(operation));
  const apollo = renderingApollo(undefined, () => ({ link: new ApolloLink(forwarded) }));
  const ask = () => apollo.query({ query: gql`{ notes { totalCount } }` });

  await expect(ask()).rejects.toThrow('sealRequest()');
  await expect(ask()).rejects.toThrow('sealRequest()');

  expect(forwarded).toHaveBeenCalledOnce();
});

it('A wrong set-up gets an error with its remedy', async () => {
  const links = { last: requestLink(() => unseal(undefined)) };
  const cache = new InMemoryCache();
  newApollo(() => ({ cache }), links);

  expect(() => newApollo(() => ({ cache }), links)).toThrow('create the cache inside the function');
  expect(() => newApollo(() => ({ link: new HttpLink() }), links)).toThrow('remove the HttpLink');
  await expect(unseal({ user: undefined, sealed: 'A'.repeat(80) })).rejects.toThrow('sealRequest()');
});

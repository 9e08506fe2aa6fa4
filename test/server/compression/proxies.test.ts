/** With the default settings, large responses pass a proxy that is written with `fetch`, and others get gzip. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { invariant } from '../../../common/invariant.ts';
import { openBrowser } from '../../browser/browser.ts';
import { openServer } from '../../servers/tideline.ts';

const server = await openServer({ CORS_ORIGINS: 'http://127.0.0.1:*' });
const browser = await openBrowser();
afterAll(() => Promise.all([server[Symbol.asyncDispose](), browser[Symbol.asyncDispose]()]));

const document = { _id: 'long', text: 'tide '.repeat(10_000) };
await server.run('mutation ($document: JSON!) { upsert(collection: "notes", document: $document) { __typename } }', {
  document,
});
const post = {
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ query: '{ document(collection: "notes", id: "long") { value } }' }),
};
const data = { document: { value: document } };

/** @returns the URL of a server that lasts for the test */
async function listen(listener: RequestListener): Promise<string> {
  const proxy = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => proxy.close().closeAllConnections());
  await once(proxy, 'listening');
  const address = proxy.address();
  invariant(typeof address === 'object' && address !== null, 'the proxy listens on a port');
  return `http://127.0.0.1:${address.port}`;
}

const headersOf = ({ headers }: IncomingMessage): [string, string][] =>
  Object.entries(headers).map(([name, value]) => [name, String(value)]);

const servePage: RequestListener = (_, response) => response.end('a page');

/** Passes on the status, the headers and the body, as a route of a web framework does. */
const fetchProxy = (target: string, passesHeaders: boolean) =>
  listen(async (incoming, outgoing) => {
    if (incoming.method === 'GET') return servePage(incoming, outgoing);
    const headers = passesHeaders ? headersOf(incoming) : post.headers;
    const response = await fetch(`${target}/graphql`, { method: 'POST', headers, body: await text(incoming) });
    outgoing.writeHead(response.status, [...response.headers].flat()).end(await response.text());
  });

const capitalised = (name: string) => name.replace(/\b\w/g, (letter) => letter.toUpperCase());

/** Spells the names of headers anew, as proxies in Go do. */
const loadBalancer = () =>
  listen((incoming, outgoing) => {
    const respelled = Object.fromEntries(headersOf(incoming).map(([name, value]) => [capitalised(name), value]));
    const headers = { ...respelled, 'X-Forwarded-For': '127.0.0.1' };
    const passed = request(`${server.url}/graphql`, { method: 'POST', headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
    );
    incoming.pipe(passed);
  });

async function askInBrowser(url: string, pageUrl = url) {
  await using page = await browser.context.newPage();
  await page.goto(pageUrl);
  const answered = page.waitForResponse(`${url}/graphql`);
  const data = await page.evaluate(
    async ({ url, post }) => {
      const response = await fetch(`${url}/graphql`, post);
      return (await response.json()).data;
    },
    { url, post },
  );
  return { coding: await (await answered).headerValue('content-encoding'), data };
}

describe.each([
  ['its own headers', () => fetchProxy(server.url, false)],
  ['the headers of its client', () => fetchProxy(server.url, true)],
  ['the headers of its client to a load balancer', async () => fetchProxy(await loadBalancer(), true)],
])('a proxy with fetch that sends %s', (_, openProxy) => {
  it('serves Node', async () => {
    const response = await fetch(await openProxy(), post);

    expect(await response.json()).toMatchObject({ data });
  });

  it('serves Chromium', async () => {
    expect(await askInBrowser(await openProxy())).toEqual({ coding: null, data });
  });
});

it('Chromium gets gzip if it connects directly', async () => {
  expect(await askInBrowser(server.url, await listen(servePage))).toEqual({ coding: 'gzip', data });
});

/** @param names of the request's headers, in the spelling and order of a real client */
async function codingFor(
  url: string,
  names: string,
  agent = 'curl/8.5.0',
  codings = 'gzip',
): Promise<string | undefined> {
  const values: Record<string, string> = {
    host: new URL(url).host,
    accept: '*/*',
    'accept-encoding': codings,
    'user-agent': agent,
  };
  const given = Object.fromEntries(names.split(' ').map((name) => [name, values[name.toLowerCase()]]));
  const sent = request(`${url}/graphql`, { method: 'POST', headers: { ...given, ...post.headers } });
  const [response] = await once(sent.end(post.body), 'response');
  return response.resume().headers['content-encoding'];
}

it.each([
  ['Bun', 'Accept Accept-Encoding Host User-Agent'],
  ['Deno', 'accept user-agent accept-encoding host'],
  ['node-fetch', 'accept accept-encoding host user-agent'],
])("%s gets a plain response if it passes on curl's headers", async (_, names) => {
  expect(await codingFor(server.url, names)).toBeUndefined();
  expect(await codingFor(await loadBalancer(), names)).toBeUndefined();
});

it.each([
  ['Bun/1.2.0', 'Host User-Agent Accept Accept-Encoding'],
  ['curl/8.5.0', 'Host accept accept-encoding user-agent'],
])('A fetch as %s gets a plain response through a proxy that only moves Host to the front', async (agent, names) => {
  expect(await codingFor(server.url, names, agent)).toBeUndefined();
});

it('Bun gets a plain response if its client sent only Host and User-Agent', async () => {
  const names = 'Host User-Agent Accept Accept-Encoding';

  expect(await codingFor(server.url, names, 'tool', 'gzip, deflate, br, zstd')).toBeUndefined();
});

it('curl gets gzip if it connects directly', async () => {
  expect(await codingFor(server.url, 'Host User-Agent Accept Accept-Encoding')).toBe('gzip');
});

it.each(['Host Accept-Encoding User-Agent', 'accept accept-encoding'])(
  'A client that sends only %s is no fetch, and gets gzip behind a load balancer',
  async (names) => {
    expect(await codingFor(await loadBalancer(), names)).toBe('gzip');
  },
);

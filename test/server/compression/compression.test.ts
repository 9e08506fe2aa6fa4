/** What is compressed, over HTTP and WebSockets, for a member under a rule. */
import { ServerResponse } from 'node:http';
import { afterAll, describe, expect, it, vi } from 'vitest';
import type { ClientOptions } from 'ws';
import { openBrowser } from '../../browser/browser.ts';
import { asAdmin, upsert } from '../../clients/adapters/members.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import { adminSecret, bearer, tokenOf } from '../identity/tokens.ts';
import { as, clubSite, connect, foundClub } from './club.ts';

const ann = await as('ann');
const textOf = (lines: number) => Array.from({ length: lines }, (_, n) => `Zug ${n}: Läufer ♗ 🙂`).join('\n');
const texts = { short: 'e4', long: textOf(1_000), huge: textOf(40_000) };

async function openClub(environment = {}) {
  const server = await openServer({ ...clubSite, ...environment });
  await foundClub(server, 'ann', 'bob');
  const body = new FormData();
  body.set('file', new Blob(['a board']), 'board.txt');
  const uploaded = await fetch(`${server.url}/attachments`, { method: 'POST', body, headers: bearer(adminSecret) });
  const { id: photo } = await uploaded.json();
  for (const [_id, text] of Object.entries(texts)) {
    await upsert(server, 'posts', { _id, club: 'chess', text });
    await asAdmin(server, `mutation { updatePost(id: "${_id}", set: { photo: "${photo}" }) { __typename } }`);
    await upsert(server, 'posts', { _id: `${_id} token`, club: 'chess', text: text + (await tokenOf({ sub: 'x' })) });
    await upsert(server, 'lockers', { _id, club: 'chess', user: 'ann', text, pin: '4711' });
  }
  return server;
}

const usual = await openClub({ COMPRESSION: 'http' });
const all = await openClub({ COMPRESSION: 'all' });
afterAll(() => Promise.all([usual, all].map((server) => server[Symbol.asyncDispose]())));

const typed = (name: string, id: string, fields: string) =>
  `{ ${name}(where: { _id: { eq: "${id}" } }) { nodes { text ${fields} } } }`;
const generic = (id: string, fields: string) =>
  `{ documents(collection: "lockers", where: { path: "_id", eq: "${id}" }) { nodes { a: at(path: "text") ${fields} } } }`;
const post = (id: string) => typed('posts', id, '');
const withSecrets = (id: string): [string, string, object?][] => [
  ['a signed URL', typed('posts', id, 'photo { link: url }')],
  ['an access token', post(`${id} token`)],
  ['a custom field', typed('posts', id, 'invitation')],
  ['a guarded field', typed('lockers', id, 'x: pin')],
  ['its former name', generic(id, 'at(path: "digits")')],
  ['its whole document', generic(id, 'value')],
  ['its path in a variable', `($p: String!) ${generic(id, 'at(path: $p)')}`, { p: 'pin' }],
  [
    'a filter by it in a variable',
    '($w: LockerFilter) { lockers(where: $w) { nodes { text } } }',
    { w: { _id: { eq: id }, and: [{ pin: { eq: '4711' } }] } },
  ],
  [
    'an order by it in a variable',
    `($o: [LockerOrder!]) { lockers(where: { _id: { eq: "${id}" } }, orderBy: $o) { nodes { text } } }`,
    { o: [{ pin: 'ASC' }] },
  ],
];

async function overHttp(body: object, headers = {}, path = '/graphql', { url }: TestServer = usual) {
  const init = { method: 'POST', headers: { ...ann, 'content-type': 'application/json', ...headers } };
  const response = await fetch(url + path, { ...init, body: JSON.stringify(body) });
  const json = await response.json();
  expect(json.errors).toBeUndefined();
  return { coding: response.headers.get('content-encoding'), json };
}

async function overSocket(server: TestServer, query: string, variables?: object, options?: ClientOptions) {
  using client = await connect(server, 'ann', options);
  client.send('1', query, variables);
  const { data, errors } = await client.next('1');
  expect(errors).toBeUndefined();
  return { isCompressed: client.bytesRead() < JSON.stringify(data).length, data };
}

describe.each(['long', 'huge'] as const)('a %s result', (id) => {
  const [query, data] = [post(id), { posts: { nodes: [{ text: texts[id] }] } }];

  it('is compressed by POST, by GET, in a batch and without GraphQL', async () => {
    expect(await overHttp({ query })).toMatchObject({ coding: 'gzip', json: { data } });
    expect(await overHttp([{ query }, { query }])).toMatchObject({ coding: 'gzip', json: [{ data }, { data }] });
    const got = await fetch(`${usual.url}/graphql?${new URLSearchParams({ query })}`, { headers: ann });
    expect([got.headers.get('content-encoding'), (await got.json()).data]).toEqual(['gzip', data]);
    expect(
      (await overHttp({ collection: 'posts', where: { path: '_id', eq: id } }, {}, '/api/v1/store/find')).coding,
    ).toBe('gzip');
  });

  it.each(['identity', 'br', 'gzip;q=0, *', ''])('is plain for a client that accepts "%s"', async (accepted) => {
    expect(await overHttp({ query }, { 'accept-encoding': accepted })).toMatchObject({ coding: null, json: { data } });
  });

  it.each(['query', 'subscription'])('of a %s is compressed on a socket, if both sides want that', async (kind) => {
    expect(await overSocket(all, kind + query)).toEqual({ isCompressed: true, data });
    expect(await overSocket(usual, kind + query)).toEqual({ isCompressed: false, data });
    for (const perMessageDeflate of [false, { serverMaxWindowBits: 9 }])
      expect(await overSocket(all, kind + query, {}, { perMessageDeflate })).toEqual({ isCompressed: false, data });
  });

  it.each(withSecrets(id))('L81: is plain with %s', async (_, selection, variables = {}) => {
    const secret = { query: `query ${selection}`, variables };
    for (const body of [secret, [{ query }, secret]]) expect((await overHttp(body)).coding).toBeNull();
    for (const kind of ['query', 'subscription'])
      expect((await overSocket(all, kind + selection, variables)).isCompressed).toBe(false);
  });

  it('L81: of a mutation is plain', async () => {
    const query = `mutation { updatePost(id: "${id}", set: { club: "chess" }) { post { text } } }`;
    expect((await overHttp({ query })).coding).toBeNull();
    expect((await overSocket(all, query)).isCompressed).toBe(false);
  });
});

it('answers a GET with a huge result only once', async () => {
  using writeHead = vi.spyOn(ServerResponse.prototype, 'writeHead');

  const response = await fetch(`${usual.url}/graphql?${new URLSearchParams({ query: post('huge') })}`, {
    headers: ann,
  });
  await response.json();

  expect(response.headers.get('content-encoding')).toBe('gzip');
  expect(writeHead).toHaveBeenCalledOnce();
});

it('compresses no short response, and none with COMPRESSION=off', async () => {
  expect((await overHttp({ query: post('short') })).coding).toBeNull();
  await using off = await openClub({ COMPRESSION: 'off' });
  expect((await overHttp({ query: post('long') }, {}, '/graphql', off)).coding).toBeNull();
});

it('sends compressed and plain events in order, to Chromium and to a member without compression', async () => {
  const query = `subscription ${post('live')}`;
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  await page.goto(`${all.url}/graphql`);
  const heard = await page.evaluateHandle(
    ([url, payload, query]) => {
      const [socket, heard] = [new WebSocket(url, 'graphql-transport-ws'), [] as unknown[]];
      socket.onopen = () => socket.send(JSON.stringify({ type: 'connection_init', payload }));
      socket.onclose = ({ code, reason }) => heard.push(`${code} ${reason}`);
      socket.onmessage = ({ data }) => {
        const message = JSON.parse(data);
        if (message.type === 'next') heard.push(message.payload.data.posts.nodes[0]?.text ?? socket.extensions);
        if (message.type === 'connection_ack')
          socket.send(JSON.stringify({ id: 'ü', type: 'subscribe', payload: { query } }));
      };
      return heard;
    },
    [all.socketUrl, ann, query] as const,
  );
  using bob = await connect(all, 'bob', { perMessageDeflate: false });
  bob.send('1', query);
  await bob.next('1');
  await expect.poll(() => heard.jsonValue()).toEqual([expect.stringContaining('client_no_context_takeover')]);

  const written = [texts.long, texts.short, textOf(60), texts.huge];
  for (const text of written) {
    await upsert(all, 'posts', { _id: 'live', club: 'chess', text });
    expect((await bob.next('1')).data.posts.nodes[0].text).toBe(text);
  }
  await expect.poll(async () => (await heard.jsonValue()).slice(1)).toEqual(written);
});

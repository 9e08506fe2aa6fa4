/** A request gets the same answer in every host, also if Yoga gets it after its body was read. */
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bulkType } from '../../common/bulk-format.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { type Child, startChild } from '../servers/child.ts';
import { there } from '../servers/there.ts';

type Addresses = Record<'with' | 'without', Record<string, string>>;

const children: AsyncDisposable[] = [];
const addresses = new Map<string, Addresses>();

async function start(globals: string): Promise<void> {
  const folder = await temporaryFolder();
  const args = [join(import.meta.dirname, 'hosts-child.ts'), globals];
  const child: Child = startChild(process.execPath, args, { cwd: folder.path });
  children.push(child, folder);
  await child.said(' end');
  addresses.set(globals, JSON.parse(there(/hosts: (.+) end/.exec(child.lastWords)?.[1], 'the addresses')));
}

beforeAll(() => Promise.all(['plain', 'next'].map(start)));
afterAll(async () => {
  for (const child of children) await child[Symbol.asyncDispose]();
});

interface Sent {
  readonly method?: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** A subscription's response has no end, so only its head is read. */
function send(url: string, { method = 'POST', path = '/graphql', headers, body }: Sent, isEndless = false) {
  return new Promise<object>((resolve, reject) => {
    const all = { 'content-type': 'application/json', ...headers };
    const sent = request(`${url}${path}`, { method, headers: all, agent: false }, (response) => {
      const head = { status: response.statusCode, type: response.headers['content-type']?.split(';')[0] };
      if (!isEndless) return resolve(text(response).then((received) => ({ ...head, body: received })));
      response.destroy();
      resolve(head);
    });
    sent.on('error', reject).end(body);
  });
}

const json = 'application/json';
const events = 'text/event-stream';
const query = JSON.stringify({ query: '{ notes { totalCount } }' });
const watch = JSON.stringify({ query: 'subscription { notes { initial } }' });
const sync = JSON.stringify({
  query: 'subscription { sync(scopes: [{ key: "notes", collection: "notes" }]) { token } }',
});
const form = [
  '--edge\r\nContent-Disposition: form-data; name="operations"\r\n',
  query,
  '--edge\r\nContent-Disposition: form-data; name="map"\r\n',
  '{}',
  '--edge--\r\n',
].join('\r\n');
const formHeaders = { 'content-type': 'multipart/form-data; boundary=edge', 'x-graphql-yoga-csrf': '1' };

const answered = { status: 200, type: json, body: expect.stringContaining('"totalCount":0') };
const refused = (status: number, words: string) => ({ status, body: expect.stringContaining(words) });

const requests: readonly (readonly [
  name: string,
  sent: Sent,
  answer: { status: number; body?: unknown; type?: string },
])[] = [
  ['a bulk load', { body: sync, headers: { accept: bulkType } }, { status: 200, type: bulkType }],
  ['a subscription', { body: watch, headers: { accept: `${json}, ${events}` } }, { status: 200, type: events }],
  ['a query', { body: query }, answered],
  ['a query as events', { body: query, headers: { accept: events } }, { ...answered, type: events }],
  ['a query by GET', { method: 'GET', path: '/graphql?query=%7Bnotes%7BtotalCount%7D%7D' }, answered],
  ['a batch', { body: `[${query}]` }, answered],
  ['a form', { body: form, headers: formHeaders }, answered],
  ['broken JSON', { body: '{bad' }, refused(400, 'not valid JSON')],
  ['no body', {}, refused(400, 'not valid JSON')],
  ['an empty object', { body: '{}' }, refused(400, 'Must provide query string')],
  ['an empty batch', { body: '[]' }, refused(400, 'batch')],
  ['an unknown parameter', { body: '{"query":"{ __typename }","other":1}' }, refused(400, 'other')],
  ['the method DELETE', { method: 'DELETE' }, refused(405, 'GET and POST')],
  [
    'a REST route',
    { path: '/api/v1/replication/notes/pull', body: '{}' },
    { ...answered, body: expect.stringContaining('documents') },
  ],
];

describe.each(['plain', 'next'])('among %s globals', (globals) => {
  describe.each(['without', 'with'] as const)('%s a plugin', (plugin) => {
    const urlOf = (host: string) => there(addresses.get(globals)?.[plugin][host], host);

    it.each(requests)('each host answers %s alike', async (_, sent, answer) => {
      for (const host of ['node:http', 'Express', 'Hono'])
        expect(await send(urlOf(host), sent, answer.body === undefined), host).toMatchObject(answer);
    });

    it('refuses the method TRACE, which the Fetch API forbids', async () => {
      expect(await send(urlOf('node:http'), { method: 'TRACE' })).toMatchObject(refused(405, 'GET and POST'));
    });

    it('answers a request whose Host header makes no URL', async () => {
      const sent = { body: query, headers: { host: '127.0.0.1:99999', accept: events } };

      // Only plugins need the URL.
      const answer = plugin === 'with' ? refused(400, 'the Host header') : { ...answered, type: events };
      expect(await send(urlOf('node:http'), sent)).toMatchObject(answer);
    });
  });
});

/** Requests as other tus clients than tus-js-client send them, and the answers that the protocol prescribes. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';

type Headers = Readonly<Record<string, string>>;

let server: EmbeddedServer;
let endpoint: string;
beforeAll(async () => {
  server = await openServer({ MAX_UPLOAD_BYTES: '1000' });
  endpoint = `${server.url}/attachments/uploads`;
});
afterAll(() => server[Symbol.asyncDispose]());

const bytesType = 'application/offset+octet-stream';
const ask = (url: string, method: string, headers: Headers = {}, body: string | null = null) =>
  fetch(url, { method, headers: { 'Tus-Resumable': '1.0.0', ...headers }, body });

async function create(headers: Headers = {}): Promise<string> {
  const response = await ask(endpoint, 'POST', { 'Upload-Length': '5', ...headers });
  expect([response.status, await response.text()]).toEqual([201, '']);
  return new URL(response.headers.get('location') ?? '', endpoint).href;
}

const send = (upload: string, headers: Headers = {}, method = 'PATCH') =>
  ask(upload, method, { 'Upload-Offset': '0', 'Content-Type': bytesType, ...headers }, 'hello');

it('takes the method of X-HTTP-Method-Override', async () => {
  const upload = await create();
  const as = (method: string) => ask(upload, 'POST', { 'X-HTTP-Method-Override': method });

  expect((await send(upload, { 'X-HTTP-Method-Override': 'PATCH' }, 'POST')).status).toBe(204);
  expect((await as('head')).headers.get('upload-offset')).toBe('5');
  expect(await (await as('GET')).json()).toMatchObject({ size: 5 });
  expect((await as('DELETE')).status).toBe(204);
  expect((await ask(upload, 'HEAD')).status).toBe(404);
});

it.each([
  ['', null, 'application/octet-stream'],
  ['filename YS50eHQ=, filetype dGV4dC9jc3Y=', 'a.txt', 'text/csv'],
  ['filename YS50eHQ=,filetype ,', 'a.txt', 'application/octet-stream'],
  ['filename YS50eHQ', 'a.txt', 'application/octet-stream'],
  ['fileName YS50eHQ=,contentType dGV4dC9jc3Y=', 'a.txt', 'text/csv'],
])('reads the metadata %j', async (metadata, filename, contentType) => {
  const upload = await create({ 'Upload-Metadata': metadata });

  expect((await send(upload, { 'Upload-Metadata': metadata })).status).toBe(204);

  expect(await (await fetch(upload)).json()).toMatchObject({ filename, contentType });
  expect((await ask(upload, 'HEAD')).headers.has('upload-metadata')).toBe(metadata !== '');
});

it.each<Headers>([{ 'Content-Type': `${bytesType}; charset=utf-8` }, { 'X-Forwarded-Proto': 'https, http' }])(
  'takes bytes with %j',
  async (headers) => {
    expect((await send(await create(), headers)).headers.get('upload-offset')).toBe('5');
  },
);

it('refuses another version with 412 and its own, another type with 415, and metadata that is no base64', async () => {
  const upload = await create();

  const { status, headers } = await send(upload, { 'Tus-Resumable': '0.2.2' });

  expect([status, headers.get('tus-version'), headers.get('tus-resumable')]).toEqual([412, '1.0.0', '1.0.0']);
  expect((await send(upload, { 'Content-Type': 'text/plain' })).status).toBe(415);
  expect((await ask(upload, 'HEAD')).headers.get('upload-offset')).toBe('0');
  expect((await ask(endpoint, 'POST', { 'Upload-Length': '5', 'Upload-Metadata': 'filename a.txt' })).status).toBe(400);
});

it.each(['', '/'])('tells the largest size at its endpoint, with the ending %j', async (ending) => {
  const { headers } = await fetch(`${endpoint}${ending}`, { method: 'OPTIONS' });

  expect([headers.get('tus-version'), headers.get('tus-max-size')]).toEqual(['1.0.0', '1000']);
});

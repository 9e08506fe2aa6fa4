/** Resumable uploads and lists of attachments on a server with keys. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { person } from './people.ts';

type Headers = Readonly<Record<string, string>>;

let server: EmbeddedServer;
let ada: Headers;
let bob: Headers;
beforeAll(async () => {
  server = await openServer({ JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
  [ada, bob] = [(await person(server, 'ada')).headers, (await person(server, 'bob')).headers];
});
afterAll(() => server[Symbol.asyncDispose]());

const statusOf = async (method: string, url: string, headers: Headers = {}) =>
  (await fetch(url, { method, headers: { 'Tus-Resumable': '1.0.0', ...headers } })).status;

it('attack: nobody but its uploader sees a resumable upload, or continues or deletes it', async () => {
  const uploads = `${server.url}/attachments/uploads`;
  const body = 'secret';
  const offset = { 'Tus-Resumable': '1.0.0', 'Content-Type': 'application/offset+octet-stream' };
  const response = await fetch(uploads, { method: 'POST', body, headers: { ...ada, ...offset, 'Upload-Length': '6' } });
  const upload = new URL(response.headers.get('location') ?? '', server.url).href;

  for (const method of ['HEAD', 'GET', 'DELETE']) expect(await statusOf(method, upload, bob)).toBe(404);
  expect(await statusOf('PATCH', upload, { ...bob, ...offset, 'Upload-Offset': '6' })).toBe(404);
  expect(await statusOf('HEAD', upload)).toBe(401);
  expect(await statusOf('POST', uploads, { 'Upload-Length': '6' })).toBe(401);

  expect(await statusOf('HEAD', upload, ada)).toBe(200);
  const attachment = await (await fetch(upload, { headers: ada })).json();
  expect(attachment).toMatchObject({ size: 6, url: expect.stringContaining('?access=') });
});

it('attack: nobody fills the disk with uploads that have no bytes', async () => {
  const maximum = String(2 * attachmentLimits.resumableUploadBytes);
  await using limited = await openServer({ JWT_SECRET: jwtSecret, CLIENT_UPLOAD_BYTES_PER_DAY: maximum });
  const { headers } = await person(limited, 'ada');
  const begin = () => statusOf('POST', `${limited.url}/attachments/uploads`, { ...headers, 'Upload-Length': '6' });

  const statuses: number[] = [];
  for (let count = 0; count < 4; count += 1) statuses.push(await begin());

  expect(statuses[0]).toBe(201);
  expect(statuses.at(-1)).toBe(429);
});

it('attack: nobody but the admin lists attachments', async () => {
  for (const path of ['attachments', 'attachments/unused']) {
    const url = `${server.url}/${path}`;
    expect([await statusOf('GET', url), await statusOf('GET', url, ada)]).toEqual([403, 403]);
    expect(await statusOf('GET', url, bearer(adminSecret))).toBe(200);
  }
});

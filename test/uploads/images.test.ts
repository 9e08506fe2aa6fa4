import sharp from 'sharp';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { patterned, upload } from './fixtures.ts';

let server: EmbeddedServer;
let id: string;
beforeAll(async () => {
  server = await openServer();
  const picture = sharp({ create: { width: 400, height: 200, channels: 3, background: 'teal' } });
  ({ id } = await upload(server, await picture.png().toBuffer(), 'image/png'));
});
afterAll(() => server[Symbol.asyncDispose]());

async function urlWith(given: string): Promise<string> {
  const data: unknown = await server.run(`query ($id: ID!) { attachment(id: $id) { url${given} } }`, { id });
  const [, path = ''] = /"url":"([^"]+)"/.exec(JSON.stringify(data)) ?? [];
  return `${server.url}${path}`;
}

describe('url', () => {
  it.each([
    ['(width: 100)', 100, 50],
    ['(height: 50)', 100, 50],
    ['(width: 100, height: 100)', 100, 50],
    ['(width: 100, height: 100, fit: COVER)', 100, 100],
    ['(width: 4000)', 400, 200],
    ['', 400, 200],
  ])('%s leads to an image of %d by %d', async (given, width, height) => {
    const url = await urlWith(given);
    const response = await fetch(url);
    const etag = response.headers.get('etag') ?? '';
    const bytes = Buffer.from(await response.arrayBuffer());

    expect([response.status, response.headers.get('content-type')]).toEqual([200, 'image/png']);
    expect(await sharp(bytes).metadata()).toMatchObject({ width, height, format: 'png' });
    expect((await fetch(url, { headers: { 'if-none-match': etag } })).status).toBe(304);
    const part = await fetch(url, { headers: { range: 'bytes=1-3' } });
    expect([part.status, await part.text()]).toEqual([206, 'PNG']);
  });

  it('takes no impossible size', async () => {
    for (const given of ['(width: 0)', '(height: 100000)']) {
      const answer = await server.ask(`query ($id: ID!) { attachment(id: $id) { url${given} } }`, { id });
      expect(answer.errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT' } }]);
    }
    expect((await fetch(`${server.url}/attachments/${id}?width=1e9`)).status).toBe(400);
  });
});

describe('a photo of a phone', () => {
  /** Taken upright: it is stored on its side. */
  const photo = () =>
    sharp(patterned(64 * 32 * 3), { raw: { width: 64, height: 32, channels: 3 } })
      .withMetadata({ orientation: 6 })
      .jpeg()
      .toBuffer();
  const markerIn = (jpeg: Buffer, marker: number) => jpeg.lastIndexOf(Buffer.of(0xff, marker));
  const [startOfFrame, startOfScan] = [0xc0, 0xda];

  /** Its header claims this size; the decoder fills what the data lacks. */
  function withSize(jpeg: Buffer, width: number, height: number): Buffer {
    jpeg.writeUInt16BE(height, markerIn(jpeg, startOfFrame) + 5);
    jpeg.writeUInt16BE(width, markerIn(jpeg, startOfFrame) + 7);
    return jpeg;
  }

  const flaws: Readonly<Record<string, (jpeg: Buffer) => Uint8Array>> = {
    'a wrong byte in its scan header': (jpeg) => jpeg.with(markerIn(jpeg, startOfScan) + 12, 0),
    'stray bytes between its segments': (jpeg) => {
      const at = markerIn(jpeg, startOfScan);
      return Buffer.concat([jpeg.subarray(0, at), Buffer.of(1, 2, 3), jpeg.subarray(at)]);
    },
    'no end marker': (jpeg) => jpeg.subarray(0, -2),
    'a film after its end': (jpeg) => Buffer.concat([jpeg, patterned(1_000)]),
    '108 megapixels': (jpeg) => withSize(jpeg, 14_720, 7_360),
  };

  it.each(Object.entries(flaws))('with %s gets an upright thumbnail', async (_, flaw) => {
    const { url } = await upload(server, flaw(await photo()), 'image/jpeg');

    const response = await fetch(`${url}?width=16`);

    expect(await sharp(await response.arrayBuffer()).metadata()).toMatchObject({
      format: 'jpeg',
      width: 16,
      height: 32,
    });
  });

  it.each<[string, () => Promise<Uint8Array>]>([
    ['has too many pixels', async () => withSize(await photo(), 30_000, 30_000)],
    ['ends within its header', async () => (await photo()).subarray(0, 100)],
  ])('that %s is sent as it is, under the ETag of the original', async (_, make) => {
    const bytes = await make();
    const { url } = await upload(server, bytes, 'image/jpeg');
    const etag = (await fetch(url, { method: 'HEAD' })).headers.get('etag') ?? '';

    const response = await fetch(`${url}?width=16`);

    expect([response.status, response.headers.get('etag')]).toEqual([200, etag]);
    expect(Buffer.from(await response.arrayBuffer()).equals(bytes)).toBe(true);
    expect((await fetch(`${url}?width=16`, { headers: { 'if-none-match': etag } })).status).toBe(304);
  });
});

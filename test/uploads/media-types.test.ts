import sharp from 'sharp';
import { expect, it } from 'vitest';
import { mediaTypeOf, sampleBytes } from '../../uploads/records/media-types.ts';
import { openServer } from '../servers/tideline.ts';
import { fileOf, patterned, upload } from './fixtures.ts';

it.each([
  ['image/png', 'image/png', 'image/png'],
  ['image/png', 'text/html', 'image/png'],
  ['', 'image/png', 'application/octet-stream'],
  ['', 'text/csv', 'text/csv'],
  ['', 'application/octet-stream', 'application/octet-stream'],
])('bytes of %j that a client calls %s are %s', async (type, claimed, expected) => {
  expect(await mediaTypeOf(fileOf(type, 1_000), claimed)).toBe(expected);
});

it.each([
  ['<?xml version="1.0"?><svg/>', 'image/svg+xml', 'image/svg+xml'],
  ['<?xml version="1.0"?><svg/>', 'image/png', 'application/xml'],
  ['<svg/>', 'image/svg+xml', 'image/svg+xml'],
  ['PK\x03\x04', 'application/java-archive', 'application/java-archive'],
  ['', 'text/plain', 'text/plain'],
  ['BMW,Munich\r\n', 'text/csv', 'text/csv'],
  ['BMI;Größe\r\n', 'application/vnd.ms-excel', 'application/vnd.ms-excel'],
  ['BMW,Munich\n', 'application/octet-stream', 'application/octet-stream'],
  ['MZ,Mozambique\n', 'text/plain', 'text/plain'],
  ['BMW\0\0,Munich\n', 'text/csv', 'text/csv'],
  ['ID3,name\n', 'text/csv', 'text/csv'],
  ['GIF: a format\n', 'application/yaml', 'application/yaml'],
  ['solid advice\n', 'text/markdown', 'text/markdown'],
  ['%PDF-1.4\n', 'application/octet-stream', 'application/pdf'],
  ['MZ\0\0', 'text/plain', 'application/x-msdownload'],
  ['<script>alert(1)</script>', 'image/png', 'application/octet-stream'],
  ['<script>alert(1)</script>', 'audio/mpeg', 'application/octet-stream'],
])('%j that a client calls %s is %s', async (text, claimed, expected) => {
  expect(await mediaTypeOf(Buffer.from(text), claimed)).toBe(expected);
});

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');
const latin1 = (text: string) => Buffer.from(text, 'latin1');

it.each([
  ['UTF-16', utf16('name\tcity\r\n'), 'text/csv'],
  ['UTF-16', utf16('{"name":"Ann"}'), 'application/json'],
  ['UTF-16 that the sample cuts within a character', utf16('😀'.repeat(2_000)), 'text/plain'],
  ['UTF-16, big-endian', utf16('name\r\n').swap16(), 'text/csv'],
  ['UTF-32', utf16('\0a\0\n\0'), 'text/csv'],
  ['Latin-1', latin1('BMW;München\n'), 'text/csv'],
  ['a recording in WebM', latin1('\x1a\x45\xdf\xa3\x87\x42\x82\x84webm\x18\x53\x80\x67\x01'), 'audio/webm'],
  ['a recording in MP4', fileOf('video/mp4', 100), 'audio/mp4'],
  ['Opus', latin1(`OggS${'\0'.repeat(24)}OpusHead`), 'audio/ogg'],
  ['MP3 after padding', Buffer.concat([Buffer.alloc(200), Buffer.of(0xff, 0xfb, 0x90)]), 'audio/mpeg'],
])('%s keeps its true type (%#)', async (_, bytes, type) => {
  expect(await mediaTypeOf(bytes.subarray(0, sampleBytes), type)).toBe(type);
});

it.each(['image/tiff', 'application/octet-stream'])('a TIFF that a client calls %s is one', async (claimed) => {
  const picture = sharp(patterned(100 * 100 * 3), { raw: { width: 100, height: 100, channels: 3 } });
  const bytes = await picture.tiff({ compression: 'none' }).toBuffer();

  expect(await mediaTypeOf(bytes.subarray(0, sampleBytes), claimed)).toBe('image/tiff');
});

it('a file that keeps the type of a page or script is served only as a download, in a sandbox', async () => {
  await using server = await openServer();
  for (const type of ['text/html', 'text/xml', 'text/javascript', 'image/svg+xml', 'application/xhtml+xml']) {
    const { url, contentType } = await upload(server, Buffer.from('GIF89a<script>alert(1)</script>'), type);

    const { headers } = await fetch(`${url}?width=10`);

    expect(contentType).toBe(type);
    expect(Object.fromEntries(headers)).toMatchObject({
      'content-disposition': expect.stringMatching(/^attachment/),
      'content-security-policy': "default-src 'none'; sandbox",
      'x-content-type-options': 'nosniff',
    });
  }
});

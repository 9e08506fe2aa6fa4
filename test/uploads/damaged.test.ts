/** Files that a disk or a person has changed in the data folder. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { blobPath } from '../../uploads/blobs/folder.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { startRedis } from '../servers/redis.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { type EmbeddedServer, openServer, type TestServer } from '../servers/tideline.ts';
import { sha256 } from './blobs/contract.ts';
import { patterned, upload } from './fixtures.ts';

const error = vi.fn();
let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer({}, { logger: { ...silentLogger, error } });
});
afterAll(() => server[Symbol.asyncDispose]());

const fileAt = ({ dataFolder }: TestServer, bytes: Uint8Array) => blobPath(join(dataFolder, 'blobs'), sha256(bytes));
const hashAt = async (url: string) => sha256(new Uint8Array(await (await fetch(url)).arrayBuffer()));
const altered = (bytes: Uint8Array) => bytes.with(7, (bytes[7] ?? 0) ^ 1);

describe.each([100, 3 * attachmentLimits.checkedPieceBytes + 1])('a file of %d bytes', (size) => {
  it.each([
    ['altered', altered, 1],
    ['truncated', (bytes: Uint8Array) => bytes.subarray(0, -1), 2],
    ['emptied', () => '', 3],
    ['extended', (bytes: Uint8Array) => Buffer.concat([bytes, bytes]), 4],
  ])('that was %s is logged and not served, until an upload mends it', async (_, harm, seed) => {
    allowLoggedError('the file of an attachment is damaged');
    const bytes = patterned(size, seed);
    const { id, url } = await upload(server, bytes);
    expect(await hashAt(url)).toBe(sha256(bytes));
    await writeFile(fileAt(server, bytes), harm(bytes));
    error.mockClear();

    expect((await fetch(url)).status).toBe(409);
    for (const range of ['bytes=0-9', 'bytes=0-1,50-60']) {
      expect((await fetch(url, { headers: { range } })).status).toBe(409);
    }
    const shown = await server.run('query ($id: ID!) { attachment(id: $id) { state base64 } }', { id });
    expect(shown).toEqual({ attachment: { state: 'NONE', base64: null } });
    expect(error.mock.calls).toEqual([[{ file: fileAt(server, bytes) }, expect.stringContaining('damaged')]]);

    await upload(server, bytes);
    expect(await hashAt(url)).toBe(sha256(bytes));
  });
});

it('an upload mends a file whose damage nobody has seen', async () => {
  const bytes = patterned(100, 5);
  await upload(server, bytes);
  await writeFile(fileAt(server, bytes), altered(bytes));

  await upload(server, bytes);

  expect(sha256(await readFile(fileAt(server, bytes)))).toBe(sha256(bytes));
});

it('a replica fetches a damaged file again from one that has it whole', async () => {
  allowLoggedError('the file of an attachment is damaged');
  await using redis = await startRedis({ appendOnly: false });
  const system = { timing: { heartbeatMilliseconds: 100 } };
  await using a = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'a' }, system);
  await using b = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'b' }, system);
  const bytes = patterned(100);
  await upload(b, bytes);
  const { url } = await upload(a, bytes);
  await writeFile(fileAt(a, bytes), altered(bytes));

  expect(await hashAt(url)).toBe(sha256(bytes));

  expect(sha256(await readFile(fileAt(a, bytes)))).toBe(sha256(bytes));
});

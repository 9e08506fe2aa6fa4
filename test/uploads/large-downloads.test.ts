/** Downloads of a file that is larger than what the system buffers for a client that does not read. */

import { once } from 'node:events';
import type { ReadStream } from 'node:fs';
import { type FileHandle, open, truncate } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { blobPath } from '../../uploads/blobs/folder.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { sha256 } from './blobs/contract.ts';
import { patterned, upload } from './fixtures.ts';

const content = patterned(24 * 1024 * 1024);
let server: EmbeddedServer;
let url: URL;

beforeAll(async () => {
  server = await openServer();
  url = new URL((await upload(server, content)).url);
});
afterAll(() => server[Symbol.asyncDispose]());

const path = () => blobPath(join(server.dataFolder, 'blobs'), sha256(content));
const request = (headers = '') => `GET ${url.pathname} HTTP/1.1\r\nHost: ${url.host}\r\n${headers}\r\n`;

function send(text: string): Socket {
  const socket = connect(Number(url.port), '127.0.0.1');
  socket.write(text);
  return socket;
}

/** The streams by which the server has read files during this test. */
let streams: () => readonly ReadStream[];

beforeEach(async () => {
  await using file = await open(path());
  const prototype: FileHandle = Object.getPrototypeOf(file);
  const spy = vi.spyOn(prototype, 'createReadStream');
  streams = () => spy.mock.results.map(({ value }) => value);
  return () => spy.mockRestore();
});

it('sends a long range byte for byte', async () => {
  const response = await fetch(url, { headers: { range: `bytes=7-${content.length - 12}` } });

  expect(sha256(new Uint8Array(await response.arrayBuffer()))).toBe(sha256(content.subarray(7, -11)));
});

it('sends the file twice, one after the other, for two requests that are sent at once on one connection', async () => {
  const received = await buffer(send(request() + request('Connection: close\r\n')));

  const first = received.indexOf('\r\n\r\n') + 4;
  const second = received.indexOf('\r\n\r\n', first + content.length) + 4;
  const bodies = [received.subarray(first, first + content.length), received.subarray(second)];
  expect(bodies.map(sha256)).toEqual([sha256(content), sha256(content)]);
});

it.each([1, 3])('leaves no file open for a client that leaves in the first of %d downloads', async (downloads) => {
  const socket = send(request().repeat(downloads));
  await new Promise<void>((resolve) => {
    socket.on('data', () => socket.bytesRead > content.length / 4 && resolve());
  });

  socket.destroy();

  expect(streams()).not.toEqual([]);
  await eventually('all files are closed', () => streams().every(({ closed }) => closed));
});

it('stops reading the file for a client that does not read', async () => {
  const socket = send(request());
  await once(socket, 'readable');

  await (await fetch(url)).arrayBuffer();

  expect(streams().map(({ bytesRead }) => bytesRead < content.length)).toEqual([true, false]);
  socket.destroy();
});

it('ends the connection early if the file gets shorter while it is sent', async () => {
  allowLoggedError('the stored bytes of an attachment are damaged');
  const response = await fetch(url);

  await truncate(path(), content.length - 1);

  await expect(response.arrayBuffer()).rejects.toThrow('terminated');
});

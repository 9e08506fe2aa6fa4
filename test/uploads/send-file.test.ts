import { once } from 'node:events';
import { open, readdir, readlink, truncate, writeFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, vi } from 'vitest';
import { limits } from '../../common/limits.ts';
import { FileSender } from '../../uploads/http/send-file.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { eventually } from '../servers/wait.ts';
import { sha256 } from './blobs/contract.ts';
import { patterned, serve } from './fixtures.ts';

it('gives each of many downloads less memory than one alone, until they end', async () => {
  await using folder = await temporaryFolder();
  const path = join(folder.path, 'film');
  // More than the system buffers for a client that does not read.
  const size = 32 * 1024 * 1024;
  await writeFile(path, '');
  await truncate(path, size);
  const sender = new FileSender();
  const memories: number[] = [];
  let ended = 0;
  await using server = await serve(async (_request, response) => {
    const file = await open(path);
    const read = vi.spyOn(file, 'read');
    const sent = sender.send(response, file, { start: 0, end: size - 1 });
    const [memory] = read.mock.calls[0] ?? [];
    memories.push(Buffer.isBuffer(memory) ? memory.length : 0);
    await sent;
    ended += 1;
  });
  const client = () => {
    const socket = connect(server.port, '127.0.0.1').pause();
    socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
    return socket;
  };

  const downloads = 40;
  const clients = Array.from({ length: downloads }, client);
  await eventually('all downloads have begun', () => memories.length === downloads);
  expect(memories[0]).toBe(limits.downloadPieceBytes);
  expect(memories.at(-1)).toBe(Math.floor(limits.downloadMemoryBytes / downloads));

  for (const socket of clients) socket.destroy();
  await eventually('all downloads have ended', () => ended === downloads);
  client();
  await eventually('one more has begun', () => memories.length > downloads);
  expect(memories.at(-1)).toBe(limits.downloadPieceBytes);
});

describe('a large file', () => {
  const content = patterned(24 * 1024 * 1024);
  const range = { start: 7, end: content.length - 12 };
  const expected = content.subarray(range.start, range.end + 1);
  const request = 'GET / HTTP/1.1\r\nHost: a\r\n';

  /** Serves the range. @param prepare writes the head of each response */
  async function serveRange(prepare: (response: ServerResponse) => void = withLength, stored = content) {
    const folder = await temporaryFolder();
    const path = join(folder.path, 'film');
    await writeFile(path, stored);
    const sender = new FileSender();
    /** For each response that has ended: the bytes that passed through Node. */
    const copied: number[] = [];
    const server = await serve(async ({ socket }, response) => {
      prepare(response);
      await sender.send(response, await open(path), range);
      copied.push(socket.bytesWritten);
    });
    return {
      ...server,
      copied,
      async [Symbol.asyncDispose]() {
        await server[Symbol.asyncDispose]();
        await folder[Symbol.asyncDispose]();
      },
    };
  }

  function withLength(response: ServerResponse): void {
    response.writeHead(200, { 'Content-Length': expected.length });
  }

  const hashAt = async (url: string) => sha256(new Uint8Array(await (await fetch(url)).arrayBuffer()));

  it('arrives byte for byte, and on Linux the kernel sends a part of it', async () => {
    await using server = await serveRange();

    expect(await hashAt(server.url)).toBe(sha256(expected));

    await eventually('the response has ended', () => server.copied.length === 1);
    expect(server.copied.map((bytes) => bytes < expected.length)).toEqual([process.platform === 'linux']);
  });

  it('arrives byte for byte in a response with chunks', async () => {
    await using server = await serveRange((response) => response.writeHead(200));

    expect(await hashAt(server.url)).toBe(sha256(expected));
  });

  it('passes whole through a middleware that replaces the writes of the response', async () => {
    let seen = 0;
    await using server = await serveRange((response) => {
      withLength(response);
      const { write } = response;
      response.write = (bytes: Uint8Array, ...others: unknown[]) => {
        seen += bytes.length;
        return Reflect.apply(write, response, [bytes, ...others]);
      };
    });

    expect([await hashAt(server.url), seen]).toEqual([sha256(expected), expected.length]);
  });

  it('arrives twice, one after the other, for two requests that are sent at once on one connection', async () => {
    await using server = await serveRange();
    const socket = connect(server.port, '127.0.0.1');
    socket.write(`${request}\r\n${request}Connection: close\r\n\r\n`);

    const received = await buffer(socket);

    const first = received.indexOf('\r\n\r\n') + 4;
    const second = received.indexOf('\r\n\r\n', first + expected.length) + 4;
    const bodies = [received.subarray(first, first + expected.length), received.subarray(second)];
    expect(bodies.map(sha256)).toEqual([sha256(expected), sha256(expected)]);
  });

  it('ends its connection early if it is shorter than its range', async () => {
    await using server = await serveRange(withLength, content.subarray(0, content.length / 2));

    await expect(hashAt(server.url)).rejects.toThrow('terminated');
  });

  it('leaves no socket open for clients that leave midway, and sends no byte to the clients after them', async () => {
    await using server = await serveRange();
    const before = await openSockets();
    const leavers = 30;

    for (let count = 0; count < leavers; count += 1) {
      const socket = connect(server.port, '127.0.0.1');
      socket.write(`${request}\r\n`);
      const [first]: Buffer[] = await once(socket, 'data');
      expect(first?.toString('latin1', 0, 12)).toBe('HTTP/1.1 200');
      for await (const _ of socket) if (socket.bytesRead > limits.downloadPieceBytes + count * 100_000) break;
    }

    await eventually('all responses have ended', () => server.copied.length === leavers);
    await eventually('all sockets are closed', async () => (await openSockets()) <= before);
  });
});

async function openSockets(): Promise<number> {
  const targets = (await readdir('/proc/self/fd')).map((name) => readlink(`/proc/self/fd/${name}`).catch(() => ''));
  return (await Promise.all(targets)).filter((target) => target.startsWith('socket:')).length;
}

/**
 * Clients that send requests and do not read the answers: the server bounds the unread bytes per
 * connection and in total.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { socketLimits } from '../../common/limits/sockets.ts';
import { type ServerProcess, startServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { clientFrame, openRawWebSocket, writeOften } from './raw-web-socket.ts';

const mebibyte = 1024 * 1024;
const heapMebibytes = 512;

let server: ServerProcess;
beforeAll(async () => {
  server = await startServer({ NODE_OPTIONS: `--max-old-space-size=${heapMebibytes}` });
  const text = 'x'.repeat(8 * mebibyte);
  await server.run('mutation ($d: JSON!) { upsert(collection: "large", document: $d) { document { _id } } }', {
    d: { _id: 'a', text },
  });
});
afterAll(() => server?.[Symbol.asyncDispose]());

async function sockets(): Promise<number> {
  const metrics = await (await fetch(`${server.url}/metrics`)).text();
  return Number(/^tideline_websockets (\d+)$/m.exec(metrics)?.[1]);
}

async function openAcknowledged() {
  const socket = await openRawWebSocket(server.socketUrl);
  await writeOften(socket, clientFrame('{"type":"connection_init"}'), 1);
  return socket;
}

const ping = (bytes: number) => clientFrame(`{"type":"ping","payload":{"text":"${'x'.repeat(bytes)}"}}`);
const often = (frame: Buffer) => Buffer.concat(Array.from({ length: Math.ceil(mebibyte / frame.length) }, () => frame));
const operation = (query: string, id: string) =>
  clientFrame(JSON.stringify({ id, type: 'subscribe', payload: { query } }));
const invalid = Array.from({ length: 5 }, (_, index) => `field${index}`).join(' ');

describe('a client that never reads', () => {
  it.each([
    ['pings as long as they may be', often(ping(socketLimits.plainMessageCharacters - 100))],
    ['small pings', often(ping(10))],
    ['pings of RFC 6455', often(clientFrame('x'.repeat(125), 9))],
    ['errors that quote what it sent', often(operation(`{ ${invalid} }`, 'x'.repeat(100_000)))],
  ])('is cut off once too much is unsent to it: %s', async (_, messages) => {
    const socket = await openAcknowledged();
    await writeOften(socket, messages, 200);
    await eventually('it is gone', async () => (await sockets()) === 0);
    expect(await server.run('{ __typename }')).toEqual({ __typename: 'Query' });
  });

  it('is cut off by a ping that is longer than any ping needs to be', async () => {
    const socket = await openAcknowledged();
    await writeOften(socket, ping(mebibyte), 100);
    let received = '';
    socket.on('data', (bytes) => (received += bytes)).resume();
    await expect.poll(() => received).toContain(`may have at most ${socketLimits.plainMessageCharacters} characters`);
    expect(received).not.toContain('pong');
    socket.destroy();
    expect(await server.run('{ __typename }')).toEqual({ __typename: 'Query' });
  });

  it('is cut off if all clients together have sent too much of unfinished messages', async () => {
    const opened = await Promise.all(Array.from({ length: 24 }, openAcknowledged));
    const begun = ping(20 * mebibyte).subarray(0, -mebibyte);
    await Promise.all(opened.map((socket) => writeOften(socket, begun, 1)));
    // The limit is a quarter of the heap, which is somewhat larger than its old space.
    await eventually('no more are open than may be', async () => (await sockets()) <= 8);
    expect(await sockets()).toBeGreaterThan(0);
    for (const socket of opened) socket.destroy();
    await eventually('all are gone', async () => (await sockets()) === 0);
    expect(await server.run('{ __typename }')).toEqual({ __typename: 'Query' });
  });

  it('is cut off if too much is unsent to all clients together', async () => {
    const opened = await Promise.all(Array.from({ length: 24 }, openAcknowledged));
    const query = '{ document(collection: "large", id: "a") { value } }';
    await Promise.all(opened.map((socket) => writeOften(socket, operation(query, '1'), 1)));
    // The limit is a quarter of the heap, which has up to 96 MiB of young generation beside its old space.
    const allowed = Math.floor((heapMebibytes + 96) / 4 / 8);
    await eventually('no more are open than may be', async () => (await sockets()) <= allowed);
    expect(await sockets()).toBeGreaterThan(0);
    for (const socket of opened) socket.destroy();
    await eventually('all are gone', async () => (await sockets()) === 0);
    expect(await server.run('{ __typename }')).toEqual({ __typename: 'Query' });
  });
});

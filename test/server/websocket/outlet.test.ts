import { createServer } from 'node:http';
import { Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { presenceLimits } from '../../../common/limits/presence.ts';
import { Connection } from '../../../server/subscriptions/connection.ts';
import { Payload } from '../../../server/subscriptions/payload.ts';
import { messageHead } from '../../../server/subscriptions/web-socket-frames.ts';
import { SocketBuffers } from '../../../server/traffic/socket-buffers.ts';
import { WebSocketOutlet } from '../../../server/websocket/outlet.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { opened as openedCounter } from '../subscriptions/counter.ts';

const http = createServer();
const sockets = new WebSocketServer({ noServer: true, perMessageDeflate: false });
const socketBuffers = new SocketBuffers({ maximumBytes: Number.POSITIVE_INFINITY, logger: silentLogger });
beforeAll(() => new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve)));
afterAll(() => {
  for (const socket of sockets.clients) socket.terminate();
  http.close();
});

/** Opens a real connection. @returns its outlet, the socket of ws, and the client */
function opened(options: { readonly unsentBytes?: number; readonly unreadMilliseconds?: number } = {}, now = () => 0) {
  return new Promise<{ outlet: WebSocketOutlet; connection: Connection; socket: WebSocket; client: WebSocket }>(
    (resolve) => {
      http.once('upgrade', (request, stream, head) =>
        sockets.handleUpgrade(request, stream, head, (socket) => {
          const outlet = new WebSocketOutlet({ socket, stream: request.socket, socketBuffers, ended: () => {} });
          const connection = new Connection({ outlet, elapsed: now, ...options });
          outlet.connection = connection;
          client.once('open', () => resolve({ outlet, connection, socket, client }));
        }),
      );
      const address = http.address();
      const { port } = (typeof address === 'object' && address) || { port: 0 };
      const client = new WebSocket(`ws://127.0.0.1:${port}`);
    },
  );
}

const messages = (client: WebSocket, count: number) =>
  new Promise<unknown[]>((resolve) => {
    const received: unknown[] = [];
    client.on('message', (data, isBinary) => {
      received.push([isBinary, JSON.parse(String(data))]);
      if (received.length === count) resolve(received);
    });
  });

describe('frames of shared events', () => {
  it('can be read by any client, whatever their size and id, between the frames of ws', async () => {
    const { outlet, socket, client } = await opened();
    const texts = [0, 1, 40, 60, 61, 62, 63, 64, 65, 100, 4_000, 5_000, 65_400, 65_500, 65_600, 300_000].map(
      (length) => 'é'.repeat(length % 2) + 'x'.repeat(length),
    );
    const ids = ['1', 'a "quoted" id', 'ключ', '\u{1f600}', 'x'.repeat(200)];
    const wanted: unknown[] = [];
    const received = messages(client, texts.length * (ids.length + 1));
    for (const text of texts) {
      const payload = new Payload({ data: { text } });
      for (const id of ids) {
        outlet.write(messageHead(id), payload);
        wanted.push([false, { id, type: 'next', payload: { data: { text } } }]);
      }
      socket.send('{"type":"pong"}');
      wanted.push([false, { type: 'pong' }]);
    }
    expect(await received).toEqual(wanted);
    client.terminate();
  });

  it('are dropped once the connection is closed', async () => {
    const { outlet, socket, client } = await opened();
    const closed = new Promise((resolve) => client.once('close', resolve));
    socket.close(1001);
    outlet.write(messageHead('1'), new Payload({ data: {} }));
    expect(await closed).toBe(1001);
  });

  it('that the client does not read end with a close frame that says so, after all earlier frames', async () => {
    let now = 0;
    const { outlet, connection, client } = await opened({ unreadMilliseconds: 1_000 }, () => now);
    client.pause();
    const { counter, open } = openedCounter();
    const reader = { connection, id: messageHead('1'), isWaiting: () => true, restart() {} };
    const text = 'x'.repeat(100_000);
    open(reader, { execute: (event) => ({ data: { event, text } }) });
    while (outlet.unsentBytes === 0) counter.add();
    counter.add();
    const unsent = outlet.unsentBytes;
    for (let step = 0; step < 1_000; step += 1) counter.add();
    expect(outlet.unsentBytes).toBe(unsent);
    now = 1_000_000;
    counter.add();
    const closed = new Promise<unknown[]>((resolve) =>
      client.once('close', (code, why) => resolve([code, String(why)])),
    );
    client.resume();
    expect(await closed).toEqual([1013, 'the client does not read what was sent']);
  });
});

describe('postponed answers', () => {
  const answer = (id: string) => JSON.stringify({ id, type: 'complete' });
  const ids = async (client: WebSocket, count: number) =>
    (await messages(client, count)).map((message) => Object(message)[1].id);

  it.each<[string, (outlet: WebSocketOutlet) => void]>([
    ['an event', (outlet) => outlet.write(messageHead('12'), new Payload({ data: {} }))],
    ['another answer', (outlet) => outlet.send(answer('12'))],
  ])('go out with %s, before it', async (_, next) => {
    const { outlet, client } = await opened();
    const before = outlet.takenBytes;
    for (const id of ['a "quoted" id', '1']) {
      outlet.postpone(id);
      outlet.send(answer(id));
    }
    expect([outlet.takenBytes, outlet.unsentBytes]).toEqual([before, 0]);
    next(outlet);
    expect(outlet.takenBytes).toBeGreaterThan(before);
    expect(await ids(client, 3)).toEqual(['a "quoted" id', '1', '12']);
    client.terminate();
  });

  it('go out alone if nothing follows, and before a close', async () => {
    const { outlet, client } = await opened();
    outlet.postpone('1');
    outlet.send(answer('1'));
    expect(await ids(client, 1)).toEqual(['1']);
    outlet.postpone('2');
    outlet.send(answer('2'));
    outlet.close(1000, '');
    expect(await ids(client, 1)).toEqual(['2']);
  });

  it('go out at once if they are too long together', async () => {
    const { outlet, client } = await opened();
    const before = outlet.takenBytes;
    const long = ['a', 'b'].map((letter) => letter.repeat(presenceLimits.postponedAnswerCharacters / 2));
    const haveGone = long.map((id) => {
      outlet.postpone(id);
      outlet.send(answer(id));
      return outlet.takenBytes > before;
    });
    expect(haveGone).toEqual([false, true]);
    expect(await ids(client, 2)).toEqual(long);
    client.terminate();
  });
});

it('sends the first events that it gathers over several ticks in one write', async () => {
  const { outlet, client } = await opened();
  const received = messages(client, 3);
  using writes = vi.spyOn(Socket.prototype, '_writev');
  const due: (() => void)[] = [];

  for (const id of ['a', 'b', 'c']) {
    outlet.gather({ inNextTurn: (call) => due.push(call) });
    outlet.write(messageHead(id), new Payload({ data: {} }));
    await new Promise(process.nextTick);
  }
  for (const call of due) call();

  expect(writes.mock.calls.map(([chunks]) => chunks.length)).toEqual([3]);
  expect(await received).toMatchObject(['a', 'b', 'c'].map((id) => [false, { id }]));
});

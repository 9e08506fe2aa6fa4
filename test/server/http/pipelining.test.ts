/** Requests that wait behind another one on their connection. */
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';

it('ends the subscriptions of a client that leaves, also one that waits behind another', async () => {
  await using server = await openServer();
  const metrics = async () => (await fetch(`${server.url}/metrics`)).text();
  const query = encodeURIComponent('subscription { documents(collection: "cars") { initial } }');
  const request = `GET /graphql?query=${query} HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n`;
  const socket = connect(Number(new URL(server.url).port), '127.0.0.1');
  socket.resume().write(request.repeat(2));
  await eventually('both are open', async () => (await metrics()).includes('\ntideline_subscriptions 2\n'));

  socket.destroy();

  await eventually('both have ended', async () => (await metrics()).includes('\ntideline_subscriptions 0\n'));
  expect(await metrics()).toContain('tideline_http_request_seconds_count{route="/graphql",status="200"} 2\n');
});

const post = (query: string) => {
  const body = JSON.stringify({ query });
  const head = `POST /graphql HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n`;
  return `${head}Content-Length: ${body.length}\r\n\r\n${body}`;
};

it('keeps the order of writes, whether a body comes with its head or later', async () => {
  await using server = await openServer();
  const write = (n: number) =>
    post(`mutation { upsert(collection: "cars", document: { _id: "vw", n: ${n} }) { __typename } }`);
  const socket = connect(Number(new URL(server.url).port), '127.0.0.1');
  let received = '';
  socket.on('data', (chunk) => {
    received += chunk;
  });
  const answered = (count: number) => eventually('it has answered', () => received.split('"upsert"').length > count);

  socket.write(write(1) + write(2).slice(0, -5));
  await answered(1);
  socket.write(write(2).slice(-5) + write(3));
  await answered(3);
  socket.destroy();

  const { data } = await server.ask('{ document(collection: "cars", id: "vw") { value } }');
  expect(data).toEqual({ document: { value: { _id: 'vw', n: 3 } } });
});

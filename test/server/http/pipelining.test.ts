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

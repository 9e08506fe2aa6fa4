import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { openServer } from '../../servers/tideline.ts';

it('keeps idle connections for longer than the minute after which proxies close theirs', async () => {
  await using server = await openServer();
  const { headers } = await fetch(`${server.url}/health/live`);
  expect(headers.get('keep-alive')).toBe('timeout=75');
});

it('keeps idle connections for IDLE_TIMEOUT_SECONDS', async () => {
  await using server = await openServer({ IDLE_TIMEOUT_SECONDS: '620' });
  const { headers } = await fetch(`${server.url}/health/live`);
  expect(headers.get('keep-alive')).toBe('timeout=620');
});

it('closes although a client whose WebSocket was refused stays connected', { timeout: 20_000 }, async () => {
  const server = await openServer();
  const { host, hostname, port } = new URL(server.url);
  const client = connect({ host: hostname, port: Number(port), allowHalfOpen: true });
  client.write(`GET /nowhere HTTP/1.1\r\nHost: ${host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`);
  const [answer] = await once(client, 'data');
  expect(String(answer)).toContain('404 Not Found');
  await server[Symbol.asyncDispose]();
  client.destroy();
});

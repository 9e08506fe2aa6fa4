/** An offer of HTTP/2 at an application's own server, which reports it as an upgrade. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, expect, it } from 'vitest';
import { createTideline } from '../../../server/embedded.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { silentLogger as logger } from '../../servers/silent-logger.ts';

const folder = await temporaryFolder();
const tideline = await createTideline({ dataDir: folder.path, logger, access: 'open' });
await tideline.ready;
const server = createServer(tideline.handler).on('upgrade', tideline.upgrade);
await once(server.listen(0, '127.0.0.1'), 'listening');
afterAll(async () => {
  await tideline.close();
  server.close();
  await folder[Symbol.asyncDispose]();
});

const connected = () => connect(Object(server.address()).port, '127.0.0.1');
const offer = ['Connection: Upgrade', 'Upgrade: h2c'];

function post(headers: readonly string[], operation: object): string {
  const body = JSON.stringify(operation);
  const head = ['POST /graphql HTTP/1.1', 'Host: localhost', 'Content-Type: application/json', ...headers];
  return `${head.join('\r\n')}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

it.each([1, 8_000_000])('answers with a body and a response of %i characters, and closes', async (length) => {
  const document = { _id: `${length}`, text: 'x'.repeat(length) };
  const query = 'mutation ($document: JSON!) { upsert(collection: "a", document: $document) { document { value } } }';
  const socket = connected();

  socket.write(post(offer, { query, variables: { document } }));

  const answer = await text(socket);
  expect(answer).toMatch(/^HTTP\/1.1 200 .*^Connection: close\r$/ms);
  expect(answer.match(/x+/g)?.join('').length).toBeGreaterThanOrEqual(length);
  expect(answer).toContain('x"}}}}');
});

it('answers after an earlier request in the same packet', async () => {
  const socket = connected();

  socket.write(post([], { query: '{ first: __typename }' }) + post(offer, { query: '{ second: __typename }' }));

  expect(await text(socket)).toMatch(/"first":"Query".*"second":"Query"/s);
});

it.each(['h2c', 'websocket'])('survives a client that offers %s, and resets in its body', async (protocol) => {
  const socket = connected();
  socket.write(post(['Connection: Upgrade', `Upgrade: ${protocol}`], { query: '{ __typename }' }).slice(0, -5));
  const [request] = await once(server, 'upgrade');
  const closed = new Promise((resolve) => request.socket.once('close', resolve));

  socket.resetAndDestroy();

  await closed;
  const next = connected();
  next.write(post(offer, { query: '{ __typename }' }));
  expect(await text(next)).toContain('"__typename":"Query"');
});

/** A server whose issuer withdraws keys, while nobody sends a new token. */
import { createClient } from 'graphql-ws';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { accessLimits } from '../../../common/limits/access.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { serveKeys, signer } from './issuer.ts';
import { bearer } from './tokens.ts';

const query = 'subscription { documents(collection: "any") { initial } }';

/** Subscribes by both transports. @returns how each has ended so far */
async function subscribe(server: EmbeddedServer, token: string): Promise<readonly unknown[]> {
  const ends: unknown[] = [];
  const client = createClient({
    url: server.socketUrl,
    webSocketImpl: WebSocket,
    connectionParams: bearer(token),
    retryAttempts: 0,
    on: { closed: (event) => void ends.push(Object(event).code) },
  });
  const events = client.iterate({ query });
  await events.next();
  events.next().catch(() => {});
  const headers = { ...bearer(token), 'content-type': 'application/json', accept: 'text/event-stream' };
  const stream = await fetch(`${server.url}/graphql`, { method: 'POST', headers, body: JSON.stringify({ query }) });
  stream.text().catch(() => ends.push('broken off'));
  return ends;
}

it('ends the tokens and connections of a withdrawn key and of no other, also if it is the last', async () => {
  const [first, second] = [await signer('first', 'ES256'), await signer('second', 'ES256')];
  await using issuer = await serveKeys(first.jwk, second.jwk);
  let skipped = 0;
  await using server = await openServer(
    { JWT_JWKS_URL: issuer.url.href, JWT_ISSUER: 'issuer' },
    { elapsed: () => performance.now() + skipped },
  );
  const [early, late] = [await first.sign({ iss: 'issuer' }), await second.sign({ iss: 'issuer' })];
  const [ofFirst, ofSecond] = [await subscribe(server, early), await subscribe(server, late)];
  const statusOf = async (token: string) => (await server.ask('{ viewer { subject } }', {}, bearer(token))).status;

  issuer.keys = [second.jwk];
  skipped += accessLimits.keySetAgeMilliseconds;
  await eventually('both connections have ended', () => ofFirst.length === 2);
  expect(new Set(ofFirst)).toEqual(new Set([4403, 'broken off']));
  expect([await statusOf(early), await statusOf(late), ofSecond]).toEqual([401, 200, []]);

  issuer.keys = [];
  skipped += accessLimits.keySetAgeMilliseconds + 1;
  expect(await statusOf(late)).toBe(401);
  await eventually('the others have ended', () => ofSecond.length === 2);
});

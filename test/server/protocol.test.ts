/** The server serves the present protocol and the previous one, and refuses older clients so that they keep their writes. */
import { createClient } from 'graphql-ws';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { presentProtocol, protocolParameter } from '../../common/protocol.ts';
import { collection, defineCollections, string } from '../../definitions/language.ts';
import { allowAnswer } from '../servers/failure-guard.ts';
import { answerOf } from '../servers/tideline.ts';
import { openWorld, pass } from '../world/present.ts';
import { World } from '../world/world.ts';
import { outdatedRequests, servedRequests } from './recorded-requests.ts';

beforeEach(openWorld);

const refusal = [{ extensions: { code: 'UPGRADE_REQUIRED', retry: 'same', retryAfterSeconds: 10 } }];
const stamp = { query: 'query TidelineStamp { viewer { idempotencyStamp } }' };

async function openServer(plugins: readonly object[]) {
  const collections = defineCollections(
    { notes: collection('Note', { text: string() }) },
    { api: { generic: true }, plugins },
  );
  const server = (await World.present.openSite({ collections })).at(0);
  const post = async (path: string, body: object, number?: number) => {
    const accept = number === undefined ? '*/*' : `*/*, application/vnd.tideline.v${number}`;
    const headers = { accept, 'content-type': 'application/json', 'idempotency-key': 'one' };
    return await answerOf(await fetch(server.url + path, { method: 'POST', headers, body: JSON.stringify(body) }));
  };
  /** @returns the errors of the first answer */
  async function overSocket(operation: { readonly query: string }, connectionParams = {}): Promise<unknown> {
    const socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams });
    onTestFinished(() => socket.dispose());
    const first = socket.iterate(operation).next();
    return await first.then(
      ({ value }) => value.errors ?? [],
      (errors: unknown) => errors,
    );
  }
  return { server, post, overSocket };
}

describe.each([
  ['without plugins', []],
  ['with a plugin', [{ onExecute() {} }]],
])('a server %s', (_, plugins) => {
  it.each([presentProtocol, presentProtocol - 1, undefined])('serves the protocol %s', async (number) => {
    const { post, overSocket } = await openServer(plugins);

    expect(await post('/graphql', stamp, number)).toMatchObject({ status: 200, errors: [] });
    expect(await overSocket(stamp, { [protocolParameter]: number })).toEqual([]);
  });

  it('refuses an older protocol at every route, and even its request for a stamp', async () => {
    const { post, overSocket } = await openServer(plugins);

    for (const path of ['/graphql', '/api/v1/replication/notes/push', '/attachments']) {
      const answer = await post(path, stamp, presentProtocol - 2);
      expect(answer).toMatchObject({ status: 426, errors: refusal });
      expect(answer.headers.get('retry-after')).toBe('10');
    }
    expect(await overSocket(stamp, { [protocolParameter]: presentProtocol - 2 })).toMatchObject(refusal);
  });

  it('sends a newer protocol to another replica', async () => {
    allowAnswer(503, '/graphql');
    const { post, overSocket } = await openServer(plugins);
    const errors = [{ extensions: { code: 'STORE_UNAVAILABLE', retry: 'elsewhere' } }];

    expect(await post('/graphql', stamp, presentProtocol + 1)).toMatchObject({ status: 503, errors });
    expect(await overSocket(stamp, { [protocolParameter]: presentProtocol + 1 })).toMatchObject(errors);
  });

  it('refuses a protocol that is no number', async () => {
    const { overSocket } = await openServer(plugins);

    expect(await overSocket(stamp, { [protocolParameter]: 'latest' })).toMatchObject([
      { extensions: { code: 'BAD_USER_INPUT', argument: protocolParameter } },
    ]);
  });

  it.each(Object.entries(outdatedRequests))('refuses %s', async (_, request) => {
    const { post, overSocket } = await openServer(plugins);

    expect(await post('/graphql', request)).toMatchObject({ status: 426, errors: refusal });
    expect(await overSocket(request)).toMatchObject(refusal);
  });

  it.each(Object.entries(servedRequests))('serves %s', async (_, request) => {
    const { overSocket } = await openServer(plugins);

    expect(await overSocket(request)).toEqual([]);
  });

  it('never makes the refusal of a queued mutation final', async () => {
    const { server, post } = await openServer(plugins);

    for (let attempt = 0; attempt < 30; attempt += 1) {
      expect(await post('/graphql', outdatedRequests['a mutation of 0.3.0'])).toMatchObject({ errors: refusal });
      await pass(10_000);
    }

    expect(await server.run('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 0 } });
  });
});

/** The identity of the client on every transport of the server. */
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { showing } from '../../servers/answers.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './tokens.ts';

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer({ JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
});
afterAll(() => server[Symbol.asyncDispose]());

const viewer = '{ viewer { subject roles isAdmin } }';
const nobody = { viewer: { subject: null, roles: [], isAdmin: false } };
const ada = { viewer: { subject: 'ada', roles: ['editor'], isAdmin: false } };
const adasToken = () => tokenOf({ sub: 'ada', roles: ['editor'] });
const second = () => Math.floor(Date.now() / 1_000);

describe('a request over HTTP', () => {
  it('is anonymous without a token, or with an empty header', async () => {
    expect((await server.ask(viewer)).data).toEqual(nobody);
    expect((await server.ask(viewer, {}, { authorization: '' })).data).toEqual(nobody);
  });

  it('has the subject of its token, also when the token is used again', async () => {
    const headers = bearer(await adasToken());
    expect((await server.ask(viewer, {}, headers)).data).toEqual(ada);
    expect((await server.ask(viewer, {}, headers)).data).toEqual(ada);
  });

  it('has the rights of the admin with the admin secret', async () => {
    const { data } = await server.ask(viewer, {}, bearer(adminSecret));
    expect(data).toEqual({ viewer: { subject: null, roles: [], isAdmin: true } });
  });

  it.each([
    ['expired', () => tokenOf({ sub: 'ada', exp: second() - 60 })],
    ['signed with another secret', () => tokenOf({ sub: 'ada' }, `${jwtSecret}!`)],
    ['not a token', async () => 'null'],
    ['nearly the admin secret', async () => `${adminSecret.slice(0, -1)}!`],
  ])('is refused with 401 if its token is %s', async (_, token) => {
    const { status, errors, headers } = await server.ask(viewer, {}, bearer(await token()));
    expect([status, errors[0]?.extensions.code]).toEqual([401, 'UNAUTHENTICATED']);
    expect(headers.get('www-authenticate')).toBe('Bearer');
  });
});

describe('all other transports over HTTP', () => {
  const at = (path: string, init?: RequestInit) => fetch(`${server.url}${path}`, init);
  const wrong = { headers: bearer('wrong') };
  const query = `/graphql?query=${encodeURIComponent(viewer)}`;
  const upload = (headers: Readonly<Record<string, string>>) => {
    const body = new FormData();
    body.set('file', new Blob(['a flag']), 'flag.txt');
    return at('/attachments', { method: 'POST', body, headers: { ...headers, 'x-graphql-yoga-csrf': '1' } });
  };

  it('accept the token, too: queries by GET, batches, forms and event streams', async () => {
    const headers = bearer(await adasToken());
    expect(await (await at(query, { headers })).json()).toEqual(showing(ada));

    const json = { ...headers, 'content-type': 'application/json' };
    const batch = JSON.stringify([{ query: viewer }, { query: viewer }]);
    const batched = await at('/graphql', { method: 'POST', headers: json, body: batch });
    expect(await batched.json()).toEqual([showing(ada), showing(ada)]);

    const form = new FormData();
    form.set('operations', JSON.stringify({ query: viewer }));
    form.set('map', '{}');
    const sent = await at('/graphql', { method: 'POST', headers: { ...headers, 'x-requested-with': '1' }, body: form });
    expect(await sent.json()).toEqual(showing(ada));
  });

  it('refuse an invalid token: queries by GET, uploads, downloads and metrics', async () => {
    const answers = await Promise.all([
      at(query, wrong),
      upload(wrong.headers),
      at('/attachments/a', wrong),
      at('/metrics', wrong),
    ]);
    expect(answers.map(({ status }) => status)).toEqual([401, 401, 401, 401]);
    expect(answers.map(({ headers }) => headers.get('www-authenticate'))).toEqual(Array(4).fill('Bearer'));
  });

  it('show metrics only to the admin, and health to everybody', async () => {
    expect((await at('/metrics')).status).toBe(401);
    expect((await at('/metrics', { headers: bearer(await adasToken()) })).status).toBe(401);
    expect((await at('/metrics', { headers: bearer(adminSecret) })).status).toBe(200);
    expect((await at('/health/ready', wrong)).status).toBe(200);
    expect((await at('/health/live', wrong)).status).toBe(200);
  });

  it('let web pages of an allowed origin send the header, and read the refusal', async () => {
    const origin = 'http://localhost:5173';
    const preflight = await at('/graphql', {
      method: 'OPTIONS',
      headers: { origin, 'access-control-request-method': 'POST', 'access-control-request-headers': 'authorization' },
    });
    expect(preflight.headers.get('access-control-allow-headers')).toBe('authorization');
    const { status, headers } = await server.ask(viewer, {}, { origin, ...bearer('wrong') });
    expect([status, headers.get('access-control-allow-origin')]).toEqual([401, origin]);
  });
});

describe('a server without keys', () => {
  it('treats all clients as anonymous, whatever they send', async () => {
    await using open = await openServer();
    expect((await open.ask(viewer, {}, bearer('wrong'))).data).toEqual(nobody);
    expect((await fetch(`${open.url}/metrics`)).status).toBe(200);
    const { errors } = await open.ask('mutation { endSessions(subject: "ada") }');
    expect(errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  });
});

describe('a WebSocket', () => {
  const over = async (connectionParams: Record<string, unknown>, webSocketImpl: unknown = WebSocket) => {
    const client = createClient({
      url: server.socketUrl,
      webSocketImpl,
      connectionParams,
      retryAttempts: 0,
    });
    try {
      return (await client.iterate({ query: viewer }).next()).value;
    } finally {
      await client.dispose();
    }
  };

  it('has the subject of the token in connection_init, in each spelling that clients use', async () => {
    const { authorization } = bearer(await adasToken());
    expect(await over({})).toEqual(showing(nobody));
    expect(await over({ authorization })).toEqual(showing(ada));
    expect(await over({ Authorization: authorization })).toEqual(showing(ada));
  });

  it('uses the token of the upgrade request if connection_init has none', async () => {
    class WithHeader extends WebSocket {
      constructor(url: string, protocols: string) {
        super(url, protocols, { headers });
      }
    }
    const headers = bearer(await adasToken());
    expect(await over({}, WithHeader)).toEqual(showing(ada));
    expect(await over(bearer(adminSecret), WithHeader)).toMatchObject({ data: { viewer: { isAdmin: true } } });
  });

  it('is closed with 4401 if the token is invalid, and with 4403 if it has expired', async () => {
    await expect(over(bearer('wrong'))).rejects.toMatchObject({ code: 4401 });
    await expect(over(bearer(await tokenOf({ exp: second() - 60 })))).rejects.toMatchObject({ code: 4403 });
  });
});

/** Tokens of open connections: they expire, and are renewed. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { timers } from '../../../replica/store/machine.ts';
import { showing } from '../../servers/answers.ts';
import { eventReader } from '../../servers/event-reader.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './tokens.ts';

let server: EmbeddedServer;
let folder: string;
/** How far the server's clock is ahead: tokens expire when a test says so, however slow the machine is. */
let skippedSeconds = 0;
const now = () => Date.now() + skippedSeconds * 1_000;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-renewal-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  const rules = `{
    api: { generic: true },
    otherCollections: { access: { read: signedIn } },
    typeDefs: 'extend type Subscription { rights: String }',
    serverResolvers: {
      Subscription: {
        rights: {
          subscribe: (_, __, { live }) => live('drafts', {}),
          resolve: (_, __, { principal }) => [...principal.roles, principal.claims.plan].join(),
        },
      },
    },
  }`;
  await writeFile(
    COLLECTIONS,
    `import { collection, defineCollections, role, signedIn, string } from 'tideline';
    const drafts = collection('Draft', { title: string() }, { access: { read: role('editor') } });
    export default defineCollections({ drafts }, ${rules});`,
  );
  const JWT_CLOCK_TOLERANCE = '0';
  server = await openServer(
    { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, JWT_CLOCK_TOLERANCE, COLLECTIONS },
    { timers: { ...timers, now } },
  );
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

const inSeconds = (seconds: number) => Math.floor(now() / 1_000) + seconds;
const upsert = (collection: string, _id: string) =>
  server.ask(
    'mutation ($collection: String!, $document: JSON!) { upsert(collection: $collection, document: $document) { document { _id } } }',
    { collection, document: { _id } },
    bearer(adminSecret),
  );

/** An ordinary client of graphql-ws, and what an app does with it to renew its token. */
function connect(connectionParams: () => Promise<Record<string, unknown>>, retryAttempts = 0) {
  let socket: WebSocket | undefined;
  const pongs: unknown[] = [];
  const closed: number[] = [];
  const client: Client = createClient({
    url: server.socketUrl,
    webSocketImpl: WebSocket,
    connectionParams,
    retryAttempts,
    retryWait: async () => {},
    on: {
      connected: (opened) => {
        if (opened instanceof WebSocket) socket = opened;
      },
      pong: (_, payload) => pongs.push(payload),
      closed: (event) => {
        if (typeof event === 'object' && event !== null && 'code' in event) closed.push(Number(event.code));
      },
    },
  });
  const renew = (token: string) => socket?.send(JSON.stringify({ type: 'ping', payload: bearer(token) }));
  return { client, renew, pongs, closed };
}

const watch = (collection: string) => ({
  query: `subscription { documents(collection: "${collection}") { initial inserted { node { _id } } } }`,
});

describe('an open WebSocket', () => {
  it('closes with 4403 when its token expires, and its client reconnects with a new one', async () => {
    let tokens = 0;
    const { client, closed } = connect(async () => {
      tokens += 1;
      return bearer(await tokenOf({ sub: 'ada', exp: inSeconds(60) }));
    }, 1);
    const events = client.iterate(watch('expiring'));
    expect((await events.next()).value).toMatchObject({ data: { documents: { initial: true } } });
    skippedSeconds += 60;
    expect((await events.next()).value).toMatchObject({ data: { documents: { initial: true } } });
    expect([closed, tokens]).toEqual([[4403], 2]);
    await client.dispose();
  });

  it('outlives its first token if a ping brings a new one', async () => {
    const exp = inSeconds(60);
    const { client, renew, pongs, closed } = connect(async () => bearer(await tokenOf({ sub: 'ada', exp })));
    const events = client.iterate(watch('renewed'));
    await events.next();
    const idle = connect(async () => bearer(await tokenOf({ sub: 'ada', exp }))).client.iterate(watch('renewed'));
    await idle.next();
    renew(await tokenOf({ sub: 'ada', exp: inSeconds(600) }));
    await eventually('the token is accepted', () => pongs.length === 1);
    expect(pongs).toEqual([{ authorization: 'accepted' }]);
    skippedSeconds += 60;
    await expect(idle.next()).rejects.toMatchObject({ code: 4403 });
    await upsert('renewed', 'a');
    expect((await events.next()).value).toMatchObject({ data: { documents: { inserted: [{ node: { _id: 'a' } }] } } });
    expect(closed).toEqual([]);
    await client.dispose();
  });

  it.each<[string, () => Promise<string>, number]>([
    ['wrong', async () => 'wrong', 4401],
    ['expired', () => tokenOf({ sub: 'ada', exp: inSeconds(-1) }), 4403],
    ['of somebody else', () => tokenOf({ sub: 'bob' }), 4403],
  ])('closes if the token in a ping is %s', async (_, token, code) => {
    const { client, renew, pongs, closed } = connect(async () => bearer(await tokenOf({ sub: 'ada' })));
    const events = client.iterate(watch('refused'));
    await events.next();
    renew(await token());
    await expect(events.next()).rejects.toMatchObject({ code });
    expect([closed, pongs]).toEqual([[code], []]);
  });

  it('restarts its subscriptions if the token in a ping gives other rights, and shows what is visible now', async () => {
    await upsert('drafts', 'a');
    let roles: string[] = [];
    const { client, renew, closed } = connect(async () => bearer(await tokenOf({ sub: 'ada', roles })), 1);
    const events = client.iterate({ query: 'subscription { documents(collection: "drafts") { nodes { _id } } }' });
    expect((await events.next()).value).toEqual(showing({ documents: { nodes: [] } }));
    roles = ['editor'];
    renew(await tokenOf({ sub: 'ada', roles }));
    expect((await events.next()).value).toEqual(showing({ documents: { nodes: [{ _id: 'a' }] } }));
    expect(closed).toEqual([4403]);
    await client.dispose();
  });

  it.each([
    ['role', { roles: [], plan: 'pro' }, 'pro'],
    ['claim', { roles: ['auditor'], plan: 'free' }, 'auditor,free'],
  ])('restarts a custom resolver if a ping changes a %s that no rule reads', async (_, changed, rights) => {
    let claims: object = { roles: ['auditor'], plan: 'pro' };
    const token = () => tokenOf({ sub: 'ada', ...claims });
    const { client, renew, pongs, closed } = connect(async () => bearer(await token()), 1);
    const events = client.iterate({ query: 'subscription { rights }' });
    expect((await events.next()).value).toMatchObject({ data: { rights: 'auditor,pro' } });
    renew(await tokenOf({ sub: 'ada', ...claims, exp: inSeconds(900), jti: 'second' }));
    await eventually('a mere renewal is accepted', () => pongs.length === 1);

    claims = changed;
    renew(await token());

    await eventually('the ping has an answer', () => pongs.length + closed.length === 2);
    expect(closed).toEqual([4403]);
    expect((await events.next()).value).toMatchObject({ data: { rights } });
    await client.dispose();
  });

  it('stays open if a ping changes a claim that neither a rule nor a resolver can read', async () => {
    const { client, renew, pongs, closed } = connect(async () => bearer(await tokenOf({ sub: 'ada', plan: 'pro' })));
    await client.iterate(watch('plain')).next();

    renew(await tokenOf({ sub: 'ada', plan: 'free' }));

    await eventually('the ping has an answer', () => pongs.length + closed.length === 1);
    expect(closed).toEqual([]);
    await client.dispose();
  });

  it('loses and repeats no event over 1,000 renewals on ten sockets, while others write', async () => {
    const rounds = Array.from({ length: 100 }, (_, round) => ['a', 'b', 'c'].map((letter) => `${letter}${round}`));
    const written = rounds.flat().sort();
    const readers = await Promise.all(
      Array.from({ length: 10 }, async (_, number) => {
        const sub = `reader ${number}`;
        const { client, renew, pongs } = connect(async () => bearer(await tokenOf({ sub })));
        const events = client.iterate<{ documents: { inserted: { node: { _id: string } }[] } }>(watch('busy'));
        await events.next();
        const seen: string[] = [];
        const read = async () => {
          while (seen.length < written.length) {
            const { value } = await events.next();
            for (const { node } of value?.data?.documents.inserted ?? []) seen.push(node._id);
          }
        };
        // Each is another token, which the server has to verify.
        return {
          client,
          pongs,
          seen,
          reading: read(),
          renew: async (jti: string) => renew(await tokenOf({ sub, jti })),
        };
      }),
    );
    for (const ids of rounds) {
      const renewing = readers.map(({ renew }) => renew(ids.join()));
      await Promise.all([...renewing, ...ids.map((id) => upsert('busy', id))]);
    }
    for (const { client, pongs, seen, reading } of readers) {
      await reading;
      await eventually('every token is accepted', () => pongs.length === rounds.length);
      expect(seen.sort()).toEqual(written);
      await client.dispose();
    }
  });
});

describe('an event stream', () => {
  it('ends when its token expires', async () => {
    const exp = inSeconds(60);
    const response = await fetch(`${server.url}/graphql`, {
      method: 'POST',
      headers: {
        ...bearer(await tokenOf({ sub: 'ada', exp })),
        accept: 'text/event-stream',
        'content-type': 'application/json',
      },
      body: JSON.stringify(watch('streamed')),
    });
    expect(response.status).toBe(200);
    const events = eventReader(response.body);
    await events.next();
    await upsert('streamed', 'meanwhile');
    await events.next('meanwhile');

    skippedSeconds += 60;

    await expect(events.next('never')).rejects.toThrow('terminated');
  });
});

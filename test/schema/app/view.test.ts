/** The schema that users see once collections are defined, and who still reaches the whole one. */
import { fileURLToPath } from 'node:url';
import { buildClientSchema, type GraphQLSchema, getIntrospectionQuery, printSchema } from 'graphql';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { Server } from '../../../cli/client/server.ts';
import { collectionDocuments } from '../../../clients/connection/collection-documents.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';
import { appSchema } from '../../../schema/app-schema.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { sha256Of } from '../../../server/operation/persisted-documents.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import crew from './crew.ts';

const COLLECTIONS = fileURLToPath(new URL('./crew.ts', import.meta.url));
const schemaOf = (source: unknown) => buildSchema(checkDefinitions(source));
const fieldsOf = (type: ReturnType<GraphQLSchema['getQueryType']>) => Object.keys(type?.getFields() ?? {});

describe('the schema', () => {
  const blog = {
    users: t.collection('User', { name: t.string({ required: true }), email: t.email() }),
    posts: t.collection('Post', {
      title: t.string({ required: true }),
      body: t.string(),
      likes: t.counter(),
      author: t.reference('users', { reverse: 'posts' }),
    }),
    comments: t.collection('Comment', {
      text: t.string({ required: true }),
      post: t.reference('posts', { reverse: 'comments' }),
      author: t.reference('users'),
    }),
  };

  it('begins with the fields of the app, and is the whole one with api.generic', () => {
    const schema = schemaOf(t.defineCollections(blog, { api: { generic: true } }));

    expect(fieldsOf(schema.getQueryType()).slice(0, 2)).toEqual(['user', 'users']);
    expect(fieldsOf(schema.getMutationType()).slice(0, 2)).toEqual(['createUser', 'upsertUser']);
    expect(appSchema(schema)).toBe(schema);
  });

  it('is the whole one if no collection is defined, unless api.generic is false', () => {
    const rootFields = (options?: Pick<t.SiteOptions, 'api'>) =>
      fieldsOf(appSchema(schemaOf(t.defineCollections({}, options))).getQueryType());

    expect(rootFields()).toContain('documents');
    expect(rootFields({ api: { generic: false } })).not.toContain('documents');
  });

  it('has `replica` if the app has spokes, whose users watch their link', () => {
    const watched = (source: unknown) => fieldsOf(appSchema(schemaOf(source)).getSubscriptionType());

    expect(watched(t.defineCollections(blog))).not.toContain('replica');
    expect(watched(t.defineCollections(blog, { spokes: { shop: { posts: { read: true } } } }))).toContain('replica');
  });

  it('has non-null required fields, unless api.nonNull is false', () => {
    const printed = (options?: Pick<t.SiteOptions, 'api'>) =>
      printSchema(appSchema(schemaOf(t.defineCollections(blog, options))));
    const titleIn = (sdl: string) => /^type Post .*?^ {2}title: (\S+)/ms.exec(sdl)?.[1];

    expect(titleIn(printed())).toBe('String!');
    expect(titleIn(printed({ api: { nonNull: false } }))).toBe('String');
    expect(printed({ api: { generic: false, nonNull: true } })).toBe(printed());
  });

  it('of three collections has under 1,250 lines, and no type that its fields do not lead to', () => {
    const printed = printSchema(appSchema(schemaOf(blog)));
    const code = printed.replace(/""".*?"""/gs, '');
    const types = Array.from(code.matchAll(/^(?:type|input|enum|scalar) (\w+)/gm), ([, name]) => name);

    expect(printed.split('\n').length).toBeLessThan(1_250);
    expect(types.filter((name) => !new RegExp(`: \\[?${name}\\b`).test(code))).toEqual([]);
    expect(types).not.toContain('Document');
  });

  it('keeps custom resolvers, files, presence and sync, and the descriptions of the definitions', () => {
    const schema = appSchema(schemaOf(crew));
    const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];

    expect(roots.map((root) => fieldsOf(root).filter((name) => !/crew|job|bill/i.test(name)))).toEqual([
      ['node', 'nodes', 'attachment', 'viewer'],
      ['uploadAttachment', 'fetchAttachment', 'setPresence'],
      ['sync', 'attachmentFetch', 'presence'],
    ]);
    expect(fieldsOf(schema.getQueryType())).toContain('allJobs');
    expect(printSchema(schema)).toContain('"""Where the crew goes."""\n  place: JobPlace');
  });

  it("keeps an app's field that has the name of a generic one", () => {
    const documents = t.collection('Document', { title: t.string() });
    const schema = appSchema(schemaOf({ documents }));

    expect(fieldsOf(schema.getQueryType()).filter((name) => /document/i.test(name))).toEqual([
      'document',
      'documents',
      'documentsAggregate',
    ]);
  });

  it.each([
    [true, 'api must be an object'],
    [{ generic: 'no' }, 'api.generic must be true or false'],
    [{ nonnull: true }, 'did you mean nonNull?'],
  ])('is not built with the option api: %j', (api, said) => {
    expect(() => schemaOf(t.defineCollections(blog, Object({ api })))).toThrow(said);
  });
});

const generic = '{ documents(collection: "jobs") { totalCount } }';
const unknownField = /Cannot query field \\?"documents\\?" on type/;

async function post(server: TestServer, body: unknown, headers: object = {}, path = 'graphql'): Promise<string> {
  const sent = { headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) };
  return (await fetch(`${server.url}/${path}`, { method: 'POST', ...sent })).text();
}

describe('a server with tokens', () => {
  let server: TestServer;
  let ann: { readonly authorization: string };
  const admin = bearer(adminSecret);
  beforeAll(async () => {
    server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
    ann = bearer(await tokenOf({ sub: 'ann' }));
    await server.ask('mutation { createCrew(crew: { _id: "red", members: ["ann"] }) { __typename } }', {}, admin);
    await server.ask('mutation { createJob(job: { _id: "a", crew: "red", title: "A" }) { __typename } }', {}, ann);
  });
  afterAll(() => server[Symbol.asyncDispose]());

  async function overSocket(query: string): Promise<string> {
    const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams: ann });
    const first = await client
      .iterate({ query })
      .next()
      .catch((errors: unknown) => errors);
    await client.dispose();
    return JSON.stringify(first);
  }

  function asForm(query: string) {
    const body = new FormData();
    body.set('operations', JSON.stringify({ query }));
    body.set('map', '{}');
    return fetch(`${server.url}/graphql`, { method: 'POST', headers: { ...ann, 'x-graphql-yoga-csrf': '1' }, body });
  }

  it.each<readonly [string, (query: string) => Promise<string>]>([
    ['POST', (query) => post(server, { query }, ann)],
    ['a batch', (query) => post(server, [{ query }], ann)],
    ['server-sent events', (query) => post(server, { query }, { ...ann, accept: 'text/event-stream' })],
    ['a WebSocket', overSocket],
    ['a form', async (query) => (await asForm(query)).text()],
    ['GET', async (query) => (await fetch(`${server.url}/graphql?query=${query}`, { headers: ann })).text()],
    [
      'a persisted query',
      (query) =>
        post(server, { query, extensions: { persistedQuery: { version: 1, sha256Hash: sha256Of(query) } } }, ann),
    ],
    ['a claim to be the admin', (query) => post(server, { query, extensions: { asAdmin: true } }, ann)],
  ])('knows no generic field of a user by %s, even once the admin has sent the text', async (_, send) => {
    expect((await server.ask(generic, {}, admin)).data).toEqual({ documents: { totalCount: 1 } });

    expect(await send(generic)).toMatch(unknownField);
    expect(await send('{ jobs { totalCount } }')).toContain('{"jobs":{"totalCount":1}}');
  });

  it('describes the smaller schema to users, and suggests nothing else', async () => {
    const { data } = await server.ask(getIntrospectionQuery({ schemaDescription: true, oneOf: true }), {}, ann);
    const id = encodeGlobalId({ view: 'document', collection: 'jobs', id: 'a' });
    const mixed = `{ __type(name: "Replica") { name } node(id: "${id}") { id } job(id: "a") { title } }`;

    expect(printSchema(buildClientSchema(Object(data)))).toBe(printSchema(appSchema(schemaOf(crew))));
    expect((await server.ask(mixed, {}, ann)).data).toEqual({ __type: null, node: null, job: { title: 'A' } });
    expect(await post(server, { query: '{ replicas { id } }' }, ann)).not.toContain('Did you mean');
    expect(await post(server, { query: '{ replicas { id } }' }, admin)).toContain('Did you mean');
  });

  it("serves the commands with a user's token", async () => {
    const asAnn = new Server({ url: `${server.url}/graphql`, bearer: await tokenOf({ sub: 'ann' }) });

    expect(await asAnn.ask(generic, {})).toEqual({ documents: { totalCount: 1 } });
  });

  it('serves the adapters, and the API without GraphQL', async () => {
    const query = collectionDocuments.changes;
    expect(await post(server, { query, variables: { collection: 'jobs' } }, ann)).toContain('"title":"A"');
    expect(await post(server, { collection: 'jobs' }, ann, 'api/v1/store/find')).toContain('"title":"A"');
    expect(await post(server, {}, ann, 'api/v1/replication/jobs/pull')).toContain('"title":"A"');
  });

  it('lets the admin view the generic API as a user', async () => {
    const seenBy = (sub: string) =>
      post(server, { query: generic, extensions: { viewAs: { claims: { sub } } } }, admin);

    expect([await seenBy('ann'), await seenBy('eve')]).toEqual([
      expect.stringContaining('"totalCount":1'),
      expect.stringContaining('"totalCount":0'),
    ]);
  });
});

it('an open server shows the smaller schema to all but the console and the commands', async () => {
  await using server = await openServer({ COLLECTIONS });

  expect(await post(server, { query: generic })).toMatch(unknownField);
  for (const extensions of [{ asAdmin: true }, { viewAs: { claims: { sub: 'ann' } } }])
    expect(await post(server, { query: generic, extensions })).toContain('"totalCount":0');
});

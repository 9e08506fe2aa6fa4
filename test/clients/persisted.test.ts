/** Persisted documents as unmodified clients and compilers use them. */
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { ApolloClient, ApolloLink, type DocumentNode, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { PersistedQueryLink } from '@apollo/client/link/persisted-queries';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { preset } from '@graphql-codegen/client-preset';
import { codegen } from '@graphql-codegen/core';
import { Client, fetchExchange } from '@urql/core';
import { persistedExchange } from '@urql/exchange-persisted';
import { buildASTSchema, parse, printSchema } from 'graphql';
import { createClient as createSseClient } from 'graphql-sse';
import { createClient } from 'graphql-ws';
import { Environment, fetchQuery, Network, Observable, RecordSource, requestSubscription, Store } from 'relay-runtime';
import { firstValueFrom } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { loadDefinitions } from '../../definitions/load.ts';
import { buildSchema } from '../../schema/schema.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { compileRelay } from './relay-artefacts.ts';

let sdl: string;
beforeAll(async () => {
  sdl = printSchema(buildSchema(await loadDefinitions('collections.ts')));
});

const people = { people: { nodes: [{ _id: 'ada' }] } };
const upsert = 'mutation Upsert { upsertPerson(person: { _id: "ada", name: "Ada" }) { person { _id } } }';
const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');

/** A `fetch` that records what was sent, and how. */
function recording() {
  const sent: string[] = [];
  const send: typeof fetch = (input, init) => {
    const { method = 'GET', body } = init ?? {};
    const hasQuery =
      method === 'GET' ? new URL(String(input)).searchParams.has('query') : 'query' in JSON.parse(String(body));
    sent.push(`${method} ${hasQuery ? 'with' : 'without'} its text`);
    return fetch(input, init);
  };
  return { sent, send };
}

describe('automatic persisted queries', () => {
  let server: EmbeddedServer;
  let url: string;
  beforeAll(async () => {
    server = await openServer();
    url = `${server.url}/graphql`;
    await server.run(upsert);
  });
  afterAll(() => server[Symbol.asyncDispose]());

  it.each([
    ['POST', false],
    ['GET', true],
  ])('of Apollo Client by %s send their text once', async (method, useGETForHashedQueries) => {
    const { sent, send } = recording();
    const link = new PersistedQueryLink({ sha256, useGETForHashedQueries });
    const client = new ApolloClient({
      link: ApolloLink.from([link, new HttpLink({ uri: url, fetch: send })]),
      cache: new InMemoryCache(),
    });
    const query = gql(`query By${method} { people { nodes { _id } } }`);
    for (let time = 0; time < 2; time += 1) {
      expect((await client.query({ query, fetchPolicy: 'network-only' })).data).toMatchObject(people);
    }
    expect(sent).toEqual([`${method} without its text`, 'POST with its text', `${method} without its text`]);
    client.stop();
  });

  it.each([
    ['POST', false],
    ['GET', 'force'],
  ] as const)('of urql by %s send their text once', async (method, preferGetForPersistedQueries) => {
    const { sent, send } = recording();
    const exchanges = [persistedExchange({ preferGetForPersistedQueries }), fetchExchange];
    const client = new Client({ url, fetch: send, preferGetMethod: false, exchanges });
    const query = `query Urql${method} { people { nodes { _id } } }`;
    for (let time = 0; time < 2; time += 1) {
      const { data, error } = await client.query(query, {}, { requestPolicy: 'network-only' });
      expect({ data, error }).toMatchObject({ data: people, error: undefined });
    }
    expect(sent.map((each) => each.replace(/^\w+ with /, 'with '))).toEqual([
      `${method} without its text`,
      'with its text',
      `${method} without its text`,
    ]);
  });
});

describe('a manifest of GraphQL Code Generator', () => {
  const query = 'query People { people { nodes { _id } } }';
  const subscription = 'subscription Watch { people { nodes { _id } } }';
  let folder: string;
  let server: EmbeddedServer;
  let documents: Readonly<Record<string, DocumentNode>>;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'tideline-codegen-'));
    const sections = await preset.buildGeneratesSection({
      baseOutputDir: 'gql/',
      schema: parse(sdl),
      schemaAst: buildASTSchema(parse(sdl)),
      documents: [query, subscription, upsert].map((text) => ({
        location: 'app.ts',
        document: parse(text),
        rawSDL: text,
      })),
      config: {},
      presetConfig: { persistedDocuments: true },
      pluginMap: {},
      plugins: [],
      documentTransforms: [],
    });
    for (const section of sections) await writeFile(join(folder, basename(section.filename)), await codegen(section));
    documents = await import(join(folder, 'graphql.ts'));
    server = await openServer({
      TRUSTED_DOCUMENTS: join(folder, 'persisted-documents.json'),
      TRUSTED_DOCUMENTS_ONLY: 'true',
    });
  });
  afterAll(async () => {
    await server?.[Symbol.asyncDispose]();
    await rm(folder, { recursive: true });
  });

  const documentOf = (name: string): DocumentNode => {
    const document = documents[`${name}Document`];
    if (document === undefined) throw new Error(`${name} was not generated`);
    return document;
  };
  /** As plain.md has it. */
  const generateHash = async (document: DocumentNode): Promise<string> => {
    const { hash } = '__meta__' in document ? Object(document.__meta__) : {};
    return String(hash);
  };

  it('serves Apollo Client over HTTP and a WebSocket, and no other documents run', async () => {
    const socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
    const { sent, send } = recording();
    const transport = ApolloLink.split(
      ({ operationType }) => String(operationType) === 'subscription',
      new GraphQLWsLink(socket),
      new HttpLink({ uri: `${server.url}/graphql`, fetch: send }),
    );
    const link = ApolloLink.from([new PersistedQueryLink({ generateHash }), transport]);
    const client = new ApolloClient({ link, cache: new InMemoryCache() });
    await client.mutate({ mutation: documentOf('Upsert') });
    expect((await client.query({ query: documentOf('People') })).data).toMatchObject(people);
    expect(sent).toEqual(['POST without its text', 'POST without its text']);
    const event = await firstValueFrom(client.subscribe({ query: documentOf('Watch') }));
    expect(event.data).toMatchObject(people);
    await expect(client.query({ query: gql('{ replica { id } }') })).rejects.toThrow('no trusted document');
    client.stop();
    await socket.dispose();
  });

  it('serves urql, graphql-ws and graphql-sse', async () => {
    const sha256Hash = await generateHash(documentOf('People'));
    const exchanges = [
      persistedExchange({ generateHash: async () => sha256Hash, enforcePersistedQueries: true }),
      fetchExchange,
    ];
    const client = new Client({ url: `${server.url}/graphql`, preferGetMethod: false, exchanges });
    expect((await client.query(documentOf('People'), {})).data).toMatchObject(people);

    const watch = { persistedQuery: { version: 1, sha256Hash: await generateHash(documentOf('Watch')) } };
    const socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
    const events = createSseClient({ url: `${server.url}/graphql` });
    for (const { iterate } of [socket, events]) {
      for await (const { data } of iterate({ query: '', extensions: watch })) {
        expect(data).toMatchObject(people);
        break;
      }
    }
    await socket.dispose();
    events.dispose();
  });
});

it('a manifest of relay-compiler serves Relay, which sends only ids', async () => {
  const operations = [
    'query PersistedQuery { people(first: 10) { nodes { _id } } }',
    'subscription PersistedSubscription { people { nodes { _id } } }',
  ];
  await using artefacts = await compileRelay('Persisted', sdl, operations, true);
  await using server = await openServer({ TRUSTED_DOCUMENTS: artefacts.manifest, TRUSTED_DOCUMENTS_ONLY: 'true' });
  const socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
  const environment = new Environment({
    store: new Store(new RecordSource()),
    network: Network.create(
      async ({ id, text }, variables) => {
        expect(text).toBeNull();
        const response = await fetch(`${server.url}/graphql`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ documentId: id, variables }),
        });
        return response.json();
      },
      ({ id }, variables) => {
        const payload = { query: '', documentId: id, variables };
        return Observable.create((sink) =>
          socket.subscribe(payload, {
            next: ({ data }) => sink.next({ data: data ?? {} }),
            error: (error) => sink.error(error instanceof Error ? error : new Error(JSON.stringify(error))),
            complete: () => sink.complete(),
          }),
        );
      },
    ),
  });
  const found = await fetchQuery(environment, artefacts.request('PersistedQuery'), {}).toPromise();
  expect(found).toEqual({ people: { nodes: [] } });
  const event = await new Promise((onNext, onError) => {
    requestSubscription(environment, {
      subscription: artefacts.request('PersistedSubscription'),
      variables: {},
      onNext,
      onError,
    });
  });
  expect(event).toEqual({ people: { nodes: [] } });
  await socket.dispose();
});

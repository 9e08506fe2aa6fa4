/**
 * Relay with the operations of docs/clients/relay.md: its store drops removed records by the ids in the
 * server's answers.
 */
import { printSchema } from 'graphql';
import { type Client, createClient } from 'graphql-ws';
import { commitMutation, createOperationDescriptor, fetchQuery, requestSubscription } from 'relay-runtime';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { loadDefinitions } from '../../definitions/load.ts';
import { buildSchema } from '../../schema/schema.ts';
import { blockOf, taggedIn } from '../guide/pages.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { type Artefacts, compileRelay } from './relay-artefacts.ts';
import { environmentOfGuide } from './relay-guide.ts';
import { isData, networkTo } from './relay-network.ts';

const operations = [
  ...taggedIn(blockOf('docs/clients/relay.md', 'ts', 'relay')),
  `mutation PeopleRenameMutation($id: ID!, $name: String, $key: String) {
    updatePerson(id: $id, set: { name: $name }, clientMutationId: $key) { clientMutationId person { id name } }
  }`,
];

let server: EmbeddedServer;
let artefacts: Artefacts;
let socket: Client;
beforeAll(async () => {
  artefacts = await compileRelay(
    'People',
    printSchema(buildSchema(await loadDefinitions('collections.ts'))),
    operations,
  );
  server = await openServer();
  socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
});
afterAll(async () => {
  await socket?.dispose();
  await server?.[Symbol.asyncDispose]();
  await artefacts?.[Symbol.asyncDispose]();
});

const upsert = (name: string) =>
  server.run('mutation ($person: PersonInput!) { upsertPerson(person: $person) { person { _id } } }', {
    person: { _id: name, name },
  });
beforeEach(async () => {
  for (const name of ['Ann', 'Bob', 'Cid']) await upsert(name);
});

interface People {
  readonly __id: string;
  readonly edges: readonly { readonly node: { readonly id: string; readonly name: string } | null }[];
}

/** Opens an environment with the list in its store. */
async function openEnvironment() {
  const environment = environmentOfGuide(networkTo(server, socket));
  const query = artefacts.request('PeopleQuery');
  const operation = createOperationDescriptor(query, {});
  environment.retain(operation);
  await fetchQuery(environment, query, {}).toPromise();

  function people(): People {
    const { data } = environment.lookup(operation.fragment);
    const list: unknown = data && Reflect.get(data, 'people');
    if (!isPeople(list)) throw new Error(`not the list: ${JSON.stringify(data)}`);
    return list;
  }
  return {
    environment,
    connection: people().__id,
    idOf(name: string): string {
      const id = people().edges.find(({ node }) => node?.name === name)?.node?.id;
      if (id === undefined) throw new Error(`${name} is not listed`);
      return id;
    },
    names: () => people().edges.map(({ node }) => node?.name),
    status: (id: string) => environment.getStore().getSource().getStatus(id),
  };
}

const isPeople = (list: unknown): list is People => isData(list) && '__id' in list && Array.isArray(list.edges);

it('@deleteEdge and @deleteRecord drop removed documents from the store and from its lists', async () => {
  const { environment, connection, idOf, names, status } = await openEnvironment();
  expect(names()).toEqual(['Ann', 'Bob', 'Cid']);
  const id = idOf('Bob');
  expect(status(id)).toBe('EXISTENT');

  await new Promise<void>((resolve, reject) => {
    commitMutation(environment, {
      mutation: artefacts.request('PeopleRemoveMutation'),
      variables: { id, connections: [connection] },
      onCompleted: () => resolve(),
      onError: reject,
    });
  });
  expect(status(id)).toBe('NONEXISTENT');
  expect(names()).toEqual(['Ann', 'Cid']);
});

it('the ids of a live query do the same for documents that others removed, and @appendNode adds new ones', async () => {
  const { environment, connection, idOf, names, status } = await openEnvironment();
  const id = idOf('Ann');
  let isWatching = false;
  const watching = requestSubscription(environment, {
    subscription: artefacts.request('PeopleSubscription'),
    variables: { connections: [connection] },
    onNext: () => {
      isWatching = true;
    },
  });
  await expect.poll(() => isWatching).toBe(true);
  expect(names()).toEqual(['Ann', 'Bob', 'Cid']);

  await server.run('mutation { remove(collection: "people", id: "Ann") { ids } }');
  await expect.poll(() => names()).toEqual(['Bob', 'Cid']);
  expect(status(id)).toBe('NONEXISTENT');
  await upsert('Dan');
  await expect.poll(() => names()).toEqual(['Bob', 'Cid', 'Dan']);
  watching.dispose();
});

it('a mutation gets its clientMutationId back, and the store its document', async () => {
  const { environment, idOf, names } = await openEnvironment();
  const response = await new Promise((onCompleted, onError) => {
    const variables = { id: idOf('Cid'), name: 'Cy', key: 'first' };
    commitMutation(environment, {
      mutation: artefacts.request('PeopleRenameMutation'),
      variables,
      onCompleted,
      onError,
    });
  });
  expect(response).toMatchObject({ updatePerson: { clientMutationId: 'first' } });
  expect(names()).toContain('Cy');
});

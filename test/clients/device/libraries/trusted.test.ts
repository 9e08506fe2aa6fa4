/** Apollo, urql and Relay on the device client, in Node, with a server that runs only trusted documents. */
import { writeFile } from 'node:fs/promises';
import { addTypenameToDocument } from '@apollo/client/utilities';
import { Client } from '@urql/core';
import { parse, print } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import type { OperationClient } from '../../../../clients/client/api/types.ts';
import { createClient } from '../../../../clients/client/client.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { openServer, type TestServer } from '../../../servers/tideline.ts';
import { addMember, closedSite, notesOf, upsert } from '../../adapters/members.ts';
import { type Artefacts, compileRelay } from '../../relay-artefacts.ts';
import type { Addition } from './app.ts';
import { operations } from './operations.ts';
import { schemaOf } from './schema.ts';

const { add, comments } = operations;
let schema: string;
let artefacts: Artefacts;
let server: TestServer;
beforeAll(async () => {
  await using untrusting = await openServer(closedSite);
  schema = await schemaOf(untrusting);
  artefacts = await compileRelay('App', schema, [add, comments], true, true);
  const texts = [add, comments].flatMap((text) => [text, print(addTypenameToDocument(parse(text)))]);
  const manifest = `${artefacts.manifest}.others.json`;
  await writeFile(manifest, JSON.stringify({ ...texts }));
  const TRUSTED_DOCUMENTS = [artefacts.manifest, manifest].join();
  server = await openServer({
    ...closedSite,
    TRUSTED_DOCUMENTS,
    TRUSTED_DOCUMENTS_ONLY: 'true',
    TRUSTED_COLLECTIONS: 'notes',
  });
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await artefacts[Symbol.asyncDispose]();
});

async function signIn() {
  const member = await addMember(server, 'ann');
  await upsert(server, 'notes', { _id: member.name, project: member.name });
  const sync = [{ collection: 'notes' }];
  const client = createClient({
    url: `${server.url}/graphql`,
    accessToken: () => member.token,
    webSocketImpl: WebSocket,
    sync,
  });
  onTestFinished(() => client.close());
  await client.synced();
  return { member, client };
}

/** Each writes on the device, and then watches what only the server has. */
const apps: Record<
  string,
  (client: OperationClient, variables: Addition, show: (data: unknown) => void) => Promise<void>
> = {
  async Apollo(client, variables, show) {
    const apollo = createApolloClient(client);
    await apollo.mutate({ mutation: parse(add), variables });
    apollo.watchQuery({ query: parse(comments) }).subscribe(({ data, error }) => show(error ?? data));
  },
  async urql(client, variables, show) {
    const urql = new Client({ url: '/graphql', exchanges: [tidelineExchange(client)] });
    await urql.mutation(add, variables);
    urql.query(comments, {}).subscribe(({ data, error }) => show(error ?? data));
  },
  async Relay(client, variables, show) {
    const environment = createRelayEnvironment(client);
    const mutation = artefacts.request('AppAddMutation');
    await new Promise((onCompleted, onError) =>
      relay.commitMutation(environment, { mutation, variables, onCompleted, onError }),
    );
    const operation = relay.createOperationDescriptor(artefacts.request('AppCommentsQuery'), {});
    environment.retain(operation);
    environment.subscribe(environment.lookup(operation.fragment), ({ data }) => show(data));
  },
};

it.each(Object.entries(apps))('%s writes and stays live with trusted documents', async (_, run) => {
  const { member, client } = await signIn();
  const shown: unknown[] = [];

  await run(client, { project: member.name, counted: member.name, text: 'new' }, (data) => shown.push(data));

  await expect.poll(() => shown.at(-1)).toMatchObject({ comments: { nodes: [] } });
  await upsert(server, 'comments', { note: member.name, text: 'x' });
  await expect.poll(() => shown.at(-1)).toMatchObject({ comments: { nodes: [{ text: 'x' }] } });
  await client.synced();
  expect(await notesOf(server, member)).toHaveLength(2);
});

it("names the option of Relay's compiler if an operation has only an id", async () => {
  await using withoutTexts = await compileRelay('App', schema, [comments], true);
  const environment = createRelayEnvironment((await signIn()).client);

  const fetched = relay.fetchQuery(environment, withoutTexts.request('AppCommentsQuery'), {}).toPromise();

  await expect(fetched).rejects.toMatchObject({
    code: 'BAD_USER_INPUT',
    message: expect.stringContaining('include_query_text'),
  });
});

/** urql sends a file in a variable by itself, and Relay has `uploadables`. */
import { Client as Urql } from '@urql/core';
import relay from 'relay-runtime';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { Client } from '../../../../clients/client/api/types.ts';
import { createClient } from '../../../../clients/client/client.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { openServer, type TestServer } from '../../../servers/tideline.ts';
import { addMember, closedSite, notesOf } from '../../adapters/members.ts';
import { type Artefacts, compileRelay } from '../../relay-artefacts.ts';
import { schemaOf } from './schema.ts';

const text = `mutation AppUploadMutation($file: File!, $id: ID!) {
  uploadAttachment(file: $file) { size } updateNote(id: $id, set: { text: "has a file" }) { note { text } } }`;
const file = new File(['hello'], 'hello.txt', { type: 'text/plain' });

let server: TestServer;
let artefacts: Artefacts;
beforeAll(async () => {
  server = await openServer(closedSite);
  artefacts = await compileRelay('App', await schemaOf(server), [text]);
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await artefacts[Symbol.asyncDispose]();
});

async function throughUrql(client: Client, id: string): Promise<unknown> {
  const urql = new Urql({ url: '/graphql', exchanges: [tidelineExchange(client)] });
  const { data, error } = await urql.mutation(text, { file, id });
  if (error) throw error;
  return data;
}

const throughRelay = (key: string) => (client: Client, id: string) =>
  new Promise((onCompleted, onError) => {
    const mutation = artefacts.request('AppUploadMutation');
    const config = { mutation, variables: { file: null, id }, uploadables: { [key]: file }, onCompleted, onError };
    relay.commitMutation(createRelayEnvironment(client), config);
  });

describe.each([
  ['urql', throughUrql],
  ['Relay, by the name of a variable', throughRelay('file')],
  ['Relay, by a path', throughRelay('variables.file')],
])('%s', (_, upload) => {
  async function open(send: typeof fetch = fetch) {
    const member = await addMember(server, 'ann');
    const client = createClient({
      url: `${server.url}/graphql`,
      accessToken: () => member.token,
      webSocketImpl: WebSocket,
      fetch: send,
      sync: [{ collection: 'notes' }],
    });
    onTestFinished(() => client.close());
    await client.synced();
    const create = 'mutation ($id: ID!) { createNote(note: { _id: $id, project: $id }) { __typename } }';
    await client.execute(create, { id: member.name });
    return { member, client };
  }

  it('sends a file after the earlier mutations, and the device then shows the write', async () => {
    const { member, client } = await open();

    expect(await upload(client, member.name)).toMatchObject({ uploadAttachment: { size: 5 } });

    expect((await client.execute('{ notes { nodes { text } } }')).data).toEqual({
      notes: { nodes: [{ text: 'has a file' }] },
    });
    expect(await notesOf(server, member)).toMatchObject([{ text: 'has a file' }]);
  });

  it('fails if the server does not answer', async () => {
    const { member, client } = await open((url, init) =>
      init?.body instanceof FormData ? Promise.reject(new TypeError('cut')) : fetch(url, init),
    );

    await expect(upload(client, member.name)).rejects.toThrow('a mutation with a file needs the server');
  });
});

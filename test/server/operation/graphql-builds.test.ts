/** Own code that imports the other build of graphql, as it does with version 16 under Vitest. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { GraphQLError } from 'graphql';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { collection, defineCollections, string } from '../../../definitions/language.ts';
import { createTideline } from '../../../server/embedded.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { silentLogger as logger } from '../../servers/silent-logger.ts';

/** The CommonJS build, by its path: the package's name leads Node to the ES modules. */
const other: typeof import('graphql') = createRequire(import.meta.url)('../../../node_modules/graphql/index.js');

const extensions = { code: 'OPEN_CHECKS' };
function refuse(): never {
  throw new other.GraphQLError('checks are open', { extensions });
}

const collections = defineCollections(
  { notes: collection('Note', { text: string() }, { beforeCommit: refuse }) },
  {
    extend(builder, { transaction }) {
      builder.queryField('now', (t) => t.int({ resolve: refuse }));
      builder.queryField('later', (t) => t.int({ resolve: async () => refuse() }));
      builder.mutationField('close', (t) => t.int({ resolve: (_, __, context) => transaction(context, refuse) }));
      builder.subscriptionField('closed', (t) => t.int({ subscribe: refuse, resolve: () => 1 }));
      builder.queryField('broken', (t) =>
        t.int({
          resolve: () => Promise.reject(Object.assign(new Error('secret'), { name: 'GraphQLError', extensions })),
        }),
      );
    },
  },
);

const folder = await temporaryFolder();
const tideline = await createTideline({ collections, dataDir: folder.path, logger, access: 'open' });
const server = createServer(tideline.handler).on('upgrade', tideline.upgrade);
let host: string;
beforeAll(async () => {
  await tideline.ready;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  host = `127.0.0.1:${Object(server.address()).port}`;
});
afterAll(async () => {
  await tideline.close();
  server.close();
  await folder[Symbol.asyncDispose]();
});

async function post(path: string, body: object, accept = 'application/json'): Promise<string> {
  const headers = { 'content-type': 'application/json', accept };
  return (await fetch(`http://${host}${path}`, { method: 'POST', headers, body: JSON.stringify(body) })).text();
}

const kept = /checks are open.*"code":"OPEN_CHECKS"/;

it('the builds have different classes', () => {
  expect(other.GraphQLError).not.toBe(GraphQLError);
});

describe.each([
  '{ now }',
  '{ later }',
  'mutation { close }',
  'mutation { upsertNote(note: {}) { __typename } }',
  'subscription { closed }',
])('the error of %s keeps its code', (query) => {
  it('over HTTP', async () => {
    expect(await post('/graphql', { query }, 'text/event-stream')).toMatch(kept);
    if (!query.startsWith('subscription')) expect(await post('/graphql', { query })).toMatch(kept);
  });

  it('over a WebSocket', async () => {
    const client = createClient({ url: `ws://${host}/graphql`, webSocketImpl: WebSocket });
    onTestFinished(() => client.dispose());
    expect(await client.iterate({ query }).next().then(JSON.stringify, JSON.stringify)).toMatch(kept);
  });
});

it('the error of beforeCommit keeps its code without GraphQL', async () => {
  expect(
    await post('/api/v1/store/write', { commands: [{ method: 'upsert', collection: 'notes', value: {} }] }),
  ).toMatch(kept);
  expect(await post('/api/v1/replication/notes/push', { rows: [{ newDocumentState: { _id: 'n' } }] })).toMatch(kept);
});

it('an error that only has the name stays hidden', async () => {
  allowLoggedError('secret');
  expect(await post('/graphql', { query: '{ broken }' })).toMatch(/Unexpected error.*INTERNAL_SERVER_ERROR/);
});

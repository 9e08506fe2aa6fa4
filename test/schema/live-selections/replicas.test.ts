/** Two servers on one Redis, with their default settings, and a member who subscribes over graphql-ws. */
import { fileURLToPath } from 'node:url';
import { createClient } from 'graphql-ws';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { adminSecret, bearer, jwtSecret, tokenOf as signed } from '../../server/identity/tokens.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import { changesWith, folded, tokenOf } from './site.ts';

const query = `subscription ($after: CausalToken) {
  live: people(after: $after) { ${changesWith('tasks { totalCount nodes { project { name } } }')} }
}`;
const tasksIn = (...names: readonly string[]) => [
  { tasks: { totalCount: names.length, nodes: names.map((name) => ({ project: { name } })) } },
];

it('L64: a member follows writes to another replica behind references, and resumes there', async () => {
  await using redis = await startRedisWithLog();
  const COLLECTIONS = fileURLToPath(new URL('tracker.ts', import.meta.url));
  const settings = { REDIS_URL: redis.url, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, COLLECTIONS };
  await using a = await openServer({ ...settings, REPLICA_ID: 'a' });
  await using b = await openServer({ ...settings, REPLICA_ID: 'b' });
  const write = async (collection: string, document: object) => {
    const upsert =
      'mutation ($collection: String!, $document: JSON!) { upsert(collection: $collection, document: $document) { __typename } }';
    expect((await a.ask(upsert, { collection, document }, bearer(adminSecret))).errors).toEqual([]);
  };
  const connectionParams = bearer(await signed({ sub: 'ann' }));
  let [shown, after]: [readonly unknown[], string | undefined] = [[], undefined];
  const connect = ({ socketUrl }: TestServer) => {
    const client = createClient({ url: socketUrl, webSocketImpl: WebSocket, connectionParams });
    const events = client.iterate({ query, variables: { after } });
    return {
      async next() {
        const { data } = (await events.next()).value;
        [shown, after] = [folded(shown, data), tokenOf(data)];
        return shown;
      },
      [Symbol.asyncDispose]: async () => client.dispose(),
    };
  };

  {
    await using atB = connect(b);
    expect(await atB.next()).toEqual([]);
    await write('projects', { _id: 'p', name: 'Garden', members: { ann: true } });
    await write('people', { _id: 'bob', isListed: true });
    expect(await atB.next()).toEqual(tasksIn());
    await write('tasks', { _id: '1', project: 'p', assignee: 'bob' });
    expect(await atB.next()).toEqual(tasksIn('Garden'));
    await write('projects', { _id: 'q', name: 'Secret' });
    await write('tasks', { _id: '2', project: 'q', assignee: 'bob' });
    await write('projects', { _id: 'p', name: 'Park' });
    expect(await atB.next()).toEqual(tasksIn('Park'));
    await write('projects', { _id: 'q', members: { ann: true } });
    expect(await atB.next()).toEqual(tasksIn('Park', 'Secret'));
  }
  await write('projects', { _id: 'p', members: { ann: false } });
  await using atA = connect(a);
  expect(await atA.next()).toEqual(tasksIn('Secret'));
  await write('tasks', { _id: '2', assignee: null });
  expect(await atA.next()).toEqual(tasksIn());
}, 60_000);

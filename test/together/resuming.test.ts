/** A member takes a token from one replica to another, for the same query or for another one. */
import { createClient } from 'graphql-ws';
import { beforeEach, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { openWorld } from '../world/present.ts';
import { type openReplica, openTwo } from './earlier/site.ts';

beforeEach(openWorld);

type Replica = Awaited<ReturnType<typeof openReplica>>;

/** @param field with its arguments, but without the closing parenthesis */
async function ask({ url, bob }: Replica, field: string, after?: string): Promise<{ initial: boolean; token: string }> {
  const options = { webSocketImpl: WebSocket, connectionParams: bob.headers };
  const client = createClient({ url: `${url.replace('http', 'ws')}/graphql`, ...options });
  const kind = field.startsWith('changes') ? 'query' : 'subscription';
  const query = `${kind} ($after: CausalToken) { result: ${field}, after: $after) { initial token } }`;
  const events = client.iterate({ query, variables: { after } });
  const { value } = await events.next();
  await events.return?.();
  await client.dispose();
  return value.data.result;
}

const of = (field: string, team: string, collection = 'tasks') =>
  `${field}(collection: "${collection}", where: { path: "team", eq: "${team}" }`;

it('A7: a token of `changes` resumes only the rows that came with it', async () => {
  const { a, b } = await openTwo();
  const groups = [
    [of('changes', 'red'), of('documents', 'red')],
    [of('changes', 'blue'), of('documents', 'blue')],
    [of('changes', 'red', 'notes')],
    ['changes(collection: "tasks"'],
  ];

  for (const group of groups) {
    for (const first of group.slice(0, 1)) {
      const { token } = await ask(a, first);
      for (const next of groups.flat())
        expect((await ask(b, next, token)).initial, `${first}, then ${next}`).toBe(!group.includes(next));
    }
  }
});

it('resumes from a token that names no query, and reads with one that does', async () => {
  const { a, b } = await openTwo();
  const { token } = await ask(a, of('changes', 'red'));

  expect((await ask(b, of('changes', 'red'), a.basedOn)).initial).toBe(false);
  expect(await b.bob.read('tasks', 't', token)).toMatchObject({ title: 'first' });
});

it('a pull with the checkpoint of another filter gives all its rows', async () => {
  const { a, b } = await openTwo();
  const pull = ({ bob }: Replica, eq: string, checkpoint?: object) =>
    bob.post('api/v1/replication/tasks/pull', { where: { path: 'team', eq }, checkpoint });
  const { checkpoint } = await pull(a, 'blue');

  expect(await pull(b, 'blue', checkpoint)).toMatchObject({ initial: false, documents: [] });
  expect(await pull(b, 'red', checkpoint)).toMatchObject({ initial: true, documents: [{ _id: 't' }] });
});

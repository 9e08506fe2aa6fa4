/** No single mutation holds up the outbox of a device, and an error that meets all mutations hands none back. */
import { GraphQLError, type GraphQLErrorExtensions, getOperationAST } from 'graphql';
import { beforeEach, describe, expect, it } from 'vitest';
import { collection, defineCollections, string } from '../../../../definitions/language.ts';
import type { SitePlugin } from '../../../server/plugins/collections.ts';
import { allowAnswer, allowLoggedError } from '../../../servers/failure-guard.ts';
import { openWorld, pass, until } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

const message = 'Your plan allows 10 todos';
const create = 'mutation ($title: String!) { createTodo(todo: { title: $title }) { __typename } }';

/** Whether a plugin refuses the request with this text. */
type IsRefused = (text: string) => boolean;

function refuse(extensions: GraphQLErrorExtensions): never {
  throw new GraphQLError(message, { extensions });
}

const inOnExecute =
  (fail: () => void) =>
  (isRefused: IsRefused): SitePlugin => ({
    onExecute({ args: { document, variableValues } }) {
      const isMutation = getOperationAST(document)?.operation === 'mutation';
      if (isMutation && isRefused(JSON.stringify(variableValues ?? {}))) fail();
    },
  });

const throwing = (extensions: GraphQLErrorExtensions) => inOnExecute(() => refuse(extensions));

const responding =
  (status: number) =>
  (isRefused: IsRefused): SitePlugin => ({
    async onRequest({ request, endResponse }) {
      const text = JSON.stringify(await request.json());
      if (text.includes('"query":"mutation') && isRefused(text)) endResponse(new Response(null, { status }));
    },
  });

const wrapping = (isRefused: IsRefused): SitePlugin => ({
  onSchemaChange({ schema }) {
    for (const field of Object.values<{ resolve(...given: unknown[]): unknown }>(
      schema.getMutationType().getFields(),
    )) {
      const { resolve } = field;
      field.resolve = (...given) =>
        isRefused(JSON.stringify(given[1])) ? refuse({ http: { status: 429 } }) : resolve(...given);
    }
  },
});

const crashing = inOnExecute(() => {
  throw new Error('the billing service is away');
});

const failures = [
  { how: 'the status 429', plugin: throwing({ http: { status: 429 } }), error: { code: 'BAD_USER_INPUT', message } },
  { how: 'the status 503', plugin: throwing({ http: { status: 503 } }), error: { code: 'BAD_USER_INPUT', message } },
  { how: 'the status 408', plugin: throwing({ http: { status: 408 } }), error: { code: 'BAD_USER_INPUT', message } },
  {
    how: 'its own code',
    plugin: throwing({ code: 'QUOTA', http: { status: 429 } }),
    error: { code: 'QUOTA', message },
  },
  { how: 'a temporary code', plugin: throwing({ code: 'RATE_LIMITED' }), error: { code: 'BAD_USER_INPUT', message } },
  { how: 'a wrapped resolver', plugin: wrapping, error: { code: 'BAD_USER_INPUT', message } },
  { how: 'its own response 429', plugin: responding(429), error: { code: 'REQUEST_BLOCKED' } },
  { how: 'its own response 408', plugin: responding(408), error: { code: 'REQUEST_BLOCKED' } },
  { how: 'an exception', plugin: crashing, error: { code: 'INTERNAL_SERVER_ERROR' } },
];

const todos = collection('Todo', { title: string() });

/** A device that has queued three mutations, and returns. */
async function returnWithQueue(collections: ReturnType<typeof defineCollections>) {
  const world = World.present;
  const site = await world.openSite({ collections, replicas: 2 });
  const device = await world.openDevice({ name: 'phone', server: world.openProxy(site.replicas) });
  const { client } = device.openTab({ sync: [{ collection: 'todos' }] });
  await client.synced();
  device.goOffline();
  for (const title of ['eleventh', 'later', 'last']) await client.execute(create, { title });
  device.goOnline();
  async function titles(): Promise<readonly string[]> {
    const { data } = await site.at(0).ask('{ todos(orderBy: { title: ASC }) { nodes { title } } }');
    return Object(data).todos.nodes.map(({ title }: { readonly title: string }) => title);
  }
  async function sent(milliseconds: number): Promise<void> {
    await until(() => client.status.get().waiting === 0, milliseconds);
    await world.settled();
  }
  return { status: () => client.status.get(), titles, sent };
}

const withPlugin = (plugin: SitePlugin) => defineCollections({ todos }, { plugins: [plugin] });
const isEleventh: IsRefused = (text) => text.includes('eleventh');

describe('on a device,', () => {
  it.each(failures)('a mutation that a plugin keeps refusing by $how is handed back', async ({ plugin, error }) => {
    allowAnswer(503, '/graphql');
    allowLoggedError('the billing service is away');
    const { status, titles, sent } = await returnWithQueue(withPlugin(plugin(isEleventh)));
    await sent(90_000);

    expect(status().refused).toMatchObject([{ variables: { title: 'eleventh' }, error }]);
    expect(await titles()).toEqual(['last', 'later']);
  });

  it.each(failures)('all writes wait while a plugin refuses every mutation by $how', async ({ plugin }) => {
    allowAnswer(503, '/graphql');
    allowLoggedError('the billing service is away');
    let isAway = true;
    const { status, titles, sent } = await returnWithQueue(withPlugin(plugin(() => isAway)));
    await pass(120_000);
    expect(status()).toMatchObject({ waiting: 3, refused: [] });

    isAway = false;
    await sent(90_000);
    expect(status().refused).toEqual([]);
    expect(await titles()).toEqual(['eleventh', 'last', 'later']);
  });

  it('a mutation whose beforeCommit keeps throwing a temporary code is handed back', async () => {
    const checked = collection(
      'Todo',
      { title: string() },
      { beforeCommit: ({ after }) => (after?.title === 'eleventh' ? refuse({ code: 'SERVER_BUSY' }) : undefined) },
    );
    const { status, titles, sent } = await returnWithQueue(defineCollections({ todos: checked }));
    await sent(90_000);

    expect(status().refused).toMatchObject([{ error: { code: 'BAD_USER_INPUT', message } }]);
    expect(await titles()).toEqual(['last', 'later']);
  });

  it.each([
    { milliseconds: 120_000, extensions: { http: { status: 429, headers: { 'Retry-After': '5' } } } },
    { milliseconds: 120_000, extensions: { retry: 'same', code: 'QUOTA', http: { status: 429 } } },
    { milliseconds: 8_000, extensions: { http: { status: 429 } } },
  ])('one mutation outlasts $milliseconds ms of $extensions', async ({ milliseconds, extensions }) => {
    let isLimited = true;
    const plugin = throwing(extensions)((text) => isLimited && isEleventh(text));
    const { status, titles, sent } = await returnWithQueue(withPlugin(plugin));
    await pass(milliseconds);
    expect(await titles()).toEqual([]);

    isLimited = false;
    await sent(30_000);
    expect(status().refused).toEqual([]);
    expect(await titles()).toEqual(['eleventh', 'last', 'later']);
  });

  it('a queue passes a limiter that names no wait, and counts refused attempts for a minute', async () => {
    const attempts: number[] = [];
    const plugin = throwing({ http: { status: 429 } })(() => {
      const { now } = World.present;
      attempts.push(now);
      return attempts.filter((time) => time > now - 60_000).length > 2;
    });
    const { status, titles, sent } = await returnWithQueue(withPlugin(plugin));
    await sent(900_000);

    expect(status().refused).toEqual([]);
    expect(await titles()).toEqual(['eleventh', 'last', 'later']);
  });
});

it('a row that a plugin keeps refusing at the replication endpoint gets a final error', async () => {
  const world = World.present;
  const quota: SitePlugin = {
    onExecute({ args }) {
      if (JSON.stringify(args.variableValues)?.includes('eleventh'))
        throw new GraphQLError('over the quota', { extensions: { http: { status: 429 } } });
    },
  };
  const server = (await world.openSite({ collections: withPlugin(quota) })).at(0);
  async function push(): Promise<unknown> {
    const body = JSON.stringify({ rows: [{ newDocumentState: { _id: 'eleventh' } }] });
    const headers = { 'content-type': 'application/json', 'idempotency-key': 'one' };
    const response = await fetch(`${server.url}/api/v1/replication/todos/push`, { method: 'POST', headers, body });
    await world.pass(3_000);
    return Object(await response.json()).errors[0].extensions;
  }

  for (let attempt = 1; attempt <= 5; attempt += 1) expect(await push()).toMatchObject({ code: 'RATE_LIMITED' });
  expect(await push()).toEqual({ code: 'BAD_USER_INPUT', retry: 'never', argument: 'rows' });
});

/** Plugins see what a resolver has thrown, and clients do not. */
import { useErrorHandler } from '@envelop/core';
import { useSentry } from '@envelop/sentry';
import * as Sentry from '@sentry/node';
import { GraphQLError } from 'graphql';
import { isAsyncIterable } from 'graphql-yoga';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { collection, counter, defineCollections, json, signedIn, string } from '../../../definitions/language.ts';
import type { SitePlugin } from '../../server/plugins/collections.ts';
import { openSite, type Site, type User } from '../../server/plugins/site.ts';
import { soon } from '../../server/watched-queries/watchers.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';

const bug = 'the password is swordfish';
/** What Sentry would have sent. */
const envelopes: string[] = [];
const causes: unknown[] = [];
let rewrite: ((error: GraphQLError) => GraphQLError) | undefined;

function fail(): never {
  throw Object.assign(new TypeError(bug), { extensions: { fish: 'swordfish' } });
}

class SoldOutError extends GraphQLError {}

const rewriting: SitePlugin = {
  onExecute: () => ({
    onExecuteDone({ result, setResult }) {
      if (rewrite && !isAsyncIterable(result)) setResult({ ...result, errors: result.errors?.map(rewrite) });
    },
  }),
};

const collections = defineCollections(
  {
    projects: collection('Project', { members: json() }),
    tasks: collection(
      'Task',
      { title: string(), likes: counter(), notes: json(), project: string() },
      { access: { read: signedIn, update: signedIn } },
    ),
  },
  {
    plugins: [
      useSentry(),
      useErrorHandler(({ errors }) => {
        for (const error of errors) causes.push(Reflect.get(error, 'originalError'));
      }),
      rewriting,
    ],
    extend(builder) {
      builder.objectField('Task', 'broken', (t) => t.string({ nullable: true, resolve: fail }));
      builder.mutationField('crash', (t) => t.string({ resolve: fail }));
      builder.queryField('ticket', (t) => t.string({ resolve: () => Promise.reject(new SoldOutError('sold out')) }));
    },
  },
);

let site: Site;
let ann: User;
beforeAll(async () => {
  Sentry.init({
    dsn: 'http://key@127.0.0.1/1',
    defaultIntegrations: false,
    sendClientReports: false,
    transport: (options) =>
      Sentry.createTransport(options, async ({ body }) => {
        envelopes.push(String(body));
        return {};
      }),
  });
  site = await openSite([], { collections });
  ann = await site.user('ann');
});
beforeEach(async () => {
  await Sentry.flush();
  rewrite = undefined;
  for (const list of [envelopes, causes, site.logged]) list.length = 0;
});
afterAll(async () => {
  for (const one of [ann, site]) await one[Symbol.asyncDispose]();
  await Sentry.close();
});

const query = '{ task(id: "dig") { likes broken } }';
const like = (field: string) => `mutation { updateTask(id: "dig", increment: { likes: 1 }) { task { ${field} } } }`;
const hidden = { errors: [{ message: 'Unexpected error', extensions: { code: 'INTERNAL_SERVER_ERROR' } }] };

it.each([query, 'mutation { crash }', like('broken')])('Sentry reports the bug in %s', async (query) => {
  allowLoggedError('the password is swordfish');
  const { messages } = ann.overSocket({ query });
  await soon(() => messages).toHaveLength(2);
  const answers = [messages[0], await ann.ask({ query }), ...(await ann.ask([{ query }]))];
  await Sentry.flush();

  expect(envelopes).toEqual(Array(3).fill(expect.stringContaining(`"type":"TypeError","value":"${bug}"`)));
  expect(answers).toMatchObject([hidden, hidden, hidden]);
  expect(JSON.stringify(answers)).not.toMatch(/swordfish|TypeError/);
  expect(site.logged).toEqual([bug, bug, bug]);
});

it('Sentry reports no refusal', async () => {
  const denied = await ann.ask({ query: 'mutation { removeTask(id: "dig") { __typename } }' });
  expect(denied).toMatchObject({ errors: [{ extensions: { code: 'FORBIDDEN' } }] });
  expect(await ann.ask({ query: '{ ticket }' })).toMatchObject({ errors: [{ message: 'sold out' }] });
  await Sentry.flush();
  expect(envelopes).toEqual([]);
  expect(causes).toEqual([undefined, expect.any(SoldOutError)]);
});

it.each([
  { query: 'subscription { task(id: "dig") { task { likes broken } } }' },
  { query: 'subscription { tasks { nodes { likes broken } } }' },
  { query, extensions: { live: true } },
])('An error handler gets the cause in each event of $query', async (payload) => {
  allowLoggedError('the password is swordfish');
  await using reader = await site.user('bob');
  const { messages } = reader.overSocket(payload);
  await soon(() => messages).toMatchObject([hidden]);
  await ann.ask({ query: like('likes') });
  await soon(() => messages).toHaveLength(2);

  expect(causes).toEqual([expect.any(TypeError), expect.any(TypeError)]);
  expect(JSON.stringify(messages)).not.toMatch(/swordfish|TypeError/);
});

it.each<[string, typeof rewrite]>([
  ['its message', ({ originalError }) => new GraphQLError(`${originalError}`, { originalError, extensions: {} })],
  ['its extensions', ({ originalError }) => new GraphQLError('sorry', { originalError })],
  ['its stack', (error) => Object.assign(error, { message: error.originalError?.stack })],
])('The server masks a cause after a plugin has copied %s', async (_, copy) => {
  allowLoggedError('the password is swordfish');
  rewrite = copy;
  const answer = await ann.ask({ query });
  expect(answer).toMatchObject(hidden);
  expect(JSON.stringify(answer)).not.toContain('swordfish');
});

it("A plugin's own words for an unexpected error reach the client", async () => {
  allowLoggedError('the password is swordfish');
  rewrite = (error) => new GraphQLError('sorry', { originalError: error, extensions: { ...error.extensions, id: 7 } });
  expect(await ann.ask({ query })).toMatchObject({
    errors: [{ message: 'sorry', extensions: { code: 'INTERNAL_SERVER_ERROR', id: 7 } }],
  });
});

/** Plugins see each operation once, and can deny it, over every transport. */
import { createHash } from 'node:crypto';
import { GraphQLError, getOperationAST } from 'graphql';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { soon } from '../watched-queries/watchers.ts';
import type { SitePlugin } from './collections.ts';
import { openSite, type Site, type User } from './site.ts';

const seen: string[] = [];
let isDenying = false;

const deny = () => {
  if (isDenying) throw new GraphQLError('not today', { extensions: { code: 'FORBIDDEN' } });
};

const recorder: SitePlugin = {
  onRequest: () => void seen.push('request'),
  onRequestParse: () => void seen.push('request parse'),
  onParams: () => void seen.push('params'),
  onEnveloped: () => void seen.push('enveloped'),
  onParse: () => void seen.push('parse'),
  onValidate: () => void seen.push('validate'),
  onContextBuilding: () => void seen.push('context'),
  onExecute({ args: { document, operationName, contextValue } }) {
    seen.push(`${getOperationAST(document, operationName)?.operation} of ${contextValue.principal.subject}`);
    deny();
    return { onExecuteDone: () => void seen.push('done') };
  },
  onSubscribe({ args }) {
    seen.push(`subscription of ${args.contextValue.principal.subject}`);
    deny();
    return { onSubscribeResult: () => ({ onNext: () => void seen.push('next'), onEnd: () => void seen.push('end') }) };
  },
  onExecutionResult: () => void seen.push('result'),
  onResultProcess: () => void seen.push('process'),
  onResponse({ response }) {
    seen.push('response');
    response.headers.set('x-seen', 'yes');
  },
};

const before = ['params', 'enveloped', 'parse', 'validate', 'context'];
const executed = (kind: string) => [...before, `${kind} of ann`, 'done', 'result'];
const overHttp = (...steps: string[]) => ['request', 'request parse', ...steps, 'process', 'response'];

const query = '{ task(id: "dig") { title } }';
const like = 'mutation { updateTask(id: "dig", increment: { likes: 1 }) { task { likes } } }';
const subscription = 'subscription { task(id: "dig") { task { likes } } }';
const dig = { data: { task: { title: 'Dig' } } };
const denied = { errors: [{ message: 'not today', extensions: { code: 'FORBIDDEN' } }] };

let site: Site;
let ann: User;
beforeAll(async () => {
  site = await openSite([false, recorder], { compression: 'http' });
  ann = await site.user('ann');
});
afterAll(async () => {
  await ann[Symbol.asyncDispose]();
  await site[Symbol.asyncDispose]();
});
beforeEach(() => {
  seen.length = 0;
  isDenying = false;
});

const likes = async (): Promise<number> => (await ann.ask({ query: '{ task(id: "dig") { likes } }' })).data.task.likes;

function upload(): Promise<Response> {
  const body = new FormData();
  const query = 'mutation ($file: File!) { uploadAttachment(file: $file) { size } }';
  body.set('operations', JSON.stringify({ query, variables: { file: null } }));
  body.set('map', '{"0":["variables.file"]}');
  body.set('0', new Blob(['soil']), 'soil.txt');
  return fetch(`${site.url}/graphql`, {
    method: 'POST',
    headers: { ...ann.headers, 'apollo-require-preflight': '1' },
    body,
  });
}

describe.each<[string, () => Promise<Response>, object, string]>([
  ['POST', () => ann.post({ query }), dig, 'query'],
  ['GET', () => fetch(`${site.url}/graphql?${new URLSearchParams({ query })}`, { headers: ann.headers }), dig, 'query'],
  ['an upload', upload, { data: { uploadAttachment: { size: 4 } } }, 'mutation'],
  [
    'a REST route',
    () => ann.post({ collection: 'tasks' }, '/api/v1/store/find'),
    { documents: [{ title: 'Dig' }] },
    'query',
  ],
  [
    'fetch of an embedded server',
    () => site.fetch(new Request(`${site.url}/graphql?${new URLSearchParams({ query })}`, { headers: ann.headers })),
    dig,
    'query',
  ],
])('%s', (_, send, result, kind) => {
  it('passes all hooks in their order, each time', async () => {
    for (let time = 0; time < 3; time += 1) {
      const response = await send();
      expect(await response.json()).toMatchObject(result);
      expect(response.headers.get('x-seen')).toBe('yes');
      expect(response.headers.get('causality-token')).toBeTruthy();
      expect(seen.splice(0)).toEqual(overHttp(...executed(kind)));
    }
  });

  it('can be denied', async () => {
    isDenying = true;
    const response = await send();
    expect([response.status, await response.json()]).toMatchObject([403, denied]);
  });
});

it('The operations of a batch pass one after the other, within one request', async () => {
  const [written, read, streamed] = await ann.ask([
    { query: like },
    { query: '{ task(id: "dig") { likes } }' },
    { query: subscription },
  ]);
  expect(read.data.task).toEqual(written.data.updateTask.task);
  expect(streamed.errors).toMatchObject([{ extensions: { code: 'BAD_REQUEST' } }]);
  expect(seen).toEqual(
    overHttp(...executed('mutation'), ...executed('query'), ...before, 'subscription of ann', 'result'),
  );
});

it('GET runs no mutation', async () => {
  const response = await fetch(`${site.url}/graphql?${new URLSearchParams({ query: like })}`, { headers: ann.headers });
  expect(response.status).toBe(405);
});

it('A persisted document passes, once the server knows it', async () => {
  const extensions = { persistedQuery: { version: 1, sha256Hash: createHash('sha256').update(query).digest('hex') } };
  expect(await ann.ask({ extensions })).toMatchObject({ errors: [{ message: 'PersistedQueryNotFound' }] });
  await ann.ask({ query, extensions });
  seen.length = 0;
  expect(await ann.ask({ extensions })).toMatchObject(dig);
  expect(seen).toEqual(overHttp(...executed('query')));
});

it('A denied mutation writes nothing, and is counted', async () => {
  const [former, counted] = [await likes(), await site.metric('tideline_operation_seconds_count')];
  isDenying = true;
  expect(await ann.ask({ query: like })).toMatchObject(denied);
  expect(await site.metric('tideline_operation_seconds_count')).toBe(counted + 1);
  isDenying = false;
  expect(await likes()).toBe(former);
});

it('Plugins see each of many concurrent mutations once, and a retry counts once', async () => {
  const former = await likes();
  seen.length = 0;
  const keys = Array.from({ length: 20 }, (_, place) => `key ${place % 10}`);
  const answers = await Promise.all(
    keys.map((idempotencyKey) => ann.ask({ query: like, extensions: { idempotencyKey } })),
  );
  expect(answers.filter(({ extensions }) => extensions.idempotency?.replayed)).toHaveLength(10);
  expect(seen.filter((step) => step === 'done')).toHaveLength(20);
  expect(await likes()).toBe(former + 10);
});

it('Invalid requests get the errors of a server without plugins', async () => {
  await using plain = await openSite([]);
  await using other = await plain.user('ann');
  const bodies = [
    { query: '{ tasks' },
    { query: '{ nothing }' },
    { query: '{ __schema { description } }' },
    {},
    [],
    { query: subscription },
    { query, variables: 1 },
    { query: 'query ($id: ID!) { task(id: $id) { _id } }' },
  ];
  for (const body of bodies)
    for (const accept of ['application/json', 'application/graphql-response+json']) {
      const [ours, theirs] = [
        await ann.post(body, '/graphql', { accept }),
        await other.post(body, '/graphql', { accept }),
      ];
      const shown = async (response: Response) => [body, response.status, Object(await response.json()).errors];
      expect(await shown(ours)).toEqual(await shown(theirs));
    }
});

const titles = Array.from({ length: 1_000 }, (_, place) => `title${place}: title`).join(' ');

it('By default, a large answer is plain for fetch', async () => {
  await using usual = await openSite([recorder]);
  await using user = await usual.user('ann');
  const response = await user.post({ query: `{ task(id: "dig") { ${titles} } }` });
  expect(response.headers.get('content-encoding')).toBeNull();
  expect(await response.json()).toMatchObject({ data: { task: { title499: 'Dig' } } });
});

it('A large answer is compressed, and passes the hooks', async () => {
  const response = await ann.post({ query: `{ task(id: "dig") { ${titles} } }` });
  expect([response.headers.get('content-encoding'), response.headers.get('x-seen')]).toEqual(['gzip', 'yes']);
  expect(await response.json()).toMatchObject({ data: { task: { title499: 'Dig' } } });
});

describe('Server-sent events', () => {
  it('have the headers of plugins, and each event and the end pass them', async () => {
    const stream = await ann.stream(subscription);
    const first = (await stream.event()).data.task.task.likes;
    expect(stream.response.headers.get('x-seen')).toBe('yes');
    expect(seen).toEqual([...overHttp(...before, 'subscription of ann', 'result'), 'next']);
    await ann.ask({ query: like });
    expect((await stream.event()).data.task.task.likes).toBe(first + 1);
    await stream[Symbol.asyncDispose]();
    await soon(() => seen.filter((step) => /next|end/.test(step))).toEqual(['next', 'next', 'end']);
    expect(await site.metric('tideline_subscriptions')).toBe(0);
  });

  it('can be denied', async () => {
    isDenying = true;
    expect(await (await ann.stream(subscription)).event()).toMatchObject(denied);
  });
});

describe('A WebSocket', () => {
  const room = 'collection: "tasks", id: "dig"';
  const operations = [
    ['query', { query }],
    ['mutation', { query: like }],
    ['mutation', { query: `mutation { setPresence(${room}, value: 1) }` }],
  ] as const;
  const subscriptions = [subscription, `subscription { presence(${room}) { initial } }`];
  const watched = { query, extensions: { live: true } };

  it.each(operations)('takes a %s through the hooks', async (kind, payload) => {
    const { messages } = ann.overSocket(payload);
    await soon(() => messages).toEqual([expect.objectContaining({ data: expect.anything() }), 'complete']);
    expect(seen).toEqual(overHttp(...executed(kind)));
  });

  it.each(subscriptions)('takes %s through the hooks, until its end', async (query) => {
    const { messages, stop } = ann.overSocket({ query });
    await soon(() => messages).toMatchObject([{ data: {} }]);
    stop();
    await soon(() => seen).toEqual([...overHttp(...before, 'subscription of ann', 'result'), 'next', 'end']);
  });

  it('takes a watched query through the hooks', async () => {
    const { messages, stop } = ann.overSocket(watched);
    await soon(() => messages).toEqual([{ ...dig, extensions: { causality: { token: expect.any(String) } } }]);
    stop();
    expect(seen).toEqual(overHttp(...executed('query')));
  });

  it.each([...operations.map(([, payload]) => payload), ...subscriptions.map((query) => ({ query })), watched])(
    'lets a plugin deny $query',
    async (payload) => {
      isDenying = true;
      const { messages } = ann.overSocket(payload);
      await soon(() => messages).toMatchObject([denied, 'complete']);
    },
  );

  it('ends an invalid operation with an error message, which has nothing about HTTP', async () => {
    const { messages } = ann.overSocket({ query: '{ nothing }' });
    const extensions = { code: 'GRAPHQL_VALIDATION_FAILED', retry: 'never' };
    await soon(() => messages).toEqual([
      [{ message: expect.any(String), locations: [{ line: 1, column: 3 }], extensions }],
    ]);
  });
});

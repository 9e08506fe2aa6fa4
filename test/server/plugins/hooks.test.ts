/** What hooks may do, and that nothing of it reaches another caller. */
import { execute, GraphQLError, GraphQLSchema, isObjectType, parse, type ValidationContext } from 'graphql';
import { isAsyncIterable } from 'graphql-yoga';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { operationLimits } from '../../../common/limits/operations.ts';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { soon } from '../watched-queries/watchers.ts';
import { collectionsWith, type SitePlugin } from './collections.ts';
import { openSite, type Site, type User } from './site.ts';

/** The hooks of the present test. */
let hooks: SitePlugin = {};

const names = [
  'onRequest',
  'onParams',
  'onParse',
  'onValidate',
  'onContextBuilding',
  'onExecute',
  'onSubscribe',
  'onResponse',
];
const delegating = Object.fromEntries(
  names.map((name) => [name, (payload: unknown) => Reflect.get(hooks, name)?.(payload)]),
);

let site: Site;
let ann: User;
let bob: User;
beforeAll(async () => {
  site = await openSite([delegating]);
  [ann, bob] = [await site.user('ann'), await site.user('bob')];
});
afterAll(async () => {
  for (const one of [ann, bob, site]) await one[Symbol.asyncDispose]();
});
afterEach(async () => {
  vi.useRealTimers();
  hooks = {};
  site.logged.length = 0;
  await expect.poll(() => site.metric('tideline_subscriptions')).toBe(0);
});

const query = '{ task(id: "dig") { title notes } }';
const subscription = 'subscription { task(id: "dig") { task { title likes } } }';
const like = { query: 'mutation { updateTask(id: "dig", increment: { likes: 1 }) { task { likes } } }' };
const hidden = {
  errors: [{ message: expect.stringMatching(/^Unexpected/), extensions: { code: 'INTERNAL_SERVER_ERROR' } }],
};
const titled = (title: string) => ({ data: { task: { task: { title } } } });

describe('One caller', () => {
  it('is refused by a rule that another has passed with the same text', async () => {
    hooks.onValidate = ({ context, addValidationRule }) => {
      if (context.principal.subject === 'bob')
        addValidationRule((rule: ValidationContext) => rule.reportError(new GraphQLError('no')) ?? {});
    };
    for (let time = 0; time < 2; time += 1) {
      expect((await ann.ask({ query })).errors).toBeUndefined();
      expect(await bob.ask({ query })).toMatchObject({
        errors: [{ extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } }],
      });
    }
  });

  it('has a result changed in place, and the stored document stays', async () => {
    hooks.onExecute = ({ context }) => ({
      onExecuteDone({ result }) {
        if (context.principal.subject === 'bob') Object(result).data.task.notes.depth = 9;
      },
    });
    expect((await bob.ask({ query })).data.task.notes).toEqual({ depth: 9 });
    expect((await ann.ask({ query })).data.task.notes).toEqual({ depth: 1 });
  });

  it('has events changed in place, and the others on its topic keep theirs', async () => {
    hooks.onSubscribe = ({ context }) => ({
      onSubscribeResult: () => ({
        onNext({ result }) {
          const title = context.request.headers.get('x-title');
          if (title) Object(result).data.task.task.title = title;
        },
      }),
    });
    await using changed = await site.user('ann', { 'x-title': 'Rest' });
    const readers = [changed, ann, bob].map((user) => user.overSocket({ query: subscription }));
    await soon(() => readers.flatMap(({ messages }) => messages)).toHaveLength(3);
    await ann.ask(like);
    await soon(() => readers.map(({ messages }) => messages)).toMatchObject(
      ['Rest', 'Dig', 'Dig'].map((title) => [titled(title), titled(title)]),
    );
    for (const { stop } of readers) stop();
  });

  it.each([
    { query: 'subscription { task(id: "dig") { task { likes mood } } }' },
    { query: 'subscription { tasks { nodes { likes mood } } }' },
    { query: '{ task(id: "dig") { likes mood } }', extensions: { live: true } },
  ])('gets its own context in the custom resolver of $query', async (payload) => {
    hooks.onContextBuilding = async ({ context, extendContext }) =>
      extendContext({ mood: context.request.headers.get('x-mood') });
    await using glad = await site.user('ann', { 'x-mood': 'glad' });
    await using sad = await site.user('ann', { 'x-mood': 'sad' });
    const readers = [glad, sad].map((user) => user.overSocket(payload).messages);
    await soon(() => readers.flat()).toHaveLength(2);
    expect(await ann.ask(like)).toMatchObject({ data: { updateTask: {} } });
    await soon(() => readers.flat()).toHaveLength(4);
    const moods = readers.map((messages) => [...new Set(JSON.stringify(messages).match(/glad|sad|null/g))]);
    expect(moods).toEqual([['glad'], ['sad']]);
  });

  it('never gets the result that a cache has kept for another', async () => {
    allowLoggedError('a plugin puts in a result that was made for another caller, or before');
    let kept: object | undefined;
    hooks.onExecute = ({ setResultAndStopExecution }) => {
      if (kept) setResultAndStopExecution(kept);
      return {
        onExecuteDone({ result }) {
          kept = result;
        },
      };
    };
    await using eve = await site.user('eve');
    const first = await ann.ask({ query });
    expect(await ann.ask({ query })).toEqual(first);
    expect(Object.keys(first.extensions)).toEqual(['causality']);
    expect((await eve.ask({ query })).data).toEqual({ task: null });
    expect((await ann.ask({ query })).data).toEqual(first.data);
    expect(site.logged).toEqual([]);

    hooks.onExecute = () => ({ onExecuteDone: ({ setResult }) => setResult({ ...kept }) });
    expect(await eve.ask({ query })).toEqual({ errors: [expect.anything()], extensions: expect.anything() });
    expect(site.logged).toEqual([expect.stringContaining('made for another caller')]);
  });
});

describe('A plugin', () => {
  it('answers in the place of a mutation, which then writes nothing', async () => {
    const { likes } = (await ann.ask(like)).data.updateTask.task;
    hooks.onExecute = ({ setResultAndStopExecution }) => setResultAndStopExecution({ data: { updateTask: null } });
    expect(await ann.ask(like)).toEqual({ data: { updateTask: null } });
    hooks = {};
    expect((await ann.ask(like)).data.updateTask.task.likes).toBe(likes + 1);
  });

  it('replaces a result, which keeps its token', async () => {
    hooks.onExecute = () => ({
      onExecuteDone: ({ setResult }) => setResult({ data: { ok: 1 }, extensions: { cost: 2 } }),
    });
    expect(await ann.ask(like)).toEqual({ data: { ok: 1 }, extensions: { cost: 2, causality: expect.anything() } });
  });

  it('replaces the text, the document or the variables, within the checks of the server', async () => {
    hooks.onParams = ({ params, setParams }) => setParams({ ...params, query });
    expect(await ann.ask({ documentId: 'known to the plugin' })).toMatchObject({ data: { task: { title: 'Dig' } } });
    hooks = { onParse: ({ setParsedDocument }) => setParsedDocument(parse('{ task(id: "dig") { _id } }')) };
    expect((await ann.ask({ query })).data).toEqual({ task: { _id: 'dig' } });
    hooks = { onExecute: ({ args }) => void Object.assign(args, { variableValues: { id: 'dig' } }) };
    expect((await ann.ask({ query: 'query ($id: ID!) { task(id: $id) { _id } }' })).data).toEqual({
      task: { _id: 'dig' },
    });
    hooks = { onValidate: ({ setResult }) => setResult([]) };
    expect((await ann.ask({ query: '{ __schema { description } }' })).errors).toMatchObject([
      { extensions: { code: 'FORBIDDEN' } },
    ]);
  });

  it('changes the variables of each attempt, and the retry still counts once', async () => {
    let by = 0;
    hooks.onExecute = ({ args }) => void Object.assign(args, { variableValues: { by: ++by } });
    const query = 'mutation ($by: Float) { updateTask(id: "dig", increment: { likes: $by }) { task { likes } } }';
    const send = () => ann.ask({ query, variables: { by: 0 }, extensions: { idempotencyKey: 'once' } });
    const { data } = await send();
    expect(await send()).toMatchObject({ data, extensions: { idempotency: { replayed: true } } });
  });

  it('hides a field in each result of a watched query, whose patches do not show it', async () => {
    hooks.onExecute = () => ({
      onExecuteDone({ result }) {
        const { task } = Object(result).data;
        if (task) task.title = null;
      },
    });
    const { messages, stop } = ann.overSocket({
      query: '{ task(id: "dig") { title likes } }',
      extensions: { live: true },
    });
    await soon(() => messages).toMatchObject([{ data: { task: { title: null } } }]);
    const rename = (title: string) => ({
      query: `mutation { updateTask(id: "dig", set: { title: "${title}" }, increment: { likes: 1 }) { __typename } }`,
    });
    expect((await ann.ask(rename('Secret'))).errors).toBeUndefined();
    await soon(() => messages[1]).toMatchObject({ extensions: { patch: [{}], causality: {} } });
    expect(JSON.stringify(messages)).not.toMatch(/Secret|Dig/);
    stop();
    await ann.ask(rename('Dig'));
  });

  it('drops and adds events, and ends the subscription', async () => {
    hooks.onSubscribe = () => ({
      onSubscribeResult({ result, setResult }) {
        if (!isAsyncIterable(result)) return;
        setResult(
          (async function* () {
            yield titled('Welcome');
            let count = 0;
            for await (const event of result) {
              if (++count < 2) continue;
              yield event;
              return;
            }
          })(),
        );
      },
    });
    const { messages } = ann.overSocket({ query: subscription });
    await soon(() => messages).toHaveLength(1);
    const { likes } = (await ann.ask(like)).data.updateTask.task;
    await soon(() => messages).toMatchObject([titled('Welcome'), { data: { task: { task: { likes } } } }, 'complete']);
  });

  it('that takes its time keeps the order of the events on a socket', async () => {
    const order: string[] = [];
    hooks.onSubscribe = ({ args: { operationName } }) => ({
      onSubscribeResult: () => ({
        async onNext() {
          for (let turn = operationName === 'Slow' ? 5 : 0; turn > 0; turn -= 1) await new Promise(setImmediate);
          order.push(String(operationName));
        },
      }),
    });
    const readers = ['Slow', 'Fast'].map((operationName) =>
      ann.overSocket({ query: subscription.replace(' ', ` ${operationName} `), operationName }),
    );
    await soon(() => order).toHaveLength(2);
    await Promise.all([bob.ask(like), bob.ask(like), bob.ask(like)]);
    const likesIn = (messages: unknown[]) =>
      Object(messages.at(-1)).data.task.task.likes - Object(messages[0]).data.task.task.likes;
    await soon(() => readers.map(({ messages }) => likesIn(messages))).toEqual([3, 3]);
    expect(order.join()).not.toMatch(/Fast,Fast/);
    for (const { stop } of readers) stop();
  });

  it('that falls behind gets merged events, as a slow client does', async () => {
    const waiting: (() => void)[] = [];
    const onNext = () => (waiting.length === 0 ? new Promise<void>((resolve) => waiting.push(resolve)) : undefined);
    hooks.onSubscribe = () => ({ onSubscribeResult: () => ({ onNext }) });
    // On a busy machine, the writes take longer than a plugin may keep an event.
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const { messages, stop } = ann.overSocket({ query: subscription });
    while (waiting.length === 0) await new Promise(setImmediate);
    vi.useRealTimers();
    let likes = 0;
    for (let write = 0; write < socketLimits.queuedEvents + 5; write += 1)
      ({ likes } = (await bob.ask(like)).data.updateTask.task);
    waiting[0]?.();
    await soon(() => messages.at(-1)).toMatchObject({ data: { task: { task: { likes } } } });
    expect(messages).toHaveLength(socketLimits.queuedEvents + 1);
    stop();
  });

  it('answers a request by itself, reads its body, or replaces the response of a subscription', async () => {
    hooks.onRequest = async ({ request, endResponse }) =>
      endResponse(new Response(Object(await request.json()).query, { status: 418 }));
    const response = await ann.post({ query });
    expect([response.status, await response.text()]).toEqual([418, query]);
    hooks = { onResponse: ({ setResponse }) => setResponse(Response.json({ no: true }, { status: 402 })) };
    const replaced = await ann.post({ query: subscription }, '/graphql', { accept: 'text/event-stream' });
    expect([replaced.status, await replaced.json()]).toEqual([402, { no: true }]);
  });

  it.each(['onRequest', 'onResponse'])('refuses the operations of a WebSocket in %s', async (name) => {
    hooks = {
      [name]: (payload: object) =>
        (Reflect.get(payload, 'endResponse') ?? Reflect.get(payload, 'setResponse'))(
          new Response(null, { status: 401 }),
        ),
    };
    for (const { messages } of [ann.overSocket({ query }), ann.overSocket({ query: subscription })]) {
      await soon(() => JSON.stringify(messages)).toContain('UNAUTHENTICATED');
      expect(JSON.stringify(messages)).not.toContain('Dig');
    }
  });

  it.each([true, false])('wraps resolvers, and gets its own context there (generic: %s)', async (generic) => {
    const shouting: SitePlugin = {
      onSchemaChange({ schema }) {
        const type = schema.getType('Task');
        const { title } = isObjectType(type) ? type.getFields() : {};
        const { resolve } = title ?? {};
        if (title)
          title.resolve = async (...given) => `${resolve?.(...given)}${given[2].request.headers.get('x-mark')}`;
      },
    };
    await using own = await openSite([], { collections: collectionsWith([shouting], { generic }) });
    await using loud = await own.user('ann', { 'x-mark': '!' });
    await using unsure = await own.user('ann', { 'x-mark': '?' });
    const readers = [loud, unsure].map((user) => user.overSocket({ query: subscription }).messages);
    await soon(() => readers.flat()).toHaveLength(2);
    await loud.ask(like);
    await soon(() => readers).toMatchObject(['Dig!', 'Dig?'].map((title) => [titled(title), titled(title)]));
  });

  it("writes to the server's log, to which Yoga adds nothing", async () => {
    const lines: unknown[] = [];
    const note = (fields: object, message: string) => void lines.push([message, fields]);
    const logging: SitePlugin = {
      onYogaInit: ({ yoga }) => yoga.log.info('start'),
      onRequest: ({ serverContext }) => serverContext.log.info('request'),
      onParams: ({ context }) => Object(context).log.child({ by: 'me' }).warn({ step: 2 }, 'params'),
      onExecute: ({ args }) => args.contextValue.log.warn('execute'),
    };
    await using own = await openSite([logging], { logger: { info: note, warn: note, error: note } });
    await using user = await own.user('ann');
    expect(lines).toContainEqual(['start', {}]);
    const ofOperation = [
      ['request', {}],
      ['params', { by: 'me', step: 2 }],
      ['execute', {}],
    ];

    lines.length = 0;
    await user.ask({ query });
    const { messages } = user.overSocket({ query });
    await expect.poll(() => messages.at(-1)).toBe('complete');
    await user.ask({ query, variables: 1 });

    expect(lines).toEqual([...ofOperation, ...ofOperation, ['request', {}]]);
  });

  it('adds plugins, measures each step, and is disposed of', async () => {
    const steps = new Set<string>();
    const phases = [
      'request',
      'requestParse',
      'operation',
      'init',
      'parse',
      'validate',
      'context',
      'execute',
      'resultProcess',
    ];
    const measuring = phases.map((phase) => [phase, (_: unknown, run: () => unknown) => steps.add(phase) && run()]);
    const added = { instrumentation: Object.fromEntries(measuring), onDispose: () => void steps.add('disposed') };
    const own = await openSite([{ onPluginInit: ({ addPlugin }) => addPlugin(added) }]);
    await own[Symbol.asyncDispose]();
    expect([...steps]).toEqual([...phases, 'disposed']);
  });
});

describe('A failing plugin', () => {
  const fail = () => {
    throw new Error('the password is swordfish');
  };

  it.each(names.filter((name) => name !== 'onSubscribe'))('is logged and hidden in %s', async (name) => {
    allowLoggedError('the password is swordfish');
    hooks = { [name]: fail };
    expect(await ann.ask({ query })).toMatchObject(hidden);
    expect(site.logged).toEqual(['the password is swordfish']);
  });

  it('leaves a mutation committed, and its client learns that', async () => {
    allowLoggedError('the password is swordfish');
    hooks.onExecute = () => ({ onExecuteDone: fail });
    expect(await ann.ask(like)).toMatchObject({
      ...hidden,
      data: null,
      extensions: { causality: { write: expect.any(String) } },
    });
  });

  it.each<[string, SitePlugin['onSubscribe'], unknown[]]>([
    ['onSubscribeResult', () => ({ onSubscribeResult: fail }), [hidden, 'complete']],
    ['onNext', () => ({ onSubscribeResult: () => ({ onNext: fail, onEnd: fail }) }), [hidden.errors]],
  ])('in %s ends its subscription', async (_, onSubscribe, expected) => {
    allowLoggedError('the password is swordfish');
    allowLoggedError('a plugin has failed at the end of a subscription');
    hooks.onSubscribe = onSubscribe;
    const { messages } = ann.overSocket({ query: subscription });
    await soon(() => messages).toMatchObject(expected);
  });

  it('that hangs ends its operation or subscription, and the socket goes on', async () => {
    allowLoggedError('the plugins have no result after 30000 ms');
    allowLoggedError('a plugin has kept an event for 30000 ms');
    let hung = 0;
    const hang = () => new Promise<void>(() => hung++);
    const kept = ann.overSocket({ query: subscription });
    await soon(() => kept.messages).toHaveLength(1);
    hooks = { onExecute: hang, onSubscribe: () => ({ onSubscribeResult: () => ({ onNext: hang }) }) };
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const [asked, subscribed] = [ann.overSocket({ query }), ann.overSocket({ query: subscription })];
    while (hung < 2) await new Promise(setImmediate);
    vi.advanceTimersByTime(operationLimits.customResolverMilliseconds);
    vi.useRealTimers();
    await soon(() => [asked.messages, subscribed.messages]).toMatchObject([[hidden, 'complete'], [hidden.errors]]);
    hooks = {};
    await bob.ask(like);
    await soon(() => kept.messages).toHaveLength(2);
    kept.stop();
  });
});

describe('What the server cannot honour', () => {
  it.each<[string, SitePlugin]>([
    ['plugins[0] calls setRequest', { onRequest: ({ request, setRequest }) => setRequest(request) }],
    ['replaced the executor', { onExecute: ({ setExecuteFn }) => setExecuteFn(execute) }],
    ['plugins[0].onParse returns a promise', Object({ onParse: () => Promise.reject(new Error('late')) })],
    [
      'read only property',
      {
        onParse:
          () =>
          ({ result }) =>
            void Object.assign(Object(result).definitions[0], { name: undefined }),
      },
    ],
    ["property 'principal'", { onContextBuilding: ({ extendContext }) => extendContext({ principal: undefined }) }],
    ['adds reader to the context', { onContextBuilding: ({ extendContext }) => extendContext(Object({ reader: 1 })) }],
    ['a stream of its own', { onParams: ({ setResult }) => setResult((async function* () {})()) }],
  ])('fails the operation: %s', async (problem, plugin) => {
    allowLoggedError('plugins[0] calls setRequest, but the server has read the request');
    allowLoggedError('a plugin has replaced the executor, which alone can open a transaction');
    allowLoggedError('plugins[0].onParse returns a promise, which Envelop does not await');
    allowLoggedError("Cannot assign to read only property 'name' of object '#<Object>'");
    allowLoggedError("Cannot assign to read only property 'principal' of object '#<Object>'");
    allowLoggedError('a plugin adds reader to the context, which has its own');
    allowLoggedError('a plugin answers with a stream of its own');
    hooks = plugin;
    expect(await ann.ask({ query: '{ task(id: "dig") { mood } }' })).toMatchObject(hidden);
    expect(site.logged).toEqual([expect.stringContaining(problem)]);
  });

  it.each<[string, SitePlugin]>([
    ['plugins[1] calls replaceSchema', { onSchemaChange: ({ replaceSchema }) => replaceSchema(new GraphQLSchema({})) }],
    ['plugins[1] calls setSchema', { onPluginInit: ({ setSchema }) => setSchema(new GraphQLSchema({})) }],
    [
      'that plugins[1] adds.onFetch is not a hook',
      { onPluginInit: ({ addPlugin }) => addPlugin(Object({ onFetch() {} })) },
    ],
  ])('fails the start: %s', async (problem, plugin) => {
    await expect(openSite([false, plugin])).rejects.toMatchObject({
      code: 'DEFINITION',
      message: expect.stringContaining(problem),
    });
  });

  it('is listed with its position and remedy', () => {
    class Misspelt {
      onExcute() {}
    }
    const plugins = [{ onResolverCalled() {} }, () => ({}), new Misspelt(), { requestDidStart() {} }, { onParse: 1 }];
    expect(() => checkDefinitions(collectionsWith(plugins))).toThrow(
      new RegExp(
        [
          /plugins\[0]\.onResolverCalled .* useOnResolve.*/,
          /plugins\[1] is a function: call it.*/,
          /plugins\[2]\.onExcute is not a hook .*onExecute.*/,
          /plugins\[3]\.requestDidStart .*Apollo Server.*/,
          /plugins\[4]\.onParse must be a function/,
        ]
          .map(({ source }) => source)
          .join('\n'),
      ),
    );
  });
});

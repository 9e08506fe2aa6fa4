import type { FormattedExecutionResult } from 'graphql';
import { describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../clients/client/api/types.ts';
import { encodeGlobalId } from '../../resolvers/global-ids.ts';
import { bearer, tokenOf } from '../server/identity/tokens.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { Random } from '../simulation/random.ts';
import { World } from '../world/world.ts';
import { resolvers } from './chat/resolvers.ts';
import { everything, openChat } from './chat/site.ts';

const message = 'id content isMine words likes rank sender { name }';
const say = (chatId: string, content: string, selection = message) =>
  `mutation { addMessage(input: { chatId: "${chatId}", content: "${content}" }) { echo edge { cursor node { ${selection} } } } }`;
const screens = [
  `{ chats { id name derivedName messages(limit: 2) { totalCount edges { cursor node { ${message} } } } } }`,
  '{ me { username phone isMe } caller careless named { __typename name ... on User { _id } } }',
  '{ lookUp(words: "hi a-b") { __typename ... on Message { id isMine } ... on Named { name } } }',
  '{ chat(chatId: "ours") { messages(limit: 9, order: OLDEST) { edges { cursor } } } his: chat(chatId: "his") { id } }',
  '{ derivedChats { nodes { name derivedMessages(first: 1) { __typename edges { node { isMine } } } } } }',
  '{ chats { messages(limit: -1) { totalCount } } }',
];

const shown = ({ data, errors }: { data?: unknown; errors?: FormattedExecutionResult['errors'] | undefined }) => ({
  data,
  errors: errors?.map(({ message, path, extensions }) => ({ message, path, extensions })),
});

it.each([1, 2, 3])('an offline device shows what the server shows after its mutations, seed %i', async (seed) => {
  await using world = await World.open();
  const { client, phone, ask } = await openChat(world);
  const random = new Random(seed);
  const bob = bearer(await tokenOf({ sub: 'bob' }));
  const watched: unknown[] = [];
  for (const [index, screen] of screens.entries())
    client.watch(screen, {}, (result) => {
      watched[index] = shown(result);
    });
  async function anyId(collection: string, field: string) {
    const { data } = await client.execute<{ all: { nodes: { _id: string }[] } }>(`{ all: ${field} { nodes { _id } } }`);
    const { _id: id } = random.pick([...(data?.all.nodes ?? []), { _id: 'none' }]);
    return random.chance(0.5) ? id : encodeGlobalId({ view: 'typed', collection, id });
  }
  async function anyMutation() {
    const chat = await anyId('chats', 'derivedChats');
    return random.pick([
      ...['hi', 'a-b', 'c', ''].map((text) => say(chat, text)),
      'mutation { addChat(recipientId: "bob") { id name } again: addChat(recipientId: "bob") { id } }',
      `mutation { like(id: "${await anyId('messages', 'messages')}") }`,
      `mutation { removeChat(chatId: "${chat}") }`,
    ]);
  }

  for (let round = 0; round < 6; round += 1) {
    await ask(await anyMutation(), {}, bob, 1);
    await world.settled();
    phone.goOffline();
    for (let count = 0; count < 5; count += 1) await client.execute(await anyMutation());
    const offline = await Promise.all(screens.map((screen) => client.execute(screen).then(shown)));
    expect(watched).toEqual(offline);
    phone.goOnline();
    await client.synced();
    await world.settled();

    expect(offline).toEqual(await Promise.all(screens.map((screen) => ask(screen).then(shown))));
    expect(watched).toEqual(offline);
    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
  }
  expect(world.errors).toEqual([]);
});

describe('a device', () => {
  it('gives the results and the errors that the server gives', async () => {
    allowLoggedError('a detail');
    allowLoggedError('the shared resolver of Query.later returned a promise');
    await using world = await World.open();
    const { client, phone, ask } = await openChat(world);
    phone.goOffline();

    for (const text of [
      say('ours', 'a-b', 'content words isMine'),
      say('ours', ''),
      say('his', 'hi'),
      'mutation { like(id: "hi") twice: like(id: "hi") }',
      'mutation { like(id: "none") }',
      'mutation { removeChat(chatId: "ours") none: removeChat(chatId: "none") }',
      '{ broken later careless }',
    ])
      expect(shown(await client.execute(text)), text).toEqual(shown(await ask(text)));
  });

  it('follows the claims of a new token', async () => {
    await using world = await World.open();
    const { client, phone } = await openChat(world);

    phone.token = await tokenOf({ sub: 'ann', roles: ['writer'], team: 'blue' });
    await world.pass(35_000);
    phone.goOffline();

    const { data } = await client.execute<{ caller: string }>('{ caller }');
    expect(JSON.parse(data?.caller ?? '')).toMatchObject({ roles: ['writer'], claims: { team: 'blue' } });
  });

  it.each<[string, string, Partial<ClientOptions>]>([
    ['a resolver that catches a miss', '{ careless }', { sync: [] }],
    ['a resolver that only the server has, though a property has its name', '{ me { name } }', {}],
    [
      'a field that only the page shares',
      '{ message(id: "hi") { loud } }',
      { resolvers: { Message: { loud: () => '?' } } },
    ],
    ['a resolver that the page lacks', '{ me { isMe } }', { resolvers: { Query: resolvers.Query } }],
    ['a result of an unknown scalar', '{ message(id: "hi") { words } }', { resolvers: { Message: resolvers.Message } }],
    [
      'an argument of an unknown scalar',
      '{ lookUp(words: "hi") { __typename } }',
      { resolvers: { Query: resolvers.Query } },
    ],
  ])('leaves to the server %s', async (_, text, options) => {
    await using world = await World.open();
    const { client, phone, ask } = await openChat(world, options);

    expect(shown(await client.execute(text))).toEqual(await ask(text));
    phone.goOffline();
    expect((await client.execute(text)).errors).toMatchObject([{ extensions: { code: 'NOT_SYNCED' } }]);
  });

  it('runs the resolvers of a new release over a stored manifest, and replays with one time', async () => {
    await using world = await World.open();
    const { tab, phone } = await openChat(world, { resolvers: undefined });
    await tab.close();
    phone.goOffline();

    const { client } = phone.openTab({ sync: everything, resolvers });
    const { data } = await client.execute('mutation { message: touch(id: "hi") { editedAt isMine } }');
    await world.pass(60_000);
    const other = phone.openTab({ sync: everything, resolvers }).client;

    expect(data).toEqual({ message: { editedAt: expect.any(String), isMine: false } });
    expect((await other.execute('{ message(id: "hi") { editedAt isMine } }')).data).toEqual(data);
  });

  it('keeps with autoSync what its resolvers read, across an offline restart', async () => {
    await using world = await World.open();
    const options = { sync: [], resolvers, autoSync: true };
    const { tab, phone, ask } = await openChat(world, options);
    const screen = `{ me { username } chats { name messages(limit: 2) { edges { node { ${message} } } } } }`;
    await tab.client.preload(screen);
    await tab.close();
    phone.goOffline();

    const { client } = phone.openTab(options);
    await client.execute(say('ours', 'a'));
    const offline = await client.execute(screen);
    phone.goOnline();
    await client.synced();
    await world.settled();

    expect(shown(offline)).toEqual(await ask(screen));
  });

  it('syncs a window although the app has taken the names of its filter and order', async () => {
    await using world = await World.open();
    const window = { collection: 'messages', where: { chatId: { eq: 'ours' } }, orderBy: { rank: 'DESC' }, first: 5 };
    const { client, phone } = await openChat(world, { sync: [{ collection: 'chats' }, window] });
    phone.goOffline();

    const { data } = await client.execute('{ chats { messages(limit: 1) { totalCount } } }');
    expect(data).toEqual({ chats: [{ messages: { totalCount: 1 } }] });
  });

  it("gets one event of the app's subscription for each new document that its user sees", async () => {
    await using world = await World.open();
    const { client, ask, asAdmin } = await openChat(world);
    const events: unknown[] = [];
    for (const field of ['messageAdded { content isMine }', 'chatRemoved'])
      client.watch(`subscription { ${field} }`, {}, ({ data, errors }) => events.push(errors ?? data));
    await world.settled();

    for (const text of ['a', 'a', 'quiet']) await client.execute(say('ours', text));
    await asAdmin(say('his', 'hidden'));
    await asAdmin('mutation { like(id: "hi") updateChat(id: "his", add: { members: ["ann"] }) { __typename } }');
    await world.settled();
    await ask('mutation { removeChat(chatId: "ours") }');
    await world.settled();

    const added = { messageAdded: { content: 'a', isMine: true } };
    expect(events).toEqual([added, added, { chatRemoved: 'ours' }]);
  });
});

describe('a mutation that needs the server', () => {
  const touch = 'mutation { touch(id: "hi") { text loud } }';
  const optimistic: ClientOptions['optimistic'] = { touch: ({ id }, { get }) => get('messages', id) };

  it.each<[string, Partial<ClientOptions>]>([
    ['its selection', {}],
    ['its reads', { sync: [] }],
    ['the selection of an optimistic result', { resolvers: undefined, optimistic }],
    ['the reads of an optimistic function', { resolvers: undefined, optimistic, sync: [] }],
  ])("for %s has the server's result online, in each tab", async (_, options) => {
    await using world = await World.open();
    const { client, phone } = await openChat(world, options);
    const other = phone.openTab({ sync: everything, resolvers, ...options }).client;
    await world.settled();

    for (const one of [client, other])
      expect(shown(await one.execute(touch))).toEqual({ data: { touch: { text: 'hi', loud: 'hi!' } } });
  });

  it('is queued and shown offline, and names the missing field without an error', async () => {
    await using world = await World.open();
    const { client, phone, ask } = await openChat(world);
    const texts = '{ messages(orderBy: { rank: ASC }) { nodes { text } } }';
    const expected = { messages: { nodes: [{ text: 'ho' }, { text: 'a' }] } };
    phone.goOffline();

    const generated = await client.execute(
      'mutation { updateMessage(id: "hi", set: { text: "ho" }) { message { text loud } } }',
    );
    const custom = await client.execute(say('ours', 'a', 'loud'));

    expect(generated).toMatchObject({
      data: { updateMessage: { message: { text: 'ho', loud: null } } },
      extensions: {
        pending: true,
        missing: [{ path: ['updateMessage', 'message', 'loud'], extensions: { code: 'NOT_SYNCED' } }],
      },
    });
    expect(custom.extensions.missing).toMatchObject([{ path: ['addMessage', 'edge', 'node', 'loud'] }]);
    expect([generated.errors, custom.errors]).toEqual([undefined, undefined]);
    expect((await client.execute(texts)).data).toEqual(expected);
    phone.goOnline();
    await client.synced();
    await world.settled();
    expect((await ask(texts)).data).toEqual(expected);
  });
});

describe('a shared mutation at the server', () => {
  it('repeats any result under its key, also at another replica', async () => {
    await using world = await World.open();
    const { ask } = await openChat(world);
    const mutations = ['like(id: "hi")', 'removeChat(chatId: "ours")'].map((field) => `mutation { ${field} }`);

    for (const [index, text] of [say('ours', 'a'), ...mutations].entries()) {
      const first = await ask(text, {}, { 'Idempotency-Key': `key ${index}` });
      await world.settled();

      expect(first.errors).toBeUndefined();
      expect(await ask(text, {}, { 'Idempotency-Key': `"key ${index}"` }, 1)).toEqual(first);
    }
  });
});

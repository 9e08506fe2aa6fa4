import { beforeEach, describe, expect, it } from 'vitest';
import type { ClientBundle } from '../../../world/device.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { edit, lineOf, list, openChat, remove, say, sync, watch } from './chat.ts';

beforeEach(openWorld);

const authors = '{ messages(orderBy: { n: ASC }) { nodes { author { name } } } }';
const firstTwo = [{ collection: 'messages', orderBy: [{ n: 'ASC' as const }], first: 2 }];

describe('a field that needs the server', () => {
  it('is an error at its path offline, beside the rest', async () => {
    const { device, openTab } = await openChat();
    const { client } = await openTab({ sync });
    device.goOffline();

    const result = await client.execute('{ digest message(id: "m1") { text loud } }');

    expect(lineOf(result)).toBe('null one null NOT_SYNCED@digest NOT_SYNCED@message.loud');
    expect((await client.execute('{ __typename digest }')).data).toBeUndefined();
  });

  it('shows stored rows beside a list of the server', async () => {
    const { device, openTab } = await openChat();
    const { client } = await openTab({ sync });
    const { lines } = await watch(client, '{ message(id: "m1") { text } people { nodes { name } } }');
    device.goOffline();

    await client.execute(edit('m1', 'text: "new"'));

    expect(lines).toEqual(['one Ann Bob Cy', 'new Ann Bob Cy (stale)']);
  });

  it('stays with its document without a selected id, as do its errors', async () => {
    const { device, openTab, ask } = await openChat();
    const { client } = await openTab({ sync });
    const query = '{ messages(orderBy: { n: ASC }) { nodes { ...M } } } fragment M on Message { big: loud broken }';
    const { lines, results } = await watch(client, query);
    const { data, errors } = await ask(query);
    expect(results[0]?.data).toEqual(data);
    expect(results[0]?.errors).toMatchObject(errors);
    device.goOffline();

    await client.execute(edit('m1', 'n: 4'));

    expect(lines.at(-1)).toBe('TWO null THREE fine ONE fine BAD_USER_INPUT@messages.nodes.0.broken (stale)');
  });

  it('shows a typed message at once, and then with its value', async () => {
    const { client } = await (await openChat()).openTab({ sync });
    const { lines } = await watch(client, list);

    await client.execute(say);
    expect(lines).toHaveLength(2);

    await settled();
    expect(lines).toEqual([
      'one ONE two TWO three THREE',
      'typed null one ONE two TWO three THREE NOT_SYNCED@messages.nodes.0.loud (stale)',
      'typed TYPED one ONE two TWO three THREE',
    ]);
  });

  it('is a hole once the line is lost', async () => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync });
    const { lines } = await watch(client, list);

    device.goOffline();
    await client.execute(say);

    await settled();
    expect(lines.at(-1)).toBe('typed null one ONE two TWO three THREE NOT_SYNCED@messages.nodes.0.loud (stale)');
  });

  it.each(['leads', 'follows'])('never goes back while the user types in a tab that %s', async (role) => {
    const { openTab, world } = await openChat();
    const { client } = await openTab({ sync });
    if (role === 'follows') await openTab({ sync });
    const { lines } = await watch(client, '{ message(id: "m1") { n loud } }');

    for (let n = 2; n <= 20; n += 1) {
      await client.execute(edit('m1', `n: ${n}, text: "t${n}"`));
      expect(Number.parseInt(lines.at(-1) ?? '', 10)).toBe(n);
      await world.pass(7 * n);
    }

    await settled();
    const numbers = lines.map((line) => Number.parseInt(line, 10));
    expect(numbers).toEqual([...numbers].sort((a, b) => a - b));
    for (const line of lines.slice(1)) expect(line).toMatch(/^(\d+) T\1$|stale/);
    expect(lines.at(-1)).toBe('20 T20');
  });

  it("shows another user's message only with its value, also after an outage", async () => {
    const { openTab, put, device } = await openChat();
    const { client } = await openTab({ sync });
    const { lines } = await watch(client, list);

    await put('messages', { chat: 'ours', n: 4, text: 'four' });
    await settled();
    device.goOffline();
    await client.execute(remove('m1'));
    await put('messages', { chat: 'ours', n: 5, text: 'five' });
    device.goOnline();

    await settled();
    expect(lines.join()).not.toContain('NOT_SYNCED');
    expect(lines.at(-1)).toBe('two TWO three THREE four FOUR five FIVE');
  });

  it('does not show the former target of a changed reference', async () => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync });
    const { lines } = await watch(client, authors);
    device.goOffline();

    await client.execute(edit('m1', 'author: "Bob"'));
    await client.execute(edit('m3', 'author: "Cy"'));

    await settled();
    expect(lines.slice(1)).toEqual(['Bob Bob Ann (stale)', 'Bob Bob null NOT_SYNCED@messages.nodes.2.author (stale)']);
  });

  it("does not take the server's null for the target of a reference that the user has set since", async () => {
    const { openTab, device, put } = await openChat();
    await put('messages', { _id: 'm4', chat: 'ours', n: 4 });
    const { client } = await openTab({ sync });
    const { lines } = await watch(client, authors);
    device.goOffline();

    await client.execute(edit('m4', 'author: "Cy"'));

    await settled();
    expect(lines).toEqual(['Ann Bob Ann null', 'Ann Bob Ann null NOT_SYNCED@messages.nodes.3.author (stale)']);
  });

  it.each([
    ['nullable', '{ message(id: "m1") { text author { name } } }', 'one null NOT_SYNCED@message.author'],
    ['non-null', '{ message(id: "m1") { text loud } }', 'one null NOT_SYNCED@message.loud'],
    ['a list', '{ message(id: "m1") { text } people { nodes { name } } }', 'one null NOT_SYNCED@people'],
    ['in a list', '{ messages(first: 1) { nodes { loud } } }', 'null NOT_SYNCED@messages.nodes.0.loud'],
  ])('is never a silent null if it was never loaded and is %s', async (_, query, line) => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync, autoSync: true });
    device.goOffline();

    expect(lineOf(await client.execute(query))).toBe(line);
    expect((await watch(client, query)).lines).toEqual([line]);
  });

  it('leaves a list standing that an offline write uncovers', async () => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync: firstTwo });
    const { lines } = await watch(client, '{ messages(orderBy: { n: ASC }, first: 2) { nodes { text } } }');
    device.goOffline();

    await client.execute(remove('m1'));

    await settled();
    expect(lines).toEqual(['one two', 'two (partial)']);
  });
});

describe("documents within a server's value", () => {
  it('show edits and removals, also once the confirmation takes the row from the device', async () => {
    const { openTab } = await openChat();
    const { client } = await openTab({ sync: [{ collection: 'messages', where: { n: { lt: 5 } } }] });
    const { lines } = await watch(client, '{ picks { n } messages { edges { node { n } } } }');

    await client.execute(remove('m1'));
    await client.execute(edit('m2', 'n: 7'));

    await settled();
    expect(lines).toEqual(['1 2 3 1 2 3', '2 3 2 3 (stale)', '7 3 7 3 (stale)', '7 3 7 3']);
  });

  it('keep the documents and fields that only the admin reads', async () => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync });
    const { lines } = await watch(client, '{ everything { text flag } }');
    device.goOffline();

    await client.execute(edit('m1', 'text: "new"'));

    expect(lines.at(-1)).toBe('new spam two null three null foreign null (stale)');
  });
});

describe('partial', () => {
  const texts = '{ messages { totalCount nodes { text } } }';

  it('answers from the rows that are there, and only offline', async () => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync: firstTwo, partial: true });
    expect((await watch(client, texts)).lines).toEqual(['3 one two three']);
    device.goOffline();

    const { lines } = await watch(client, texts);
    await client.execute(edit('m1', 'text: "new"'));
    expect(lineOf(await client.execute(texts, {}, { partial: false }))).toBe('NOT_SYNCED@messages');
    expect(lineOf(await client.execute('{ message(id: "m1") { text } }'))).toBe('new');
    device.goOnline();

    await settled();
    expect(lines).toEqual(['2 one two (partial)', '2 new two (partial)', '3 new two three']);
  });

  it.each([
    ['{ message(id: "m3") { text } }', 'null (partial)'],
    ['{ messages(orderBy: { n: ASC }, first: 1) { totalCount nodes { n } } }', '2 1 (partial)'],
    ['{ messages(where: { not: { n: { in: [1] } } }) { nodes { n } } }', '2 (partial)'],
    ['{ chats(where: { messages: { some: { n: { gt: 1 } } } }) { nodes { name } } }', 'Ours (partial)'],
    ['{ chats(where: { messages: { none: { n: { eq: 3 } } } }) { nodes { name } } }', 'NOT_SYNCED@chats'],
    ['{ messages(where: { not: { author: { is: { name: { eq: "Ann" } } } } }) { totalCount } }', 'NOT_SYNCED@messages'],
    ['mutation { removeMessages(where: { n: { gt: 0 } }) { ids } }', 'NOT_SYNCED@'],
  ])('answers %s with %s', async (document, line) => {
    const { openTab, device } = await openChat();
    const { client } = await openTab({ sync: [...firstTwo, { collection: 'chats' }] });
    device.goOffline();

    expect(lineOf(await client.execute(document, {}, { partial: true }))).toBe(line);
  });
});

it.each(['text', 'text loud'])(
  'a watch of { %s } tells a change that the app first made in its result',
  async (fields) => {
    const { client } = await (await openChat()).openTab({ sync });
    const { lines, results } = await watch(client, `{ message(id: "m1") { ${fields} } }`);

    Object.assign(results[0]?.data?.message ?? {}, { text: 'bound' });
    await client.execute(edit('m1', 'text: "bound"'));

    expect(lines[1]).toMatch(/^bound/);
  },
);

describe('a developer', () => {
  const mixed = 'query Mixed { digest messages { nodes { loud author { name } } } }';
  const withMemberships = [...sync, { collection: 'memberships' }];

  it('sees the scopes, and all reasons why the server answers', async () => {
    const { client } = await (await openChat()).openTab({ sync: withMemberships });
    await watch(client, '{ messages { totalCount } }');
    await watch(client, mixed);
    (await watch(client, list)).stop();

    const { scopes, watches } = await client.inspect();

    expect(scopes).toMatchObject([{ rows: 3 }, { rows: 0, hint: expect.stringContaining('access.read') }]);
    expect(scopes[0]?.bytes).toBeGreaterThan(150);
    const reasons = [/digest.*autoSync/, /loud.*resolvers/, /add the scope.*people/].map((one) =>
      expect.stringMatching(one),
    );
    expect(watches).toMatchObject([
      { source: 'device', reasons: [] },
      { source: 'server', operationName: 'Mixed', reasons },
    ]);
  });

  it.each([
    [
      'development',
      { sync: withMemberships },
      [/read rule of memberships/, /Mixed would fail offline.*digest.*people/s],
    ],
    ['development', { autoSync: true }, [/Mixed would be stale offline.*digest.*loud/s]],
    ['production', { sync: withMemberships }, []],
  ])('is warned once of what would fail offline, in %s with %j', async (mode, options, expected) => {
    const { device, world } = await openChat();
    const define = { 'process.env.NODE_ENV': JSON.stringify(mode) };
    const load: ClientBundle = await world.outside(() => bundle('./clients/client/client.ts', undefined, { define }));
    const warnings: string[] = [];
    const warn = (text: string) => warnings.push(text);
    const { client } = device.openTab(options, (globals) => load({ ...globals, console: { ...console, warn } }));

    await watch(client, '{ messages { nodes { text } } }');
    await watch(client, mixed);
    await client.execute(mixed);

    await settled();
    expect(warnings).toEqual(expected.map((one) => expect.stringMatching(one)));
  });
});

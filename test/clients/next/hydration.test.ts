/** Rendered results meet a device. They come through the stream of Apollo's integration, as from `PreloadQuery`. */
import { addTypenameToDocument } from '@apollo/client/utilities';
import { type DocumentNode, parse, print } from 'graphql';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { ClientOptions } from '../../../clients/client/api/types.ts';
import { userOf } from '../../../clients/connection/users.ts';
import { partsOf, valueAt } from '../../../clients/libraries/data.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { type Bundle, bundle } from '../../world/platform/bundles.ts';
import { World } from '../../world/world.ts';
import { asAdmin } from '../adapters/members.ts';
import { messageOf, openChat, writeAt } from '../device/differential/chat.ts';
import type { Write } from '../device/differential/story.ts';
import type * as Exports from './browser-exports.ts';

/** Where the integration's link looks for a transported result. */
const streamKey = Symbol.for('apollo.read.readableStream');

const documentOf = (text: string) => addTypenameToDocument(parse(text));
const top = documentOf('{ messages(where: { rank: { gt: 8 } }, orderBy: { rank: DESC }) { nodes { id rank votes } } }');
const ninth = documentOf('{ message(id: "m9") { id rank votes } }');
const loud = documentOf('{ message(id: "m9") { id rank loud } }');
const add = 'mutation ($message: MessageCreateInput!) { createMessage(message: $message) { __typename } }';

/** Such as `10 9+`, with a plus for each vote. */
function textOf(data: unknown): string {
  const rows = partsOf(data).filter(({ value }) => valueAt(value, ['rank']));
  const votesOf = (row: unknown) => Number.parseInt(String(valueAt(row, ['votes']) ?? valueAt(row, ['loud'])), 10);
  return rows.map(({ value }) => valueAt(value, ['rank']) + '+'.repeat(votesOf(value))).join(' ');
}

let load: Bundle<typeof Exports>;
beforeAll(async () => {
  const define = { 'process.env.NODE_ENV': '"production"', 'process.env': '{}' };
  load = await bundle('./test/clients/next/browser-exports.ts', undefined, { define });
});

/** Ann's device has seen the messages 10 and 9, and has no open tab. */
async function open(options: Partial<ClientOptions>) {
  const world = await World.open();
  onTestFinished(() => world[Symbol.asyncDispose]());
  const site = await openChat(world);
  const token = await tokenOf({ sub: 'ann' });
  const device = await world.openDevice({ name: 'ann', token, server: site.at(0) });
  // The Next.js server keeps no rows, so each of its results has a causality token.
  const renderer = (await world.openDevice({ name: 'next', token, server: site.at(0) })).openTab({ autoSync: false });
  async function visit() {
    const tab = device.openTab(options);
    for (const query of [top, ninth, loud]) await tab.client.execute(query);
    await tab.client.synced();
    await world.settled();
    await tab.close();
  }
  async function render(query = top) {
    const { data, extensions } = await renderer.client.execute(print(query));
    expect(extensions.source).toBe('server');
    return { data, extensions: { causality: extensions.causality, renderedFor: userOf('ann') } };
  }
  function openPage() {
    const { client, page, close } = device.openTab(options);
    const library = load(page.globals);
    const apollo = library.browserApollo(client, new library.PresentUser(client), () => ({
      devtools: { enabled: false },
    }));
    function receive(value: Awaited<ReturnType<typeof render>>, query = top) {
      const stream = new ReadableStream({
        start(controller) {
          controller.enqueue({ type: 'next', value });
          controller.close();
        },
      });
      return apollo.query({ query, fetchPolicy: 'network-only', context: { [streamKey]: stream } });
    }
    /** @returns each different text that the query shows */
    function mount(query: DocumentNode = top) {
      const frames: string[] = [];
      apollo.watchQuery({ query }).subscribe(({ data, error }) => {
        const text = error ? 'error' : textOf(data);
        if (text !== (frames.at(-1) ?? '')) frames.push(text);
      });
      return frames;
    }
    const send = (rank: number) => client.execute(add, { message: messageOf({ action: 'add', rank }) });
    return { client, apollo, receive, mount, send, close };
  }
  const write = (action: Write['action'], rank: number) => writeAt(site, { action, rank });
  await visit();
  device.line.delay(100);
  return { world, site, device, visit, render, openPage, write };
}

const withRows: Record<string, Partial<ClientOptions>> = {
  scopes: { sync: [{ collection: 'chats' }, { collection: 'messages' }] },
  'default settings': {},
};

describe.each(Object.entries({ ...withRows, 'no rows': { autoSync: false } }))('With %s, a page', (_, options) => {
  it.each(['online', 'offline'])('keeps fresh HTML over an older device %s, and becomes live', async (line) => {
    const { world, device, render, openPage, write } = await open(options);
    await write('add', 11);
    const html = await render();
    if (line === 'offline') device.goOffline();
    const page = openPage();

    await page.receive(html);
    const frames = page.mount();
    await world.settled();
    expect(frames).toEqual(['11 10 9']);
    device.goOnline();
    await write('add', 12);
    await world.settled();

    expect(frames).toEqual(['11 10 9', '12 11 10 9']);
  });

  it.each(['online', 'offline'])('ignores a payload that comes late %s', async (line) => {
    const { world, device, render, openPage, write } = await open(options);
    const old = await render();
    const oldNinth = await render(ninth);
    const page = openPage();
    const frames = page.mount();
    await world.settled();
    await write('vote', 9);
    await world.settled();
    if (line === 'offline') device.goOffline();

    expect(textOf((await page.receive(old)).data)).toBe('10 9+');
    await page.receive(oldNinth, ninth);
    page.mount(ninth);
    await world.settled();

    expect(frames).toEqual(['10 9', '10 9+']);
  });

  it('drops a rendered row that the device never gets to see', async () => {
    const { world, device, render, openPage, write } = await open(options);
    const page = openPage();
    const frames = page.mount();
    await world.settled();
    device.goOffline();
    await write('add', 11);
    await page.receive(await render());
    await write('remove', 11);
    await world.settled();

    device.goOnline();
    await world.settled();

    expect(frames).toEqual(['10 9', '11 10 9', '10 9']);
  });

  it.each(['online', 'offline'])('lets no other query take a rendered value back %s', async (line) => {
    const { world, device, render, openPage, write } = await open(options);
    await write('vote', 9);
    const html = await render();
    if (line === 'offline') device.goOffline();
    const page = openPage();

    await page.receive(html);
    const frames = page.mount();
    page.mount(ninth);
    await world.settled();

    expect(frames).toEqual(['10 9+']);
  });

  it('adds a page to a rendered list without the option of a cache, and keeps both pages live', async () => {
    const { world, render, openPage, write } = await open(options);
    const query = documentOf(`query ($after: String) {
      messages(orderBy: { rank: DESC }, first: 2, after: $after) { nodes { id rank votes } pageInfo { endCursor } } }`);
    const html = await render(query);
    const page = openPage();
    await page.receive(html, query);
    const frames = page.mount(query);
    await world.settled();

    const [observable] = page.apollo.getObservableQueries();
    void observable?.fetchMore({ variables: { after: valueAt(html.data, ['messages', 'pageInfo', 'endCursor']) } });
    await world.settled();
    await write('vote', 7);
    await world.settled();

    expect(frames).toEqual(['10 9', '10 9 8 7', '10 9 8 7+']);
  });

  it('keeps a rendered value that only the server computes', async () => {
    const { world, render, openPage, write } = await open(options);
    await write('vote', 9);
    const page = openPage();
    await world.settled();

    await page.receive(await render(loud), loud);
    const frames = page.mount(loud);
    await world.settled();

    expect(frames).toEqual(['9+']);
  });

  it('keeps nothing that was rendered for another user', async () => {
    const { world, device, render, openPage } = await open(options);
    const html = await render();
    device.token = await tokenOf({ sub: 'bob' });
    const page = openPage();

    await page.receive(html);
    await world.settled();

    expect(textOf(page.apollo.extract())).toBe('');
    expect(textOf((await page.receive(html)).data)).toBe('');
  });
});

describe.each(Object.entries(withRows))('With %s, a device', (_, options) => {
  it('replaces old HTML offline', async () => {
    const { world, device, visit, render, openPage, write } = await open(options);
    const old = await render();
    await write('add', 11);
    await visit();
    device.goOffline();
    const page = openPage();

    await page.receive(old);
    const frames = page.mount();
    await world.settled();

    expect(frames).toEqual(['10 9', '11 10 9']);
  });

  it('keeps its unsent write over a newer payload', async () => {
    const { world, device, render, openPage, write } = await open(options);
    const page = openPage();
    const frames = page.mount();
    await world.settled();
    device.goOffline();
    await page.send(12);
    await write('add', 11);

    await page.receive(await render());
    await world.settled();
    device.goOnline();
    await world.settled();

    expect(frames).toEqual(['10 9', '12 10 9', '12 11 10 9']);
  });

  it('adds the unsent write of a former visit to fresh HTML', async () => {
    const { world, device, render, openPage, write } = await open(options);
    device.goOffline();
    const former = openPage();
    await former.send(12);
    await former.close();
    await write('add', 11);
    const html = await render();
    device.goOnline();
    const page = openPage();

    await page.receive(html);
    const frames = page.mount();
    await world.settled();

    expect(frames).toEqual(['11 10 9', '12 11 10 9']);
  });

  it('shows a write though it cannot catch up with the HTML', async () => {
    const { world, device, render, openPage, write } = await open(options);
    await write('add', 11);
    const html = await render();
    device.goOffline();
    const page = openPage();
    await page.receive(html);
    const frames = page.mount();
    await world.settled();

    await page.send(12);
    await world.settled();

    expect(frames).toEqual(['11 10 9', '12 10 9']);
  });
});

it.each([{}, { autoSync: false }])('W8: a write to a rendered row keeps an unseen edit, with %j', async (options) => {
  const { world, site, device, render, openPage } = await open(options);
  const setText = (text: string) =>
    `mutation { upsertMessage(message: { _id: "m9", text: "${text}" }) { __typename } }`;
  await asAdmin(site.at(0), setText('rendered'));
  const html = await render(documentOf('{ message(id: "m9") { id text } }'));
  const page = openPage();
  await page.receive(html, documentOf('{ message(id: "m9") { id text } }'));
  // A device that keeps the row would show the edit. One without rows learns only of its version.
  const keepsRow = options.autoSync !== false;
  if (!keepsRow) await asAdmin(site.at(0), setText('unseen'));
  await page.client.synced();
  device.goOffline();
  if (keepsRow) await asAdmin(site.at(0), setText('unseen'));

  await page.client.execute(setText('Ann'));
  device.goOnline();
  await world.settled();

  expect(await asAdmin(site.at(0), '{ message(id: "m9") { text conflicts { retained { value } } } }')).toEqual({
    message: { text: 'Ann', conflicts: [{ retained: [{ value: 'unseen' }] }] },
  });
});

it('W8: a form that opens before the first sync replaces the rendered value', async () => {
  const { world, site, device, render, openPage } = await open({ autoSync: true });
  const query = documentOf('{ message(id: "m9") { id text } }');
  const setText = (text: string) => `mutation { updateMessage(id: "m9", set: { text: "${text}" }) { __typename } }`;
  await asAdmin(site.at(0), setText('rendered'));
  const html = await render(query);
  device.storage = memoryStorage();
  const page = openPage();
  await page.receive(html, query);
  await world.pass(100);
  const basedOn = page.client.basedOn();
  await world.settled();

  await page.client.execute(setText('Ann'), {}, { basedOn });

  await world.settled();
  expect(await asAdmin(site.at(0), '{ message(id: "m9") { text conflicts { path } } }')).toEqual({
    message: { text: 'Ann', conflicts: [] },
  });
});

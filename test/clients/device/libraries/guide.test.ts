/** Runs the collections, the query and the hook of docs/clients/windows.md together. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { definitionsOf, operationOf } from '../../../guide/page-code.ts';
import { blocksOf } from '../../../guide/pages.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { World } from '../../../world/world.ts';
import type * as App from './guide-page.ts';

const page = 'docs/clients/windows.md';
const create = 'mutation ($text: String) { createMessage(message: { chat: "general", text: $text }) { __typename } }';

async function bundleHook() {
  const folder = await mkdtemp(join(tmpdir(), 'guide-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const hook = blocksOf(page).find(({ text }) => text.includes('function useMessages'));
  const app = JSON.stringify(join(import.meta.dirname, 'guide-page.ts'));
  await writeFile(join(folder, 'hook.ts'), `${hook?.text}\nexport * from ${app};\n`);
  return await bundle<typeof App & { useMessages: App.Hook }>(join(folder, 'hook.ts'));
}

it('loads more messages, keeps them live, and pages through them offline after a restart', async () => {
  const load = await bundleHook();
  const { default: collections } = await definitionsOf(page);
  await using world = await World.open();
  const server = (await world.openSite({ collections })).at(0);
  const { client: other } = (await world.openDevice({ name: 'bob', server })).openTab();
  await other.execute('mutation { createChat(chat: { _id: "general" }) { __typename } }');
  async function post(number: number) {
    await world.pass(10);
    await other.execute(create, { text: String(number) });
  }
  for (let number = 1; number <= 70; number += 1) await post(number);
  await other.synced();
  const device = await world.openDevice({ name: 'ann', server });
  async function openChat() {
    const tab = device.openTab({ autoSync: true });
    const { start, useMessages } = load(tab.page.globals);
    const shown = start(tab.client, useMessages, operationOf(page, 'Latest').text);
    await world.settled();
    async function loadMore() {
      await world.within(10_000, Promise.resolve(shown()?.loadMore()));
      await world.settled();
    }
    return { tab, loadMore, numbers: () => shown()?.messages?.map(({ text }) => Number(text)) };
  }
  const latest = (newest: number, length: number) => Array.from({ length }, (_, at) => newest - at);

  const online = await openChat();
  expect(online.numbers()).toEqual(latest(70, 30));
  await online.loadMore();
  expect(online.numbers()).toEqual(latest(70, 60));
  await post(71);
  await world.settled();
  expect(online.numbers()).toEqual(latest(71, 61));

  await online.tab.close();
  device.goOffline();
  const offline = await openChat();
  await offline.loadMore();

  expect(offline.numbers()).toEqual(latest(71, 60));
});

/** A return to a screen reuses its result, which must show neither the app's own changes nor another user's rows. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { memoryStorage } from '../../../../clients/storage/memory-storage.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld } from '../../../world/present.ts';
import { chatList, chatScreen, edit, messageOf, openChats } from './chats.ts';

beforeEach(openWorld);
afterEach(() => vi.restoreAllMocks());

it('shows what the server has, whatever has happened to the rows, the former result or the user', async () => {
  const { world, device, openTab, visit, send, atServer } = await openChats(3, 5);
  const { client } = openTab();
  async function expectReturn() {
    const results = await visit(client, chatList);
    const data = await atServer(chatList);
    expect(results.map((result) => result.data)).toEqual(results.map(() => data));
    return results;
  }
  await visit(client, chatList);
  await visit(client, chatScreen, { id: 'c1' });

  const [first] = await expectReturn();
  Object(first?.data).chats.nodes.pop().title = 'changed by a form';
  expect(await expectReturn()).toMatchObject([{ extensions: { source: 'device' } }]);

  await client.execute(edit, { id: 'm0-4' });
  await send(messageOf(1, 9));
  await world.pass(1_000);
  expect(await expectReturn()).toMatchObject([{ extensions: { source: 'device' } }]);

  device.token = await tokenOf({ sub: 'bob' });
  expect((await expectReturn()).at(-1)?.data).toMatchObject({ chats: { nodes: [{ title: 'Chat 3' }] } });
  expect(world.errors).toEqual([]);
});

it('shows a visited screen before it stores the use, in one transaction with the end of the former', async () => {
  const { world, openTab, visit } = await openChats(3, 5);
  const storage = memoryStorage();
  const updates = vi.spyOn(storage, 'update');
  const { client } = openTab({ storage });
  await visit(client, chatList);
  const leave = client.watch(chatScreen, { id: 'c1' }, () => {});
  await world.pass(5_000);
  updates.mockClear();
  const counts: number[] = [];

  leave();
  client.watch(chatList, {}, () => counts.push(updates.mock.calls.length));
  await world.pass(100);

  expect([...counts, updates.mock.calls.length]).toEqual([0, 1]);
});

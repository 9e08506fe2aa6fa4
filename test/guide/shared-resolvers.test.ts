/** The example of docs/clients/resolvers.md, on a device that has its resolvers. */
import { expect, it } from 'vitest';
import type { Resolvers } from '../../clients/client/client.ts';
import { createTestSite } from '../../testing/testing.ts';
import { definitionsOf, operationOf } from './page-code.ts';

const page = 'docs/clients/resolvers.md';
const send = operationOf(page, 'Send');

it('the shared mutation answers offline as at the server, and arrives later', async () => {
  const { default: collections, resolvers } = await definitionsOf<{ resolvers: Resolvers }>(page);
  await using site = await createTestSite({ collections });
  const ada = await site.user('ada').device({ autoSync: true, resolvers });
  const messages = '{ messages { nodes { text isMine } } }';
  await ada.client.preload(messages);
  await ada.goOffline();

  expect(await ada.execute(send.text)).toMatchObject(send.answer);
  expect((await ada.execute(messages)).data).toEqual({ messages: { nodes: [{ text: 'Hello', isMine: true }] } });
  expect((await ada.execute('mutation { send(text: " ") { text } }')).errors).toMatchObject([
    { extensions: { code: 'EMPTY' } },
  ]);

  await ada.goOnline();
  const bob = site.user('bob');
  expect((await bob.execute(messages)).data).toEqual({ messages: { nodes: [{ text: 'Hello', isMine: false }] } });
  expect(await bob.execute(send.text)).toMatchObject(send.answer);
});

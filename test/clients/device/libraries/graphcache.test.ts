import { Client as Urql } from '@urql/core';
import { cacheExchange } from '@urql/exchange-graphcache';
import { beforeEach, expect, it } from 'vitest';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { openWorld } from '../../../world/present.ts';
import { messageOf, openChats } from '../auto-sync/chats.ts';

beforeEach(openWorld);

const list = '{ messages(orderBy: { number: DESC }) { nodes { id number sender { id name } } } }';

it('shows each row with its own sender under Graphcache, when rows that had the same sender move', async () => {
  const { world, openTab, send } = await openChats(1, 1);
  await send(messageOf(0, 5));
  const { client } = openTab();
  await client.preload(list);
  const keys = { MessageConnection: () => null };
  const urql = new Urql({ url: '/graphql', exchanges: [cacheExchange({ keys }), tidelineExchange(client)] });
  let shown: unknown;
  urql.query(list, {}).subscribe(({ data }) => {
    shown = data?.messages.nodes;
  });
  await client.preload('{ people { nodes { name } } }');
  await world.settled();

  await send(messageOf(0, 6));
  await world.settled();

  expect(shown).toMatchObject([1, 0, 0].map((person) => ({ sender: { name: `Person ${person}` } })));
});

/** A `beforeCommit` that counts also judges the rows that an adapter pushes. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { collection, string } from '../../../definitions/language.ts';
import type { World } from '../../world/world.ts';
import { adapters } from './apps.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

const notes = collection(
  'Note',
  { text: string() },
  {
    beforeCommit: ({ after, count }) =>
      after && count('notes', { where: { text: { eq: after.text } } }) > 1
        ? { code: 'TAKEN', message: 'The text is taken' }
        : undefined,
  },
);

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it.each(adapters)('%s reports the offline row that the check refuses, and sends the others', async (_, open) => {
  const site = await world.openSite({ collections: { notes }, replicas: 2 });
  await using app = await open(site.at(0), { token: undefined });
  await world.settled();
  app.setOnline(false);
  for (const text of ['before', 'rival', 'then']) await app.insert({ _id: text, text });
  await site.at(1).run('mutation { createNote(note: { _id: "first", text: "rival" }) { __typename } }');

  app.setOnline(true);
  await world.settled(retryMilliseconds);

  const nodes = [{ _id: 'before' }, { _id: 'first' }, { _id: 'then' }];
  expect(await site.at(1).run('{ notes { nodes { _id } } }')).toEqual({ notes: { nodes } });
  expect(await app.shown()).toMatchObject(nodes);
  expect(app.reports().filter(({ code }) => code === 'TAKEN')).toMatchObject([{ written: { _id: 'rival' } }]);
});

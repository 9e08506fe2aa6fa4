/** Each test has its own server, without a port. See node_modules/tideline/docs/guide/testing.md. */
import type { CollectionSources } from 'tideline';
import { createTestSite, type TestUser } from 'tideline/testing';
import { expect, it } from 'vitest';
import collections from '../collections.ts';
import { resolvers } from '../resolvers.ts';

const add = 'mutation { addNote(text: "Buy milk") { _id author createdAt } }';
const like = 'mutation ($id: ID!) { updateNote(id: $id, increment: { likes: 1 }) { __typename } }';
const finish = 'mutation ($id: ID!) { updateNote(id: $id, set: { isDone: true }) { __typename } }';
const read = '{ notes { nodes { likes isDone } } }';
const sync = [{ collection: 'notes' }] as const;

async function addAs(user: TestUser<typeof collections>) {
  const { data } = await user.execute<{ addNote: { _id: string } }>(add);
  return { id: data?.addNote._id };
}

it('gives a note its author and its time', async () => {
  await using site = await createTestSite({ collections, now: '2030-01-01T09:00:00Z' });

  const { data } = await site.user('ann').execute(add);

  expect(data).toMatchObject({ addNote: { author: 'ann', createdAt: '2030-01-01T09:00:00.000Z' } });
});

it('lets only the author finish a note', async () => {
  await using site = await createTestSite({ collections });
  const note = await addAs(site.user('ann'));

  expect((await site.user('bob').execute(finish, note)).errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  expect((await site.user('ann').execute(finish, note)).errors).toBeUndefined();
});

it('counts the likes of two devices that were offline', async () => {
  await using site = await createTestSite({ collections });
  const note = await addAs(site.user('ann'));
  const [phone, tablet] = [await site.user('ann').device({ sync }), await site.user('bob').device({ sync })];

  for (const device of [phone, tablet]) await device.goOffline();
  for (const device of [phone, tablet]) await device.execute(like, note);
  for (const device of [phone, tablet]) await device.goOnline();
  await site.settled();

  expect((await phone.execute(read)).data).toEqual({ notes: { nodes: [{ likes: 2, isDone: false }] } });
});

it('lists a note once that two devices add offline', async () => {
  await using site = await createTestSite<CollectionSources>({ collections });
  const phone = await site.user('ann').device({ sync, resolvers });
  const tablet = await site.user('bob').device({ sync, resolvers });

  for (const device of [phone, tablet]) await device.goOffline();
  for (const device of [phone, tablet]) await device.execute(add);
  for (const device of [phone, tablet]) await device.goOnline();

  expect(tablet.client.status.get().refused).toMatchObject([{ error: { code: 'ALREADY_LISTED' } }]);
  expect((await tablet.execute(read)).data).toEqual({ notes: { nodes: [{ likes: 0, isDone: false }] } });
});

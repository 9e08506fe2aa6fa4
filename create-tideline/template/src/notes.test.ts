/** Each test has its own server, without a port. See node_modules/tideline/docs/guide/testing.md. */
import { createTestSite } from 'tideline/testing';
import { expect, it } from 'vitest';
import collections from '../collections.ts';

const add = 'mutation { createNote(note: { _id: "milk", text: "Buy milk" }) { note { author createdAt } } }';
const like = 'mutation { updateNote(id: "milk", increment: { likes: 1 }) { __typename } }';
const finish = 'mutation { updateNote(id: "milk", set: { isDone: true }) { __typename } }';
const read = '{ note(id: "milk") { likes isDone } }';
const sync = [{ collection: 'notes' }] as const;

it('gives a note its author and its time', async () => {
  await using site = await createTestSite({ collections, now: '2030-01-01T09:00:00Z' });

  const { data } = await site.user('ann').execute(add);

  expect(data).toEqual({ createNote: { note: { author: 'ann', createdAt: '2030-01-01T09:00:00.000Z' } } });
});

it('lets only the author finish a note', async () => {
  await using site = await createTestSite({ collections });
  await site.user('ann').execute(add);

  expect((await site.user('bob').execute(finish)).errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  expect((await site.user('ann').execute(finish)).errors).toBeUndefined();
});

it('counts the likes of two devices that were offline', async () => {
  await using site = await createTestSite({ collections });
  await site.user('ann').execute(add);
  const [phone, tablet] = [await site.user('ann').device({ sync }), await site.user('bob').device({ sync })];

  for (const device of [phone, tablet]) await device.goOffline();
  for (const device of [phone, tablet]) await device.execute(like);
  for (const device of [phone, tablet]) await device.goOnline();
  await site.settled();

  expect((await phone.execute(read)).data).toEqual({ note: { likes: 2, isDone: false } });
});

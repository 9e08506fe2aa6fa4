/** What a resolver that was written for another server and an ORM does without thinking. */
import { expect, it, onTestFinished, vi } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const access = { read: t.anyone(true), create: t.signedIn };
const collections = {
  users: t.collection('User', { name: t.string() }, { access }),
  photos: t.collection('Photo', { user: t.reference('users', { reverse: 'photos' }) }, { access }),
};

const siteWith = (typeDefs: string, resolvers) =>
  createTestSite({ collections: t.defineCollections(collections, { typeDefs, resolvers, api: { generated: false } }) });

it.each([
  ['photos', { user: { name: 'Ann' } }, 'where.user.name: is not a condition: compare the id, or use is'],
  ['users', { photos: { every: {} } }, 'where.photos.every: is not a condition: use some or none'],
  ['users', { name: 'Ann' }, 'where.name: must be a condition, such as { eq: … }'],
  ['users', { name: { in: 'Ann' } }, 'where.name.in: must be a list'],
  ['users', { name: null }, 'where.name: null is not a filter: leave it out'],
])('says how to mend a filter of %s: %j', async (collection, where, message) => {
  const Query = { total: (_, __, { count }) => count(collection, { where }) };
  await using site = await siteWith('type Query { total: Int }', { Query });

  expect((await site.user('ann').execute('{ total }')).errors).toMatchObject([{ message }]);
});

it('gives a shared resolver the same info at the server and on a device', async () => {
  const place = (_, __, ___, { operation, parentType, fieldName }) =>
    `${operation.operation} ${parentType.name}.${fieldName}`;
  const resolvers = { Query: { here: place, box: () => ({}) }, Box: { inner: place }, Mutation: { act: place } };
  const typeDefs = 'type Query { here: String, box: Box } type Box { inner: String } type Mutation { act: String }';
  await using site = await siteWith(typeDefs, resolvers);
  const phone = await site.user('ann').device({ autoSync: true, resolvers });
  await phone.goOffline();

  for (const end of [site.user('ann'), phone]) {
    expect((await end.execute('{ here box { inner } }')).data).toEqual({
      here: 'query Query.here',
      box: { inner: 'query Box.inner' },
    });
    expect((await end.execute('mutation { act }')).data).toEqual({ act: 'mutation Mutation.act' });
  }
});

it('warns of an upload that shows no effect offline, although the device stores its file', async () => {
  const add = (_, __, { find, upsert }) => upsert('photos', { user: find('users')[0]?._id })._id;
  const resolvers = { Query: { hi: () => 'hi' }, Mutation: { add } };
  await using site = await siteWith('type Query { hi: String } type Mutation { add(file: Upload!): ID }', resolvers);
  const phone = await site.user('ann').device({ autoSync: true, resolvers });
  await phone.goOffline();
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());

  await phone.execute('mutation Add($file: Upload!) { add(file: $file) }', { file: new File(['tide'], 'a.txt') });

  await expect.poll(() => warn.mock.calls.join()).toContain('Add would show no effect offline');
});

/** The tool `fileUrl` on a device. */
import { beforeEach, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { openBlog, pictureOf, picturesIn, shownBy, urlsIn, watchFeed } from './blog.ts';
import { createPost, feed } from './resolvers.ts';

beforeEach(openWorld);

const post = (client: Client, title: string, image: unknown = pictureOf(title)) =>
  client.execute(createPost, { input: { title, image } });

/** Ann has posted these, and Bob's device has preloaded the feed. */
async function openWithPosts(...posts: readonly (string | File)[]) {
  const blog = await openBlog();
  const ann = await blog.deviceOf('ann');
  for (const one of posts) await (typeof one === 'string' ? post(ann.client, one) : post(ann.client, one.name, one));
  await ann.client.synced();
  await settled();
  return { ...blog, ann, bob: await blog.deviceOf('bob') };
}

it('shows an unsent picture at once, and keeps its URL when the server has it', async () => {
  const { device, client } = await (await openBlog()).deviceOf('ann');
  const { results, pictures } = watchFeed(client);
  await settled();
  device.goOffline();

  await post(client, 'sea');
  expect(await pictures()).toEqual(['sea']);
  await post(client, 'text', null);
  device.goOnline();
  await client.synced();
  await settled();

  expect(await pictures()).toEqual(['sea', null]);
  expect(new Set(results.flatMap(urlsIn).filter(Boolean)).size).toBe(1);
});

it('has an unsent picture in the first result after an offline restart, and in another tab', async () => {
  const { device, tab, client, open } = await (await openBlog()).deviceOf('ann');
  device.goOffline();
  const other = open();
  const inOtherTab = watchFeed(other.client);
  await post(client, 'sea');
  await settled(1_000);
  expect(await inOtherTab.pictures()).toEqual(['sea']);
  for (const one of [tab, other]) one.kill();

  const { results } = watchFeed(open().client);
  const once = await open().client.execute(feed);
  await settled();

  expect(await picturesIn(results[0])).toEqual(['sea']);
  expect(await picturesIn(once)).toEqual(['sea']);
});

it('has the picture of client.files.add in the result of its mutation', async () => {
  const { device, client } = await (await openBlog()).deviceOf('ann');
  device.goOffline();
  const { id } = await client.files.add(pictureOf('sea'));

  const { data } = await post(client, 'trip', id);

  expect(await shownBy(Object(data).createPost.image)).toBe('sea');
});

/** With a scope and without `autoSync`, Bob's device has the row of Ann's post, but not its file. */
async function openWithoutFile() {
  const { deviceOf } = await openWithPosts('sea');
  const bob = await deviceOf('bob', { autoSync: false, sync: [{ collection: 'posts' }] });
  return { bob };
}

it('has the pictures of a preloaded query offline', async () => {
  const { bob } = await openWithPosts('sea');
  await bob.client.synced();
  bob.tab.kill();
  bob.device.goOffline();

  expect(await picturesIn(await bob.open().client.execute(feed))).toEqual(['sea']);
});

it("downloads another user's picture, which then shows after an offline restart", async () => {
  const { bob } = await openWithoutFile();

  const { results } = watchFeed(bob.client);
  await settled(1_000);
  expect(await Promise.all(results.map(picturesIn))).toEqual([['sea']]);

  bob.tab.kill();
  bob.device.goOffline();
  expect(await picturesIn(await bob.open().client.execute(feed))).toEqual(['sea']);
});

it('shows a blank for a picture that the device lacks offline, and the picture once it arrives', async () => {
  const { bob } = await openWithoutFile();
  bob.device.goOffline();
  const { results, pictures } = watchFeed(bob.client);
  await settled(20_000);
  expect(await pictures()).toEqual(['blank']);

  bob.device.goOnline();
  await settled(5_000);

  expect(await pictures()).toEqual(['sea']);
  expect(results.flatMap(({ errors }) => errors ?? [])).toEqual([]);
});

it("gives a single query the server's URL while downloads are paused", async () => {
  const { bob } = await openWithoutFile();
  bob.client.files.pause();

  expect(await picturesIn(await bob.client.execute(feed))).toEqual(['signed URL']);
});

it('revokes a URL when the user loses the right to its file, and when the client closes', async () => {
  const { ann, bob } = await openWithPosts('hill', 'sea');
  const { results } = watchFeed(bob.client);
  await settled(1_000);
  const first = results.at(-1);

  await ann.client.execute('mutation ($id: ID!) { updatePost(id: $id, set: { title: "private" }) { __typename } }', {
    id: Object(first?.data).feed[0].id,
  });
  await settled(1_000);
  expect(await picturesIn(first)).toEqual(['revoked', 'sea']);

  await bob.client.close();
  expect(await picturesIn(first)).toEqual(['revoked', 'revoked']);
});

it('leaves a file that is no picture to the server, until the device has it', async () => {
  const { bob } = await openWithPosts(new File(['-'.repeat(20), 'minutes'], 'minutes.txt', { type: 'text/plain' }));
  const { results, pictures } = watchFeed(bob.client);
  await settled(1_000);
  expect(await pictures()).toEqual(['signed URL']);

  await bob.client.files.get(/attachment_\w+/.exec(String(urlsIn(results.at(-1))))?.[0] ?? '');
  await settled(1_000);

  expect(await pictures()).toEqual(['minutes']);
});

it("shows the device's file in place of a stored URL from a resolver that only the server runs", async () => {
  const { bob } = await openWithPosts('sea');
  const query = '{ feed { id banner } }';
  watchFeed(bob.client, query);
  await settled(4_000);

  bob.tab.kill();
  bob.device.goOffline();

  expect(await picturesIn(await bob.open().client.execute(query))).toEqual(['sea']);
});

it('renews the signed URLs of a live query before they expire', async () => {
  const { world, server, bob } = await openWithPosts('sea');
  const { results } = watchFeed(bob.open({ autoSync: false, resolvers: undefined }).client);

  for (let minutes = 0; minutes < 30; minutes += 5) {
    await world.pass(5 * 60_000);
    const { pathname, search } = new URL(String(urlsIn(results.at(-1))[0]));
    expect((await fetch(server.url + pathname + search)).status).toBe(200);
  }
  expect(results.flatMap(({ errors }) => errors ?? [])).toEqual([]);
});

it('works for a user with a cookie', async () => {
  const { deviceOf, posts } = await openBlog();
  const { client, open } = await deviceOf('ann', { accessToken: undefined });

  await post(client, 'private');
  await client.synced();
  expect(await picturesIn(await client.execute(feed))).toEqual(['private']);
  // The server answers a tab without scopes.
  const { results } = watchFeed(open({ autoSync: false, resolvers: undefined }).client);
  await settled();

  expect(await posts()).toEqual(['private 1']);
  expect((await fetch(String(urlsIn(results.at(-1))[0]))).status).toBe(200);
});

/** A file in a mutation's variables is queued with the mutation, and reaches the resolver as an attachment's id. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { storageFaults } from '../../../world/storage/disk.ts';
import { openBlog, pictureOf, shownBy } from './blog.ts';
import { createPost, publish } from './resolvers.ts';

beforeEach(openWorld);

const inputOf = (title: string, text = title) => ({ input: { title, image: pictureOf(text) } });

const uploadsOf = (client: Client) => client.files.status.get().uploads.map(({ id }) => id);

it('queues the files with their mutation, and sends both after an offline restart', async () => {
  const { deviceOf, posts } = await openBlog();
  const { device, tab, client, open } = await deviceOf('ann');
  device.goOffline();
  const input = { title: 'trip', image: pictureOf('sea'), extras: [pictureOf('hill'), new Blob(['notes'])] };

  const { data, extensions } = await client.execute(createPost, { input });

  expect(extensions).toMatchObject({ source: 'device', id: expect.any(String) });
  expect(await shownBy(Object(data).createPost.image)).toBe('sea');
  expect(input.image).toBeInstanceOf(File);
  tab.kill();
  const restarted = open().client;
  device.goOnline();
  await restarted.synced();
  await settled();
  expect(await posts()).toEqual(['trip 3']);
});

it('keeps the order of a mutation with a file and the next one', async () => {
  const { deviceOf, posts } = await openBlog();
  const { client } = await deviceOf('ann');
  const upsert = 'mutation ($post: PostInput!) { upsertPost(post: $post) { __typename } }';

  const results = await Promise.all([
    client.execute(upsert, { post: { _id: 'one', title: 'first', image: pictureOf('sea') } }),
    client.execute('mutation { updatePost(id: "one", set: { title: "second" }) { __typename } }'),
  ]);
  await client.synced();
  await settled();

  expect(results.map(({ errors }) => errors)).toEqual([undefined, undefined]);
  expect(await posts()).toEqual(['second 1']);
});

it('sends a mutation that only the server runs after its file', async () => {
  const { deviceOf, posts } = await openBlog();
  const { client } = await deviceOf('ann');

  const { data, errors } = await client.execute(publish, inputOf('news'));
  await settled();

  expect(errors).toBeUndefined();
  expect(await shownBy(Object(data).publish.image)).toBe('signed URL');
  expect(await posts()).toEqual(['news 1']);
});

it('refuses a file in the variables of a query', async () => {
  const { client } = await (await openBlog()).deviceOf('ann');

  const { errors } = await client.execute('query ($id: ID) { urlOf(id: $id) }', { id: pictureOf('sea') });

  expect(errors?.[0]?.message).toContain('variables.id is of the type File');
});

describe('frees the file', () => {
  it.each([
    ['that the resolver refuses', createPost, ''],
    ['that needs the server', publish, 'news'],
  ])('of an offline mutation %s', async (_, mutation, title) => {
    const { device, client } = await (await openBlog()).deviceOf('ann');
    device.goOffline();

    const { errors } = await client.execute(mutation, inputOf(title));
    await settled();

    expect(errors).toHaveLength(1);
    expect(uploadsOf(client)).toEqual([]);
  });

  it('of a cancelled mutation, once no other one names it', async () => {
    const { device, client } = await (await openBlog()).deviceOf('ann');
    device.goOffline();
    await client.execute(createPost, inputOf('one', 'sea'));
    await client.execute(createPost, inputOf('two', 'sea'));
    const cancel = () =>
      client.status
        .get()
        .unsent[0]?.cancel()
        .then(() => settled());

    await cancel();
    expect(uploadsOf(client)).toHaveLength(1);
    await cancel();
    expect(uploadsOf(client)).toEqual([]);
  });

  it('of a refused mutation when it is dismissed', async () => {
    const { device, client } = await (await openBlog()).deviceOf('ann');
    await client.execute(createPost, inputOf('spam'));
    await client.synced();
    const [refused] = client.status.get().refused;
    const [id = ''] = refused?.files ?? [];
    expect(await client.files.state(id)).toBe('SYNCED');

    await refused?.dismiss();
    await settled();

    device.goOffline();
    expect(await client.files.state(id)).toBe('NONE');
  });

  it('only if the app has not added it itself', async () => {
    const { device, client } = await (await openBlog()).deviceOf('ann');
    device.goOffline();
    const { id } = await client.files.add(pictureOf('sea'));

    await client.execute(createPost, inputOf('', 'sea'));
    await settled();

    expect(uploadsOf(client)).toEqual([id]);
  });
});

it.each(['its own', 'another'])('retries a refused mutation with %s file', async (which) => {
  const { deviceOf, posts } = await openBlog();
  const { device, client } = await deviceOf('ann');
  await client.execute(createPost, inputOf('spam', 'sea'));
  await client.synced();
  const [refused] = client.status.get().refused;
  device.goOffline();

  const image = which === 'another' ? pictureOf('hill') : refused?.files[0];
  const result = await refused?.retry({ input: { title: 'ham', image } });
  await settled();

  expect(await shownBy(Object(result?.data).createPost.image)).toBe(which === 'another' ? 'hill' : 'sea');
  device.goOnline();
  await client.synced();
  await settled();
  expect(await posts()).toEqual(['ham 1']);
});

describe.each(storageFaults)('with a storage that %s', (fault) => {
  it.each([
    ['shared', createPost],
    ['server-only', publish],
  ])('uploads the file of a %s mutation from memory', async (_, mutation) => {
    const { deviceOf, posts } = await openBlog();
    const { device, tab, open } = await deviceOf('ann');
    await tab.close();
    device.disk.fail(fault);

    const { data, errors, extensions } = await open().client.execute(mutation, inputOf('news'));
    await settled();

    expect([errors, extensions.source]).toEqual([undefined, 'server']);
    expect(await shownBy(Object(Object.values(data ?? {})[0]).image)).toBe('signed URL');
    expect(await posts()).toEqual(['news 1']);
  });

  it('since the start of the page, commits a mutation once', async () => {
    const { world, deviceOf, posts } = await openBlog();
    const { device, client } = await deviceOf('ann');
    device.disk.fail(fault);

    const { errors } = await client.execute(createPost, inputOf('news'));
    device.disk.heal();
    await world.pass(30_000);

    expect(errors).toBeUndefined();
    expect(await posts()).toEqual(['news 1']);
    expect(uploadsOf(client)).toEqual([]);
  });
});

it('says that nothing was sent if the device is offline and cannot store the file', async () => {
  const { device, client } = await (await openBlog()).deviceOf('ann');
  device.goOffline();
  device.disk.fail('is full');

  const { errors } = await client.execute(createPost, inputOf('news'));

  expect(errors).toMatchObject([{ extensions: { code: 'STORAGE_FAILED' } }]);
});

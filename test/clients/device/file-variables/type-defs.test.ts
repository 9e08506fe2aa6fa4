/** An app's own SDL with `scalar Upload`, and without the generated API. */
import { expect, it } from 'vitest';
import type { Resolvers } from '../../../../definitions/language.ts';
import { attachment, collection, defineCollections, signedIn } from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { pictureOf, picturesIn, shownBy } from './blog.ts';

const model = { posts: collection('Post', { image: attachment() }, { access: { read: signedIn, create: signedIn } }) };

const resolvers = {
  Query: { feed: (_, __, { find }) => find('posts') },
  Mutation: { createPost: (_, { image }: { image: string }, { upsert }) => upsert('posts', { image }) },
  Post: { image: (post, _, { fileUrl }) => fileUrl(post.image) },
} satisfies Resolvers<typeof model>;

const collections = defineCollections(model, {
  typeDefs: `
    scalar Upload
    type Post { id: ID!, image: String }
    type Query { feed: [Post!]! }
    type Mutation { createPost(image: Upload!): Post, preview(image: Upload!): String }`,
  resolvers,
  serverResolvers: { Mutation: { preview: (_, { image }: { image: string }, context) => context.fileUrl(image) } },
  api: { generated: false },
});

const feed = '{ feed { id image } }';

it('queues a file offline, and gives one to a resolver of the server with and without a storage', async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: site.at(0) });
  const open = () => device.openTab({ autoSync: true, resolvers });
  const first = open();
  await first.client.preload(feed);
  device.goOffline();

  await first.client.execute('mutation ($image: Upload!) { createPost(image: $image) { id } }', {
    image: pictureOf('sea'),
  });
  first.kill();

  const { client } = open();
  expect(await picturesIn(await client.execute(feed))).toEqual(['sea']);
  device.goOnline();
  await client.synced();
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });

  const preview = async (text: string) => {
    const { data } = await client.execute('mutation ($image: Upload!) { preview(image: $image) }', {
      image: pictureOf(text),
    });
    return await shownBy(data?.preview);
  };
  expect(await preview('hill')).toBe('signed URL');
  device.disk.fail('is full');
  expect(await preview('lake')).toBe('signed URL');
});

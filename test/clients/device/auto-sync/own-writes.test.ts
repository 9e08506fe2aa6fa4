/** The values that the server sets must not disturb a screen while its user's writes are unconfirmed. */
import { beforeEach, expect, it } from 'vitest';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import {
  claim,
  collection,
  dateTime,
  defineCollections,
  now,
  type Resolvers,
  reference,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';

beforeEach(openWorld);

const resolvers = {
  Mutation: { say: (_, __, { upsert, principal }) => upsert('notes', { author: principal.subject ?? null }) },
} satisfies Resolvers<typeof model>;

const model = {
  notes: collection('Note', { author: reference('users') }, { access: { read: signedIn, create: signedIn } }),
  users: collection('User', { name: string() }, { access: { read: signedIn } }),
  posts: collection(
    'Post',
    {
      text: string(),
      author: reference('users', { onCreate: claim('sub') }),
      createdAt: dateTime({ onCreate: now, index: true }),
    },
    { access: { read: signedIn, create: signedIn } },
  ),
};

const collections = defineCollections(model, {
  extend(builder, { shared }) {
    builder.mutationField('say', (t) => t.field({ type: 'Note', resolve: shared(resolvers.Mutation.say) }));
  },
});

const post = 'mutation ($text: String) { createPost(post: { text: $text }) { __typename } }';

async function open(options = {}) {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await World.present.openSite({ collections, settings });
  await upsert(site.at(0), 'users', { _id: 'ann', name: 'Ann' });
  const token = await tokenOf({ sub: 'ann' });
  const device = await World.present.openDevice({ name: 'ann', token, server: site.at(0) });
  device.line.delay(100);
  return { site, device, client: device.openTab({ autoSync: true, ...options }).client };
}

it("has the author of a user's first post offline", async () => {
  const { device, client } = await open();
  const feed = '{ posts { nodes { text writer: author { name } } } }';
  await client.preload(feed);
  device.goOffline();

  await client.execute(post, { text: 'first' });

  expect(await client.execute(feed)).toEqual({
    data: { posts: { nodes: [{ text: 'first', writer: { name: 'Ann' } }] } },
    extensions: { source: 'device' },
  });
});

it('has the author whom a shared mutation names offline', async () => {
  const { device, client } = await open({ resolvers });
  const feed = '{ notes { nodes { author { name } } } }';
  await client.preload(feed);
  device.goOffline();

  await client.execute('mutation { say { __typename } }');

  expect((await client.execute(feed)).data).toEqual({ notes: { nodes: [{ author: { name: 'Ann' } }] } });
});

const offsets = [0, -1_500, -3_600_000, 3_600_000];

it.each((['server', 'device'] as const).flatMap((waitFor) => offsets.map((off) => ({ waitFor, off }))))(
  'keeps new rows in order while they are confirmed, with a clock off by $off and waitFor $waitFor',
  async ({ waitFor, off }) => {
    const { device, client } = await open();
    const orders: string[] = [];
    device.clock.jump(off);
    client.watch('{ posts(orderBy: { createdAt: ASC }) { nodes { text } } }', {}, ({ data }) => {
      const texts = partsOf(data).flatMap(({ value }) => valueAt(value, ['text']) ?? []);
      orders.push(texts.join(''));
    });
    await settled();

    for (const text of 'abcdef') {
      await client.execute(post, { text }, { waitFor });
      await pass(80);
    }
    await settled();

    expect(orders.at(-1)).toBe('abcdef');
    expect(orders.filter((order) => !'abcdef'.startsWith(order))).toEqual([]);
  },
);

it("dates an offline row by the site's clock, although the admin has given another row a future time", async () => {
  const { site, device, client } = await open();
  const feed = '{ posts(orderBy: { createdAt: ASC }) { nodes { text } } }';
  device.clock.jump(-3_600_000);
  await upsert(site.at(0), 'posts', { text: 'past' });
  await upsert(site.at(0), 'posts', { text: 'future', createdAt: '2999-01-01T00:00:00.000Z' });
  await client.preload(feed);
  device.goOffline();

  await client.execute(post, { text: 'own' });

  const nodes = [{ text: 'past' }, { text: 'own' }, { text: 'future' }];
  expect((await client.execute(feed)).data).toEqual({ posts: { nodes } });
});

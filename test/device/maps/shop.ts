/** Shops with stock by item, on two replicas, and the phones of their members. */
import * as t from '../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { World } from '../../world/world.ts';

const isMember = { staff: { some: { user: { eq: t.claim('sub') } } } };

const collections = {
  staff: t.collection('Employee', { user: t.string(), shop: t.reference('shops', { reverse: 'staff' }) }),
  shops: t.collection(
    'Shop',
    {
      stock: t.mapOf(t.counter(), { index: true }),
      bins: t.mapOf(t.map({ label: t.string(), items: t.counter() })),
      cash: t.mapOf(t.counter(), { write: t.role('boss') }),
      place: t.map({
        city: t.string({ required: true }),
        floor: t.int({ was: 'level' }),
        code: t.string({ read: t.role('boss') }),
        editor: t.string({ onWrite: t.claim('sub') }),
      }),
      extra: t.json(),
      tags: t.setOf(t.string()),
    },
    {
      access: {
        read: [t.signedIn(isMember), t.role('till')],
        update: [t.signedIn(isMember), t.role('till')(true, { only: { increment: ['stock'] } })],
      },
      beforeCommit: ({ after }) =>
        (after?.stock?.tea ?? 0) < 0 ? { code: 'OUT_OF_STOCK', message: 'has too little tea' } : undefined,
    },
  ),
};

const resolvers = {
  Mutation: {
    shelve: (_, __, { update }) =>
      update('shops', 's', {
        increment: { stock: { tea: -1 }, bins: { top: { items: 1 } } },
        removeKeys: ['place.floor'],
        discard: { extra: ['theme'] },
      }),
  },
} satisfies t.Resolvers<typeof collections>;

const shopApp = (delivered: unknown[]) =>
  t.defineCollections(collections, {
    history: { days: 1 },
    spokes: { branch: { shops: { write: true }, staff: { write: true } } },
    sinks: { log: t.sink({ collections: ['shops'], handle: ({ changes }) => void delivered.push(...changes) }) },
    extend(builder, { shared }) {
      builder.mutationField('shelve', (field) =>
        field.field({ type: 'Shop', resolve: shared(resolvers.Mutation.shelve) }),
      );
    },
  });

export const first = {
  stock: { tea: 5 },
  bins: { top: { label: 'Top', items: 2 } },
  place: { city: 'Kiel', floor: 2 },
  extra: { theme: 'dark', panels: { left: true, 'a.b': 1 } },
};

export const selection = '{ stock bins place { city floor } extra conflicts { path } }';
export const reading = `{ shop(id: "s") ${selection} }`;
export const editing = `mutation ($set: ShopInput, $increment: ShopIncrement, $discard: ShopDiscard, $removeKeys: [String!]) {
  updateShop(id: "s", set: $set, increment: $increment, discard: $discard, removeKeys: $removeKeys) { shop ${selection} } }`;

/** The answer to `reading` if these fields have changed. */
export const shopWith = (changed: object) => ({ shop: { ...first, conflicts: [], ...changed } });

export const options = { sync: [{ collection: 'shops' }], resolvers };

export async function openShop(world: World) {
  const delivered: unknown[] = [];
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections: shopApp(delivered), settings, replicas: 2 });
  const creation = `mutation ($shop: ShopInput!) { upsertShop(shop: $shop) { __typename }
    upsertStaff(documents: [{ user: "ann", shop: "s" }, { user: "bob", shop: "s" }]) { __typename } }`;
  await site.at(0).ask(creation, { shop: { _id: 's', ...first } }, bearer(adminSecret));
  await world.settled();
  const asAnn = bearer(await tokenOf({ sub: 'ann' }));
  async function openPhone(name: string, replica = 0) {
    const device = await world.openDevice({ name, token: await tokenOf({ sub: name }), server: site.at(replica) });
    const tab = device.openTab({ ...options, waitFor: 'device' });
    await tab.client.synced();
    return { device, tab, client: tab.client };
  }
  const ask = (query: string, variables = {}, server = site.at(0)) => server.ask(query, variables, asAnn);
  return { site, delivered, asAnn, ask, openPhone };
}

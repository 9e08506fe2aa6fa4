/** A decimal's `scale`, on each way of writing. */
import { beforeEach, expect, it } from 'vitest';
import { anyone, collection, decimal, defineCollections, map, string } from '../../../definitions/language.ts';
import { answerOf } from '../../servers/tideline.ts';
import { openWorld, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';

beforeEach(openWorld);

const access = { read: anyone, create: anyone, update: anyone };
const shop = (scale?: number) =>
  defineCollections(
    {
      items: collection(
        'Item',
        { name: string(), price: decimal({ scale, min: 0 }), tax: map({ amount: decimal({ scale }) }) },
        { access },
      ),
    },
    {
      api: { generic: true },
      extend(builder, { shared }) {
        const resolve = shared(
          (_, __, { update }) => update('items', 'old', { set: { price: '0.125' } }) !== undefined,
        );
        builder.mutationField('discount', (t) => t.boolean({ resolve }));
      },
    },
  );

/** A site with a price from before its scale. */
async function openShop() {
  const site = await World.present.openSite({ collections: shop() });
  await site.at(0).run('mutation { createItem(item: { _id: "old", price: "10.005" }) { __typename } }');
  await site.deploy({ collections: shop(2) });
  return site.at(0);
}

const update = (set: string) => `mutation { updateItem(id: "old", set: { ${set} }) { item { name price } } }`;
const refused = (field: string) => [
  {
    message: expect.stringContaining(`${field}: must have at most 2 decimal places, not 0.125: round it`),
    extensions: { code: 'BAD_USER_INPUT' },
  },
];

it('the server refuses more places in the typed API, the generic API, a resolver and the JSON API', async () => {
  const server = await openShop();
  const errorsOf = async (mutation: string) => (await server.ask(mutation)).errors;
  const generic = 'mutation { upsert(collection: "items", document: { price: 0.125 }) { __typename } }';
  const posted = await fetch(`${server.url}/api/v1/store/write`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ commands: [{ method: 'upsert', collection: 'items', value: { price: '0.125' } }] }),
  });

  expect(await errorsOf(update('price: "0.125"'))).toMatchObject(refused('set.price'));
  expect(await errorsOf(update('tax: { amount: 0.125 }'))).toMatchObject(refused('set.tax.amount'));
  expect(await errorsOf(generic)).toMatchObject(refused('document.price'));
  expect(await errorsOf('mutation { discount }')).toMatchObject(refused('price'));
  expect((await answerOf(posted)).errors).toMatchObject(refused('value.price'));
  expect(await server.run(update('name: "Lamp"'))).toEqual({ updateItem: { item: { name: 'Lamp', price: '10.005' } } });
  expect(await server.run(update('price: "0.1200"'))).toMatchObject({ updateItem: { item: { price: '0.1200' } } });
});

it('an offline device refuses more places, and edits the other fields of a document that has more', async () => {
  const server = await openShop();
  const device = await World.present.openDevice({ name: 'till', server });
  const { client } = device.openTab({ sync: [{ collection: 'items' }] });
  await client.synced();
  device.goOffline();

  expect((await client.execute(update('price: "0.125"'))).errors).toMatchObject(refused('set.price'));
  expect((await client.execute(update('name: "Lamp"'))).errors).toBeUndefined();
  expect(client.status.get().waiting).toBe(1);

  device.goOnline();
  await settled();
  expect(await server.run('{ item(id: "old") { name price } }')).toEqual({ item: { name: 'Lamp', price: '10.005' } });
});

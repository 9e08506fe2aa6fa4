/** The checkout of docs/guide/custom-resolvers.md, on devices that have its resolvers. */
import { expect, it } from 'vitest';
import type { Resolvers } from '../../clients/client/client.ts';
import { createTestSite } from '../../testing/testing.ts';
import { definitionsOf, operationOf } from './page-code.ts';

const page = 'docs/guide/custom-resolvers.md';
const buy = operationOf(page, 'Buy');
const buyOne = 'mutation { checkOut(product: "lamp", pieces: 1) { pieces } }';
const sync = [{ collection: 'products' }, { collection: 'purchases' }];

it('the shared mutation answers offline as at the server, and only one device gets the last piece', async () => {
  const { default: collections, resolvers } = await definitionsOf<{ resolvers: Resolvers }>(page);
  await using site = await createTestSite({ collections });
  const phone = await site.admin.device({ sync, resolvers });
  await phone.goOffline();
  expect(await phone.execute(buy.text)).toMatchObject(buy.answer);
  await phone.goOnline();
  const tablet = await site.admin.device({ sync, resolvers });

  for (const device of [phone, tablet]) await device.goOffline();
  for (const device of [phone, tablet]) expect((await device.execute(buyOne)).errors).toBeUndefined();
  expect((await phone.execute(buyOne)).errors).toMatchObject([{ extensions: { code: 'OUT_OF_STOCK' } }]);
  for (const device of [phone, tablet]) await device.goOnline();

  expect(tablet.client.status.get().refused).toMatchObject([{ error: { code: 'OUT_OF_STOCK' } }]);
  expect((await site.admin.execute('{ product(id: "lamp") { stock } purchases { totalCount } }')).data).toEqual({
    product: { stock: 0 },
    purchases: { totalCount: 2 },
  });
});

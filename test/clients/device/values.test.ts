/** Unusual and wrong values that an app gives the device client. */
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  collection,
  date,
  decimal,
  defineCollections,
  int,
  int64,
  signedIn,
  uint64,
} from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const fields = { signed: int64(), unsigned: uint64(), price: decimal(), day: date(), count: int() };
const collections = defineCollections({
  parts: collection('Part', fields, { access: { read: signedIn, create: signedIn } }),
});
const sync = [{ collection: 'parts' }] as const;
const add = 'mutation ($part: PartInput!) { upsertPart(part: $part) { __typename } }';

it('takes a large bigint in a write and in a filter', async () => {
  await using site = await createTestSite({ collections });
  const device = await site.user('ann').device({ sync });
  const find = 'query ($n: Int64) { parts(where: { signed: { eq: $n } }) { nodes { signed unsigned price } } }';
  const nodes = [{ signed: '-1152921504606846976', unsigned: '1152921504606846976', price: '9223372036854775808' }];
  await device.goOffline();

  const { errors } = await device.execute(add, {
    part: { signed: -(2n ** 60n), unsigned: 2n ** 60n, price: 2n ** 63n },
  });

  expect(errors).toBeUndefined();
  expect((await device.execute(find, { n: -(2n ** 60n) })).data).toEqual({ parts: { nodes } });
  expect((await device.execute(add, { part: { signed: 2n ** 63n } })).errors?.[0]?.message).toContain('signed');
  await device.goOnline();
  expect((await site.admin.execute(find, { n: '-1152921504606846976' })).data).toEqual({ parts: { nodes } });
});

it('does not blame its schema for a wrong value', async () => {
  await using site = await createTestSite({ collections });
  const device = await site.user('ann').device({ sync });
  await device.goOffline();

  const results = [
    await device.execute(add, { part: { day: new Date(5) } }),
    await device.execute(add, { part: { count: 'many' } }),
    await device.execute(add),
    await device.execute('mutation { upsertPart(part: { count: "many" }) { __typename } }'),
  ];

  for (const { errors } of results) expect(errors?.[0]?.message).not.toMatch(/go online/);
});

it('names a long refused scope by its beginning', async () => {
  await using site = await createTestSite({ collections });
  const { client } = await site.user('ann').device();
  const where = { or: Array.from({ length: 5_000 }, (_, eq) => ({ count: { eq } })) };

  client.sync({ collection: 'parts', where });

  await expect(client.synced()).rejects.toThrow(/^the scope \{"collection":"parts".{100,600}$/);
  expect(client.status.get().error?.errors[0]?.extensions?.scope).toEqual({ collection: 'parts', where });
});

it('does not look at localStorage in Node, which warns of that', async () => {
  const get = vi.fn();
  vi.stubGlobal('localStorage', undefined);
  onTestFinished(() => void vi.unstubAllGlobals());
  Object.defineProperty(globalThis, 'localStorage', { get });
  await using site = await createTestSite({ collections });

  const device = await site.user('ann').device({ sync });
  await device.execute(add, { part: { count: 1 } });
  await device.client.clear();

  expect(get).not.toHaveBeenCalled();
});

/** With `tideline/client/early`, the code of offline passes is a download of its own. */
import { beforeAll, beforeEach, expect, it } from 'vitest';
import type { ClientBundle } from '../../../world/device.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { openSites, openTill, ordersAt } from './till.ts';

let gated: ClientBundle;

beforeAll(async () => {
  const call = "import('./sites-chunk.ts')";
  gated = await bundle('./clients/client/early.ts', ['chunks/downloaded.ts', call, `download().then(() => ${call})`]);
});
beforeEach(openWorld);

const clientWith =
  (download: () => Promise<void>): ClientBundle =>
  (globals) =>
    gated({ ...globals, download });

it.each([
  ['', 0],
  ['2', 1],
])('with OFFLINE_PASS_HOURS="%s" a page downloads it %i times', async (hours, expected) => {
  const { shop } = await openSites({ settings: { OFFLINE_PASS_HOURS: hours } });
  const till = await openTill('ann', shop);
  let downloads = 0;
  const count = async () => {
    downloads += 1;
  };

  await till.open({}, clientWith(count)).sell('a');
  await settled();

  expect(downloads).toBe(expected);
});

it.each(['gives the old token', 'throws', 'hangs'] as const)(
  'after a reload, a slow download costs no operation while accessToken %s',
  async (provider) => {
    const { shop } = await openSites();
    const till = await openTill('ann', shop);
    const first = till.open();
    await settled();
    first.leave();
    shop.line.cut();
    till.provider = provider;
    await pass(90_000);

    const ann = till.open(
      {},
      clientWith(() => pass(1_000)),
    );
    const [sale, viewer] = await Promise.all([ann.sell('a'), ann.client.execute('{ viewer { subject } }')]);
    await settled();

    expect([sale.errors, viewer.data]).toEqual([undefined, { viewer: { subject: 'ann' } }]);
    expect(await ordersAt(shop)).toBe('a');
    expect(ann.client.status.get().error).toBeUndefined();
  },
);

it('a page whose download fails works with its token', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);

  await till
    .open(
      {},
      clientWith(() => Promise.reject(new TypeError('Failed to fetch'))),
    )
    .sell('a');
  await settled();

  expect(await ordersAt(shop)).toBe('a');
});

/** S60. A request runs at two sites that stay apart for longer than a log keeps its idempotency keys. */
import { expect, it } from 'vitest';
import { requestRecordLimits, transactionLimits } from '../../../../common/limits/transactions.ts';
import { hubRequestsCollection, requestRecordsCollection } from '../../../../replica/sites/requests/request-records.ts';
import { adminSecret, bearer } from '../../../server/identity/tokens.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../queued/world.ts';
import { change, creation, day, mutation, openTills, removal, tea } from './tills.ts';

type Tills = Awaited<ReturnType<typeof openTills>>;

const sale = change('tea', 'increment: { count: -1 }');
const idle = removal('nothing');
const keyed = (key: string) => ({ 'idempotency-key': key });
const stampOf = (site: Site) => asAdmin(site.at(0), '{ viewer { idempotencyStamp } }');

function idsIn(site: Site, collection: string): readonly string[] {
  using view = site.at(0).tideline.replica.read();
  return Array.from(view.all(collection), ({ id }) => id);
}

/** The hub is busy enough to forget its older keys, and sweeps its records once. */
async function passDays(world: World, { hub, shop, depot, send }: Tills, days: number): Promise<void> {
  const fillBlock = async (name: string) => {
    const keys = transactionLimits.keyBlockBytes / 20;
    for (let key = 0; key < keys; key += 1) await send('hub', idle, keyed(`${name}-${key}`));
  };
  await fillBlock(`before-${days}`);
  for (const site of [hub, shop, depot]) site.at(0).clock.jump(days * day);
  await send('hub', idle, keyed(`after-${days}`));
  await world.pass(requestRecordLimits.sweepMilliseconds);
}

async function reportsOf({ hub }: Tills): Promise<string> {
  return JSON.stringify(await asAdmin(hub.at(0), '{ replica { refusedWrites { nodes { reason } } } }'));
}

it('a request counts once after an outage of ten days, and the hub then drops its record', async () => {
  await using world = await World.open();
  const tills = await openTills(world);
  const { hub, send, cut, heal, expectEverywhere } = tills;
  const cups = change('cup', 'increment: { count: 1 }');
  await send('hub', creation('cup'));
  await world.settled();
  cut();
  for (const place of ['hub', 'shop'] as const) await send(place, sale, keyed('at the hub'));
  for (const place of ['shop', 'depot'] as const) await send(place, cups, keyed('at both spokes'));
  await heal([tills.depot]);

  await passDays(world, tills, 10);
  await heal();
  await send('hub', cups, keyed('at both spokes'));

  await expectEverywhere([
    { _id: 'cup', note: 'new', price: null, count: 1, labels: [] },
    { ...tea, count: 9 },
  ]);
  expect(await reportsOf(tills)).not.toContain('reason');
  await world.pass(requestRecordLimits.sweepMilliseconds);
  expect(idsIn(hub, requestRecordsCollection)).toEqual(['horizon']);
});

it('past the limit, the operator learns that a request may have counted twice', async () => {
  await using world = await World.open();
  const tills = await openTills(world);
  const { hub, send, cut, heal } = tills;
  cut();
  await send('shop', sale, keyed('sale'));
  await world.pass(1_000);
  await send('hub', sale, keyed('sale'));

  await passDays(world, tills, requestRecordLimits.longestMilliseconds / day + 1);
  await heal();

  expect(hub.at(0).log).toContainEqual(
    expect.objectContaining({ message: expect.stringContaining('may count twice') }),
  );
  expect(await reportsOf(tills)).toContain('may have counted twice');
});

it('a quiet spoke refuses a retry whose record the hub has dropped', async () => {
  await using world = await World.open();
  const tills = await openTills(world);
  const { hub, send, expectEverywhere } = tills;
  const [since = ''] = /\d+/.exec(JSON.stringify(await stampOf(hub))) ?? [];
  const headers = { ...keyed('sale'), 'idempotency-since': since };
  await send('hub', sale, headers);

  await passDays(world, tills, 3);
  const { errors } = await send('shop', sale, headers);

  expect(errors).toMatchObject([{ extensions: { code: 'IDEMPOTENCY_EXPIRED' } }]);
  await expectEverywhere([{ ...tea, count: 9 }]);
});

it('S60: a spoke learns only of the requests in its scope, and no id from beyond it', async () => {
  await using world = await World.open();
  const { shop, openSpoke, send } = await openTills(world);
  const west = await openSpoke('west', 'west');
  const both = `${sale} { __typename } createItem(item: { _id: "secret", store: "west" })`;
  await send('hub', sale, keyed('east'));
  await world.settled();
  expect([shop, west].map((site) => idsIn(site, hubRequestsCollection).length)).toEqual([1, 0]);

  await send('hub', both, keyed('both'));
  await world.settled();
  const { errors } = await shop.at(0).ask(mutation(both), {}, { ...bearer(adminSecret), ...keyed('both') });

  expect(errors).toMatchObject([{ extensions: { code: 'RESULT_NOT_KEPT' } }]);
});

import { beforeAll, expect, it } from 'vitest';
import { countAt } from '../../../replica/crdt/counter-conditions.ts';
import { watch } from '../../../server/deciders/records.ts';
import type { Hub, Shop } from '../../world/hub.ts';
import { pass, settled, shareWorld } from '../../world/present.ts';
import { add, create, edit, generic, leftOf, openChain, run, rush, write } from './shops.ts';

let hub: Hub;
let east: Shop;
let west: Shop;
/** Holds all items, and so decides none. */
let office: Shop;

shareWorld();
beforeAll(async () => {
  hub = await openChain({ replicas: 2 });
  east = await hub.openSpoke('east', { claims: { store: 'east' }, replicas: 2 });
  west = await hub.openSpoke('west', { claims: { store: 'west' }, at: 1 });
  office = await hub.openSpoke('office', { kind: 'office' });
  await settled();
});

async function stock(id: string, left: number, fields = 'store: "east"'): Promise<void> {
  expect(await write(hub, create(id, `left: ${left}, ${fields}`))).toBe('ok');
  await settled();
}

async function cut(shop: Shop): Promise<AsyncDisposable> {
  shop.line.cut();
  await settled();
  return {
    async [Symbol.asyncDispose]() {
      shop.line.heal();
      await settled();
    },
  };
}

const everywhere = (id: string) => Promise.all([hub, east, office].map((site) => leftOf(site, id)));
const handOver = (sites: string) => write(hub, `handOverKeys(${sites})`);

it('the hub appoints the spoke whose scope fixes the documents', async () => {
  const data = await run(hub, '{ replica { deciders { collection fields fixed spoke } } }');

  const fields = ['left', 'sizes.*', 'shelf.boxes'];
  const parts = ['east', 'west'].map((store) => ({ collection: 'items', fields, fixed: { store }, spoke: store }));
  expect(data).toEqual({ replica: { deciders: expect.arrayContaining(parts) } });
  expect(data).toHaveProperty('replica.deciders.length', 2);
});

it('grants other sites decimal amounts down to exactly the minimum', async () => {
  await stock('decimal', 0.3);

  const outcomes = await Promise.all([hub, office, east].map((site) => write(site, add('decimal', -0.1))));

  await settled();
  expect([...outcomes, await write(office, add('decimal', -0.1))]).toEqual(['ok', 'ok', 'ok', 'PRECONDITION_FAILED']);
  expect(await everywhere('decimal')).toEqual([0, 0, 0]);
});

it('a cut-off spoke sells its stock, while other sites refuse a decrement for now and take an increment', async () => {
  await stock('cut', 5);
  {
    await using _ = await cut(east);
    expect(await rush(east.replicas, 'cut', 4)).toEqual({ ok: 5, PRECONDITION_FAILED: 3 });
    const { errors } = await hub.ask(`mutation { ${add('cut', -1)} }`);
    expect(errors).toMatchObject([{ extensions: { code: 'STORE_UNAVAILABLE', retry: 'same' } }]);
    expect(errors[0]?.message).toContain('the spoke east decides the counters of document "cut" of "items"');
    expect(await write(office, add('cut', -1))).toBe('STORE_UNAVAILABLE');
    expect([await write(hub, add('cut', 2)), await write(hub, edit('cut', 'set: { note: "n" }'))]).toEqual([
      'ok',
      'ok',
    ]);
  }
  expect(await everywhere('cut')).toEqual([2, 2, 2]);
});

it.each([
  ['a spoke', 'store: "east"'],
  ['the hub', 'store: "web"'],
])('all sites sell exactly the stock that %s decides', async (id, fields) => {
  await stock(id, 20, fields);
  const sellers = [...hub.replicas, office, ...(id === 'a spoke' ? east.replicas : [office, office])];

  expect(await rush(sellers, id, 6)).toEqual({ ok: 20, PRECONDITION_FAILED: 10 });

  await settled();
  expect([await leftOf(hub, id), await leftOf(office, id)]).toEqual([0, 0]);
  using view = hub.tideline.replica.read();
  expect([view.count('__keyRequests'), view.count('__keyAnswers')]).toEqual([0, 0]);
});

it('a site that lacks an increment of the decider sells all the same', async () => {
  await stock('late', 0);
  east.line.delay(500);
  await write(east, add('late', 1));

  expect([await leftOf(hub, 'late'), await write(hub, add('late', -1))]).toEqual([0, 'ok']);

  east.line.delay(0);
  await settled();
  expect(await everywhere('late')).toEqual([0, 0, 0]);
});

it('a spoke that is cut off after a grant sells all but the granted amount', async () => {
  await stock('granted', 3);
  east.line.delay(500);
  const sale = write(hub, add('granted', -2));
  expect(await sale).toBe('ok');
  {
    await using _ = await cut(east);
    expect(await leftOf(east, 'granted')).toBe(3);
    expect(await rush(east.replicas, 'granted', 1)).toEqual({ ok: 1, STORE_UNAVAILABLE: 1 });
    east.line.delay(0);
  }
  expect(await everywhere('granted')).toEqual([0, 0, 0]);
});

it.each([
  ['a reset', generic('a reset', 'remove: { path: "left" }')],
  ['a removal', 'removeItem(id: "a removal") { __typename }'],
  ['a move', edit('a move', 'set: { store: "west" }')],
])('%s waits for the decider, and then sees all its sales', async (id, change) => {
  await stock(id, 5);
  {
    await using _ = await cut(east);
    expect([await write(east, add(id, -2)), await write(hub, change)]).toEqual(['ok', 'STORE_UNAVAILABLE']);
  }
  east.line.delay(300);
  expect([await write(east, add(id, -1)), await write(hub, change)]).toEqual(['ok', 'ok']);

  east.line.delay(0);
  await settled();
  expect(await leftOf(hub, id)).toBe({ 'a reset': 0, 'a move': 2 }[id]);
});

it('a spoke gives a document away while it is cut off, and the next one sells the rest', async () => {
  await stock('given', 3);
  {
    await using _ = await cut(east);
    const outcomes = [await write(east, add('given', -1)), await write(east, edit('given', 'set: { store: "west" }'))];
    expect([...outcomes, await write(east, add('given', -1))]).toEqual(['ok', 'ok', 'FORBIDDEN']);
  }
  await using _ = await cut(west);
  expect(await rush([west], 'given', 3)).toEqual({ ok: 2, PRECONDITION_FAILED: 1 });
});

it('without the decider, the hub saves a form with the same store, and creates an item under a new id', async () => {
  await stock('form', 3);
  await using _ = await cut(east);

  expect(await write(hub, edit('form', 'set: { store: "east", note: "new" }'))).toBe('ok');
  expect(await write(hub, 'upsert(collection: "items", document: { store: "east", left: 9 }) { __typename }')).toBe(
    'ok',
  );
  expect(await write(hub, create('chosen', 'store: "east", left: 9'))).toBe('STORE_UNAVAILABLE');
});

it('a document of the part that the spoke does not hold is sold through that spoke', async () => {
  await stock('archived', 3, 'store: "east", archived: true');

  expect(await rush([hub, office], 'archived', 2)).toEqual({ ok: 3, PRECONDITION_FAILED: 1 });
});

it('no site sells during a hand-over, and the next decider has all sales of the former', async () => {
  await stock('handed', 4);
  {
    await using _ = await cut(east);
    expect(await handOver('from: "east"')).toBe('ok');
    expect([await write(east, add('handed', -3)), await write(hub, add('handed', -3))]).toEqual([
      'ok',
      'STORE_UNAVAILABLE',
    ]);
  }
  {
    await using _ = await cut(east);
    expect(await write(east, add('handed', -1))).toBe('STORE_UNAVAILABLE');
    expect(await rush(hub.replicas, 'handed', 1)).toEqual({ ok: 1, PRECONDITION_FAILED: 1 });
  }
  expect(await handOver('to: "east"')).toBe('ok');
  await settled();
});

it('the sale of the last item is answered again at another site, and not refused', async () => {
  await stock('repeated', 1);
  const key = { 'idempotency-key': 'sale' };
  east.line.delay(300);

  expect([await write(east, add('repeated', -1), key), await write(hub, add('repeated', -1), key)]).toEqual([
    'ok',
    'ok',
  ]);

  east.line.delay(0);
  await settled();
  expect(await everywhere('repeated')).toEqual([0, 0, 0]);
});

it('a delivery that ran at two sites never shows twice at its decider, whenever the second run begins', async () => {
  const shown = new Set<number>();
  using _ = watch(east.tideline.replica, ['items'], (changes = []) => {
    for (const { after } of changes) shown.add(countAt(after?.state, ['left']));
  });
  const ids = Array.from({ length: 40 }, (_, place) => `twice${place}`);
  await write(hub, ids.map((id) => `${id}: ${create(id, 'store: "east"')}`).join(' '));
  await settled();
  east.line.delay(20);

  for (const [place, id] of ids.entries()) {
    const key = { 'idempotency-key': id };
    const first = write(hub, add(id, 5), key);
    await pass(place);
    expect([await write(east.site.at(place % 2), add(id, 5), key), await first]).toEqual(['ok', 'ok']);
    await pass(500);
  }

  east.line.delay(0);
  expect(shown).toEqual(new Set([0, 5]));
});

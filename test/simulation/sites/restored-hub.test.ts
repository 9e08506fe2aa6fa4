/** What spokes keep from a hub that was restored, and give back to it. */

import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import { isRemnant } from '../../../replica/crdt/unsettled.ts';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { emptyServer } from '../server.ts';
import { type Request, upserting } from '../site.ts';
import { lowered } from './limits.ts';
import type { Site } from './network.ts';
import { everything, pauseOf, randomWrite, recall, unsetting } from './restores.ts';
import { at, incrementing, many, removing, scopeOf, send, shops } from './shops.ts';

describe('a spoke of a restored hub', () => {
  const first = [
    upserting('menu', { _id: 'tea', cooks: { ann: true, bob: true } }),
    upserting('orders', { _id: 'o', store: 'east' }),
  ];

  async function losing(seed: number, ...lost: Request[]) {
    const all = await shops(seed);
    const { network, hub, east, west, write, settle } = all;
    west.line.cut();
    await write(hub, ...first, ...many(9));
    await settle();
    const saved = hub.server.save();
    await write(hub, ...lost);
    await settle();
    east.line.cut();
    hub.restore(saved);
    await network.until('the hub', () => hub.isReady);
    return { ...all, before: everything(east) };
  }

  it.for([
    { what: 'the removal of a document', lost: removing('menu', 'tea'), named: 'menu "tea"' },
    { what: 'the removal of a member', lost: unsetting('menu', 'tea', 'cooks', 'bob'), named: 'menu "tea"' },
    { what: 'a removal under a filter', lost: removing('orders', 'o'), named: 'orders "o"' },
    { what: 'a move out of the scope', lost: upserting('orders', { _id: 'o', store: 'west' }), named: 'orders "o"' },
  ])('S37: pauses for $what, until the hub repeats it', async ({ lost, named }) => {
    const all = await losing(61, lost);
    const { hub, east, write, settle, before } = all;
    await write(hub, incrementing('menu', 'tea', 1), incrementing('orders', 'o', 1));

    east.line.isUp = true;
    await pauseOf(all);
    expect([everything(east), east.line.bridge?.problem]).toEqual([before, expect.stringContaining(named)]);
    await write(hub, lost);
    await settle();

    expect(at(east, 'menu')).toEqual(at(hub, 'menu'));
  });

  it('S37: stays paused for what an earlier connection has stored, and sends its writes meanwhile', async () => {
    using _ = lowered({ pageDocuments: 2, refreshDocuments: 2 });
    const all = await losing(62, removing('menu', 'tea'));
    const { network, hub, east, write } = all;
    await write(hub, ...many(9, { a: 1 }));
    east.line.isUp = true;
    await pauseOf(all);

    east.line.hangUp();
    await pauseOf(all);
    await write(east, upserting('stock', { _id: 'sold' }));
    await network.until('the write', () => 'sold' in at(hub, 'stock'));

    expect(at(east, 'menu')).toEqual({});
  });

  it('has the hub remove nothing that may only have left its scope', async () => {
    const all = await losing(63, upserting('orders', { _id: 'o', store: 'archive' }), removing('menu', 'tea'));

    await recall(all, 'east');
    all.east.line.isUp = true;
    await pauseOf(all);

    expect([at(all.hub, 'menu'), at(all.hub, 'orders')]).toEqual([{}, { o: { store: 'east' } }]);
  });

  it('returns a lost value as concurrent with what the hub has written since', async () => {
    const all = await losing(64, upserting('menu', { _id: 'tea', cents: 1, size: 1 }), incrementing('menu', 'tea', 5));
    await all.write(all.hub, upserting('menu', { _id: 'tea', cents: 2 }), incrementing('menu', 'tea', 10));

    await recall(all, 'east');
    all.east.line.isUp = true;
    await all.settle();

    for (const site of [all.hub, all.east])
      expect(at(site, 'menu').tea).toMatchObject({ cents: 2, conflicts: [1], size: 1, n: 15 });
  });

  it('keeps the increments that it had made with an idempotency key', async () => {
    const all = await shops(66);
    const { network, hub, east, write, settle } = all;
    await write(east, upserting('stock', { _id: 'tea' }));
    await network.settled(send(east.nodes[0].replica, [incrementing('stock', 'tea', 111)], 'a'.repeat(32)));
    await settle();
    const saved = hub.server.save();
    await write(hub, incrementing('stock', 'tea', 1_000));
    await settle();

    hub.restore(saved);
    await recall(all, 'east', 'west');
    await settle();

    expect(at(hub, 'stock')).toEqual({ tea: { n: 1_111 } });
  });

  it.for([true, false])('S15: misses a lost increment under a later one of its own (seen: %s)', async (isSeen) => {
    const all = await shops(67);
    const { network, hub, east, west, write, settle } = all;
    await write(hub, upserting('stock', { _id: 'tea' }), incrementing('stock', 'tea', 1));
    await settle();
    const saved = hub.server.save();
    west.line.cut();
    if (!isSeen) east.line.cut();
    await write(hub, incrementing('stock', 'tea', 10));
    await settle();
    await write(east, incrementing('stock', 'tea', 100));
    for (const { line } of [east, west]) {
      line.isUp = true;
      await settle();
    }

    hub.restore(saved);
    await network.pass(2 * logLimits.contextMilliseconds);

    expect([east.line.bridge?.state, at(east, 'stock')]).toEqual(['PAUSED', { tea: { n: 111 } }]);
    await recall(all, 'east', 'west');
    await settle();
    for (const site of [hub, east, west]) expect(at(site, 'stock')).toEqual({ tea: { n: 111 } });
  });

  it.for([
    { kind: 'counter', put: (n: number) => incrementing('stock', 'tea', n) },
    { kind: 'value', put: (n: number) => upserting('stock', { _id: 'tea', n }) },
  ])('S37: pauses for the lost removal of a $kind, which its own concurrent write has outlived', async ({ put }) => {
    const all = await shops(69);
    const { hub, east, west, write, settle } = all;
    await write(hub, upserting('stock', { _id: 'tea' }));
    await settle();
    for (const { line } of [east, west]) line.cut();
    await write(east, put(1));
    await write(hub, put(10));
    const saved = hub.server.save();
    await write(hub, unsetting('stock', 'tea', 'n'));
    east.line.isUp = true;
    await settle();

    hub.restore(saved);
    await pauseOf(all);

    expect([at(east, 'stock'), east.line.bridge?.problem]).toEqual([
      { tea: { n: 1 } },
      expect.stringContaining('"tea"'),
    ]);
  });

  it('S7: keeps its sales on a lost order, although they upsert nothing but its id', async () => {
    const all = await losing(70, upserting('orders', { _id: 'lost', store: 'east' }));
    const { hub, east, write, settle } = all;
    const touch = upserting('orders', { _id: 'lost' });
    await write(east, touch, incrementing('orders', 'lost', 1));
    await write(east, touch, upserting('stock', { _id: 'sold' }));
    await write(east, incrementing('orders', 'lost', 10));

    await recall(all, 'east');
    east.line.isUp = true;
    await settle();

    expect([at(hub, '__refusedWrites'), at(hub, 'orders').lost]).toEqual([{}, { store: 'east', n: 11 }]);
    expect(hub.server.oracle.prefix?.state('orders', 'lost')).not.toSatisfy(isRemnant);
    expect(everything(east)).toEqual(everything(hub));
  });

  it('S37: pauses for the lost removal of what is now a remnant, and returns that removal', async () => {
    const all = await shops(72);
    const { hub, east, west, write, settle } = all;
    await write(hub, upserting('stock', { _id: 'tea' }));
    await settle();
    for (const { line } of [east, west]) line.cut();
    const saved = hub.server.save();
    await write(hub, removing('stock', 'tea'));
    await write(east, incrementing('stock', 'tea', 1));
    east.line.isUp = true;
    await settle();

    hub.restore(saved);
    await pauseOf(all);
    await recall(all, 'east');
    await settle();

    expect(at(hub, 'stock')).toEqual({ tea: { n: 1 } });
    expect(hub.server.oracle.prefix?.state('stock', 'tea')).toSatisfy(isRemnant);
  });

  it('S7: keeps its sale on a lost order that another spoke has edited too, but cannot claim that remnant', async () => {
    const { network, hub, east, west, write, settle } = await shops(73);
    west.line.scope = scopeOf('east');
    west.line.hangUp();
    const saved = hub.server.save();
    await write(hub, upserting('orders', { _id: 'lost', store: 'east' }));
    await settle();
    for (const { line } of [east, west]) line.cut();
    hub.restore(saved);
    await write(east, incrementing('orders', 'lost', 1));
    await write(west, incrementing('orders', 'lost', 10));
    await write(west, upserting('orders', { _id: 'lost', store: 'west' }));

    for (const { line } of [east, west]) {
      line.isUp = true;
      await network.pass(2 * logLimits.contextMilliseconds);
    }

    expect([at(hub, 'orders'), Object.keys(at(hub, '__refusedWrites')).length]).toEqual([{ lost: { n: 11 } }, 1]);
  });

  it('returns its own writes that are older than its backlog', async () => {
    using _ = lowered({ confirmedMilliseconds: 1_000 });
    const all = await shops(65);
    const { hub, east, west, write, settle } = all;
    west.line.cut();
    await write(east, upserting('stock', { _id: 'tea' }));
    for (const _id of ['a', 'b', 'c', 'd']) {
      await write(east, upserting('orders', { _id, store: 'east' }), incrementing('stock', 'tea', -1));
      await settle();
    }
    const before = everything(east);

    hub.restore(emptyServer);
    await pauseOf(all);
    await recall(all, 'east');
    await settle();

    expect([everything(hub), everything(east)]).toEqual([before, before]);
  });
});

/** Two writes with one time, and an increment that is concurrent with a reset at either site. */
const pinned = [2_011, 2_056, 2_190];
/** Lost resets of a counter that lives on. Unlike those above, these runs use idempotency keys. */
const pinnedWithKeys = [11_131, 40_385];

it.for([...pinned, ...pinnedWithKeys, ...Array.from({ length: scaled(3) }, (_, index) => 1_000 * firstSeed + index)])(
  'S37: spokes lose nothing to a restored hub, which gets each write back from them once: seed %i',
  async (seed) => {
    const all = await shops(seed);
    const { network, hub, east, west, settle } = all;
    const { random } = network;
    let value = 0;
    const write = ({ nodes }: Site, request: Request) => {
      const isKeyed = !pinned.includes(seed) && value % 3 > 0;
      return network.settled(send(nodes[0].replica, [request], isKeyed ? `${value}`.padStart(32, '0') : undefined));
    };
    const trade = async (writes: number) => {
      for (let left = writes; left > 0; left -= 1) {
        const shop = random.pick([east, west]);
        if (random.chance(0.5)) await write(hub, randomWrite(random, shop.store, ['menu', 'stock', 'orders'], ++value));
        else await write(shop, randomWrite(random, shop.store, ['stock', 'orders'], ++value));
        await network.pass(random.pick([0, 200]));
      }
      await settle();
    };
    await trade(20);
    const saved = hub.server.save();
    await trade(random.pick([3, 10, 40]));
    const before = [hub, east, west].map(everything);

    hub.restore(saved);
    await network.pass(4_000);
    expect([east, west].map(everything)).toEqual(before.slice(1));
    await recall(all, 'east', 'west');
    await settle();

    expect([hub, east, west].map(everything)).toEqual(before);
    expect([at(hub, '__refusedWrites'), network.bugs]).toEqual([{}, []]);
  },
);

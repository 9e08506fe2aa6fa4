/** Writes of a spoke to documents that the hub has changed meanwhile. */
import { describe, expect, it } from 'vitest';
import { documentLimits } from '../../../common/limits/documents.ts';
import { upserting } from '../site.ts';
import { deltaOf, pushOf, ScriptedSpoke } from './scripted-spoke.ts';
import { at, incrementing, removing, scopeOf, shops } from './shops.ts';

/** The east shop has the order `o`, and is cut off. */
async function apart(seed: number) {
  const all = await shops(seed);
  const { hub, east, write, settle } = all;
  await write(hub, upserting('stock', { _id: 'tea' }), upserting('orders', { _id: 'o', store: 'east' }));
  await settle();
  east.line.cut();
  const link = () => {
    east.line.isUp = true;
    return settle();
  };
  const sell = () => write(east, incrementing('stock', 'tea', -1), incrementing('orders', 'o', 1));
  return { ...all, link, sell };
}

describe('a sale at a spoke', () => {
  it.for([
    { what: 'removed', change: removing('orders', 'o'), left: { n: 2 } },
    { what: 'moved', change: upserting('orders', { _id: 'o', store: 'west' }), left: { store: 'west', n: 2 } },
  ])('S7: stays if the hub has $what its order, and restarted', async ({ change, left }) => {
    const { hub, east, write, link, sell } = await apart(51);
    await write(hub, change);
    for (const node of hub.nodes) node.restart({ losesDisk: true });

    await sell();
    await sell();
    await link();

    expect([at(hub, '__refusedWrites'), at(hub, 'orders'), at(east, 'orders')]).toEqual([{}, { o: left }, {}]);
    for (const site of [hub, east]) expect(at(site, 'stock')).toEqual({ tea: { n: -2 } });
  });

  it('stays if another spoke with the same scope has moved its order', async () => {
    const { hub, west, write, settle, link, sell } = await apart(52);
    west.line.scope = scopeOf('east');
    west.line.hangUp();
    await settle();
    await write(west, upserting('orders', { _id: 'o', store: 'north' }));
    await settle();

    await sell();
    await link();

    expect(at(hub, 'orders')).toEqual({ o: { store: 'north', n: 1 } });
  });

  it('S7: stays if it merges to a document above the limit', async () => {
    const { hub, east, write, link } = await apart(53);
    const { documentBytes } = documentLimits;
    Object.assign(documentLimits, { documentBytes: 10_000 });
    using _ = { [Symbol.dispose]: () => void Object.assign(documentLimits, { documentBytes }) };
    await write(hub, upserting('orders', { _id: 'o', a: 'a'.repeat(6_000) }));

    await write(east, upserting('orders', { _id: 'o', b: 'b'.repeat(6_000) }));
    await link();

    expect(Object.keys(at(east, 'orders').o ?? {}).sort()).toEqual(['a', 'b', 'store']);
  });
});

describe('a hub', () => {
  it('lets no user take over an order that has left, by creating its id and editing that', async () => {
    const { hub, east, write, link, sell } = await apart(54);
    await write(hub, upserting('orders', { _id: 'o', store: 'west' }));
    await link();
    east.line.cut();

    await write(east, upserting('orders', { _id: 'o', store: 'east' }));
    await write(east, upserting('orders', { _id: 'o', store: 'east', owner: 'eve' }));
    await link();
    expect([at(hub, 'orders'), at(east, 'orders')]).toEqual([{ o: { store: 'west' } }, {}]);

    // The bar ends when the order has been in the scope again.
    await write(hub, upserting('orders', { _id: 'o', store: 'east' }));
    await link();
    east.line.cut();
    await write(hub, upserting('orders', { _id: 'o', store: 'west' }));
    await sell();
    await link();
    expect(at(hub, 'orders')).toEqual({ o: { store: 'west', n: 1 } });
  });

  it('refuses an edit of an order that has left the scope of another spoke only', async () => {
    const { network, hub, write } = await apart(55);
    await write(hub, upserting('orders', { _id: 'o', store: 'west' }));

    const north = new ScriptedSpoke(hub.nodes[0]);
    await network.until('a welcome', () => north.count('welcome') > 0);
    north.send(pushOf(deltaOf(1, 'orders', 'o', { paid: true })));
    await network.until('a refusal', () => Object.keys(at(hub, '__refusedWrites')).length > 0);

    expect(at(hub, 'orders')).toEqual({ o: { store: 'west' } });
  });
});

describe('a collection that a linked spoke had before the hub shared it', () => {
  async function sharedLater(seed: number) {
    const all = await apart(seed);
    const { hub, east, write, link, sell } = all;
    await write(east, upserting('tips', { _id: 'own', store: 'east' }));
    const filter = { kind: 'eq', path: ['store'], value: 'east' } as const;
    east.line.scope = [...scopeOf('east'), { collection: 'tips', filter, mayWrite: true }];
    await sell();
    await link();
    await write(hub, upserting('tips', { _id: 'theirs', store: 'east' }), upserting('menu', { _id: 'rum' }));
    await link();
    return all;
  }

  it('waits for its adoption alone, while the others go on', async () => {
    const { hub, east, settle } = await sharedLater(56);
    expect([at(hub, 'stock'), at(east, 'menu')]).toEqual([{ tea: { n: -1 } }, { rum: {} }]);
    expect([Object.keys(at(east, 'tips')), east.line.bridge?.problem]).toEqual([
      ['own'],
      expect.stringMatching(/tips.*--adopt/),
    ]);

    east.line.adopts = true;
    east.line.hangUp();
    await settle();

    for (const site of [hub, east]) expect(Object.keys(at(site, 'tips')).sort()).toEqual(['own', 'theirs']);
  });

  it('is shared as soon as its own documents are gone', async () => {
    const { network, east, write } = await sharedLater(57);

    await write(east, removing('tips', 'own'));
    await network.until("the hub's documents", () => 'theirs' in at(east, 'tips'));

    expect([east.line.bridge?.problem, east.nodes[1].replica.hub.status?.comparison?.differences]).toEqual([
      undefined,
      0,
    ]);
  });
});

/** A restored hub has an entry again of which its spokes never got a dot. */
import { describe, expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { emptyServer } from '../server.ts';
import { type Request, upserting } from '../site.ts';
import { lowered } from './limits.ts';
import { everything, pauseOf, randomWrite, unsetting } from './restores.ts';
import { at, incrementing, many, removing, type Shops, shops } from './shops.ts';

describe('a spoke that was away while something came and went', () => {
  const [seat, dismissal] = [upserting('orders', { _id: 'seat', store: 'east' }), removing('orders', 'seat')];

  /** The hub is restored to a state between the two writes, of which the spoke has no dot. */
  async function restoredBetween(came: Request, went: Request, { hasHealed = false } = {}) {
    const all = await shops(68);
    const { network, hub, east, west, write, settle } = all;
    await write(hub, upserting('menu', { _id: 'tea', cooks: { ann: true } }));
    await settle();
    for (const { line } of [east, west]) line.cut();
    await write(hub, came);
    const saved = hub.server.save();
    await write(hub, went);
    for (const _id of ['a', 'b', 'c']) await write(hub, upserting('notes', { _id }));
    if (hasHealed) hub.rollBack(emptyServer);
    east.line.isUp = true;
    await settle();
    east.line.cut();
    hub.restore(saved);
    await network.until('the hub', () => hub.isReady);
    return { ...all, before: everything(east) };
  }

  const later: Record<string, (all: Shops) => Promise<unknown>> = {
    'does nothing else': async () => {},
    'edits the document': ({ hub, write }) => write(hub, incrementing('orders', 'seat', 1)),
    'creates another': ({ hub, write }) => write(hub, upserting('orders', { _id: 'new', store: 'east' })),
    restarts: async ({ hub }) => {
      for (const node of hub.nodes) node.restart({ losesDisk: true });
    },
    'widens the scope': async ({ east: { line } }) => {
      line.scope = [...line.scope, { collection: 'notes', filter: undefined, mayWrite: false }];
    },
  };

  it.for(Object.keys(later).flatMap((what) => [false, true].map((hasHealed) => ({ what, hasHealed }))))(
    'S37: pauses for the document if the restored hub $what (healed before: $hasHealed)',
    async ({ what, hasHealed }) => {
      const all = await restoredBetween(seat, dismissal, { hasHealed });
      const { hub, east, before } = all;
      await later[what]?.(all);

      east.line.isUp = true;
      await pauseOf(all);
      expect([everything(east), east.line.bridge?.problem]).toEqual([
        before,
        expect.stringMatching(/in orders "seat"$/),
      ]);
      await all.write(hub, dismissal);
      await all.settle();

      expect(everything(east)).toEqual(everything(hub));
    },
  );

  it('S37: stays paused if an earlier connection has stored the document', async () => {
    using _ = lowered({ pageDocuments: 2, refreshDocuments: 2 });
    const all = await restoredBetween(seat, dismissal);
    await all.write(all.hub, ...many(9));
    all.east.line.isUp = true;
    await pauseOf(all);

    all.east.line.hangUp();
    await all.network.pass(10_000);

    expect([all.east.line.bridge?.state, everything(all.east)]).toEqual(['PAUSED', all.before]);
  });

  it.for(['empty', 'rolled back'])(
    'S37: pauses if the only survivor missed the removal: Redis is %s',
    async (redis) => {
      const all = await shops(71);
      const { network, hub, east, west, write, settle } = all;
      const [lost, survivor] = hub.nodes;
      for (const { line } of [east, west]) line.cut();
      await write(hub, seat);
      await settle();
      const saved = redis === 'empty' ? emptyServer : hub.server.save();
      survivor.link.isUp = false;
      await write(hub, dismissal);
      Object.assign(east.line, { isUp: true, to: lost });
      await network.pass(5_000);
      east.line.cut();

      lost.link.isUp = false;
      hub.rollBack(saved);
      survivor.link.isUp = true;
      Object.assign(east.line, { isUp: true, to: survivor });
      await pauseOf(all);

      expect(at(east, 'orders')).toEqual({});
    },
  );

  it('S37: pauses for a document of another spoke that passed through its scope', async () => {
    const all = await shops(72);
    const { network, hub, east, west, write, settle } = all;
    await write(west, upserting('orders', { _id: 'seat', store: 'west', by: 'ann' }));
    await settle();
    await write(hub, upserting('menu', { _id: 'tea' }));
    await settle();
    east.line.cut();
    await write(hub, seat);
    const saved = hub.server.save();
    await write(hub, dismissal);
    east.line.isUp = true;
    await settle();

    hub.restore(saved);
    await network.until('the hub', () => hub.isReady);
    await pauseOf(all);

    expect(at(east, 'orders')).toEqual({});
  });

  it.for(['repeats the removal', 'accepts the loss'])(
    'S37: pauses for a removed document that another spoke returns later, until the operator %s',
    async (remedy) => {
      const all = await shops(74);
      const { network, hub, east, west, write, settle } = all;
      const saved = hub.server.save();
      east.line.cut();
      await write(west, upserting('stock', { _id: 'seat' }));
      await settle();
      west.line.cut();
      await write(hub, removing('stock', 'seat'));
      east.line.isUp = true;
      await settle();
      hub.restore(saved);
      await network.until('the hub', () => hub.isReady);
      await write(hub, upserting('menu', { _id: 'tea' }));
      await network.until('the new dish', () => 'tea' in at(east, 'menu'));

      west.line.isUp = true;
      await pauseOf(all);
      east.line.hangUp();
      await network.pass(10_000);
      expect([at(east, 'stock'), east.line.bridge?.problem]).toEqual([{}, expect.stringMatching(/in stock "seat"$/)]);

      if (remedy === 'repeats the removal') await write(hub, removing('stock', 'seat'));
      else void east.nodes[0].serving?.replica.hub.acceptLoss();
      await write(west, upserting('stock', { _id: 'new' }));
      await settle();
      expect([east.line.bridge?.state, at(east, 'stock')]).toEqual(['FOLLOWING', at(hub, 'stock')]);
    },
  );

  it('S37: stores numbers without the names of other sites, and only those of entries that it missed', async () => {
    const { hub, east, west, write, settle } = await shops(73);
    const before = at(east, '__cursorNumbers');
    await write(hub, upserting('menu', { _id: 'tea' }));
    await write(west, upserting('orders', { _id: 'other', store: 'west' }));
    await settle();
    expect(at(east, '__cursorNumbers')).toEqual(before);

    east.line.cut();
    await write(west, upserting('stock', { _id: 'rum' }));
    await write(west, removing('stock', 'rum'));
    await settle();
    east.line.isUp = true;
    await settle();

    expect(at(east, '__cursorNumbers')).not.toEqual(before);
    expect(JSON.stringify(at(east, '__cursorNumbers'))).not.toContain('west');
  });

  it.for(['does nothing else', 'restarts'])('S37: follows a restored hub that revives nothing and %s', async (what) => {
    const all = await restoredBetween(upserting('orders', { _id: 'seat', store: 'west' }), dismissal);
    await all.write(all.hub, upserting('orders', { _id: 'new', store: 'east' }));
    await later[what]?.(all);

    all.east.line.isUp = true;
    await all.settle();

    expect(at(all.east, 'orders')).toEqual({ new: { store: 'east' } });
  });
});

it.for(Array.from({ length: scaled(5) }, (_, index) => 1_000 * firstSeed + index))(
  'S37: a restored hub brings nothing back to spokes that were away during the backup: seed %i',
  async (seed) => {
    const { network, hub, all, write, settle } = await shops(seed);
    const { random } = network;
    const collections = ['menu', 'stock', 'orders'];
    for (let value = 1; value <= 16; value += 1) {
      await write(hub, randomWrite(random, random.pick(all).store, collections, value));
      if (random.chance(0.2)) random.pick(all).line.cut();
    }
    const saved = hub.server.save();
    for (let left = 1 + random.below(3); left > 0; left -= 1) {
      const collection = random.pick(collections);
      const id = random.pick(['none', ...Object.keys(at(hub, collection))]);
      await write(hub, (writer) => {
        const isPart = writer.get(collection, id) && random.chance(0.5);
        return (isPart ? unsetting(collection, id, random.pick(['a', 'n', 'm'])) : removing(collection, id))(writer);
      });
    }
    for (const { line } of all) line.isUp = true;
    await settle();
    const before = all.map(everything);

    hub.restore(saved);
    await network.until('the hub', () => hub.isReady);
    await network.pass(10_000);

    expect([all.map(everything), network.bugs]).toEqual([before, []]);
  },
);

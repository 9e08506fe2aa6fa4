/** Linked sites, one scenario per test. */
import { describe, expect, it } from 'vitest';
import { millisecondsOf } from '../../../replica/crdt/clock.ts';
import { replicaNameAtHub, spokeOf } from '../../../replica/names/spoke-names.ts';
import { upserting } from '../site.ts';
import { lowered } from './limits.ts';
import { at, incrementing, many, removing, scopeOf, send, shops } from './shops.ts';

describe('linked sites', () => {
  it('S1: give a spoke its scope alone, and documents enter and leave it live', async () => {
    const { hub, east, west, write, settle } = await shops(1);
    await write(hub, upserting('orders', { _id: 'o', store: 'east' }), upserting('wages', { _id: 'w' }));
    await write(east, upserting('notes', { _id: 'local' }));
    await settle();
    expect([at(east, 'orders'), at(west, 'orders'), at(east, 'wages'), at(hub, 'notes')]).toEqual([
      ...[{ o: { store: 'east' } }, {}, {}, {}],
    ]);

    await write(east, upserting('orders', { _id: 'o', store: 'west' }));
    await settle();

    expect([at(east, 'orders'), at(west, 'orders')]).toEqual([{}, { o: { store: 'west' } }]);
    expect(at(east, 'notes')).toEqual({ local: {} });
  });

  it('S3, S12: merge as one site does: counters, conflicts, and a removal that takes what it saw', async () => {
    const { hub, east, west, write, settle } = await shops(2);
    await write(
      hub,
      ...['tea', 'rum'].flatMap((_id) => [upserting('stock', { _id, a: 0 }), incrementing('stock', _id, 5)]),
    );
    await settle();
    east.line.cut();

    await write(hub, upserting('stock', { _id: 'tea', a: 1 }), incrementing('stock', 'rum', 3));
    await write(west, incrementing('stock', 'tea', 100));
    await write(
      east,
      upserting('stock', { _id: 'tea', a: 2 }),
      incrementing('stock', 'tea', 10),
      removing('stock', 'rum'),
    );
    await settle();
    expect(at(east, 'stock')).toEqual({ tea: { a: 2, n: 15 } });
    east.line.isUp = true;
    await settle();

    for (const site of [hub, east, west])
      expect(at(site, 'stock')).toEqual({ tea: { a: 2, n: 115, conflicts: [1] }, rum: { n: 3 } });
  });

  it('S7: keep a refused write at both ends, and take all of it back', async () => {
    const { hub, east, west, write, settle } = await shops(3);
    await write(hub, upserting('stock', { _id: 'tea' }), upserting('orders', { _id: 'o', store: 'north' }));
    await settle();

    await write(east, incrementing('stock', 'tea', 1), upserting('orders', { _id: 'o', store: 'east' }));
    await write(east, incrementing('stock', 'tea', 2));
    await settle();

    for (const site of [hub, east, west])
      expect([at(site, 'stock'), at(site, 'orders')]).toEqual([
        { tea: { n: 2 } },
        site === hub ? { o: { store: 'north' } } : {},
      ]);
    expect(Object.values(at(east, '__refusedWrites'))).toMatchObject([
      { spoke: 'east', reason: expect.stringContaining('outside'), writes: expect.stringContaining('"value":"east"') },
    ]);
    expect([at(hub, '__refusedWrites'), at(west, '__refusedWrites')]).toEqual([at(east, '__refusedWrites'), {}]);
    await expect(write(east, upserting('menu', { _id: 'tea' }))).rejects.toMatchObject({ code: 'FORBIDDEN' });
  });

  it('send each write at once, without waiting for the answers of a distant hub', async () => {
    const { network, hub, east, write } = await shops(14);
    east.line.delayMilliseconds = 200;

    for (const request of many(16)) await write(east, request);
    await network.pass(400);

    expect(Object.keys(at(hub, 'stock'))).toHaveLength(16);
  });

  it('count a keyed write once, although it ran at three sites', async () => {
    const { network, hub, all, write, settle } = await shops(4);
    await write(hub, upserting('stock', { _id: 'tea' }));
    await settle();

    const requests = [incrementing('stock', 'tea', 1)];
    await network.settled(
      Promise.all([hub, ...all].map(({ nodes }) => send(nodes[0].replica, requests, 'a'.repeat(32)))),
    );
    await settle();

    for (const site of [hub, ...all]) expect(at(site, 'stock')).toEqual({ tea: { n: 1 } });
  });

  it('S7: keep no refused write of a request that has counted', async () => {
    const { network, hub, east, write, settle } = await shops(4);
    await write(hub, ...['gone', 'back'].map((_id) => upserting('orders', { _id, store: 'east' })));
    await settle();
    east.line.cut();

    for (const [digit, _id] of ['gone', 'back'].entries())
      for (const { nodes } of [hub, east])
        await network.settled(
          send(nodes[0].replica, [upserting('orders', { _id, store: 'west' })], `${digit}`.repeat(32)),
        );
    await write(hub, upserting('orders', { _id: 'back', store: 'east' }));
    east.line.isUp = true;
    await settle();

    expect([at(hub, '__refusedWrites'), at(east, 'orders')]).toEqual([{}, { back: { store: 'east' } }]);
  });

  it('S7: keep a write as refused if a different request has its key', async () => {
    const { network, hub, all, settle } = await shops(4);

    for (const [digit, { nodes, store }] of all.entries()) {
      const order = upserting('orders', { _id: store, store });
      await network.settled(send(nodes[0].replica, [order], 'a'.repeat(32), `${digit}`.repeat(8)));
      await settle();
    }

    expect(at(hub, 'orders')).toEqual({ east: { store: 'east' } });
    expect(Object.values(at(hub, '__refusedWrites'))).toMatchObject([
      { spoke: 'west', reason: expect.stringContaining('idempotency key') },
    ]);
  });

  it('take no replica of the hub for one of a spoke, whatever its host is called', () => {
    for (const host of ['east.spoke.example.org', 'east.spoke', 'a.spoke.spoke.b'])
      expect(spokeOf(`${replicaNameAtHub(host)}.abcdefgh`)).toBeUndefined();
  });

  it('S10: send little more than what changed, even if the hub has no history', async () => {
    const { hub, east, write, settle } = await shops(5);
    let bytes = 0;
    east.line.received = (_, length) => {
      bytes += length;
    };
    await write(hub, ...many(500, { text: 'x'.repeat(50), other: 'y'.repeat(50) }));
    await settle();
    const whole = bytes;
    east.line.cut();
    await write(hub, upserting('stock', { _id: 'd7', text: 'new' }), removing('stock', 'd8'));
    for (const node of hub.nodes) node.restart();
    await settle();

    [bytes, east.line.isUp] = [0, true];
    await settle();

    expect(at(east, 'stock')).toEqual(at(hub, 'stock'));
    expect(bytes).toBeLessThan(whole / 4);
  });

  it('S10: follow a changed scope', async () => {
    const { hub, east, write, settle } = await shops(6);
    await write(hub, ...['east', 'north'].map((store) => upserting('orders', { _id: store, store })));
    await write(hub, upserting('menu', { _id: 'tea' }));
    await settle();

    east.line.scope = scopeOf('north').filter(({ collection }) => collection !== 'menu');
    east.line.hangUp();
    await settle();

    expect([at(east, 'orders'), at(east, 'menu')]).toEqual([{ north: { store: 'north' } }, {}]);
  });

  it('take the documents that a site had before only if it adopts them', async () => {
    const { network, hub, east, write, settle } = await shops(10, { isLinked: false });
    await write(east, upserting('stock', { _id: 'tea', a: 1 }), incrementing('stock', 'tea', 5));
    await write(hub, upserting('stock', { _id: 'tea', b: 2 }));

    east.line.isUp = true;
    await network.until('a refusal', () => east.line.problems.length > 0);
    expect([east.line.problems[0], at(east, 'stock')]).toEqual([
      expect.stringContaining('--adopt'),
      { tea: { a: 1, n: 5 } },
    ]);
    east.line.adopts = true;
    await settle();
    await write(hub, incrementing('stock', 'tea', 1));
    await settle();

    for (const site of [hub, east]) expect(at(site, 'stock')).toEqual({ tea: { a: 1, b: 2, n: 6 } });
  });

  it('adopt more documents than the backlog takes', async () => {
    using _ = lowered({ backlogTransactions: 2 });
    const { hub, east, write, settle } = await shops(14, { isLinked: false });
    await write(east, ...many(1), ...['a', 'b', 'c'].map((_id) => upserting('orders', { _id, store: 'east' })));

    Object.assign(east.line, { isUp: true, adopts: true });
    await settle();

    expect(Object.keys({ ...at(hub, 'stock'), ...at(hub, 'orders') }).sort()).toEqual(['a', 'b', 'c', 'd0']);
  });

  it('adopt a document that the replica has evicted', async () => {
    const { hub, east, write, settle } = await shops(15, { isLinked: false });
    await write(east, upserting('stock', { _id: 'tea', a: 1, m: { b: 2 } }), incrementing('stock', 'tea', 5));
    await write(east, (writer) => (writer.evict('stock', 'tea') ? ['tea'] : []));

    Object.assign(east.line, { isUp: true, adopts: true, from: east.nodes[0] });
    await settle();

    for (const site of [hub, east]) expect(at(site, 'stock')).toEqual({ tea: { a: 1, m: { b: 2 }, n: 5 } });
    // Without presence, rules would take it for a remnant.
    using view = hub.nodes[0].replica.read();
    expect(view.get('stock', 'tea')?.state.root.map?.presence).toHaveLength(1);
  });

  it('adopt nothing while a document is outside the filter', async () => {
    const { network, east, write } = await shops(13, { isLinked: false });
    await write(east, upserting('orders', { _id: 'far', store: 'west' }));

    Object.assign(east.line, { isUp: true, adopts: true });
    await network.until('a refusal', () => east.line.problems.length > 0);

    expect([east.line.problems[0], east.nodes[0].replica.hub.status]).toEqual([
      expect.stringContaining('"far"'),
      undefined,
    ]);
  });

  it('lower the time of a spoke whose clock is ahead', async () => {
    const { hub, east, write, settle } = await shops(12);
    east.nodes[0].clock.jump(3_600_000);
    await write(east, upserting('stock', { _id: 'tea', a: 'ahead' }));
    await settle();

    using view = hub.nodes[1].replica.read();
    const time = view.get('stock', 'tea')?.state.lastStamp.time ?? Number.NaN;
    expect(millisecondsOf(time)).toBeLessThanOrEqual(hub.nodes[0].clock.now());
  });
});

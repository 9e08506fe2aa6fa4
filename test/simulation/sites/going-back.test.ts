/** Linked sites whose logs go back, one scenario per test. */
import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import { emptyServer } from '../server.ts';
import { upserting } from '../site.ts';
import { lowered } from './limits.ts';
import { at, incrementing, removing, shops, shown } from './shops.ts';

describe('a spoke', () => {
  it('that was wiped is filled again', async () => {
    const { hub, east, write, settle } = await shops(8);
    await write(east, upserting('orders', { _id: 'o', store: 'east' }), incrementing('orders', 'o', 1));
    await settle();

    east.restore(emptyServer);
    await settle();
    await write(east, incrementing('orders', 'o', 2));
    await settle();

    for (const site of [hub, east]) expect(at(site, 'orders')).toEqual({ o: { store: 'east', n: 3 } });
  });

  it('does not bring back what the hub has removed, if its log takes a confirmed write again', async () => {
    const { network, hub, east, write, settle } = await shops(41);
    const [writer, healer] = east.nodes;
    healer.link.isUp = false;
    east.line.from = writer;
    east.line.hangUp();
    await write(east, upserting('stock', { _id: 'tea' }));
    await network.until('its arrival', () => 'tea' in shown(hub.nodes[0], 'stock'));
    writer.link.isUp = false;
    await write(hub, removing('stock', 'tea'), upserting('stock', { _id: 'rum' }));

    east.rollBack(emptyServer);
    [healer.link.isUp, east.line.from] = [true, healer];
    await network.until('a refresh in the healed log', () => 'rum' in at(east, 'stock'));
    writer.link.isUp = true;
    await settle();

    for (const node of east.nodes) expect(shown(node, 'stock')).toEqual({ rum: {} });
  });

  it('begins no refresh while it hears a replica that has what its log lost', async () => {
    const { network, east, write, settle } = await shops(42);
    const [ahead, behind] = east.nodes;
    const saved = east.server.save();
    east.line.cut();
    behind.link.isUp = false;
    await write(east, upserting('stock', { _id: 'tea' }));
    east.rollBack(saved);
    behind.link.isUp = true;
    const hears = () =>
      behind.replica.status.peers[0]?.version[0]?.position === ahead.replica.status.version[0]?.position;
    await network.until('a heartbeat', hears);
    const { process } = ahead.serving ?? {};
    process?.freeze();

    Object.assign(east.line, { from: behind, isUp: true });
    await network.pass(3_000);
    expect(east.line.bridge?.state).toBe('CONNECTING');
    process?.resume();
    await settle();

    expect(at(east, 'stock')).toEqual({ tea: {} });
  });
});

describe('a hub that was restored', () => {
  it("S15: gets the spokes' writes back, and they keep its lost ones until the loss is accepted", async () => {
    const { network, hub, east, all, write, settle } = await shops(9);
    const saved = hub.server.save();
    await write(east, upserting('stock', { _id: 'kept' }));
    await settle();
    await write(hub, upserting('menu', { _id: 'lost' }));
    await settle();

    hub.restore(saved);
    await network.pass(logLimits.contextMilliseconds + 10_000);
    expect([east.line.bridge?.state, at(east, 'menu'), at(hub, 'stock')]).toEqual([
      'PAUSED',
      { lost: {} },
      { kept: {} },
    ]);
    for (const { nodes } of all) await network.settled(nodes[1].replica.hub.acceptLoss());
    await settle();

    for (const site of [hub, ...all]) expect([at(site, 'menu'), at(site, 'stock')]).toEqual([{}, { kept: {} }]);
  });

  it('S15: takes nothing from a spoke that no longer keeps its own writes, until the loss is accepted', async () => {
    using _ = lowered({ confirmedMilliseconds: 1_000 });
    const { network, hub, east, west, write, settle } = await shops(43);
    west.line.cut();
    const ordering = async (_id: string) => {
      await write(east, upserting('orders', { _id, store: 'east' }));
      await settle();
    };
    for (const id of ['a', 'b', 'c']) await ordering(id);
    expect(Object.keys(at(east, '__backlog'))).toHaveLength(2);

    hub.restore(emptyServer);
    await network.pass(10_000);
    expect([east.line.bridge?.state, Object.keys(at(east, 'orders'))]).toEqual(['PAUSED', ['a', 'b', 'c']]);
    await network.settled(east.nodes[0].replica.hub.acceptLoss());
    await ordering('d');
    for (const site of [hub, east]) expect(Object.keys(at(site, 'orders'))).toEqual(['b', 'c', 'd']);

    // The acceptance was for that loss alone.
    for (const id of ['e', 'f']) await ordering(id);
    hub.restore(emptyServer);
    await network.pass(10_000);
    expect(east.line.bridge?.state).toBe('PAUSED');
  });

  it('S7: refuses again what it had refused, although it could take it now', async () => {
    const { network, hub, east, west, write, settle } = await shops(45);
    west.line.cut();
    await write(east, upserting('stock', { _id: 'tea' }), incrementing('stock', 'tea', 1));
    await settle();
    const saved = hub.server.save();
    await write(hub, upserting('orders', { _id: 'o', store: 'west' }));
    await write(east, upserting('orders', { _id: 'o', store: 'east' }), incrementing('stock', 'tea', 2));
    await settle();
    await write(east, incrementing('stock', 'tea', 4));
    await settle();

    hub.restore(saved);
    await network.pass(5_000);
    await settle();

    for (const site of [hub, east]) expect([at(site, 'stock'), at(site, 'orders')]).toEqual([{ tea: { n: 5 } }, {}]);
    expect(Object.keys(at(east, '__refusedWrites'))).toHaveLength(1);
  });

  it('S10: continues no cursor of its lost history, although its log has that position again', async () => {
    const { network, hub, east, west, write, settle } = await shops(44);
    await write(hub, upserting('menu', { _id: 'tea' }));
    await settle();
    const saved = hub.server.save();
    await write(hub, removing('menu', 'tea'));
    await settle();
    for (const { line } of [east, west]) line.cut();

    hub.restore(saved);
    await settle();
    for (const _id of ['a', 'b']) await write(hub, upserting('wages', { _id }));
    east.line.isUp = true;
    await network.until('a pause', () => east.line.bridge?.state === 'PAUSED');
    await network.settled(east.nodes[0].replica.hub.acceptLoss());
    await settle();

    expect(at(east, 'menu')).toEqual({ tea: {} });
  });
});

/** What goes down to a spoke, one scenario per test. */
import { describe, expect, it } from 'vitest';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Message } from '../../../replica/sites/messages.ts';
import { upserting } from '../site.ts';
import { lowered } from './limits.ts';
import { Line, type Network } from './network.ts';
import { ScriptedSpoke } from './scripted-spoke.ts';
import { at, incrementing, many, removing, send, shops } from './shops.ts';

/** Notes each value that something has from now on. */
function valuesOf<Value>(network: Network, read: () => Value): readonly Value[] {
  const values = [read()];
  network.check = () => {
    const value = read();
    if (value !== values.at(-1)) values.push(value);
  };
  return values;
}

/** Notes the ids of the documents whose states reach a spoke from now on. */
function statesOver(line: Line): readonly string[] {
  const ids: string[] = [];
  line.received = (message: Message) => {
    for (const { id, listed } of message.kind === 'page' ? message.documents : [])
      if (typeof listed === 'object') ids.push(id);
  };
  return ids;
}

describe('a refresh', () => {
  it('shows a transaction of the hub as a whole, in however many pages it comes', async () => {
    using _ = lowered({ pageDocuments: 2 });
    const { network, hub, east, write, settle } = await shops(21);
    const counts = valuesOf(network, () => Object.keys(at(east, 'stock')).length);

    await write(hub, ...many(9));
    await settle();

    expect(counts).toEqual([0, 9]);
  });

  it('has all that the log of the hub had when the spoke connected, even at a replica that lags', async () => {
    const { network, hub, write } = await shops(22, { isLinked: false });
    const [ahead, behind] = hub.nodes;
    behind.link.conditions.lostMessages = 1;
    await write(hub, upserting('stock', { _id: 'tea' }));
    expect(at(hub, 'stock')).toEqual({});

    const spoke = new ScriptedSpoke(behind);
    spoke.send({ kind: 'open', cursor: undefined, wantsMarks: undefined });
    await network.until('an answer', () => spoke.count('opened') > 0);
    spoke.send({ kind: 'follow' });
    await network.until('a page', () => spoke.count('page') > 0);

    const [{ position } = {}] = ahead.replica.status.version;
    expect(spoke.received.at(-1)).toMatchObject({ end: { cursor: { position } } });
  });

  it('S10: takes away what the hub has removed or moved, connected or not', async () => {
    const { hub, east, write, settle } = await shops(23);
    await write(hub, ...['a', 'b', 'c', 'd'].map((_id) => upserting('orders', { _id, store: 'east' })));
    await settle();

    await write(hub, removing('orders', 'a'), upserting('orders', { _id: 'b', store: 'west' }));
    await settle();
    expect(Object.keys(at(east, 'orders'))).toEqual(['c', 'd']);
    east.line.cut();
    await write(hub, removing('orders', 'c'), upserting('orders', { _id: 'd', store: 'west' }));
    east.line.isUp = true;
    await settle();

    expect(at(east, 'orders')).toEqual({});
  });

  it('S10: costs the hub nothing at a spoke that a write does not concern', async () => {
    const { hub, east, west, write, settle } = await shops(24);
    const kinds: string[] = [];
    west.line.received = ({ kind }) => void kinds.push(kind);

    await write(hub, upserting('orders', { _id: 'o', store: 'east' }));
    await settle();

    expect([at(east, 'orders'), kinds]).toEqual([{ o: { store: 'east' } }, []]);
  });

  it('S10: brings far more documents than the spoke may want at once', async () => {
    using _ = lowered({ pageDocuments: 5, unreadBytes: 500, messageBytes: 500 });
    const { hub, east, west, write, settle } = await shops(25);
    await write(hub, upserting('stock', { _id: 'a' }));
    await settle();
    for (const { line } of [east, west]) line.cut();
    await write(hub, ...many(500));

    east.line.scope = east.line.scope.slice(1);
    east.line.isUp = true;
    await settle();

    expect([Object.keys(at(east, 'stock')).length, east.line.problems]).toEqual([501, []]);
  });

  it('S10: follows a comparison each week, which repairs and counts what differs without a cause', async () => {
    const { network, hub, east, write, settle } = await shops(26);
    await write(hub, ...many(4, { a: 0 }));
    await settle();
    const compare = async () => {
      for (const { clock } of east.nodes) clock.jump(siteLimits.comparisonMilliseconds);
      east.line.isUp = true;
      await settle();
      return east.nodes[1].replica.hub.status?.comparison?.differences;
    };
    east.line.cut();
    await write(hub, upserting('stock', { _id: 'd0', a: 1 }), removing('stock', 'd1'));
    await write(east, upserting('stock', { _id: 'd2', a: 2 }));
    expect(await compare()).toBe(0);

    east.line.changes = (message) => (message.kind === 'page' ? { ...message, documents: [] } : message);
    await write(hub, upserting('stock', { _id: 'd0', a: 3 }), removing('stock', 'd3'));
    await network.pass(1_000);
    east.line.cut();
    east.line.changes = undefined;

    expect([await compare(), at(east, 'stock')]).toEqual([2, { d0: { a: 3 }, d2: { a: 2 } }]);
  });

  it('S12: keeps the writes that the hub has not confirmed yet', async () => {
    const { network, hub, east, write, settle } = await shops(27);
    await write(hub, upserting('stock', { _id: 'tea' }));
    await settle();
    east.line.delayMilliseconds = 400;
    const values = valuesOf(network, () => at(east, 'stock').tea?.n);

    await write(hub, incrementing('stock', 'tea', 10));
    await write(east, incrementing('stock', 'tea', 1));
    await settle();

    expect(values).toEqual([undefined, 1, 11]);
  });

  it('S12: of a second, slower bridge never takes the spoke back', async () => {
    const { network, hub, east, write, settle } = await shops(28);
    await write(hub, upserting('stock', { _id: 'tea', n: 0 }));
    const second = new Line(network, hub, east, east.store, east.line.scope);
    await network.until('a second bridge', () => second.bridge?.state === 'FOLLOWING');
    second.delayMilliseconds = 400;
    const values = valuesOf(network, () => Number(at(east, 'stock').tea?.n ?? 0));

    for (let n = 1; n <= 40; n += 1) {
      await write(hub, upserting('stock', { _id: 'tea', n }));
      await network.pass(100);
    }
    second.cut();
    await settle();

    expect([values.at(-1), values]).toEqual([40, values.toSorted((a, b) => a - b)]);
  });

  it('that is large goes on where a lost connection has left it', async () => {
    using _ = lowered({ pageDocuments: 5, refreshDocuments: 10, unreadMessages: 1 });
    const { network, hub, east, write, settle } = await shops(29);
    east.line.cut();
    await write(hub, ...many(60, { a: 1 }));
    east.line.isUp = true;
    await network.until('most of it', () => Object.keys(at(east, '__incoming')).length === 4);
    east.line.cut();
    for (const node of east.nodes) node.restart();
    await write(hub, upserting('stock', { _id: 'd0', a: 2 }), removing('stock', 'd1'));
    const sent = statesOver(east.line);

    east.line.isUp = true;
    await settle();

    expect([at(east, 'stock'), at(east, '__incoming')]).toEqual([at(hub, 'stock'), {}]);
    expect(sent.length).toBe(21);
  });

  it('that is large is put in place by any replica without the hub, once all of it is there', async () => {
    using _ = lowered({ refreshDocuments: 5 });
    const { network, hub, east, write } = await shops(7);
    const [first, { replica }] = east.nodes;
    east.line.cut();
    await write(hub, ...many(30));

    Object.assign(east.line, { from: first, isUp: true });
    await network.until('a large refresh', () => replica.hub.status?.isWhole === false);
    east.line.cut();
    first.link.isUp = false;
    await network.until('its end', () => replica.hub.status?.isWhole === true);

    expect([Object.keys(at(east, 'stock')).length, at(east, '__incoming')]).toEqual([30, {}]);
  });
});

describe('the backlog', () => {
  it('refuses further writes to the scope once it is full, and takes them again after a refresh', async () => {
    using _ = lowered({ backlogTransactions: 2 });
    const { network, east, write, settle } = await shops(31);
    east.line.cut();
    const next = (collection: string) => send(east.nodes[0].replica, [upserting(collection, { _id: 'tea', a: 1 })]);
    for (const request of many(2)) await write(east, request);

    await expect(network.settled(next('stock'))).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
    await network.settled(next('notes'));
    east.line.isUp = true;
    await settle();
    await network.settled(next('stock'));
    await settle();

    expect(Object.keys(at(east, 'stock'))).toEqual(['d0', 'd1', 'tea']);
  });

  it('keeps a record for a week after its confirmation', async () => {
    const { hub, east, write, settle } = await shops(32);
    await write(east, upserting('stock', { _id: 'tea' }));
    const recordsAfter = async (days: number) => {
      await settle();
      for (const { clock } of east.nodes) clock.jump(days * 24 * 3_600_000);
      await write(hub, upserting('menu', { _id: 'tea', days }));
      await settle();
      return Object.keys(at(east, '__backlog')).length;
    };

    expect([await recordsAfter(0), await recordsAfter(6), await recordsAfter(2)]).toEqual([1, 1, 0]);

    // The confirmation is noted while the clock is a year ahead.
    await write(east, upserting('stock', { _id: 'rum' }));
    expect([await recordsAfter(365), await recordsAfter(-365), await recordsAfter(8)]).toEqual([1, 1, 0]);
  });
});

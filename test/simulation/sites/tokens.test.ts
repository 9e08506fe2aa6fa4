/** Causality tokens between linked sites (S19). */
import { describe, expect, it } from 'vitest';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { operationLimits } from '../../../common/limits/operations.ts';
import { decodeToken, encodeToken } from '../../../replica/names/causality-token.ts';
import { emptyServer } from '../server.ts';
import { upserting } from '../site.ts';
import type { Network, Node } from './network.ts';
import { incrementing, send, shops, shown } from './shops.ts';

/** What a request with a token reads of the stock, or the code of its error. */
const stockWith = (network: Network, node: Node, token: string) =>
  network.settled(
    node.replica.waitFor(token, operationLimits.tokenWaitMilliseconds).then(
      () => shown(node, 'stock'),
      (error) => error.code,
    ),
  );

describe('S19: a token of another site', () => {
  it('lets a client that roams between all replicas read all its writes, and never waits for the idle cursor', async () => {
    const { network, hub, all, write } = await shops(1);
    const nodes = [hub, ...all].flatMap((site) => site.nodes);
    let token = await write(hub, upserting('stock', { _id: 'tea' }), incrementing('stock', 'tea', 1));

    for (let n = 1, node = hub.nodes[0]; n <= 60; n += 1) {
      node = network.random.pick(nodes);
      const began = network.scheduler.now;
      expect(await stockWith(network, node, token)).toEqual({ tea: { n } });
      expect(network.scheduler.now - began).toBeLessThan(500);
      token = await network.settled(send(node.replica, [incrementing('stock', 'tea', 1)]));
      // No other site gets this write.
      if (n % 3 === 0) token = await network.settled(send(node.replica, [upserting('notes', { _id: `${n}` })]));
    }

    expect(network.bugs).toEqual([]);
  });

  it('is behind while a link is cut, and is reached once it is back', async () => {
    const { network, hub, east, west, write, settle } = await shops(2);
    east.line.cut();
    const ofEast = await write(east, upserting('stock', { _id: 'east' }));
    const ofHub = await write(hub, upserting('stock', { _id: 'hub' }));
    const visits = [
      [hub, ofEast],
      [west, ofEast],
      [east, ofHub],
    ] as const;

    for (const [site, token] of visits) expect(await stockWith(network, site.nodes[1], token)).toBe('REPLICA_BEHIND');
    expect(await stockWith(network, east.nodes[1], ofEast)).toEqual({ east: {} });
    east.line.isUp = true;
    await settle();

    for (const [site, token] of visits)
      expect(await stockWith(network, site.nodes[1], token)).toEqual({ east: {}, hub: {} });
  });

  it('needs no link if it shows only what both sites had', async () => {
    const { network, hub, east, west, write, settle } = await shops(3);
    const ofHub = await write(hub, upserting('stock', { _id: 'tea' }));
    await settle();
    for (const { line } of [east, west]) line.cut();

    const ofEast = await write(east, upserting('notes', { _id: 'local' }));

    for (const site of [hub, east, west])
      for (const token of [ofHub, ofEast]) expect(await stockWith(network, site.nodes[1], token)).toEqual({ tea: {} });
  });

  it('names the journaled writes that will cross the link, and no others', async () => {
    const { network, hub, east, west, write } = await shops(4);
    east.line.cut();
    east.nodes[0].link.isUp = false;
    await write(east, upserting('stock', { _id: 'tea' }));
    const ofEast = await write(east, upserting('notes', { _id: 'local' }));
    expect(decodeToken(ofEast, 'token').journaled.size).toBe(1);
    expect(await stockWith(network, hub.nodes[1], ofEast)).toBe('REPLICA_BEHIND');

    east.nodes[0].link.isUp = east.line.isUp = true;
    await network.pass(20_000);

    for (const site of [hub, west]) expect(await stockWith(network, site.nodes[1], ofEast)).toEqual({ tea: {} });
  });

  it('stays short, however many origins have unconfirmed writes, and still stands for all of them', async () => {
    const { network, hub, east, write } = await shops(5);
    east.line.cut();
    let token = '';
    for (let start = 0; start < 12; start += 1) {
      east.nodes[0].restart();
      await network.until('a start', () => east.isReady);
      token = await write(east, upserting('stock', { _id: `${start}` }));
    }

    east.line.isUp = true;

    expect(decodeToken(token, 'token').spoke?.atHub.journaled.size).toBe(siteLimits.tokenOrigins);
    expect(Object.keys(await stockWith(network, hub.nodes[1], token))).toHaveLength(12);
  });

  it('is unreachable if no linked site has its history, or if its own spoke has lost it', async () => {
    const { network, hub, east, write, settle } = await shops(6);
    const stranger = await shops(7);
    east.line.cut();
    const lost = await write(east, upserting('stock', { _id: 'tea' }));
    east.restore(emptyServer);
    east.line.isUp = true;
    await settle();

    expect(await stockWith(network, east.nodes[1], lost)).toBe('TOKEN_UNREACHABLE');
    for (const from of [stranger.hub, stranger.west])
      for (const site of [hub, east])
        expect(await stockWith(network, site.nodes[1], from.nodes[0].replica.token)).toBe('TOKEN_UNREACHABLE');
  });

  it('that a client has made up costs the link nothing', async () => {
    const { network, hub, east } = await shops(8);
    const real = decodeToken(hub.nodes[0].replica.token, 'token');
    const naming = (origins: number, number: number) =>
      encodeToken({ ...real, journaled: new Map(Array.from({ length: origins }, (_, at) => [`a.${at}`, number])) });
    const ahead = Array.from({ length: 2_000 }, (_, at) => encodeToken({ ...real, position: 1e6 + at }));
    const { replica } = east.nodes[1];

    expect(await stockWith(network, east.nodes[1], naming(1, 2 ** 53 + 2))).toBe('BAD_USER_INPUT');
    expect(await stockWith(network, east.nodes[1], naming(500, 1))).toBe('TOKEN_UNREACHABLE');
    const codes = await network.settled(
      Promise.all(ahead.map((one) => replica.waitFor(one, 500).catch(({ code }) => code))),
    );

    expect([new Set(codes), east.line.problems, network.bugs]).toEqual([new Set(['REPLICA_BEHIND']), [], []]);
  });
});

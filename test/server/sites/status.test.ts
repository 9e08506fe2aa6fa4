/** What operators and members see of links: a hub and a shop of two replicas each, and a shop of one. */

import { createClient } from 'graphql-ws';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { blocksOf } from '../../guide/pages.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { beginningMilliseconds } from '../../simulation/machine.ts';
import { type Hub, openHub, type Shop } from '../../world/hub.ts';
import { pass, settled, shareWorld } from '../../world/present.ts';
import { spokeSecret } from '../identity/tokens.ts';
import { admin, user } from '../sinks/site.ts';
import { closed, metricsOf, ordering, replicaAt, run, writeInVain } from './watched.ts';

let hub: Hub;
let seven: Shop;
let eight: Shop;
const expiry = beginningMilliseconds / 1_000 + 3 * 24 * 60 * 60;

shareWorld();
beforeAll(async () => {
  const site = { replicas: 2 };
  hub = await openHub({ ...site, settings: closed });
  seven = await hub.openSpoke('store-7', site);
  eight = await hub.openSpoke('store-8', {
    settings: { HUB_URL: hub.site.at(1).url },
    claims: { store: '8', exp: expiry },
  });
});

/** An operation of the guide, by its name. */
const guide = (name: string): string =>
  blocksOf('docs/guide/watching-links.md').find(({ text }) => text.split(/\W/)[1] === name)?.text ?? '';

type Link = Readonly<Record<string, unknown>>;
const spokesAt = async (at: TestServer) =>
  (await run<{ replica: { spokes: readonly Link[] } }>(at, guide('Spokes'))).replica.spokes;
const findingsAt = async (at: TestServer) => {
  type Found = { inspection: { linkFindings: readonly { kind: string; text: string }[] } };
  const { inspection } = await replicaAt<Found>(at, 'inspection { linkFindings { kind text } }');
  return inspection.linkFindings.map(({ kind, text }) => `${kind}: ${text}`);
};
const codeOf = async (at: TestServer, query: string, who = admin) =>
  (await at.ask(query, {}, who)).errors[0]?.extensions.code;

describe('the status of a link', () => {
  it('is the same at all replicas of both sites, while the link works, is cut, and is back', async () => {
    const following = { state: 'FOLLOWING', backlog: 0, lagSeconds: 0 };
    await settled();
    for (const at of hub.replicas)
      expect(await spokesAt(at)).toMatchObject([
        { name: 'store-7', ...following, problem: null },
        { name: 'store-8', ...following },
      ]);
    const ada = await user('ada');
    const app = createClient({ url: seven.socketUrl, webSocketImpl: WebSocket, connectionParams: ada });
    onTestFinished(() => app.dispose());
    const events: unknown[] = [];
    const note = (event: unknown) => events.push(event);
    app.subscribe({ query: guide('Link') }, { next: note, error: note, complete() {} });
    const shows = async (link: Link) => {
      await settled(15_000);
      expect(events.at(-1)).toMatchObject({ data: { replica: { hub: link } } });
    };
    await shows({ state: 'FOLLOWING', backlog: 0 });

    const cutAt = new Date().toISOString();
    seven.line.cut();
    for (const id of ['a', 'b', 'c']) await run(seven, ordering(id, '7'), {}, ada);

    await shows({ state: 'OFFLINE', backlog: 3 });
    await settled();
    for (const at of seven.replicas)
      expect(await replicaAt(at, 'hub { name state backlog problem replica }')).toEqual({
        hub: {
          name: 'store-7',
          state: 'OFFLINE',
          backlog: 3,
          replica: null,
          problem: expect.stringMatching(/reached/),
        },
      });
    for (const at of hub.replicas)
      expect(await spokesAt(at)).toMatchObject([
        { state: 'OFFLINE', backlog: null, problem: 'the connection to the spoke was lost' },
        following,
      ]);
    const [away] = await spokesAt(hub);
    expect(String(away?.since) >= cutAt && Number(away?.lagSeconds) > 0).toBe(true);
    expect(await findingsAt(seven)).toEqual([
      expect.stringMatching(/^fault: .* is down since .*, with 3 writes waiting/),
    ]);
    expect(await findingsAt(hub)).toEqual([
      'advice: This hub is linked to 1 of its 2 spokes',
      expect.stringMatching(/^advice: Offline: store-7 \(since .*was lost\)/),
      expect.stringMatching(/^advice: Tokens of spokes run out: store-8 /),
    ]);
    expect(await metricsOf(seven)).toContain('\ntideline_link_backlog_transactions{spoke="store-7"} 3\n');
    expect((await metricsOf(hub)).match(/^tideline_(link_up|link_token|spokes.*"[of]).*/gm)).toEqual([
      'tideline_link_up{spoke="store-7"} 0',
      'tideline_link_up{spoke="store-8"} 1',
      `tideline_link_token_expiry_seconds{spoke="store-8"} ${expiry}`,
      'tideline_spokes{state="offline"} 1',
      'tideline_spokes{state="following"} 1',
    ]);

    seven.line.heal();
    await shows({ state: 'FOLLOWING', backlog: 0 });
    await settled();
    expect(await spokesAt(hub)).toMatchObject([{ state: 'FOLLOWING', problem: away?.problem }, following]);
  });

  it('tells a member nothing of problems, addresses, other spokes or refused writes', async () => {
    const ada = await user('ada');
    const selection = 'hub { name address problem replica tokenExpiresAt backlogBytes }';
    const hidden = { address: null, problem: null, replica: null, tokenExpiresAt: null, backlogBytes: null };

    expect(await replicaAt(eight, selection, ada)).toEqual({ hub: { name: 'store-8', ...hidden } });
    expect(await replicaAt(eight, selection)).toMatchObject({ hub: { address: hub.site.at(1).url } });
    expect(await replicaAt(eight, 'hub { comparedAt differences waitingAttachments }')).toEqual({
      hub: { comparedAt: expect.any(String), differences: 0, waitingAttachments: 0 },
    });
    expect(await replicaAt(hub, 'hub { name }', ada)).toEqual({ hub: null });
    for (const at of [hub, seven])
      for (const name of ['Spokes', 'Refused', 'Forget', 'Dismiss', 'Accept'])
        expect([name, await codeOf(at, guide(name), ada)]).toEqual([name, 'FORBIDDEN']);
  });
});

describe('refused writes', () => {
  type Page = { totalCount: number; nodes: readonly Link[]; pageInfo: { hasNextPage: boolean; endCursor: string } };
  const pageAt = async (at: TestServer, after?: string) =>
    (await run<{ replica: { refusedWrites: Page } }>(at, guide('Refused'), { after })).replica.refusedWrites;
  const countsAre = async (...counts: readonly number[]) => {
    await settled();
    expect(await Promise.all([hub, seven, eight].map(async (at) => (await pageAt(at)).totalCount))).toEqual(counts);
  };
  const dismiss = async (at: TestServer, args: string) =>
    (await run<{ count: number }>(at, `mutation { count: dismissRefusedWrites(${args}) }`)).count;

  it('S7: are shown at both sites in pages, until the hub dismisses them, or the spoke for itself', async () => {
    for (let index = 0; index < 21; index += 1) await writeInVain(hub, seven, `o${index}`, '7');
    await countsAre(21, 21, 0);
    await writeInVain(hub, eight, 'x', '8', 'rum');
    await countsAre(22, 21, 1);

    const first = await pageAt(hub);
    const second = await pageAt(hub, first.pageInfo.endCursor);
    expect([first, second].map(({ nodes, pageInfo }) => [nodes.length, pageInfo.hasNextPage])).toEqual([
      ...[[20, true]],
      ...[[2, false]],
    ]);
    expect(new Set([...first.nodes, ...second.nodes].map(({ id }) => id)).size).toBe(22);
    expect((await pageAt(eight)).nodes).toEqual(first.nodes.slice(0, 1));
    const operations = expect.arrayContaining([{ kind: 'assign', path: 'item', value: 'rum' }]);
    expect(first.nodes[0]).toMatchObject({
      ...{ spoke: 'store-8', subject: 'ada', writes: [{ collection: 'orders', id: 'x', operations }] },
      reason: 'document "x" of collection "orders" is outside the scope of the spoke',
    });
    expect(await findingsAt(seven)).toContainEqual(expect.stringMatching(/^fault: The hub has refused 21 writes/));

    const ids = `ids: ${JSON.stringify([first.nodes[1]?.id, first.nodes[0]?.id, 'unknown'])}`;
    expect([await dismiss(seven, ids), await dismiss(seven, ids)]).toEqual([1, 0]);
    await countsAre(22, 20, 1);
    expect(await metricsOf(seven)).toContain('\ntideline_refused_writes 20\n');

    expect(await dismiss(hub, 'until: "2020-01-01T00:00:00Z"')).toBe(0);
    expect(await dismiss(hub, `spoke: "store-7", until: "${first.nodes[0]?.refusedAt}"`)).toBe(21);
    await countsAre(1, 0, 1);
    await dismiss(seven, 'ids: []');
    using view = seven.tideline.replica.read();
    expect(view.count('__dismissedWrites')).toBe(0);
  });

  it('are not dismissed without a choice, nor listed in too large a page', async () => {
    for (const query of [
      'mutation { dismissRefusedWrites }',
      'mutation { dismissRefusedWrites(spoke: "store-8") }',
      '{ replica { refusedWrites(first: 101) { totalCount } } }',
      '{ replica { refusedWrites(after: "nonsense") { nodes { id } } } }',
    ])
      expect([query, await codeOf(hub, query)]).toEqual([query, 'BAD_USER_INPUT']);
  });
});

it('names a revoked token at both sites, and leaves a forgotten spoke off the list although it keeps trying', async () => {
  allowLoggedError('the token of store-7 was revoked by endSessions');
  allowLoggedError('the hub refused the link');
  const HUB_TOKEN = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: { store: '7' } }, spokeSecret);
  await pass(1_000);
  await run(hub, 'mutation { endSessions(subject: "store-7") }');
  const revoked = expect.stringMatching(/the token of store-7 was revoked .* make a new HUB_TOKEN/);
  await settled();
  expect(await findingsAt(seven)).toEqual([revoked]);
  expect(await spokesAt(hub)).toMatchObject([{ state: 'OFFLINE', problem: revoked }, {}]);

  expect([await run(hub, guide('Forget')), await run(hub, guide('Forget'))]).toEqual([
    ...[{ forgetSpoke: true }, { forgetSpoke: false }],
  ]);
  await using again = await hub.openSpoke('store-7', { settings: { HUB_TOKEN }, isReady: false });
  await settled();
  expect(await findingsAt(again)).toEqual([revoked]);
  // The hub stores this after the refusal.
  await using nine = await hub.openSpoke('store-9', { kind: 'kiosk', isReady: false });

  const unknownKind = { state: 'OFFLINE', problem: expect.stringContaining('kiosk') };
  await settled();
  expect(await spokesAt(hub)).toMatchObject([{ name: 'store-8' }, { name: 'store-9', ...unknownKind }]);
  expect(await replicaAt(nine, 'hub { state problem }')).toEqual({ hub: unknownKind });
  expect(await metricsOf(nine)).toContain('\ntideline_ready 0\n');
});

it('shows a spoke as offline once the replica with its connection is not heard, which cannot store that', async () => {
  allowLoggedError('cut off from its site');
  await using watcher = await openHub({ settings: closed });
  const far = watcher.site.addHost();
  await far.start({ settings: { REPLICA_ID: 'far' } });
  await using _ = await watcher.openSpoke('store-7', { at: 1 });
  // Refused and paused spokes keep trying, so the world does not settle.
  await pass(15_000);
  expect(await spokesAt(watcher)).toMatchObject([{ state: 'FOLLOWING' }]);

  far.cutFromRedis();

  const unheard = expect.stringMatching(/^the replica far\.\w+, which had the connection, has stopped/);
  await pass(15_000);
  expect(await spokesAt(watcher)).toMatchObject([{ state: 'OFFLINE', problem: unheard }]);
  expect(await spokesAt(far)).toMatchObject([{ state: 'OFFLINE', problem: expect.stringMatching(/cut off/) }]);
  far.healRedis();
  await pass(15_000);
  for (const at of [watcher, far]) expect(await spokesAt(at)).toMatchObject([{ state: 'FOLLOWING' }]);
});

it('S15: shows a paused link at both sites, until the operator of the spoke accepts the loss', async () => {
  allowLoggedError('the hub lacks writes');
  const hub = await openHub({ settings: closed });
  const spoke = await hub.openSpoke('store-7');
  const backup = await hub.site.backup();
  await run(hub, 'mutation { upsertDish(dish: { _id: "rum" }) { __typename } }');
  await pass(15_000);
  expect(await run(spoke, '{ menu { totalCount } }')).toEqual({ menu: { totalCount: 1 } });
  await hub.site.restore(backup);
  await pass(15_000);
  for (const at of [hub, spoke])
    expect(await findingsAt(at)).toContainEqual(expect.stringMatching(/^fault.*acceptLoss/));
  expect(await spokesAt(hub)).toMatchObject([{ state: 'PAUSED' }]);
  expect(await codeOf(hub, guide('Accept'))).toBe('BAD_USER_INPUT');

  await run(spoke, guide('Accept'));

  await pass(15_000);
  expect(await replicaAt(spoke, 'hub { state }')).toEqual({ hub: { state: 'FOLLOWING' } });
  expect(await run(spoke, '{ menu { totalCount } }')).toEqual({ menu: { totalCount: 0 } });
});

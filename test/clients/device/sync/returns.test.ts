/** A device that returns gets only what differs. */

import { beforeEach, describe, expect, it, vi } from 'vitest';
import { GuardedReplica } from '../../../../access/live/guarded-replica.ts';
import { liveLimits } from '../../../../common/limits/live-queries.ts';
import { string } from '../../../../definitions/language.ts';
import { bearer, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld } from '../../../world/present.ts';
import {
  definitions,
  gzippedBytes,
  idOf,
  issues,
  openWorkspaces,
  ranks,
  scopeKinds,
  vote,
  workspaces,
} from './workspaces.ts';

beforeEach(openWorld);

const rows = 2_000;

/** What a return without changes costs too: handshakes, headers, documents and tokens. */
const requestBytes = 16_000;

/** The changed rows, and 2 % of a first load. */
const allowed = (changed: number) => requestBytes + 1.2 * gzippedBytes(changed) + 0.02 * gzippedBytes(rows);

async function afterFirstLoad(scope: object, collections?: unknown) {
  const opened = await openWorkspaces(rows, collections);
  const tab = opened.openTab(scope, workspaces);
  await tab.client.synced();
  await tab.close();
  const costOfReturn = (length: number) =>
    opened.costOf(() => opened.expectInSync(opened.openTab(scope, workspaces).client, length, scope));
  return { ...opened, costOfReturn };
}

describe.each(Object.entries(scopeKinds))('V36: %s', (_, scope) => {
  it('after a deploy that adds a field', async () => {
    const { site, edit, costOfReturn } = await afterFirstLoad(scope);
    await edit(ranks(0, 10));
    await site.deploy({ collections: definitions({ fields: { label: string() } }) });

    expect(await costOfReturn(rows)).toBeLessThan(allowed(10));
  });

  it.each([5, 150, 1_000])('after a rule has hidden %i rows', async (hidden) => {
    const { site, edit, remove, costOfReturn } = await afterFirstLoad(scope);
    await edit(ranks(1_500, 1_510));
    await remove(1_600);
    await site.deploy({ collections: definitions({ leastRank: hidden }) });

    expect(await costOfReturn(rows - hidden - 1)).toBeLessThan(allowed(10) + 10 * hidden);
  });

  it('after a role has shown further rows', async () => {
    const { device, costOfReturn } = await afterFirstLoad(scope, definitions({ leastRank: 700 }));
    device.token = await tokenOf({ sub: 'ann', roles: ['auditor'] });

    expect(await costOfReturn(rows)).toBeLessThan(allowed(700));
  });

  it('after a role has shown a field of each row', async () => {
    const { device, costOfReturn } = await afterFirstLoad(scope);
    device.token = await tokenOf({ sub: 'ann', roles: ['manager'] });

    expect(await costOfReturn(rows)).toBeLessThan(allowed(rows));
  });
});

it('V36: compares at a new replica, and sends nothing for a change of hidden fields', async () => {
  const { site, device, edit, upsert, costOfReturn } = await afterFirstLoad(issues);
  await edit(ranks(0, 10));
  await upsert(
    'issues',
    ranks(0, rows).map((rank) => ({ _id: idOf(rank), cost: -1 })),
  );
  await site.addHost().start();
  await site.at(2).restart();
  device.line.leadTo(site.at(2));

  expect(await costOfReturn(rows)).toBeLessThan(allowed(10));
});

it('compares after many writes of another team, and keeps the vote that it made offline', async () => {
  using _ = vi.spyOn(liveLimits as { resumedChanges: number }, 'resumedChanges', 'get').mockReturnValue(2);
  const { world, site, device, openTab, edit, remove, upsert, expectInSync } = await openWorkspaces(5);
  const { client } = openTab(issues, workspaces);
  await client.synced();
  device.line.cut();
  await client.execute(vote, { id: idOf(0) });
  await edit([1, 2]);
  await remove(3);
  for (const rank of ranks(100, 160)) await upsert('issues', [{ _id: idOf(rank), workspace: 'theirs', rank }]);
  using pages = vi.spyOn(GuardedReplica.prototype, 'changes');

  device.line.heal();
  await world.settled();

  await expectInSync(client, 4);
  expect(pages.mock.calls.filter(([{ after }]) => after === undefined)).not.toEqual([]);
  expect(pages.mock.calls.filter(([{ after }]) => after !== undefined)).toEqual([]);
  const voted = await site.at(0).ask(`{ issue(id: "${idOf(0)}") { votes } }`, {}, bearer(device.token ?? ''));
  expect(voted.data).toEqual({ issue: { votes: 1 } });
});

it('V36: gets a large difference through a slow line with cuts and reloads, and shows it at once', async () => {
  const { world, device, openTab, costOf, expectInSync } = await afterFirstLoad(
    issues,
    definitions({ leastRank: 1_000 }),
  );
  device.token = await tokenOf({ sub: 'ann', roles: ['auditor'] });
  device.line.limit(4_000);
  device.line.cutEvery(25_000);
  const counts = new Set();
  const open = () => {
    const tab = openTab(issues, workspaces);
    tab.client.watch('{ issues { totalCount } }', {}, ({ data }) => counts.add(Object(data).issues.totalCount));
    return tab;
  };

  const cost = await costOf(async () => {
    const first = open();
    await first.client.execute(vote, { id: idOf(1_500) }, { waitFor: 'device' });
    await world.pass(35_000);
    first.kill();
    await expectInSync(open().client, rows);
  });

  expect([...counts]).toEqual([1_000, rows]);
  expect(cost).toBeLessThan(1.6 * gzippedBytes(1_000));
});

it('leaves a large live change to a load, which is compressed', async () => {
  const { world, device, openTab, add, costOf, expectInSync } = await openWorkspaces(100);
  const { client } = openTab(issues);
  await client.synced();

  const cost = await costOf(async () => {
    await add(ranks(1_000, 1_000 + rows));
    await world.settled();
  });

  await expectInSync(client, 100 + rows);
  expect(cost).toBeLessThan(allowed(rows));
  expect(device.line.webSockets).toBe(1);
});

it('becomes live although its requests and its socket reach replicas with different definitions', async () => {
  const { world, site, device, openTab, edit, expectInSync } = await openWorkspaces(100);
  await site.at(0).restart({ collections: definitions({ leastRank: -1, fields: { label: string() } }) });
  const toOther = (_: string, init: RequestInit) => fetch(`${site.at(0).url}/graphql`, init);
  const { client } = device.openTab({ sync: [issues], fetch: toOther });
  await world.settled();
  await edit([1]);
  await world.settled();

  await expectInSync(client, 100);
  await expectInSync(openTab(issues).client, 100);
});

/** Data keeps opening: the minimums, reserved numbers and offline passes that each release has stored since 0.4.0. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer } from '../server/identity/tokens.ts';
import { startProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import type { TestServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { hasFixture, readSite, readTill, releases, writeFiles } from './fixtures.ts';
import { closedLater, expectAnswers, openSite } from './open-site.ts';
import { execute, openTill, products, receipt, receipts, sale } from './till.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
afterAll(() => redis[Symbol.asyncDispose]());

const asAdmin = (server: TestServer, query: string) => server.ask(query, {}, bearer(adminSecret));

function providerIsAway(): never {
  throw new Error('the provider is away');
}

/** Opens both sites and the device on the day on which they were stored. Nothing is connected yet. */
async function openShop(release: string) {
  const stored = readTill(release);
  vi.useFakeTimers({ toFake: ['Date'], now: stored.hub.madeAt, shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  const hub = closedLater(await closedLater(await openSite(release, stored.hub)).serve());
  const toHub = closedLater(await startProxy({ port: Number(new URL(hub.url).port) }));
  toHub.cut();
  const linking = { HUB_URL: `http://127.0.0.1:${toHub.port}`, HUB_TOKEN: stored.spoke.hubToken ?? '' };
  const spoke = closedLater(await closedLater(await openSite(release, stored.spoke)).serve(linking));
  const toSpoke = closedLater(await startProxy({ port: Number(new URL(spoke.url).port) }));
  toSpoke.cut();
  const folder = closedLater(await temporaryFolder()).path;
  await writeFiles(folder, stored.folder);
  const url = `http://127.0.0.1:${toSpoke.port}`;
  const client = await openTill({ source: root, folder, url, accessToken: providerIsAway });
  onTestFinished(() => client.close());
  return { stored, hub, toHub, spoke, toSpoke, client };
}

describe.each(releases().filter((release) => hasFixture(release, 'till')))('the till of %s', (release) => {
  it.each(['till-redis', 'till-replica'])('keeps the minimum, and adds to a total with noise: %s', async (name) => {
    const site = readSite(release, name);
    await using stored = await openSite(release, site, redis);
    await using server = await stored.serve();
    await expectAnswers(server, site);

    const { errors } = await asAdmin(server, sale(3, 0));
    await asAdmin(server, sale(2, 0.01));

    expect(errors).toMatchObject([{ extensions: { code: 'PRECONDITION_FAILED' } }]);
    const { data } = await asAdmin(server, '{ product(id: "tea") { stock takings } }');
    expect(data).toEqual({ product: { stock: 0, takings: 100.4 } });
  });

  it('numbers receipts offline, and sends them once with its pass', async () => {
    const { stored, hub, toHub, spoke, toSpoke, client } = await openShop(release);
    await expectAnswers(hub, stored.hub);
    await expectAnswers(spoke, stored.spoke);

    await execute(client, receipt('upgraded'));
    const shown = await client.execute<{ receipts: { nodes: { _id: string; number: number }[] } }>(receipts);
    const nodes = shown.data?.receipts.nodes ?? [];
    expect(nodes.map(({ _id }) => _id)).toEqual(['first', 'sent', 'unsent', 'upgraded']);
    expect(new Set(nodes.map(({ number }) => number).filter(Number.isInteger)).size).toBe(4);
    toHub.heal();
    toSpoke.heal();
    await client.synced();

    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
    await expect.poll(async () => (await asAdmin(hub, receipts)).data).toEqual(shown.data);
    const sold = { products: { nodes: [{ _id: 'tea', stock: 2 }] } };
    await expect.poll(async () => (await asAdmin(hub, products)).data).toEqual(sold);
  });
});

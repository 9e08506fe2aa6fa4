/** Mutations and plain queries on slow lines, and after dead spots. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Connection } from '../../../../clients/connection/connection.ts';
import { withoutStreams } from '../../../world/network/fetch.ts';
import { upsert } from '../../adapters/members.ts';
import { openQueuingField, shownBy, write } from './field.ts';

const report = '{ report(id: "long") { text } }';

describe('at 32 kbit/s', () => {
  it('a mutation of 700 kB is sent once, and a query of the server waits for it', async () => {
    const { client, line, slowDown, textOf, sentWithin, stored } = await openQueuingField();
    slowDown();
    await write(client, 'large', textOf(700_000));
    await write(client, 'small');
    const answer = client.execute(report);
    await sentWithin(200_000);

    expect(await stored()).toEqual({ notes: ['large', 'small'], visits: 2 });
    expect((await answer).data).toEqual({ report: null });
    expect(line.bytes.up).toBeLessThan(740_000);
  });

  it('a line whose queue an upload has filled is not offline', async () => {
    const { client, line, slowDown, textOf } = await openQueuingField();
    await write(client, 'a');
    await client.synced();
    slowDown();
    line.delay(4_000);
    await write(client, 'large', textOf(100_000));
    expect((await client.execute(report)).data).toEqual({ report: null });
    expect(line.bytes.up).toBeLessThan(130_000);
  });

  it('an upload outlasts a pause of the line', async () => {
    const { world, client, line, slowDown, textOf, sentWithin } = await openQueuingField();
    slowDown();
    await write(client, 'large', textOf(200_000));
    await world.pass(20_000);
    line.freeze();
    await world.pass(15_000);
    line.reopen();
    await sentWithin(45_000);
    expect(line.bytes.up).toBeLessThan(230_000);
  });

  it.each([
    ['with', {}],
    ['without', { fetch: withoutStreams((url, init) => fetch(url, init)) }],
  ])('a result of 1 MB comes once, %s streams', async (_, options) => {
    const { world, site, client, line, slowDown, textOf } = await openQueuingField(options);
    const text = textOf(1_000_000);
    await upsert(site.at(0), 'reports', { _id: 'long', job: 'roof', text });
    await world.settled();
    slowDown();
    const { data, errors } = await world.within(290_000, client.execute(report));

    expect(errors).toBeUndefined();
    expect(data).toEqual({ report: { text } });
    expect(line.bytes.down).toBeLessThan(1_100_000);
  });

  it.each([false, true])('300 mutations cost little more than their bytes (cuts: %s)', async (hasCuts) => {
    const { device, client, line, slowDown, textOf, sentWithin, stored } = await openQueuingField();
    device.goOffline();
    for (let count = 0; count < 300; count += 1) await write(client, `n${count}`, textOf(2_000));
    device.goOnline();
    slowDown();
    if (hasCuts) line.cutEvery(60_000);
    await sentWithin(hasCuts ? 450_000 : 360_000);

    expect((await stored()).visits).toBe(300);
    // A fast line carries 824 kB.
    expect(line.bytes.up).toBeLessThan(hasCuts ? 1_050_000 : 910_000);
  });
});

it('a slow mutation that is repeated counts once', async () => {
  const { world, client, sentWithin, stored } = await openQueuingField({ optimistic: { visitSlowly: () => true } });
  await client.execute('mutation { visitSlowly }');
  await sentWithin(20_000);
  await world.pass(20_000);
  expect((await stored()).visits).toBe(1);
  expect(client.status.get()).toMatchObject({ error: undefined, refused: [] });
});

it('a fast line takes 300 mutations in a few requests', async () => {
  const { device, proxy, client, line, textOf, sentWithin } = await openQueuingField();
  device.goOffline();
  for (let count = 0; count < 300; count += 1) await write(client, `n${count}`, textOf(2_000));
  const before = proxy.counts.requests;
  device.goOnline();
  line.delay(20);
  await sentWithin(2_000);
  expect(proxy.counts.requests - before).toBeLessThanOrEqual(5);
});

describe.each([false, true])('after a dead spot (reload: %s)', (reloads) => {
  it.each([0.5, 3, 5.8, 29, 60.2, 62.1, 3_600])('of %d s, a write arrives within 5 s', async (seconds) => {
    const { world, tab, client, line, openTab, stored } = await openQueuingField();
    await write(client, 'a');
    await client.synced();
    line.delay(200);
    const over = line.deadSpot(1_000 * seconds);
    await write(client, 'b');
    if (reloads) tab.leave();
    const { status } = reloads ? openTab().client : client;
    await over;
    if (seconds > 10) expect(status.get().isConnected).toBe(false);
    await world.pass(5_000);
    expect(await stored()).toEqual({ notes: ['a', 'b'], visits: 2 });
  });
});

it('synced() notices a socket that a dead spot has swallowed', async () => {
  const { world, site, client, line } = await openQueuingField();
  await line.deadSpot(1_000);
  await upsert(site.at(0), 'notes', { _id: 'a', job: 'roof' });

  await world.within(5_000, client.synced());

  expect((await shownBy(client)).notes).toEqual(['a']);
});

it('a page of another origin probes without a preflight', async () => {
  const { world, device, line } = await openQueuingField();
  vi.stubGlobal('document', { location: { origin: 'http://127.0.0.1:1' } });
  onTestFinished(() => void vi.unstubAllGlobals());
  const sent = vi.fn((url: string, init: RequestInit) => fetch(url, init));
  const connection = new Connection({ url: `${line.url}/graphql`, accessToken: () => device.token, fetch: sent });
  void line.deadSpot(20_000);
  await world.within(25_000, connection.request(report));
  await connection.dispose();
  expect(sent.mock.calls.filter(([, { headers }]) => headers)).toHaveLength(2);
});

it.each([
  [502, 200],
  [429, 150],
  ['hang', 330],
] as const)('a site that answers all requests with %s gets few of them', async (answer, most) => {
  const { world, proxy, client } = await openQueuingField();
  await write(client, 'a');
  await client.synced();
  proxy.behaviour = { firewall: { blocks: () => true, answer } };
  await write(client, 'b');
  await world.pass(600_000);
  expect(proxy.counts.blocked).toBeLessThan(most);
});

import { describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import type { ProxyBehaviour } from '../../../world/network/proxy.ts';
import { appOptions, vote } from '../site-app.ts';
import { connectedness, openScene, withoutRows } from './scene.ts';

/** 32 kbit/s, at which a megabyte takes 250 s. */
const bytesPerSecond = 4_000;
const megabyte = 'The tide\u2028is 🌊.\n'.padEnd(94, '~').repeat(10_000);

describe.each<[string, ProxyBehaviour, boolean]>([
  ['a WebSocket', {}, true],
  ['a tunnel', { upgrades: 'refuse' }, true],
  ['a tunnel without streams', { upgrades: 'refuse', buffersResponses: true }, false],
])('over %s', (_, behaviour, hasStreams) => {
  async function openTab(options: Partial<ClientOptions> = withoutRows) {
    const scene = await openScene(behaviour);
    scene.device.hasStreams = hasStreams;
    const { client } = scene.device.openTab(options);
    await client.synced();
    const titles = scene.watchTitle(client);
    await scene.world.pass(5_000);
    const { line } = scene.device;
    const slowDown = () => {
      line.limit(bytesPerSecond);
      line.delay(400);
    };
    return { ...scene, client, titles, line, slowDown };
  }

  it('a result of 1 MB arrives once at 32 kbit/s', async () => {
    await using scene = await openTab();
    const states = connectedness(scene.client);
    scene.slowDown();

    await scene.retitle(megabyte);
    await scene.world.pass(320_000);

    expect(scene.titles.indexOf(megabyte)).toBe(1);
    expect(scene.line.bytes.down).toBeLessThan(1_100_000);
    expect([...states]).toEqual([true]);
  });

  it('three tabs that share the line each get it', async () => {
    await using scene = await openTab();
    scene.slowDown();

    await scene.retitle(megabyte);
    const others = [1, 2].map(() => scene.watchTitle(scene.device.openTab(withoutRows).client));
    await scene.world.pass(950_000);

    expect([scene.titles, ...others].map((titles) => titles.indexOf(megabyte))).toEqual([1, 0, 0]);
  });

  it('it arrives although the line is cut each minute', async () => {
    await using scene = await openTab();
    scene.slowDown();
    scene.line.cutEvery(60_000);

    await scene.retitle(megabyte);
    await scene.world.pass(420_000);

    expect(scene.titles.indexOf(megabyte)).toBe(1);
  });

  it('a synced row of 1 MB arrives', async () => {
    await using scene = await openTab(appOptions);
    const noise = Buffer.from(scene.world.randomOf('title').bytes(750_000)).toString('base64');
    scene.slowDown();

    await scene.retitle(noise);
    await scene.world.pass(400_000);

    expect(scene.titles.indexOf(noise)).toBe(1);
  });

  it('a watch with 300 kB of variables starts', async () => {
    await using scene = await openTab();
    const results: unknown[] = [];
    scene.slowDown();

    const query = 'query ($title: String) { cards(where: { title: { eq: $title } }) { totalCount } }';
    scene.client.watch(query, { title: megabyte.slice(0, 282_000) }, ({ data }) => results.push(data));
    await scene.world.pass(180_000);

    expect(results).toEqual([{ cards: { totalCount: 0 } }]);
  });

  it('each cut costs less than half a second', async () => {
    await using scene = await openTab();
    for (let cut = 0; cut < 4; cut += 1) {
      scene.line.reset();
      await scene.retitle(`after cut ${cut}`);
      await scene.world.pass(500);
      expect(scene.titles.at(-1)).toBe(`after cut ${cut}`);
      await scene.world.pass(60_000);
    }
  });

  it.each([45_000, 100_000])('the status shows a dead spot of %i ms, and changes come soon after', async (length) => {
    await using scene = await openTab();
    const over = scene.line.deadSpot(length);
    await scene.retitle('second');
    await scene.world.pass(35_000);
    expect(scene.client.status.get().isConnected).toBe(false);

    await over;
    await scene.world.pass(5_000);

    expect(scene.titles).toEqual(['first', 'second']);
  });

  it('a write that meets a short dead spot brings the subscriptions back, too', async () => {
    await using scene = await openTab(appOptions);
    const over = scene.line.deadSpot(6_000);
    await scene.retitle('second');
    await scene.client.execute(vote, { card: scene.card }, { waitFor: 'device' });

    await over;
    await scene.world.pass(5_000);

    expect(scene.titles).toEqual(['first', 'second']);
  });
});

it('pieces are compressed where messages are', async () => {
  await using scene = await openScene({}, { COMPRESSION: 'all' });
  await scene.retitle(megabyte);

  const titles = scene.watchTitle(scene.device.openTab(withoutRows).client);
  await scene.world.settled();

  expect(titles.at(-1) === megabyte).toBe(true);
  expect(scene.device.line.bytes.down).toBeLessThan(100_000);
});

/** Mutations that the network does not pass. */
import { describe, expect, it } from 'vitest';
import type { Firewall } from '../../../world/network/proxy.ts';
import { refusals } from '../shop.ts';
import { openQueuingField, shownBy, write } from './field.ts';

const isLarge = (body: Buffer) => body.length > 8_192;
const hasScript = (body: Buffer) => body.includes('<script>');

async function queueBehind(firewall: Firewall, text = '<script>'.padEnd(9_000)) {
  const field = await openQueuingField();
  field.proxy.behaviour = { firewall };
  await write(field.client, 'a');
  await write(field.client, 'b', text);
  await write(field.client, 'c');
  return field;
}

describe('a mutation is refused, and later mutations go on,', () => {
  it.each([
    [403, 'answers 403', 45],
    [400, 'answers 400', 45],
    [408, 'answers 408', 45],
    [429, 'answers 429', 45],
    [502, 'answers 502', 45],
    [503, 'answers 503', 45],
    [200, 'answers 200 (text/html)', 45],
    ['reset', 'fetch failed', 45],
    ['hang', 'does not answer in time', 150],
  ] as const)('if a firewall meets it with %s', async (answer, cause, seconds) => {
    const { world, proxy, client, sentWithin, stored } = await queueBehind({ blocks: isLarge, answer });
    await world.pass(19_000);
    expect(client.status.get().error?.code).toBe('REQUEST_BLOCKED');
    await sentWithin(1_000 * seconds - 19_000);
    await client.synced();

    const { refused, error } = client.status.get();
    expect(error).toBeUndefined();
    expect(refusals(client)).toEqual(['REQUEST_BLOCKED']);
    expect(refused[0]?.error.message).toContain(cause);
    expect(await shownBy(client)).toEqual({ notes: ['a', 'c'], visits: 2 });

    proxy.behaviour = {};
    await refused[0]?.retry();
    await client.synced();
    expect(await stored()).toEqual({ notes: ['a', 'b', 'c'], visits: 3 });
  });

  it('if its content is blocked while every second request fails', async () => {
    let count = 0;
    const blocks = (body: Buffer) => ++count % 2 === 0 || hasScript(body);
    const { sentWithin, stored } = await queueBehind({ blocks, answer: 502 }, '<script>');
    await sentWithin(1_800_000);
    expect(await stored()).toEqual({ notes: ['a', 'c'], visits: 2 });
  });

  it('if it is too large for a line that is cut each minute', async () => {
    const { client, line, slowDown, textOf, sentWithin, stored } = await openQueuingField();
    slowDown();
    line.cutEvery(60_000);
    await write(client, 'a', textOf(700_000));
    await write(client, 'b', textOf(100_000));
    await sentWithin(420_000);
    expect(refusals(client)).toEqual(['REQUEST_BLOCKED']);
    expect(await stored()).toEqual({ notes: ['b'], visits: 1 });
  });
});

describe('the status', () => {
  it.each([403, 502, 'reset'] as const)(
    'stays connected and blames only the mutation that meets %s',
    async (answer) => {
      const { world, client, sentWithin } = await queueBehind({ blocks: isLarge, answer });
      const codes = new Set<string | undefined>();
      client.status.subscribe(() => codes.add(client.status.get().error?.code));
      await world.until(() => codes.has('REQUEST_BLOCKED'));
      const connections = new Set<boolean>();
      client.status.subscribe(() => connections.add(client.status.get().isConnected));
      await sentWithin(60_000);

      expect(codes).toEqual(new Set([undefined, 'REQUEST_BLOCKED']));
      expect(connections).toEqual(new Set([true]));
    },
  );

  it('tells each tab of a large mutation that hangs, until the app cancels it', async () => {
    const { world, proxy, client, openTab, textOf, stored } = await openQueuingField();
    const clients = [client, openTab().client];
    const codes = () => clients.map(({ status }) => status.get().error?.code);
    await world.settled();
    proxy.behaviour = { firewall: { blocks: isLarge, answer: 'hang' } };
    await write(client, 'a', textOf(700_000));
    await write(client, 'b');
    await world.pass(31_000);

    expect(codes()).toEqual(['ANSWER_OVERDUE', 'ANSWER_OVERDUE']);
    await client.status.get().unsent[0]?.cancel();
    await world.within(10_000, client.synced());
    expect(codes()).toEqual([undefined, undefined]);
    expect(await stored()).toEqual({ notes: ['b'], visits: 1 });
  });
});

describe('nothing is refused', () => {
  it.each([403, 413, 'hang'] as const)('if only batches are too large, and get %s', async (answer) => {
    const { device, proxy, client, textOf, sentWithin, stored } = await openQueuingField();
    device.goOffline();
    for (let count = 0; count < 60; count += 1) await write(client, `n${count}`, textOf(1_000));
    proxy.behaviour = { firewall: { blocks: isLarge, answer } };
    device.goOnline();
    await sentWithin(60_000);
    expect((await stored()).visits).toBe(60);
    expect(proxy.counts.blocked).toBeLessThan(7);
  });

  it.each([
    ['in an outage', '', 502],
    ['behind a captive portal', '', 200],
    ['while all mutations fail', 'mutation', 502],
    ['while all mutations hang', 'mutation', 'hang'],
  ] as const)('%s', async (_, word, answer) => {
    const { world, proxy, client, sentWithin, stored } = await openQueuingField();
    await write(client, 'a');
    await client.synced();
    proxy.behaviour = { firewall: { blocks: (body) => body.includes(word), answer } };
    await write(client, 'b');
    await world.pass(300_000);
    expect(client.status.get().error?.code).toBe(answer === 200 ? 'NOT_FOUND' : 'NO_ANSWER');
    proxy.behaviour = {};
    await sentWithin(60_000);
    expect(await stored()).toEqual({ notes: ['a', 'b'], visits: 2 });
  });

  it('behind a proxy that passes one request in five seconds, and names no wait', async () => {
    const { world, proxy, client, sentWithin, stored } = await openQueuingField();
    let passedAt = world.now;
    function blocks(): boolean {
      if (world.now - passedAt < 5_000) return true;
      passedAt = world.now;
      return false;
    }
    proxy.behaviour = { firewall: { blocks, answer: 429 } };
    for (let count = 0; count < 10; count += 1) {
      await write(client, `n${count}`);
      await sentWithin(300_000);
    }
    await world.pass(1_000);
    expect((await stored()).visits).toBe(10);
  });

  it.each([
    ['on a flaky line', 'reset', (_: number, chance: number) => chance < 0.7],
    ['if one replica of two fails', 502, (count: number) => count % 2 === 0],
    ['if one replica of two hangs', 'hang', (count: number) => count % 2 === 0],
    ['if two replicas of three fail', 502, (count: number) => count % 3 > 0],
  ] as const)('%s', async (_, answer, fails) => {
    const { world, proxy, client, sentWithin, stored } = await openQueuingField();
    const random = world.randomOf('faults');
    proxy.behaviour = { firewall: { blocks: () => fails(proxy.counts.requests, random.fraction()), answer } };
    for (let count = 0; count < 20; count += 1) {
      await write(client, `n${count}`);
      await sentWithin(180_000);
    }
    await world.pass(1_000);
    expect((await stored()).visits).toBe(20);
  });
});

/** Queries and subscriptions on a device whose storage fails or hangs. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Client, LogEntry, Result } from '../../../clients/client/api/types.ts';
import { openWorld, settled } from '../../world/present.ts';
import { storageFaults } from '../../world/storage/disk.ts';
import { edit, lineOf, openChat, sync } from './server-values/chat.ts';

beforeEach(openWorld);

const text = 'query Text { message(id: "m1") { text } }';
const changes = 'subscription { messages(where: { n: { eq: 1 } }) { initial updated { node { text } } } }';

/** Longer than the client takes to notice that its storage hangs, or that it works again. */
const noticeMilliseconds = 10_000;

const sourced = (result: Result) => `${result.extensions.source}: ${lineOf(result)}`;

function follow(client: Client, document: string, options = {}): string[] {
  const lines: string[] = [];
  client.watch(document, {}, (result) => lines.push(sourced(result)), options);
  return lines;
}

async function openScene() {
  const chat = await openChat();
  const pass = () => chat.world.pass(noticeMilliseconds);
  async function retext(value: string): Promise<void> {
    await chat.put('messages', { _id: 'm1', text: value });
    await pass();
  }
  return {
    ...chat,
    pass,
    retext,
    /** The client notices the fault at its next commit, which this change of another row causes. */
    async fail(fault: (typeof storageFaults)[number]): Promise<void> {
      chat.device.disk.fail(fault);
      await chat.put('messages', { _id: 'm2', text: 'a longer text, for which a full disk has no room' });
      await pass();
    },
    async heal(): Promise<void> {
      chat.device.disk.heal();
      await pass();
      await settled();
    },
  };
}

describe.each(storageFaults)('while the storage %s', (fault) => {
  it('a running watch moves to the server, and back to the device afterwards', async () => {
    const { openTab, fail, retext, heal } = await openScene();
    const { client } = await openTab({ sync });
    const lines = follow(client, text);
    await settled();

    await fail(fault);
    await retext('second');
    const during = sourced(await client.execute(text, {}, { fresh: true }));
    await heal();
    await retext('third');

    expect(lines).toEqual(['device: one', 'server: one', 'server: second', 'device: second', 'device: third']);
    expect([during, sourced(await client.execute(text))]).toEqual(['server: second', 'device: third']);
  });

  it('a subscription gets each change once', async () => {
    const { openTab, fail, retext, heal } = await openScene();
    const { client } = await openTab({ sync });
    const lines = follow(client, changes);
    await settled();

    await fail(fault);
    await retext('second');
    await heal();
    await retext('third');

    expect(lines).toEqual(['device: true', 'server: false second', 'device: false third']);
  });

  it('the device answers offline what it has, and names the storage for the rest', async () => {
    const { openTab, fail, device, pass } = await openScene();
    const { client } = await openTab({ sync });
    await fail(fault);
    device.goOffline();

    const watches = [follow(client, text), follow(client, '{ digest }'), follow(client, changes)];
    await pass();
    const results = [await client.execute(text), await client.execute('{ digest }')];

    expect(watches).toEqual([['device: one'], ['device: STORAGE_FAILED@'], ['device: true']]);
    expect(results.map(sourced)).toEqual(['device: one', 'device: STORAGE_FAILED@']);
  });
});

describe('a storage that hangs from the start', () => {
  /** The stored rows say `one`, and the server `second`. */
  async function reopen(log?: (entry: LogEntry) => void) {
    const scene = await openScene();
    await (await scene.openTab({ sync })).close();
    await scene.retext('second');
    scene.device.disk.fail('hangs');
    return { ...scene, open: () => scene.device.openTab({ sync, autoSync: true, log }).client };
  }

  it('leaves queries live, and shows no older row once it answers', async () => {
    const { open, pass, retext, heal } = await reopen();
    const client = open();
    const lines = follow(client, text, { fresh: true });

    await pass();
    await retext('third');
    const during = sourced(await client.execute(text));
    await heal();

    expect([during, ...lines]).toEqual(['server: third', 'server: second', 'server: third', 'device: third']);
  });

  it('lets autoSync keep a query that was watched before the session opened', async () => {
    const { open, pass, heal } = await reopen();
    const lines = follow(open(), '{ people { nodes { name } } }');

    await pass();
    await heal();

    expect(lines).toEqual(['server: Ann Bob Cy', 'device: Ann Bob Cy']);
  });

  it('is the error of an offline watch, until the stored rows come', async () => {
    const { open, pass, heal, device } = await reopen();
    device.goOffline();
    const lines = follow(open(), text);

    await pass();
    await heal();

    expect(lines).toEqual(['device: STORAGE_FAILED@', 'device: one']);
  });

  it.each([
    ['is only slow', true, 'device: one'],
    ['never answers', false, 'device: STORAGE_FAILED@'],
  ])('gets time from an offline query, and %s', async (_, heals, line) => {
    const { open, pass, device } = await reopen();
    device.goOffline();
    const result = open().execute(text);

    await pass();
    if (heals) device.disk.heal();

    expect(sourced(await result)).toBe(line);
  });

  it('leaves a trace that says why the server has answered, without a value', async () => {
    const entries: LogEntry[] = [];
    const { open, pass, heal } = await reopen((entry) => entry.machine === 'watch' && entries.push(entry));
    follow(open(), text);

    await pass();
    await heal();

    const shown = entries.filter(({ effects }) => effects.includes('show'));
    expect(shown).toMatchObject([
      { operation: 'Text', event: 'serverAnswered', to: 'live', details: { storage: 'bypassed', source: 'server' } },
      { operation: 'Text', event: 'deviceAnswered', to: 'onDevice', details: { storage: 'usable', source: 'device' } },
    ]);
    expect(JSON.stringify(entries)).not.toMatch(/second|m1/);
  });
});

it('a fresh query does not wait for a catch-up that hangs in its commit', async () => {
  const { openTab, device, put, pass } = await openScene();
  const { client } = await openTab({ sync });
  device.disk.fail('hangs in a commit');
  await put('messages', { _id: 'm1', text: 'second' });

  const lines = follow(client, text, { fresh: true });
  const result = await client.execute(text, {}, { fresh: true });
  await pass();

  expect([sourced(result), ...lines]).toEqual(['server: second', 'server: second']);
});

it("a watch keeps the server's result when the connection is lost, as the stuck device has an older one", async () => {
  const { openTab, device, fail, retext, pass } = await openScene();
  const { client } = await openTab({ sync });
  const lines = follow(client, text);
  await fail('hangs');
  await retext('second');

  device.goOffline();
  await pass();

  expect(lines.at(-1)).toBe('server: second');
});

it('an offline watch shows a write that was queued before the storage hung', async () => {
  const { openTab, device, pass } = await openScene();
  const { client } = await openTab({ sync });
  device.goOffline();
  await client.execute(edit('m1', 'text: "queued"'));
  device.disk.fail('hangs');
  void client.execute(edit('m2', 'text: "stuck"'));
  await pass();

  const lines = follow(client, text);
  await pass();

  expect([client.status.get().storage, ...lines]).toEqual(['unavailable', 'device: queued']);
});

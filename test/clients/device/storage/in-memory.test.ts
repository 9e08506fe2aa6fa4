/** Writes that were reported as done, and that only the page's memory has. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { attachment, collection, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { Tab } from '../../../world/device.ts';
import { openWorld, pass, until } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

const collections = defineCollections({
  notes: collection(
    'Note',
    { text: string(), scan: attachment() },
    { access: { read: signedIn, create: signedIn({ text: { ne: 'forbidden' } }) } },
  ),
});
const create = 'mutation Create($text: String) { createNote(note: { text: $text }) { __typename } }';

const asksBeforeLeaving = ({ page }: Tab) => !page.dispatchEvent(new Event('beforeunload', { cancelable: true }));

async function open(options: Partial<ClientOptions> = { storage: undefined }) {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const server = (await World.present.openSite({ collections, settings })).at(0);
  const device = await World.present.openDevice({ name: 'ann', server, token: await tokenOf({ sub: 'ann' }) });
  const tab = device.openTab(options);
  await tab.client.preload('{ notes { nodes { text } } }');
  async function add(text: string, waitFor: 'device' | 'server' = 'device') {
    expect((await tab.client.execute(create, { text }, { waitFor })).errors).toBeUndefined();
  }
  async function stored(selection = 'totalCount') {
    return Object((await server.ask(`{ notes { ${selection} } }`, {}, bearer(adminSecret))).data).notes;
  }
  return { device, tab, client: tab.client, add, stored };
}

describe('closing a client without a storage', () => {
  it('sends the mutations that have resolved', async () => {
    const { device, tab, add, stored } = await open();
    device.line.delay(200);
    for (let count = 0; count < 20; count += 1) await add(`note ${count}`);

    await tab.close();

    expect(await stored()).toEqual({ totalCount: 20 });
  });

  it('sends a mutation that is still being stored', async () => {
    const { tab, add, stored } = await open();

    await Promise.all([add('late'), tab.close()]);

    expect(await stored()).toEqual({ totalCount: 1 });
  });

  it('sends the mutations of an outage that has just ended', async () => {
    const { device, tab, add, stored } = await open();
    device.line.cut();
    await add('offline', 'server');
    await pass(60_000);
    device.line.heal();

    await tab.close();

    expect(await stored()).toEqual({ totalCount: 1 });
  });

  it('uploads the files of its mutations', async () => {
    const { device, tab, client, stored } = await open();
    device.line.delay(200);
    const { id } = await client.files.add(new Uint8Array(3_000), { filename: 'scan.bin' });
    const attach = 'mutation ($id: ID) { createNote(note: { text: "scan", scan: $id }) { __typename } }';
    expect((await client.execute(attach, { id }, { waitFor: 'device' })).errors).toBeUndefined();

    await tab.close();

    expect(await stored('nodes { scan { size } }')).toEqual({ nodes: [{ scan: { size: 3_000 } }] });
  });

  it('rejects once with the input of the mutations that it cannot send', async () => {
    const { device, tab, client, add } = await open();
    device.goOffline();
    await add('offline', 'server');

    await expect(client.close()).rejects.toMatchObject({
      code: 'NOT_SENT',
      mutations: [{ operationName: 'Create', document: create, variables: { text: 'offline' } }],
    });

    await expect(client.close()).resolves.toBeUndefined();
    expect(asksBeforeLeaving(tab)).toBe(false);
  });

  it('rejects with a mutation that the server refuses meanwhile, and sends the others', async () => {
    const { device, client, add, stored } = await open();
    device.line.delay(200);
    await add('forbidden');
    await add('allowed');

    await expect(client.close()).rejects.toMatchObject({
      code: 'NOT_SENT',
      mutations: [{ variables: { text: 'forbidden' }, error: { code: 'FORBIDDEN' } }],
    });

    expect(await stored('nodes { text }')).toEqual({ nodes: [{ text: 'allowed' }] });
  });

  it("rejects for a former user's mutation, but does not show its input", async () => {
    const { device, tab, client, add } = await open();
    device.goOffline();
    await add('of ann');
    device.token = await tokenOf({ sub: 'bob' });
    await client.checkUser();
    device.goOnline();

    expect(asksBeforeLeaving(tab)).toBe(true);
    await expect(client.close()).rejects.toMatchObject({ code: 'NOT_SENT', mutations: [] });
  });

  it('resolves after the app has cleared the mutations', async () => {
    const { device, tab, client, add } = await open();
    device.goOffline();
    await add('offline');

    await client.clear();

    await expect(client.close()).resolves.toBeUndefined();
    expect(asksBeforeLeaving(tab)).toBe(false);
  });
});

it('the browser asks before it leaves a page without a storage, until the server has the mutations', async () => {
  const { device, tab, client, add } = await open();
  expect(asksBeforeLeaving(tab)).toBe(false);
  device.goOffline();

  await add('offline');
  expect(asksBeforeLeaving(tab)).toBe(true);

  device.goOnline();
  await client.synced();
  expect(asksBeforeLeaving(tab)).toBe(false);
});

describe('a client with a storage', () => {
  it('closes offline, and lets the page be left', async () => {
    const { device, tab, client, add } = await open({});
    device.goOffline();

    await add('offline');

    expect(asksBeforeLeaving(tab)).toBe(false);
    await expect(client.close()).resolves.toBeUndefined();
  });

  it('asks the browser once to keep the storage, at the first unsent mutation', async () => {
    const { device, tab, add } = await open({});
    const persist = vi.fn(() => Promise.reject(new TypeError('The origin is opaque')));
    Object.assign(tab.page.globals.navigator, { storage: { persist } });
    await tab.client.synced();
    expect(persist).not.toHaveBeenCalled();
    device.goOffline();

    await add('first');
    await add('second');

    expect(persist).toHaveBeenCalledOnce();
  });

  it('guards a mutation that the browser has dropped from a storage which then fails', async () => {
    const listeners: ((end: 'lost') => void)[] = [];
    const { device, tab: first } = await open({});
    await first.close();
    device.storage = { ...device.storage, onEnd: (listener) => void listeners.push(listener) };
    const tab = device.openTab();
    await tab.client.synced();
    device.goOffline();
    await tab.client.execute(create, { text: 'dropped' });

    device.disk.fail('is lost');
    for (const listener of listeners) listener('lost');
    await until(() => tab.client.status.get().error?.code === 'STORAGE_FAILED');

    expect(asksBeforeLeaving(tab)).toBe(true);
    await expect(tab.client.close()).rejects.toMatchObject({ mutations: [{ variables: { text: 'dropped' } }] });
  });
});

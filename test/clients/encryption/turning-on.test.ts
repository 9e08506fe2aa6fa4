/** An app turns encryption on, on a device that a plain client has used. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Client } from '../../../clients/client/api/types.ts';
import type { StorageKey } from '../../../clients/encryption/encryption.ts';
import { openTracker, today, vote } from '../../releases/tracker.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { openWorld, pass } from '../../world/present.ts';
import { encryptingClient } from './in-world.ts';
import { failed, key, otherKey } from './keys.ts';

beforeEach(openWorld);

async function openApp() {
  const tracker = await openTracker(today, 'present');
  const openEncrypted = (given: StorageKey = key) =>
    tracker.device.openTab({ sync: [{ collection: 'issues' }] }, encryptingClient(given));
  return { ...tracker, openEncrypted };
}

const votesOn = (client: Client) => client.execute('{ issue(id: "i0") { votes } }');
const showing = (votes: number) => ({ data: { issue: { votes } } });

describe('a plain store', () => {
  it('keeps the rows, mutations and files of a user who is away during the move', async () => {
    const { device, openTab, openEncrypted, expectInSync } = await openApp();
    const { token } = device;
    const former = openTab('present');
    await former.client.synced();
    device.line.freeze('answers');
    await former.client.execute(vote);
    await pass(1_000);
    device.goOffline();
    await former.client.execute(vote);
    const { id } = await former.client.files.add(new Blob(['a photo']));
    former.kill();

    device.token = await tokenOf({ sub: 'bob' });
    const other = openEncrypted();
    expect((await votesOn(other.client)).data).toBeFalsy();
    await other.close();
    expect([...(await device.storage.read('')).keys()].filter((name) => name[0] !== '~')).toEqual([]);

    device.token = token;
    const { client } = openEncrypted();
    expect(await votesOn(client)).toMatchObject(showing(2));
    expect(await (await client.files.get(id)).text()).toBe('a photo');
    device.goOnline();
    await expectInSync(client, 2);
  });

  it('counts each mutation once while a plain tab stays open, also those that it leaves unsent', async () => {
    const { device, openTab, openEncrypted, expectInSync, edit } = await openApp();
    const former = openTab('present');
    await former.client.synced();
    device.goOffline();
    await former.client.execute(vote);
    const tabs = [openEncrypted(), openEncrypted()];
    for (const { client } of tabs) await client.execute(vote);
    device.goOnline();
    await edit();
    for (const { client } of [...tabs, former]) await expectInSync(client, 3);

    device.line.freeze('answers');
    await former.client.execute(vote);
    await pass(1_000);
    device.goOffline();
    await former.client.execute(vote);
    former.kill();
    tabs.push(openEncrypted());
    await pass(1_000);
    device.goOnline();

    for (const { client } of tabs) await expectInSync(client, 5);
  });
});

describe('a locked store', () => {
  async function withUnsentVote() {
    const app = await openApp();
    const tab = app.openEncrypted();
    await tab.client.synced();
    app.device.goOffline();
    await tab.client.execute(vote);
    await tab.close();
    return app;
  }

  it('fails each call of a client with a wrong key or none, and stays as it is', async () => {
    const { device, openTab, openEncrypted, expectInSync } = await withUnsentVote();
    const before = await device.storage.read('');
    device.goOnline();

    for (const { client } of [openTab('present'), openEncrypted(otherKey)]) {
      expect(await votesOn(client)).toMatchObject({ errors: [{ extensions: failed }] });
      expect(await client.execute(vote)).toMatchObject({ errors: [{ extensions: failed }] });
      await expect(client.synced()).rejects.toMatchObject(failed);
      await pass(60_000);
      expect(client.status.get().error).toMatchObject(failed);
      await expect(client.clear()).rejects.toMatchObject(failed);
    }

    expect(await device.storage.read('')).toEqual(before);
    await expectInSync(openEncrypted().client, 1);
  });

  it('opens by itself once the key function works, with the watches and scopes so far', async () => {
    const { device, openEncrypted, expectInSync } = await withUnsentVote();
    let isReady = false;
    const { client } = openEncrypted(() => (isReady ? key : Promise.reject(new Error('the keychain is locked'))));
    const results: unknown[] = [];
    client.watch('{ issue(id: "i0") { votes } }', {}, (result) => results.push(result));
    client.sync({ collection: 'drafts' });
    await pass(300_000);

    isReady = true;
    await pass(31_000);

    expect(results).toMatchObject([{ errors: [{ extensions: failed }] }, showing(1)]);
    device.goOnline();
    await expectInSync(client, 1, 'drafts');
  });

  it('reports changed rows, gives no empty answer, and sends its mutations', async () => {
    const { device, openEncrypted } = await withUnsentVote();
    const before = await device.storage.read('');
    const large = [...before].filter(([, value]) => value instanceof Uint8Array && value.length > 40_000);
    await device.storage.update([], () => new Map(large.map(([name]) => [name, large[0]?.[1]])));

    const { client } = openEncrypted();

    expect((await votesOn(client)).data).toBeFalsy();
    expect(client.status.get()).toMatchObject({ waiting: 1, error: failed });
    device.goOnline();
    await pass(10_000);
    expect(await votesOn(client)).toMatchObject(showing(1));
    expect(client.status.get().error).toMatchObject(failed);
  });

  it('lets a client close whose key never comes', async () => {
    const { openEncrypted } = await withUnsentVote();
    const { client } = openEncrypted(() => new Promise(() => {}));
    const result = client.execute(vote);

    await client.close();

    expect(await result).toMatchObject({ errors: [{ extensions: failed }] });
  });
});

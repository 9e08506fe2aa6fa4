/** A queued mutation reaches the server with the headers that the app has given it. */
import { beforeEach, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { collection, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { storedText } from '../users/stored-text.ts';

beforeEach(openWorld);

const access = { read: signedIn, create: signedIn };
const collections = defineCollections({ notes: collection('Note', { text: string() }, { access }) });
const add = 'mutation ($text: String) { createNote(note: { text: $text }) { note { text } } }';

async function open() {
  const world = World.present;
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret } });
  const device = await world.openDevice({ name: 'phone', token: await tokenOf({ sub: 'ann' }), server: site.at(0) });
  /** Each request with mutations that was answered, as its header and its texts. */
  const sent: string[] = [];
  function openTab() {
    const fetch: ClientOptions['fetch'] = async (url, init) => {
      const response = await tab.page.globals.fetch(url, init);
      const texts = Array.from(String(init.body).matchAll(/"text":"(\w+)"/g), ([, text]) => text);
      if (texts.length > 0) sent.push(`${new Headers(init.headers).get('x-region')}: ${texts.join(' ')}`);
      return response;
    };
    const tab = device.openTab({ sync: [{ collection: 'notes' }], waitFor: 'device', fetch });
    return tab;
  }
  const tab = openTab();
  await tab.client.synced();
  return { site, device, tab, openTab, sent };
}

it('sends them after a reload, and batches only mutations with the same headers', async () => {
  const { device, tab, openTab, sent } = await open();
  device.goOffline();
  for (const [text, region] of Object.entries({ a: 'north', b: 'north', c: 'south', d: undefined, e: undefined }))
    await tab.client.execute(add, { text }, { headers: { 'X-Region': region } });
  await tab.close();

  device.goOnline();
  await openTab().client.synced();

  expect(sent).toEqual(['north: a b', 'south: c', 'null: d e']);
});

it('sends them again with a retry', async () => {
  const { site, device, tab, sent } = await open();
  const taken = 'mutation ($text: String) { createNote(note: { _id: "x", text: $text }) { note { text } } }';
  device.goOffline();
  await tab.client.execute(taken, { text: 'mine' }, { headers: { 'x-region': 'north' } });
  await site.at(0).ask(taken, { text: 'other' }, { authorization: `Bearer ${device.token}` });
  device.goOnline();
  await pass(30_000);
  await tab.client.synced();
  sent.length = 0;

  await tab.client.status.get().refused[0]?.retry({ text: 'again' }, add);
  await tab.client.synced();

  expect(sent).toEqual(['north: again']);
});

it.each(['x-otp', 'x-api-key', 'x-auth-token', 'cookie'])('stores no mutation with the header %s', async (name) => {
  const { device, tab, sent } = await open();
  const execute = (text: string) =>
    World.present.within(
      20_000,
      tab.client.execute(add, { text }, { headers: { [name]: 'hush', 'x-region': 'west' } }),
    );

  expect((await execute('online')).errors).toBeUndefined();
  device.goOffline();

  expect((await execute('offline')).errors).toMatchObject([{ message: expect.stringContaining(name) }]);
  expect(sent).toEqual(['west: online']);
  expect(await storedText(device)).not.toContain('hush');
});

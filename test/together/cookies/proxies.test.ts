/** A45. Cookie apps behind proxies that use `Authorization`, and behind strict gateways. */
import { expect, it } from 'vitest';
import type { Fetch } from '../../../clients/connection/http.ts';
import { anyone, claim, collection, defineCollections, id, string } from '../../../definitions/language.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import type { ClientBundle } from '../../world/device.ts';
import type { ProxyBehaviour } from '../../world/network/proxy.ts';
import { bundle } from '../../world/platform/bundles.ts';
import { World } from '../../world/world.ts';
import { asAdmin, Sessions } from './app.ts';
import { listNotes, textsIn } from './operations.ts';

const password = `Basic ${btoa('staging:open sesame')}`;
const addNote = 'mutation ($text: String!) { upsertNote(note: { text: $text }) { note { text } } }';

/** Visitors may write too, so a write that ran as a visitor's shows as a note without an author. */
const notes = collection(
  'Note',
  { text: string(), author: id({ onCreate: claim('sub') }) },
  { access: { read: anyone, create: anyone, update: anyone } },
);

/** All that the strict gateway allows. `Accept` needs no permission. */
const knownHeaders = /^(accept|authorization|content-type|causality-token|idempotency-(key|since))$/;

const whole: ClientBundle = await bundle('./clients/client/client.ts');
const atOtherOrigin: ClientBundle = (globals) => whole({ ...globals, location: new URL('http://127.0.0.1:1/') });

interface Scene extends ProxyBehaviour {
  /** A gateway at another origin, whose preflights fail for any header that it does not know. */
  readonly isStrict?: true;
}

async function open(world: World, { isStrict, ...behaviour }: Scene) {
  const sessions = new Sessions();
  const site = await world.openSite({
    collections: defineCollections({ notes }),
    settings: { ADMIN_SECRET: adminSecret },
    authenticate: sessions.authenticate,
  });
  const proxy = world.openProxy(site.replicas, { ...behaviour, upgrades: 'refuse' });
  const device = await world.openDevice({ name: 'laptop', server: proxy });
  device.cookie = sessions.signIn('ann');
  const prompts: string[] = [];
  /** Adds the password as a browser does, and notes when a browser would ask its user for it again. */
  const browserFetch: Fetch = async (url, init) => {
    const names = [...new Headers(init.headers).keys()];
    if (isStrict && !names.every((name) => knownHeaders.test(name))) throw new TypeError('Failed to fetch');
    if (init.credentials === 'omit') return await fetch(url, init);
    const stored = behaviour.password && { authorization: behaviour.password };
    const headers = { ...stored, cookie: device.cookie ?? '', ...Object.fromEntries(new Headers(init.headers)) };
    const response = await fetch(url, { ...init, headers });
    if (stored && response.status === 401) prompts.push(url);
    return response;
  };
  const options = { accessToken: undefined, sync: [{ collection: 'notes' }], fetch: browserFetch };
  const { client } = device.openTab(options, isStrict && atOtherOrigin);
  await world.within(30_000, client.synced());
  const write = async (text: string) => {
    expect((await client.execute(addNote, { text })).errors).toBeUndefined();
    await world.pass(60_000);
  };
  const stored = async () => textsIn(await site.at(0).ask(listNotes, {}, asAdmin));
  return { sessions, device, client, prompts, write, stored };
}

it.each<Scene>([
  {},
  { isStrict: true },
  { removesAuthorization: true },
  { password },
  { password, removesAuthorization: true },
])('A45: a write runs only as its user, with %j', async (behaviour) => {
  await using world = await World.open();
  const { sessions, device, client, prompts, write, stored } = await open(world, behaviour);

  await write('first');
  device.cookie = sessions.signIn('bob');
  await write('second');
  expect(await stored()).toEqual(['first by ann']);
  device.cookie = sessions.signIn('ann');
  await client.checkUser();
  await world.pass(60_000);

  expect(await stored()).toEqual(['first by ann', 'second by ann']);
  expect(prompts).toEqual([]);
});

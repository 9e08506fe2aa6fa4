/** A queued write never stores a claim that its user had not had when they made it. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { Sessions } from '../../../together/cookies/app.ts';
import { pass, settled } from '../../../world/present.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import { adapters } from '../../adapters/apps.ts';
import { closeWorld, openWorld } from '../../adapters/world.ts';
import collections, { resolvers } from './tenants.ts';

const sessions = new Sessions();
let server: WorldServer;
let count = 0;
beforeAll(async () => {
  const world = await openWorld();
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  server = (await world.openSite({ collections, settings, authenticate: sessions.authenticate })).at(0);
});
afterAll(closeWorld);

const newText = () => `text ${++count}`;

/** The organizations that have a note or a ticket with this text. */
async function holdersOf(text: string): Promise<string[]> {
  const rows = '(where: { text: { eq: $text } }) { nodes { org } }';
  const query = `query ($text: String!) { notes${rows} tickets${rows} }`;
  const { data } = await server.ask(query, { text }, bearer(adminSecret));
  const { notes, tickets } = data as Record<'notes' | 'tickets', { nodes: { org: string }[] }>;
  return [...notes.nodes, ...tickets.nodes].map(({ org }) => org);
}

const create = 'createNote(note: { text: $text })';

describe.each(['token', 'cookie'])('a device with a %s', (credential) => {
  async function open() {
    const device = await World.present.openDevice({ name: `phone ${++count}`, server });
    async function workFor(org: string) {
      if (credential === 'token') device.token = await tokenOf({ sub: 'ada', org, mood: '!' });
      else device.cookie = sessions.signIn('ada', { org, mood: '!' });
    }
    const openTab = () =>
      device.openTab({
        sync: ['notes', 'tickets', 'wishes'].map((collection) => ({ collection })),
        resolvers,
        optimistic: { jotAsAdmin: () => undefined },
        ...(credential === 'cookie' && { accessToken: undefined }),
      });
    await workFor('acme');
    const tab = openTab();
    await tab.client.synced();
    const write = (field: string, text: string) =>
      tab.client.execute(`mutation ($text: String!) { ${field} { __typename } }`, { text });
    return { device, tab, openTab, workFor, write };
  }

  it.each([create, 'jot(text: $text)', 'openTicket(text: $text)', 'jotAsAdmin(text: $text)'])(
    'hands %s back after a change of the organization, and a retry takes the claims of its moment',
    async (field) => {
      const { device, tab, workFor, write } = await open();
      const text = newText();
      device.goOffline();
      await write(field, text);

      await workFor('globex');
      device.goOnline();
      await pass(20_000);
      expect(await holdersOf(text)).toEqual([]);
      const { refused } = tab.client.status.get();
      expect(refused).toMatchObject([{ variables: { text }, error: { code: 'CLAIM_CHANGED' } }]);

      await refused[0]?.retry();
      expect(await holdersOf(text)).toEqual(['globex']);
      await tab.close();
    },
  );

  it('sends the mutations of a batch that use no changed claim', async () => {
    const { device, tab, workFor, write } = await open();
    const text = newText();
    device.goOffline();
    for (const field of ['wish(text: $text)', create, 'createWish(wish: { text: $text })']) await write(field, text);

    await workFor('globex');
    device.goOnline();
    await pass(20_000);

    expect(await holdersOf(text)).toEqual([]);
    expect(tab.client.status.get()).toMatchObject({ waiting: 0, refused: [{ error: { code: 'CLAIM_CHANGED' } }] });
    await tab.close();
  });

  it('accepts a mutation that directly follows the change', async () => {
    const { tab, workFor, write } = await open();
    const text = newText();

    await workFor('globex');
    const { errors } = await write(create, text);

    expect(errors).toBeUndefined();
    expect(await holdersOf(text)).toEqual(['globex']);
    await tab.close();
  });

  it('hands back a mutation that was stored without its claims, as by 0.4.0', async () => {
    const { device, tab, openTab, workFor, write } = await open();
    const text = newText();
    device.goOffline();
    await write(create, text);
    await tab.close();
    const stored = [...(await device.storage.read(''))].filter(([key]) => key.includes('outbox write'));
    const without = (value: unknown) =>
      JSON.parse(JSON.stringify(value, (key, part) => (key === 'claims' ? undefined : part)));
    await device.storage.update([], () => new Map(stored.map(([key, value]) => [key, without(value)])));

    await workFor('globex');
    device.goOnline();
    const next = openTab();
    await pass(20_000);

    expect(await holdersOf(text)).toEqual([]);
    expect(next.client.status.get().refused).toMatchObject([{ variables: { text } }]);
    await next.close();
  });
});

describe.each(adapters)('%s', (_, open) => {
  it('hands back a row that was inserted for another organization, and sends the next', async () => {
    const account = { token: await tokenOf({ sub: 'ada', org: 'acme' }) };
    await using app = await open(server, account);
    const early = newText();
    const late = newText();
    await settled();
    app.setOnline(false);
    await app.insert({ _id: early, text: early });
    await pass(1_000);
    await app.reload();
    await pass(1_000);

    account.token = await tokenOf({ sub: 'ada', org: 'globex' });
    await app.insert({ _id: late, text: late });
    app.setOnline(true);
    await pass(30_000);

    expect(await holdersOf(early)).toEqual([]);
    expect(await holdersOf(late)).toEqual(['globex']);
    expect(app.reports()).toMatchObject([{ code: 'CLAIM_CHANGED', written: { text: early } }]);
  });
});

/** A queued write never stores another value of a claim that its device may not know, and never reveals the claim. */
import { expect, it } from 'vitest';
import { claim, collection, defineCollections, role, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret } from '../../../server/identity/tokens.ts';
import { Sessions } from '../../../together/cookies/app.ts';
import { pass } from '../../../world/present.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';

const collections = defineCollections(
  {
    tips: collection(
      'Tip',
      { text: string(), org: string({ onCreate: claim('tenant.id') }) },
      { access: { read: role('editor'), create: signedIn } },
    ),
  },
  { spokes: { shop: { tips: { write: true } } } },
);

const create = 'mutation { createTip(tip: { text: "Look into it" }) { __typename } }';
const tips = async (server: WorldServer) =>
  (await server.ask('{ tips { nodes { org } } }', {}, bearer(adminSecret))).data;

/** Ada works for Acme, and has written a tip offline. */
async function queued(world: World) {
  const sessions = new Sessions();
  const { authenticate } = sessions;
  const site = await world.openSite({
    collections,
    settings: { ADMIN_SECRET: adminSecret, SPOKE_SECRET: jwtSecret },
    authenticate,
    replicas: 2,
  });
  const device = await world.openDevice({ name: 'phone', server: site.at(0) });
  function signIn(id: string, more = {}) {
    device.cookie = sessions.signIn('ada', { tenant: { id, ...more } });
  }
  const openTab = () => device.openTab({ sync: [{ collection: 'tips' }], accessToken: undefined });
  signIn('acme');
  const tab = openTab();
  await tab.client.synced();
  device.goOffline();
  await tab.client.execute(create);
  return { site, device, tab, signIn, authenticate };
}

it('hands a mutation back at another replica after a restart, and a retry takes the present claim', async () => {
  await using world = await World.open();
  const { site, device, tab, signIn } = await queued(world);
  expect(JSON.stringify([...(await device.storage.read(''))])).not.toMatch(/acme|tenant/);

  await site.at(1).restart();
  device.line.leadTo(site.at(1));
  signIn('globex');
  device.goOnline();
  await pass(20_000);

  expect(await tips(site.at(1))).toEqual({ tips: { nodes: [] } });
  const { refused } = tab.client.status.get();
  expect(refused).toMatchObject([{ error: { code: 'CLAIM_CHANGED' } }]);
  await refused[0]?.retry();
  await pass(1_000);
  expect(await tips(site.at(1))).toEqual({ tips: { nodes: [{ org: 'globex' }] } });
});

it('accepts it there if only other claims have changed', async () => {
  await using world = await World.open();
  const { site, device, tab, signIn } = await queued(world);

  await site.at(1).restart();
  device.line.leadTo(site.at(1));
  signIn('acme', { plan: 'pro' });
  device.goOnline();
  await pass(20_000);

  expect(await tips(site.at(1))).toEqual({ tips: { nodes: [{ org: 'acme' }] } });
  expect(tab.client.status.get()).toMatchObject({ waiting: 0, refused: [] });
});

it.each([
  ['acme', []],
  ['globex', [{ error: { code: 'CLAIM_CHANGED' } }]],
])('compares it at a spoke, where the user works for %s', async (org, refused) => {
  await using world = await World.open();
  const { site, device, tab, signIn, authenticate } = await queued(world);
  const spoke = await site.openSpoke('store-7', { kind: 'shop', authenticate });
  await world.settled();

  device.line.leadTo(spoke.at(0));
  signIn(org);
  device.goOnline();
  await pass(20_000);

  expect(tab.client.status.get()).toMatchObject({ waiting: 0, refused });
});

it('answers a right guess of the claim like a wrong one', async () => {
  await using world = await World.open();
  const { site, device } = await queued(world);
  const server = site.at(0);

  for (const id of ['acme', 'globex']) {
    const causality = { writtenAt: Date.now(), claims: { tenant: { id } } };
    const response = await fetch(`${server.url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', cookie: device.cookie ?? '', origin: server.url },
      body: JSON.stringify({ query: create, extensions: { causality } }),
    });
    expect((await response.json()).errors).toBeUndefined();
  }
});

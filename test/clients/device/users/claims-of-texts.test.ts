/** A Yjs text that follows a device's cookie compares its claims, as the device's mutations do. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import * as Y from 'yjs';
import { createClient } from '../../../../clients/client/client.ts';
import { TidelineProvider } from '../../../../clients/yjs/yjs.ts';
import { claim, collection, defineCollections, id, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, bearer } from '../../../server/identity/tokens.ts';
import { Sessions } from '../../../together/cookies/app.ts';
import { pass } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { closeWorld, openWorld } from '../../adapters/world.ts';

beforeAll(openWorld);
afterAll(closeWorld);

const ofMyOrg = signedIn({ org: { eq: claim('org') } });
const fields = { text: id(), update: string(), org: string({ onCreate: claim('org') }) };
const collections = defineCollections({
  textUpdates: collection('TextUpdate', fields, { access: { read: ofMyOrg, create: ofMyOrg } }),
});

it.each([
  ['acme', [{ org: 'acme' }], []],
  ['globex', [], ['CLAIM_CHANGED']],
])('an edit that was made for acme meets a cookie of %s', async (org, stored, refusals) => {
  const world = World.present;
  const sessions = new Sessions();
  const { authenticate } = sessions;
  const server = (await world.openSite({ collections, settings: { ADMIN_SECRET: adminSecret }, authenticate })).at(0);
  const device = await world.openDevice({ name: org, server });
  device.cookie = sessions.signIn('ada', { org: 'acme' });
  const { fetch, WebSocket: webSocketImpl } = device.openTab({ autoSync: false }).page.globals;
  const client = createClient({ url: device.urls, fetch, webSocketImpl, sync: [{ collection: 'textUpdates' }] });
  await client.synced();
  const { connection } = client;
  const provider = new TidelineProvider(new Y.Doc(), { connection, collection: 'textUpdates', text: 'a' });
  await provider.whenLoaded;
  device.goOffline();
  provider.doc.getText().insert(0, 'Our plans');
  await pass(1_000);

  device.cookie = sessions.signIn('ada', { org });
  device.goOnline();
  await pass(30_000);

  const { data } = await server.ask('{ textUpdates { nodes { org } } }', {}, bearer(adminSecret));
  expect(data).toEqual({ textUpdates: { nodes: stored } });
  expect(provider.status.get().refused.map(({ error }) => error.code)).toEqual(refusals);
  await provider.destroy();
  await client.close();
});

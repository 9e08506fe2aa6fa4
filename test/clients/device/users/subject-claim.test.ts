/** A device learns from the server which claim of a token names its user. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import { claim, collection, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

const mine = signedIn({ owner: { eq: claim('sub') } });
const fields = { text: string(), owner: string({ onCreate: claim('sub') }) };
const collections = defineCollections({ notes: collection('Note', fields, { access: { read: mine, create: mine } }) });

const list = '{ notes(orderBy: [{ text: ASC }]) { nodes { text owner } } }';
const add = (client: Client, text: string) =>
  World.present.within(20_000, client.execute(`mutation { createNote(note: { text: "${text}" }) { __typename } }`));
const textsIn = (data: unknown): string[] =>
  (Object(data).notes?.nodes ?? []).map(({ text, owner }: Record<string, string>) => `${text} by ${owner}`);
const shownBy = async (client: Client) => textsIn((await World.present.within(20_000, client.execute(list))).data);

async function open(JWT_SUBJECT_CLAIM: string, token: string, options: Partial<ClientOptions> = {}) {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, JWT_SUBJECT_CLAIM };
  const server = (await World.present.openSite({ collections, settings })).at(0);
  const device = await World.present.openDevice({ name: 'phone', token, server });
  return {
    device,
    openTab: () => device.openTab({ sync: [{ collection: 'notes' }], ...options }),
    stored: async () => textsIn((await server.ask(list, {}, bearer(adminSecret))).data),
  };
}

const hasura = (id: number) => ({ sub: 'access', hasura: JSON.stringify({ 'x-hasura-user-id': `${id}` }) });

describe.each([
  ['one `sub` for all', 'user.id', (id: number) => ({ sub: 'access', user: { id } })],
  ['no `sub`', 'user.id', (id: number) => ({ user: { id } })],
  ['another claim that equals the first id', 'id', (id: number) => ({ sub: 'access', team: 7, id })],
  ['claims in a JSON text', 'hasura["x-hasura-user-id"]', hasura],
])('tokens with %s', (_, setting, claimsOf) => {
  async function writeAsSeven() {
    const opened = await open(setting, await tokenOf(claimsOf(7)));
    const tab = opened.openTab();
    expect((await add(tab.client, 'first')).errors).toBeUndefined();
    await settled();
    opened.device.goOffline();
    await add(tab.client, 'unsent');
    return { ...opened, tab };
  }

  it.each(['a restart', 'checkUser'])('show and send nothing of the former user after %s offline', async (change) => {
    const { device, tab, openTab, stored } = await writeAsSeven();

    if (change === 'a restart') await tab.close();
    device.token = await tokenOf(claimsOf(8));
    const { client } = change === 'a restart' ? openTab() : tab;
    await World.present.within(10_000, client.checkUser());
    expect(await shownBy(client)).toEqual([]);
    device.goOnline();
    await pass(30_000);
    expect(await stored()).toEqual(['first by 7']);

    device.token = await tokenOf(claimsOf(7));
    await pass(30_000);
    expect(await stored()).toEqual(['first by 7', 'unsent by 7']);
  });

  it('keep their user at an offline start with a renewed token', async () => {
    const { device, tab, openTab } = await writeAsSeven();
    await tab.close();

    device.token = await tokenOf({ ...claimsOf(7), jti: 'renewed' });

    expect(await shownBy(openTab().client)).toEqual(['first by 7', 'unsent by 7']);
  });
});

it('tells users apart after a first start without a network', async () => {
  const { device, openTab, stored } = await open('user.id', await tokenOf({ sub: 'access', user: { id: 7 } }));
  device.goOffline();
  const { client } = openTab();
  await pass(10_000);
  device.goOnline();
  await pass(30_000);
  device.goOffline();
  await add(client, 'unsent');
  expect(await shownBy(client)).toEqual(['unsent by 7']);

  device.token = await tokenOf({ sub: 'access', user: { id: 8 } });
  device.goOnline();
  await pass(30_000);

  expect(await shownBy(client)).toEqual([]);
  expect(await stored()).toEqual([]);
});

it('follows the server if the option subjectClaim names another claim', async () => {
  const { device, openTab } = await open('id', await tokenOf({ team: 'red', id: 7 }), { subjectClaim: 'team' });
  const { client } = openTab();
  await settled();
  await add(client, 'first');
  await settled();
  device.goOffline();

  device.token = await tokenOf({ team: 'red', id: 8 });

  expect(await shownBy(client)).toEqual([]);
});

it("does not take the storage's only user for the holder of a token that names nobody", async () => {
  const { device, openTab } = await open('id', await tokenOf({ id: 7 }));
  const tab = openTab();
  await add(tab.client, 'first');
  await settled();
  await tab.close();
  device.goOffline();

  device.token = 'an opaque token';
  const { errors, data } = await World.present.within(20_000, openTab().client.execute(list));

  expect(textsIn(data)).toEqual([]);
  expect(errors).toMatchObject([{ extensions: { code: 'NOT_SYNCED' } }]);
});

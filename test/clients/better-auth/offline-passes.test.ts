/** Devices of Better Auth's users stay signed in at a spoke, which has no sessions and never sees the cookie. */
import { bearer } from 'better-auth/plugins';
import { beforeEach, expect, it } from 'vitest';
import type { ClientOptions } from '../../../clients/client/api/types.ts';
import { claim, collection, defineCollections, signedIn, string } from '../../../definitions/language.ts';
import { authCollections, authenticateWith } from '../../../server/better-auth/better-auth.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { openScreen, ordersAt, passKeysOf } from '../device/passes/till.ts';
import { Browser, newAuth, origin, password } from './app.ts';

beforeEach(openWorld);

const ofStore = signedIn({ store: { eq: claim('store') } });
const collections = defineCollections(
  {
    ...authCollections(newAuth().options),
    orders: collection('Order', { store: string() }, { access: { read: ofStore, create: ofStore } }),
  },
  { spokes: { shop: { orders: { write: true } } } },
);

const viewer = '{ viewer { subject } }';

async function openSites(spoke: 'with Better Auth' | 'without it') {
  const world = World.present;
  const authenticateBy = (auth: ReturnType<typeof newAuth>) =>
    authenticateWith(auth, { claims: () => ({ store: '7' }) });
  const [auth, atSpoke] = [newAuth([bearer()]), newAuth([bearer()])];
  await world.outside(() => Promise.all([auth.$context, atSpoke.$context]));
  const internet = world.network.openLine('internet');
  const settings = { ADMIN_SECRET: adminSecret, CORS_ORIGINS: origin };
  const hub = await world.openSite({
    collections,
    authenticate: authenticateBy(auth),
    settings: { ...settings, SPOKE_SECRET: jwtSecret, OFFLINE_PASS_HOURS: '2', PUBLIC_URL: internet.url },
  });
  internet.leadTo(hub.at(0));
  const authenticate = spoke === 'with Better Auth' ? authenticateBy(atSpoke) : undefined;
  const shop = await hub.openSpoke('shop', { kind: 'shop', authenticate, settings });
  const app = { auth, fetch };
  const ann = await Browser.signedUp(app);
  await settled();
  const device = await world.openDevice({ name: 'ann', server: shop.at(0) });
  const [spokeUrl, hubUrl] = [`${device.line.url}/graphql`, `${internet.url}/graphql`];

  /** A browser's rules for a page at a third origin. Only the hub gets the cookie. */
  async function fetchOfPage(url: string, init: RequestInit): Promise<Response> {
    const headers = new Headers(init.headers);
    const hasCredentials = init.credentials === 'include';
    headers.set('origin', origin);
    if (hasCredentials && url.startsWith(internet.url)) headers.set('cookie', ann.cookie);
    const response = await fetch(url, { ...init, headers });
    const exposed = response.headers.get('access-control-expose-headers')?.toLowerCase().split(', ');
    const mayRead = !hasCredentials || response.headers.has('access-control-allow-credentials');
    if (exposed === undefined || !mayRead) throw new TypeError('Failed to fetch');
    const visible = [...response.headers].filter(([name]) => name === 'content-type' || exposed.includes(name));
    return new Response(response.body, { status: response.status, headers: visible });
  }

  const open = (options: Partial<ClientOptions> = {}) =>
    openScreen(device, { accessToken: undefined, fetch: fetchOfPage, url: [spokeUrl, hubUrl], ...options });
  const cut = () => {
    internet.cut();
    shop.line.cut();
  };
  return {
    app,
    ann,
    hub: hub.at(0),
    shop: Object.assign(shop.at(0), { line: shop.line }),
    internet,
    device,
    spokeUrl,
    open,
    cut,
  };
}

it.each([
  ['with Better Auth', 'a list'],
  ['without it', 'a list'],
  ['without it', "the spoke's address"],
] as const)('a spoke %s serves a cookie through an outage and a reload, if url is %s', async (spoke, url) => {
  const { ann, shop, spokeUrl, open, cut } = await openSites(spoke);
  const options = url === 'a list' ? {} : { url: spokeUrl };
  const first = open(options);
  expect(await first.sell('a')).not.toHaveProperty('errors');
  await settled();

  cut();
  await pass(60_000);
  first.leave();
  const second = open(options);
  await second.sell('b');
  await pass(20_000);

  expect(await ordersAt(shop)).toBe('a b');
  expect(second.orders).toBe('a b');
  expect((await second.client.execute(viewer)).data).toEqual({ viewer: { subject: ann.id } });
  expect([...first.errors, ...second.errors]).toEqual([]);
});

it('a sign-out voids the pass of its session alone, and the device at the spoke notices it', async () => {
  const { app, ann, hub, shop, device, open } = await openSites('with Better Auth');
  const passBy = async ({ cookie }: Browser) =>
    (await (await fetch(`${hub.url}/api/v1/pass`, { method: 'POST', headers: { cookie } })).json()).pass;
  const statusOf = async (text: string) => (await shop.ask(viewer, {}, { authorization: `Bearer ${text}` })).status;
  const phone = new Browser();
  await phone.call(app, 'sign-in/email', { email: ann.email, password });
  const [ofTill, ofPhone] = [await passBy(ann), await passBy(phone)];
  const till = open();
  await till.sell('a');
  await settled();
  expect([await statusOf(ofTill), await statusOf(ofPhone)]).toEqual([200, 200]);

  await ann.call(app, 'sign-out', {});
  await pass(10_000);

  expect([await statusOf(ofTill), await statusOf(ofPhone)]).toEqual([401, 200]);
  expect(await passKeysOf(device)).toEqual([]);
  expect(till.orders ?? '').toBe('');

  await ann.call(app, 'sign-in/email', { email: ann.email, password });
  await till.client.checkUser();
  await ann.call(app, 'revoke-other-sessions', {});
  await till.sell('b');
  await pass(15_000);
  expect(await statusOf(ofPhone)).toBe(401);
  expect(await ordersAt(hub)).toBe('a b');
});

it("a native app gets its pass through the spoke by its session's token, and keeps it over a restart", async () => {
  const { app, ann, shop, spokeUrl, open, cut } = await openSites('without it');
  const { token } = await ann.call(app, 'sign-in/email', { email: ann.email, password });
  await settled();
  const options = { url: spokeUrl, accessToken: () => token };
  const first = open(options);
  await first.sell('a');
  await pass(10_000);

  cut();
  first.leave();
  await open(options).sell('b');
  await pass(10_000);

  expect(await ordersAt(shop)).toBe('a b');
});

it('operations do not keep waiting for a silent hub, and its return still brings a sign-out', async () => {
  const { app, ann, device, internet, shop, open } = await openSites('without it');
  const till = open();
  await till.sell('a');
  await settled();
  for (const line of [internet, shop.line]) line.freeze();
  await till.client.checkUser();

  await World.present.within(1_000, till.client.checkUser());
  await ann.call(app, 'sign-out', {});
  internet.heal();
  await pass(35_000);

  expect(await passKeysOf(device)).toEqual([]);
});

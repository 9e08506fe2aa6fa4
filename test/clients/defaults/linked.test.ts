/** A hub has the defaults, and its spoke still runs the former release. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { scopeOf } from '../../../access/spoke-scope.ts';
import { loadDefinitions } from '../../../definitions/load.ts';
import { Scope } from '../../../replica/sites/hub/scope.ts';
import { withFields } from '../../../replica/sites/records.ts';
import { shadowsOf } from '../../../replica/values/collections.ts';
import { scopeWithKeys } from '../../../server/deciders/key-scope.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { openHub } from '../../servers/sites.ts';
import { asAdmin, closedSite, upsert } from '../adapters/members.ts';

const present = join(import.meta.dirname, 'shops.ts');
const former = join(import.meta.dirname, 'former-shops.ts');

async function openSites() {
  const hub = await openHub({ environment: { ...closedSite, COLLECTIONS: present } });
  const spoke = await hub.openSpoke('shop-1', { environment: { COLLECTIONS: former } });
  const settle = async () => {
    spoke.link.heal();
    await hub.tideline.replica.waitFor(spoke.tideline.replica.token, 60_000);
    await spoke.tideline.replica.waitFor(hub.tideline.replica.token, 60_000);
  };
  const close = async () => {
    for (const site of [spoke, hub]) await site[Symbol.asyncDispose]();
  };
  return { hub, spoke, settle, [Symbol.asyncDispose]: close };
}

it('D17: a default that is read and written back loses to an earlier, concurrent value, and reaches no spoke', async () => {
  await using sites = await openSites();
  const { hub, spoke, settle } = sites;
  for (const _id of ['edited', 'untouched']) await upsert(spoke, 'teams', { _id });
  await settle();

  spoke.link.cut();
  await upsert(spoke, 'teams', { _id: 'edited', rank: 1 });
  await asAdmin(
    hub,
    `mutation {
    upsert(collection: "teams", document: { _id: "edited", name: "Red", rank: 3 }, strategy: UPDATE_DIFFERENT) { __typename }
  }`,
  );
  await settle();

  const query = '{ teams { nodes { rank conflicts { path } } } }';
  const ranked = (...ranks: readonly unknown[]) => ({
    teams: { nodes: ranks.map((rank) => ({ rank, conflicts: [] })) },
  });
  expect(await asAdmin(hub, query)).toEqual(ranked(1, 3));
  expect(await asAdmin(spoke, query)).toEqual(ranked(1, null));
});

it('D15: the remnant of a removed membership gets no default, and grants nothing', async () => {
  await using sites = await openSites();
  const { hub, spoke, settle } = sites;
  const ann = bearer(await tokenOf({ sub: 'ann' }));
  const seen = async () => (await hub.ask('{ teams { totalCount } }', {}, ann)).data;
  const membership = { _id: 'ann', team: 'red', user: 'ann' };
  await upsert(spoke, 'teams', { _id: 'red' });
  await upsert(spoke, 'members', membership);
  await settle();
  expect(await seen()).toEqual({ teams: { totalCount: 1 } });

  spoke.link.cut();
  await asAdmin(spoke, 'mutation { removeMember(id: "ann") { ids } }');
  await upsert(hub, 'members', membership);
  await settle();

  expect(await seen()).toEqual({ teams: { totalCount: 0 } });
  expect(await asAdmin(hub, '{ members { totalCount } document(collection: "members", id: "ann") { value } }')).toEqual(
    {
      members: { totalCount: 0 },
      document: { value: membership },
    },
  );
});

it('D16: the shadow of an older document has the default, and a new default makes the spoke compare', async () => {
  async function scopeBy(file: string): Promise<Scope> {
    const definitions = await loadDefinitions(file);
    const spoke = { name: 'shop-1', scope: scopeOf(definitions.spokes, 'shop', { store: '1' }) };
    return new Scope({ ...spoke, scope: scopeWithKeys(definitions, spoke) });
  }
  const scope = await scopeBy(present);
  const shadowOf = (fields: Readonly<Record<string, string>>) =>
    scope.sent({ collection: shadowsOf('orders'), id: 'a' }, withFields(undefined, Object.entries(fields)));

  expect(shadowOf({ store: '1' })).toBeDefined();
  expect(shadowOf({ store: '1' })).toEqual(shadowOf({ store: '1', series: 'A' }));
  expect(scope.hash).not.toBe((await scopeBy(former)).hash);
});

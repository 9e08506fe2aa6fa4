/** A hub has the defaults, and its spoke still runs the former release. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { scopeOf } from '../../../access/spoke-scope.ts';
import { impliedByCollection } from '../../../definitions/implied-defaults.ts';
import { loadDefinitions } from '../../../definitions/load.ts';
import { ImpliedValues } from '../../../replica/query/implied-values.ts';
import { Scope } from '../../../replica/sites/hub/scope.ts';
import { withFields } from '../../../replica/sites/records.ts';
import { shadowsOf } from '../../../replica/values/collections.ts';
import type { ValueObject } from '../../../replica/values/value.ts';
import { scopeWithKeys } from '../../../server/deciders/key-scope.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { openHub } from '../../servers/sites.ts';
import { asAdmin, closedSite, upsert } from '../adapters/members.ts';

const present = join(import.meta.dirname, 'shops.ts');
const former = join(import.meta.dirname, 'former-shops.ts');

async function openSites(atSpoke = former) {
  const hub = await openHub({ environment: { ...closedSite, COLLECTIONS: present } });
  const spoke = await hub.openSpoke('shop-1', { environment: { COLLECTIONS: atSpoke } });
  const settle = async () => {
    spoke.link.heal();
    await hub.tideline.replica.waitFor(spoke.tideline.replica.token, 60_000);
    await spoke.tideline.replica.waitFor(hub.tideline.replica.token, 60_000);
  };
  const close = async () => {
    for (const site of [spoke, hub]) await site[Symbol.asyncDispose]();
  };
  const storeOlder = (collection: string, id: string, fields: ValueObject = {}) => {
    const transaction = hub.tideline.replica.begin();
    transaction.request((writer) => writer.upsert(collection, id, fields, 'MERGE', () => false));
    return hub.tideline.replica.commit(transaction);
  };
  return { hub, spoke, settle, storeOlder, [Symbol.asyncDispose]: close };
}

it('a default that is read and written back loses to an earlier, concurrent value, and reaches no spoke', async () => {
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

it('the remnant of a removed membership gets no default, and grants nothing', async () => {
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

it('the shadow of an older document has the default, and a new default makes the spoke compare', async () => {
  async function scopeBy(file: string): Promise<Scope> {
    const definitions = await loadDefinitions(file);
    const spoke = { name: 'shop-1', scope: scopeOf(definitions.spokes, 'shop', { store: '1' }) };
    const implied = new ImpliedValues(impliedByCollection(definitions.collections));
    return new Scope({ ...spoke, scope: scopeWithKeys(definitions, spoke) }, implied);
  }
  const scope = await scopeBy(present);
  const shadowOf = (fields: Readonly<Record<string, string>>) =>
    scope.sent({ collection: shadowsOf('orders'), id: 'a' }, withFields(undefined, Object.entries(fields)));

  expect(shadowOf({ store: '1' })).toBeDefined();
  expect(shadowOf({ store: '1' })).toEqual(shadowOf({ store: '1', series: 'A' }));
  expect(scope.hash).not.toBe((await scopeBy(former)).hash);
});

const editOffer = (id: string, edit: string) => `mutation { updateOffer(id: "${id}", ${edit}) { __typename } }`;

it.each([
  ['the same', present],
  ['no', former],
])('a spoke with %s defaults gets and edits the documents that its scope has by a default', async (_, file) => {
  await using sites = await openSites(file);
  const { hub, spoke, settle, storeOlder } = sites;
  await settle();
  for (const id of ['kept', 'moved']) await storeOlder('offers', id);
  await storeOlder('offers', 'foreign', { region: 'south' });
  await settle();
  await using late = await hub.openSpoke('shop-2', { environment: { COLLECTIONS: file } });
  await late.tideline.replica.waitFor(hub.tideline.replica.token, 60_000);
  for (const site of [spoke, late])
    expect(await asAdmin(site, '{ offers { totalCount } }')).toEqual({ offers: { totalCount: 2 } });

  spoke.link.cut();
  await asAdmin(hub, editOffer('moved', 'set: { region: "south" }'));
  for (const id of ['kept', 'moved']) await asAdmin(spoke, editOffer(id, 'set: { title: "Sale" }'));
  await settle();

  const query = '{ offers(where: { title: { eq: "Sale" } }) { nodes { _id } } }';
  expect(await asAdmin(hub, query)).toEqual({ offers: { nodes: [{ _id: 'kept' }, { _id: 'moved' }] } });
  expect(await asAdmin(spoke, query)).toEqual({ offers: { nodes: [{ _id: 'kept' }] } });
});

it('the first edits of a set at two sites merge as if it stored its default', async () => {
  await using sites = await openSites(present);
  const { hub, spoke, settle, storeOlder } = sites;
  const races = [
    { id: '1', first: 'discard: { tags: ["a"] }', second: 'add: { tags: ["x"] }', tags: ['b', 'x'] },
    { id: '2', first: 'add: { tags: ["a"] }', second: 'discard: { tags: ["a"] }', tags: ['a', 'b'] },
    { id: '3', first: 'set: { tags: ["b"] }', second: 'add: { tags: ["x"] }', tags: ['b', 'x'] },
    { id: '4', first: 'set: { tags: ["b"] }', second: 'discard: { tags: ["a"] }', tags: ['b'] },
  ];
  for (const { id } of races) await storeOlder('offers', id);
  await settle();

  spoke.link.cut();
  for (const { id, first, second } of races) {
    await asAdmin(hub, editOffer(id, first));
    await asAdmin(spoke, editOffer(id, second));
  }
  await settle();

  for (const site of [hub, spoke])
    expect(await asAdmin(site, '{ offers { nodes { tags conflicts { path } } } }')).toEqual({
      offers: { nodes: races.map(({ tags }) => ({ tags, conflicts: [] })) },
    });
});

it('D14, R2: a creator who left a field out is judged by its default', async () => {
  await using sites = await openSites();
  const { hub, spoke, settle } = sites;
  const seenBy = async (sub: string) =>
    (await hub.ask('{ teams { totalCount } }', {}, bearer(await tokenOf({ sub })))).data;
  await upsert(hub, 'teams', { _id: 'red' });
  await settle();

  spoke.link.cut();
  for (const [user, role] of Object.entries({ ann: 'EDITOR', bob: 'GUEST' })) {
    await upsert(hub, 'members', { _id: user, team: 'red', user, role });
    await upsert(spoke, 'members', { _id: user, team: 'red', user });
  }
  await settle();

  expect(await seenBy('ann')).toEqual({ teams: { totalCount: 1 } });
  expect(await seenBy('bob')).toEqual({ teams: { totalCount: 0 } });
});

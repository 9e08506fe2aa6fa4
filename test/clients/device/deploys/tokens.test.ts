/** What a deploy does to a token of `sync`, for a client that cannot compare digests. */
import { createClient } from 'graphql-ws';
import { expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { anonymous } from '../../../../access/principal.ts';
import { rightsByRules } from '../../../../access/rules.ts';
import { invariant } from '../../../../common/invariant.ts';
import { checkDefinitions } from '../../../../definitions/check.ts';
import { defineCollections } from '../../../../definitions/language.ts';
import type { ScopeChange } from '../../../../resolvers/sync/rows.ts';
import { Sights, scopeQueriesOf } from '../../../../resolvers/sync/scope-sight.ts';
import { temporaryFolder } from '../../../replica/replicas.ts';
import { adminSecret, bearer, tokenOf } from '../../../server/identity/tokens.ts';
import { openServer, type TestServer } from '../../../servers/tideline.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { syncByHand } from '../sync/by-hand.ts';
import { embeddedSettings } from './embedded.ts';
import { additions, addTeam, alterations, type Change, release, remove, settings } from './releases.ts';

// The start would refuse a narrower enumeration here. A replica with older definitions can leave such values behind.
vi.mock(import('../../../../server/upgrades/losses/losses.ts'), async (original) => ({
  ...(await original()),
  narrowedCollections: () => [],
}));

const tasks = { key: 'tasks', collection: 'tasks', where: undefined };
const scopes = [
  tasks,
  { key: 'early', collection: 'tasks', where: { title: { lt: 'b' } } },
  { key: 'southern', collection: 'tasks', where: { team: { is: { name: { eq: 'south' } } } } },
  { key: 'finished', collection: 'teams', where: { tasks: { some: { state: { eq: 'DONE' } } } } },
];

type Event = { changes: ScopeChange[]; hasMore: boolean; token: string };

/** Ann's first event. */
async function sync({ socketUrl: url }: TestServer, variables: Record<string, unknown>): Promise<Event> {
  const socket = createClient({
    url,
    webSocketImpl: WebSocket,
    connectionParams: bearer(await tokenOf({ sub: 'ann' })),
  });
  const { value } = await socket.iterate({ query: syncByHand, variables }).next();
  await socket.dispose();
  expect(value).toMatchObject({ data: { sync: { hasMore: false } } });
  return value.data.sync;
}

function sightsIn(changes: readonly Change[]): readonly string[] {
  const definitions = checkDefinitions(release(...changes));
  const rights = rightsByRules(definitions)({ ...anonymous, subject: 'ann', claims: { sub: 'ann' } });
  return scopes.map(({ collection, where }) => {
    const definition = definitions.get(collection);
    invariant(definition !== undefined, 'each release has the collections of the scopes');
    return new Sights({ definitions, replica: { rights } }).of(
      definition,
      scopeQueriesOf(definitions, definition, where),
    );
  });
}

/** Its documents were written without definitions, so they lack defaults, and have values under future names. */
async function openOldSite(world: World): Promise<Site> {
  const site = await world.openSite({ collections: defineCollections({}), settings });
  const server = site.at(0);
  const body = new FormData();
  body.append('file', new Blob(['a scan']));
  const response = await fetch(`${server.url}/attachments`, { method: 'POST', headers: bearer(adminSecret), body });
  const file = { $attachment: (await response.json()).id };
  await addTeam(server, 'north', 'ann');
  await addTeam(server, 'south', 'ann');
  const values = { fee: '1', remark: 'r', floor: 'f', place: 'p', seenAt: '2020-01-01T00:00:00.000Z' };
  await upsert(server, 'tasks', {
    _id: 'a',
    team: 'north',
    title: 'a',
    state: 'OPEN',
    body: '',
    scan: file,
    ...values,
  });
  await upsert(server, 'tasks', { _id: 'b', team: 'south', payer: 'north', title: 'Z', state: 'DONE', picture: file });
  await upsert(server, 'tasks', { _id: 'c', team: 'south', state: 'LATE' });
  const query = 'mutation { upsert(collection: "tasks", document: { _id: "a", seenAt: "rival" }) { __typename } }';
  await fetch(`${server.url}/graphql`, {
    method: 'POST',
    headers: { ...bearer(adminSecret), 'content-type': 'application/json' },
    body: JSON.stringify({ query, extensions: { causality: { basedOn: '' } } }),
  });
  return site;
}

it('any two releases that give a scope the same sight give it the same rows', async () => {
  await using world = await World.open();
  const site = await openOldSite(world);
  const random = world.randomOf('releases');
  const someAdditions = () => additions.filter(() => random.chance(0.5));
  const rowsBySight = new Map<string, unknown>();
  const deploy = async (...changes: readonly Change[]) => {
    await site.deploy({ collections: release(...changes) });
    const event = await sync(site.at(0), { scopes });
    for (const [place, sight] of sightsIn(changes).entries()) {
      const rows = event.changes.find(({ scope }) => scope === scopes[place]?.key);
      expect(rows, changes.join()).toEqual(rowsBySight.get(sight) ?? rows);
      rowsBySight.set(sight, rows);
    }
    return event.changes;
  };

  const first = await deploy();
  expect(await deploy(...additions)).toEqual(first);
  for (const change of alterations) expect(await deploy(change, ...someAdditions()), change).not.toEqual(first);
  for (const change of alterations) await deploy(change, random.pick(alterations), ...someAdditions());
});

it.each(additions)('a new %s changes no sight', (change) => {
  expect(sightsIn([change])).toEqual(sightsIn([]));
});

/** @param deploy resolves with the server to which Ann returns @param followed has her socket after the load */
async function expectOnlyChanges(
  first: TestServer,
  deploy: () => Promise<TestServer>,
  followed = first,
): Promise<void> {
  await addTeam(first, 'north', 'ann');
  await addTeam(first, 'south', 'ann');
  for (const _id of ['same', 'early', 'late', 'removed']) await upsert(first, 'tasks', { _id, team: 'north' });
  await upsert(first, 'tasks', { _id: 'hidden', team: 'south' });
  const loaded = await sync(first, { scopes: [tasks] });
  const { token } = await sync(followed, { scopes: [tasks], after: loaded.token });
  await upsert(first, 'tasks', { _id: 'early', title: 'edited' });
  await remove(first, 'tasks', 'removed');
  await remove(first, 'members', 'south ann');
  const second = await deploy();
  await upsert(second, 'tasks', { _id: 'late', body: 'added' });

  const { changes } = await sync(second, { scopes: [tasks], after: token });

  expect(changes).toMatchObject([
    { rows: [{ value: { title: 'edited' } }, { value: { body: 'added' } }], removed: ['removed', 'hidden'] },
  ]);
}

it.each([0, 1])('sends only the changes after a deploy on Redis, at replica %i', async (at) => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(), settings, replicas: 2 });

  const deploy = () => site.deploy({ collections: release(...additions) }).then(() => site.at(at));

  await expectOnlyChanges(site.at(0), deploy, site.at(at));
});

it('sends only the changes after a deploy of an embedded site', async () => {
  await using folder = await temporaryFolder();
  let server = await openServer(await embeddedSettings(folder.path));
  await using _ = { [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };

  await expectOnlyChanges(server, async () => {
    await server[Symbol.asyncDispose]();
    server = await openServer(await embeddedSettings(folder.path, ...additions));
    return server;
  });
});

it('lets a write that was queued before a deploy replace what it saw, and conflict with the rest', async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(), settings });
  const server = site.at(0);
  await addTeam(server, 'north', 'ann');
  await upsert(server, 'tasks', { _id: 'a', team: 'north', title: 'seen', body: 'seen' });
  const device = await world.openDevice({ name: 'ann', server, token: await tokenOf({ sub: 'ann' }) });
  const { client } = device.openTab({ sync: [{ collection: 'tasks' }] });
  await client.synced();
  device.goOffline();
  await upsert(server, 'tasks', { _id: 'a', body: 'unseen' });
  await client.execute('mutation { upsertTask(task: { _id: "a", title: "mine", body: "mine" }) { __typename } }');

  await site.deploy({ collections: release(...additions) });
  device.goOnline();
  await client.synced();

  expect(
    await asAdmin(server, '{ document(collection: "tasks", id: "a") { value conflicts { path } } }'),
  ).toMatchObject({
    document: { value: { title: 'mine' }, conflicts: [{ path: 'body' }] },
  });
});

/** The devices of `bench -- crowd` are no clients, as ten thousand share one process. They must ask what a client asks. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { scopesOf, syncRequestOf } from '../../../../bench/crowd/device-scopes.ts';
import { column, columnVariables } from '../../../../bench/crowd/member.ts';
import { rowsOf, statuses, type Team } from '../../../../bench/crowd/teams.ts';
import { probes } from '../../../../clients/connection/documents.ts';
import { collection, defineCollections, reference, string } from '../../../../definitions/language.ts';
import { Runner } from '../../../../server/execution/runner.ts';
import { there } from '../../../servers/there.ts';
import { openWorld } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);
afterEach(() => void vi.restoreAllMocks());

const team: Team = { name: 'team', members: 20, issues: 300 };

const collections = defineCollections(
  {
    users: collection('User', { name: string() }),
    workspaces: collection('Workspace', { name: string() }),
    issues: collection('Issue', {
      workspace: reference('workspaces'),
      title: string(),
      status: string(),
      rank: string(),
      assignee: reference('users'),
    }),
  },
  { api: { generic: true } },
);

const upsert = `mutation ($name: String!, $rows: [JSON!]!) {
  upsertMany(collection: $name, documents: $rows) { __typename } }`;
const cards = `query (${columnVariables}) { ${column} { nodes { _id title rank assignee { name } } } }`;

const scopesType = z.array(z.looseObject({ key: z.string(), collection: z.string() }));
const usersType = z.strictObject({
  collection: z.literal('users'),
  where: z.strictObject({ $each: z.strictObject({ path: z.array(z.string()), values: z.array(z.string()) }) }),
});

/** A client names users as their cards arrive: in any order, and in one scope or several. */
function comparable(scopes: readonly { readonly collection: string }[]) {
  const ofUsers = scopes.filter((scope) => scope.collection === 'users').map((scope) => usersType.parse(scope));
  const users = ofUsers.flatMap(({ where }) => where.$each.values.map((id) => [...where.$each.path, id].join()));
  return { users: users.sort(), others: scopes.filter((scope) => scope.collection !== 'users') };
}

it('a device with `autoSync` returns with the request that the client sends for a board', async () => {
  const world = World.present;
  const site = await world.openSite({ collections });
  const rows = rowsOf([team]);
  await site.at(0).run(upsert, { name: 'users', rows: [...rows.users()].slice(0, team.members) });
  await site.at(0).run(upsert, { name: 'issues', rows: [...rows.issues()] });
  const device = await world.openDevice({ name: 'ann', server: site.at(0) });
  const tab = device.openTab({ autoSync: true });
  await Promise.all(statuses.map((status) => tab.client.preload(cards, { workspace: team.name, status })));
  await tab.close();
  const opened = vi.spyOn(Runner.prototype, 'openSource');

  await device.openTab({ autoSync: true }).client.synced();

  const [sync, ...others] = opened.mock.calls
    .map(([, request]) => request)
    .filter(({ query }) => query !== probes.token);
  const { query, variables, extensions } = there(sync, 'request');
  const scopes = scopesType.parse(variables?.scopes);
  const text = expect.any(String);
  const own = { scopes, after: text, manifest: text, client: text };
  expect(others).toEqual([]);
  expect({ query, variables, extensions }).toEqual(syncRequestOf(own, { mode: 'LIVE', name: text }));
  expect(comparable(scopes.map(({ key: _, ...scope }) => scope))).toEqual(comparable(scopesOf('autoSync', team)));
});

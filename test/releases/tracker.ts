/** An issue tracker under a membership rule, on two replicas behind a proxy. Each part runs either version. */
import { expect } from 'vitest';
import type { Client } from '../../clients/client/api/types.ts';
import * as language from '../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import type { Environment } from '../servers/tideline.ts';
import { presentProgram } from '../world/program.ts';
import type { Deployment } from '../world/server.ts';
import { World } from '../world/world.ts';
import type { Release } from './in-world.ts';

export type Version = 'released' | 'present';

export const vote = 'mutation Vote { updateIssue(id: "i0", increment: { votes: 1 }) { __typename } }';
/** The release sends them in two events. */
const issueCount = 1_200;

function definitionsIn(t: typeof language) {
  const own = { user: { eq: t.claim('sub') } };
  const isMember = { members: { some: own } };
  const member = t.signedIn({ team: { is: isMember } });
  const fields = { team: t.reference('teams'), title: t.string(), votes: t.counter() };
  const membership = { team: t.reference('teams', { reverse: 'members' }), user: t.string() };
  return t.defineCollections({
    teams: t.collection('Team', { name: t.string() }, { access: { read: t.signedIn(isMember) } }),
    members: t.collection('Member', membership, { access: { read: t.signedIn(own) } }),
    issues: t.collection('Issue', fields, { access: { read: member, update: member } }),
    drafts: t.collection('Draft', fields, { access: { read: member } }),
  });
}

/** A release as far as the tracker needs it. Without a client, a tab runs today's. */
type Parts = Pick<Release, 'program' | 'language'> & Partial<Pick<Release, 'client'>>;

/** For a test that needs no second version. */
export const today: Parts = { program: presentProgram, language };

export async function openTracker(release: Parts, version: Version, environment: Environment = {}) {
  const world = World.present;
  const deployments: Readonly<Record<Version, Deployment>> = {
    released: { program: release.program, collections: definitionsIn(release.language) },
    present: { program: presentProgram, collections: definitionsIn(language) },
  };
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, ...environment };
  const site = await world.openSite({ ...deployments[version], settings, replicas: 2 });
  const proxy = world.openProxy(site.replicas);
  const device = await world.openDevice({ name: 'ann', server: proxy, token: await tokenOf({ sub: 'ann' }) });
  const random = world.randomOf('titles');
  let edits = 0;

  async function asAdmin(query: string, variables = {}) {
    const { data, errors } = await site.at(0).ask(query, variables, bearer(adminSecret));
    expect(errors).toEqual([]);
    return data;
  }
  const upsert = (collection: string, documents: readonly object[]) =>
    asAdmin(`mutation ($all: [JSON!]!) { upsertMany(collection: "${collection}", documents: $all) { __typename } }`, {
      all: documents,
    });
  const title = () => Buffer.from(random.bytes(90)).toString('base64').repeat(8);
  const row = (_id: string, team = 'ours') => ({ _id, team, title: title() });
  const rows = (from: number, length: number) => Array.from({ length }, (_, index) => row(`i${from + index}`));

  await upsert('teams', [{ _id: 'ours' }, { _id: 'theirs' }]);
  await upsert('members', [{ team: 'ours', user: 'ann' }]);
  for (let from = 0; from < issueCount; from += 400) await upsert('issues', rows(from, 400));
  await upsert('issues', [row('hidden', 'theirs')]);
  await upsert('drafts', rows(0, 200));
  await world.settled();

  return {
    site,
    device,
    proxy,
    openTab: (of: Version) =>
      device.openTab({ sync: [{ collection: 'issues' }] }, of === 'released' ? release.client : undefined),
    deploy: (to: Version) => site.deploy(deployments[to]),
    restart: (replica: number, to: Version) => site.at(replica).restart(deployments[to]),

    /** Somebody else changes an issue, adds another, takes a third from the team, and removes a fourth. */
    async edit(): Promise<void> {
      edits += 1;
      await upsert('issues', [row(`i${edits}`), row(`new${edits}`), row(`i${100 + edits}`, 'theirs')]);
      await asAdmin(`mutation { removeIssue(id: "i${200 + edits}") { ids } }`);
    },

    /** The device itself answers as the server does, and each vote has counted once. */
    async expectInSync(client: Client, votes: number, collection = 'issues'): Promise<void> {
      await world.within(60_000, client.synced());
      await world.settled();
      const pages = (where: string) =>
        ['ASC', 'DESC'].map(
          (order) =>
            `${order}: ${collection}(${where} orderBy: { _id: ${order} }, first: 700) { nodes { _id title votes } }`,
        );
      const { data, extensions } = await client.execute(`{ ${pages('')} }`);
      expect(extensions.source).toBe('device');
      expect(data).toEqual(await asAdmin(`{ ${pages('where: { teamId: { eq: "ours" } }')} }`));
      expect(await asAdmin('{ issue(id: "i0") { votes } }')).toEqual({ issue: { votes } });
      expect(client.status.get()).toMatchObject({ waiting: 0, loading: undefined, error: undefined, refused: [] });
      expect(world.errors).toEqual([]);
    },
  };
}

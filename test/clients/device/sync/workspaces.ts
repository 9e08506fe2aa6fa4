/** Issues with random ids and texts in the workspaces of many members, on two replicas, and one member's device. */
import { hash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { expect } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import {
  claim,
  collection,
  counter,
  defineCollections,
  int,
  reference,
  role,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const mine = { workspace: { is: member } };

/** Members read the issues from a rank on. Auditors read all ranks, and managers the costs. */
export function definitions({ leastRank = 0, fields = {} } = {}) {
  const read = [signedIn({ ...mine, rank: { gte: leastRank } }), role('auditor')(mine)];
  return defineCollections({
    workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection('Membership', {
      workspace: reference('workspaces', { reverse: 'memberships' }),
      user: string({ index: true }),
    }),
    issues: collection(
      'Issue',
      {
        workspace: reference('workspaces'),
        rank: int(),
        text: string(),
        votes: counter(),
        cost: int({ read: role('manager') }),
        ...fields,
      },
      { access: { read, create: signedIn(mine), update: signedIn(mine) } },
    ),
  });
}

export const idOf = (rank: number) => hash('md5', `issue ${rank}`).slice(0, 20);

const words = Array.from({ length: 2_000 }, (_, at) => hash('md5', `word ${at}`, 'base64url').slice(0, 2 + (at % 7)));

function textOf(seed: string): string {
  const bytes = hash('sha512', seed, 'buffer');
  return Array.from(bytes, (byte, at) => words[Math.floor((byte * (bytes.at(at - 1) ?? 0)) / 33)]).join(' ');
}

const issueOf = (rank: number) => ({ _id: idOf(rank), workspace: 'ours', rank, text: textOf(`text ${rank}`) });

export const ranks = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);

export const gzippedBytes = (count: number) => gzipSync(JSON.stringify(ranks(0, count).map(issueOf))).length;

export const issues = { collection: 'issues' };
export const workspaces = { collection: 'workspaces' };

/** The three ways in which a server follows a scope. */
export const scopeKinds = {
  'a collection': issues,
  'a filter through a reference': { ...issues, where: { workspace: { is: { name: { eq: 'Ours' } } } } },
  'a window': { ...issues, orderBy: { rank: 'ASC' }, first: 5_000 },
};

const list = `query ($where: IssueFilter, $after: String) { issues(where: $where, first: 1000, after: $after) {
  nodes { _id rank text votes cost } pageInfo { hasNextPage endCursor } } }`;

export const vote = 'mutation ($id: ID!) { updateIssue(id: $id, increment: { votes: 1 }) { __typename } }';

export async function openWorkspaces(count: number, collections: unknown = definitions()) {
  const world = World.present;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections, settings, replicas: 2 });
  const many =
    'mutation ($name: String!, $all: [JSON!]!) { upsertMany(collection: $name, documents: $all) { __typename } }';
  const upsert = (name: string, all: object[]) => asAdmin(site.at(0), many, { name, all });
  await upsert('workspaces', [
    { _id: 'ours', name: 'Ours' },
    { _id: 'theirs', name: 'Theirs' },
  ]);
  await upsert('memberships', [
    { workspace: 'ours', user: 'ann' },
    { workspace: 'theirs', user: 'bob' },
  ]);
  await upsert(
    'issues',
    ranks(0, count).map((rank) => ({ ...issueOf(rank), cost: rank })),
  );
  await upsert(
    'issues',
    ranks(count, count + 50).map((rank) => ({ ...issueOf(rank), workspace: 'theirs' })),
  );
  await world.settled();
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: site.at(1) });
  const traffic = () => device.line.bytes.up + device.line.bytes.down;
  let edits = 0;
  return {
    world,
    site,
    device,
    upsert,
    traffic,
    openTab: (...sync: object[]) => device.openTab({ sync } as Partial<ClientOptions>),
    add: (added: number[]) => upsert('issues', added.map(issueOf)),
    edit: (edited: number[]) =>
      upsert(
        'issues',
        edited.map((rank) => ({ _id: idOf(rank), text: textOf(`edit ${edits++}`) })),
      ),
    remove: (rank: number) => asAdmin(site.at(0), `mutation { removeIssue(id: "${idOf(rank)}") { ids } }`),
    /** The bytes in both directions. */
    async costOf(work: () => Promise<unknown>) {
      const before = traffic();
      await work();
      return traffic() - before;
    },
    /** The device answers as the server does, and keeps no pieces. */
    async expectInSync(client: Client, length: number, { where }: { collection?: string; where?: object } = {}) {
      await world.within(600_000, client.synced());
      let found = 0;
      for (let page = { hasNextPage: true, endCursor: null }; page.hasNextPage;) {
        const variables = { where, after: page.endCursor };
        const { data } = await site.at(0).ask(list, variables, bearer(device.token ?? ''));
        expect(await client.execute(list, variables)).toEqual({ data, extensions: { source: 'device' } });
        found += Object(data).issues.nodes.length;
        page = Object(data).issues.pageInfo;
      }
      expect(found).toBe(length);
      expect([...(await device.storage.read('')).keys()].filter((key) => key.includes(' load '))).toEqual([]);
      expect(world.errors).toEqual([]);
    },
  };
}

/** Resolves once so many rows of a load have come. */
export const loaded = ({ status }: Client, rows: number) =>
  new Promise<void>((resolve) => status.subscribe(() => (status.get().loading?.loaded ?? 0) >= rows && resolve()));

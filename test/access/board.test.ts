/** A tracker's live board with comment counts, as its members use it: on two replicas, within the default budgets. */
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { z } from 'zod';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { admin, type ClosedSite, openClosedSite, user } from './closed-site.ts';

const definitions = `
  import { claim, collection, defineCollections, enumeration, float, reference, signedIn, string } from 'tideline';
  const member = { memberships: { some: { userId: { eq: claim('sub') } } } };
  const inMyWorkspace = signedIn({ workspace: { is: member } });
  const onMyIssue = signedIn({ issue: { is: { workspace: { is: member } } } });
  export default defineCollections({
    users: collection('User', { name: string() }, { access: { read: signedIn } }),
    workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection('Membership',
      { workspace: reference('workspaces', { reverse: 'memberships' }), user: reference('users') },
      { access: { read: inMyWorkspace } }),
    issues: collection('Issue',
      {
        workspace: reference('workspaces', { reverse: 'issues' }),
        status: enumeration('Status', ['BACKLOG', 'TODO', 'DOING', 'DONE']),
        rank: float(),
        assignee: reference('users'),
      },
      {
        indexes: [['workspace', 'status', 'rank']],
        access: { read: inMyWorkspace, create: inMyWorkspace, update: inMyWorkspace },
      }),
    comments: collection('Comment', { issue: reference('issues', { reverse: 'comments' }), body: string() },
      { access: { read: onMyIssue, create: onMyIssue } }),
  }, { api: { generic: true } });`;

type Headers = Readonly<Record<string, string>>;

const statuses = ['BACKLOG', 'TODO', 'DOING', 'DONE'];
const card = '{ _id assignee { name } comments(first: 0) { totalCount } }';
const column = (status: string, selection: string) =>
  `issues(where: { workspaceId: { eq: "ours" }, status: { eq: ${status} } }, orderBy: { rank: ASC }, first: 50) {
    totalCount ${selection} }`;
const board = `{ ${statuses.map((status) => `${status}: ${column(status, `nodes ${card}`)}`).join(' ')} }`;
const changes = `inserted { index node ${card} } updated { index node ${card} } removed { index reason } moved { from to }`;

const placed = z.array(z.object({ index: z.number(), node: z.unknown() }));
const eventShape = z.object({
  totalCount: z.number(),
  inserted: placed,
  updated: placed,
  removed: z.array(z.object({ index: z.number(), reason: z.string() })),
  moved: z.array(z.object({ from: z.number(), to: z.number() })),
});
type Event = z.infer<typeof eventShape>;

/** The cards after an event, as the schema tells clients to find them. */
function applied(cards: readonly unknown[], { inserted, updated, removed, moved }: Event): readonly unknown[] {
  const gone = new Set([...removed.map(({ index }) => index), ...moved.map(({ from }) => from)]);
  const next = cards.filter((_, index) => !gone.has(index));
  const coming = [...inserted, ...moved.map(({ from, to }) => ({ index: to, node: cards[from] }))];
  for (const { index, node } of coming.sort((one, other) => one.index - other.index)) next.splice(index, 0, node);
  for (const { index, node } of updated) next[index] = node;
  return next;
}

/** A browser tab with the board. `shown` has the shape of the answer to `board`. */
function openTab(server: EmbeddedServer, who: Headers) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams: who });
  onTestFinished(() => client.dispose());
  const shown: Record<string, { totalCount: number; nodes: readonly unknown[] }> = {};
  const events: Event[] = [];
  const errors: unknown[] = [];
  for (const status of statuses)
    client.subscribe(
      { query: `subscription { ${column(status, changes)} }` },
      {
        next(result) {
          if (result.errors !== undefined) return void errors.push(...result.errors);
          const event = eventShape.parse(result.data?.issues);
          events.push(event);
          shown[status] = { totalCount: event.totalCount, nodes: applied(shown[status]?.nodes ?? [], event) };
        },
        error: (error) => errors.push(error),
        complete: () => undefined,
      },
    );
  const shows = (wanted: unknown) => expect.poll(() => ({ errors, shown })).toEqual({ errors: [], shown: wanted });
  return { events, shows, close: () => client.dispose() };
}

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
let token = '';

/** Sees all that earlier operations wrote. @returns the data */
async function ask(server: EmbeddedServer, who: Headers, query: string, variables: object = {}): Promise<unknown> {
  const answer = await server.ask(query, variables, token === '' ? who : { ...who, 'causality-token': token });
  expect([answer.status, answer.errors]).toEqual([200, []]);
  if (query.startsWith('mutation')) token = answer.token ?? token;
  return answer.data;
}

const upsert = (who: Headers, type: string, documents: readonly object[]) =>
  ask(a, who, `mutation ($all: [${type}Input!]!) { upsert${type}s(documents: $all) { __typename } }`, {
    all: documents,
  });
const drag = (server: EmbeddedServer, who: Headers, id: string, status: string, rank: number) =>
  ask(server, who, `mutation { updateIssue(id: "${id}", set: { status: ${status}, rank: ${rank} }) { __typename } }`);
const issues = (workspace: string, count: number) =>
  Array.from({ length: count }, (_, rank) => {
    return { _id: `${workspace}-${rank}`, workspace, status: statuses[rank % 4], rank, assignee: 'ann' };
  });
const membership = (user: string, workspace: string) => ({ _id: `${user}-${workspace}`, user, workspace });

beforeAll(async () => {
  site = await openClosedSite();
  const usual = { CLIENT_COST_PER_MINUTE: '' };
  a = await site.open('a', definitions, usual);
  b = await site.open('b', definitions, usual);
  await upsert(admin, 'User', [{ _id: 'ann', name: 'Ann' }]);
  await upsert(admin, 'Workspace', [{ _id: 'ours' }, { _id: 'theirs' }]);
  await upsert(admin, 'Membership', [membership('ann', 'ours'), membership('bob', 'ours'), membership('cy', 'theirs')]);
  await upsert(admin, 'Issue', [...issues('ours', 600), ...issues('theirs', 20)]);
  await upsert(
    admin,
    'Comment',
    Array.from({ length: 300 }, (_, number) => ({ issue: `ours-${number % 100}` })),
  );
});
afterAll(() => site[Symbol.asyncDispose]());

it('a member loads the board ten times by query and by subscription while cards are dragged, and is never refused', async () => {
  const [ann, bob] = [await user('ann'), await user('bob')];
  const tabs = [openTab(a, ann), openTab(b, ann)];

  for (let load = 0; load < 10; load += 1) {
    const [here, there] = load % 2 === 0 ? [a, b] : [b, a];
    const reloaded = openTab(here, ann);
    await drag(here, ann, `ours-${4 * load}`, 'DOING', -1 - load);
    await drag(there, bob, `ours-${4 * load + 1}`, 'TODO', 50.5 + load);
    await upsert(bob, 'Comment', [{ issue: `ours-${4 * load}` }]);
    const wanted = await ask(here, ann, board);
    for (const tab of [...tabs, reloaded]) await tab.shows(wanted);
    await reloaded.close();
  }

  expect(await ask(b, admin, board)).toEqual(await ask(b, ann, board));
  expect(await ask(b, ann, `{ ${column('DOING', `nodes ${card}`).replace('first: 50', 'first: 1')} }`)).toEqual({
    issues: { totalCount: 160, nodes: [{ _id: 'ours-36', assignee: { name: 'Ann' }, comments: { totalCount: 4 } }] },
  });
});

it('a membership fills the board in one event for each column, and its removal empties it', async () => {
  const cy = await user('cy');
  const nothing = Object.fromEntries(statuses.map((status) => [status, { totalCount: 0, nodes: [] }]));
  const tab = openTab(b, cy);
  await tab.shows(nothing);

  await drag(a, cy, 'theirs-0', 'DONE', 0);
  await upsert(admin, 'Comment', [{ issue: 'ours-3' }]);
  await upsert(admin, 'Membership', [membership('cy', 'ours')]);
  await tab.shows(await ask(b, admin, board));
  await upsert(cy, 'Comment', [{ issue: 'ours-3' }]);
  await tab.shows(await ask(b, admin, board));
  await ask(a, admin, 'mutation { removeMembership(id: "cy-ours") { ids } }');
  await tab.shows(nothing);

  const sizes = tab.events.map(({ inserted, updated, removed }) => [inserted, updated, removed].map((l) => l.length));
  const columns = (size: readonly number[]) => statuses.map(() => size);
  expect(sizes).toEqual([...columns([0, 0, 0]), ...columns([50, 0, 0]), [0, 1, 0], ...columns([0, 0, 50])]);
  expect(new Set(tab.events.flatMap(({ removed }) => removed.map(({ reason }) => reason)))).toEqual(
    new Set(['ACCESS_LOST']),
  );
});

it('a member imports 5,000 rows, and syncs them in three tabs, without a refusal', async () => {
  const dee = await user('dee');
  await upsert(admin, 'Workspace', [{ _id: 'new' }]);
  await upsert(admin, 'Membership', [membership('dee', 'new')]);
  const rows = issues('new', 5_000);
  const sync = '{ changes(collection: "issues", first: 5000) { documents { _id } } }';

  for (let from = 0; from < rows.length; from += 1_000) await upsert(dee, 'Issue', rows.slice(from, from + 1_000));
  for (const server of [a, b, a])
    expect(await ask(server, dee, sync)).toHaveProperty('changes.documents.length', 5_000);
});

/** What it costs a member to follow a tracker, in documents that the replica reads and in searches. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { type Api, openApi } from '../schema/api.ts';
import { searchesOf } from '../schema/turns-of-search.ts';
import { operator, person } from './rights.ts';
import { counted, eq, LiveCopy, SyncedCopy } from './sight-clients.ts';
import { commit, many, put, rightsIn, trackerWith, type Write } from './sight-tracker.ts';

const definitions = trackerWith('member');
const rights = rightsIn(definitions);

/** A workspace whose issues have one comment each. */
const workspace = (id: string, issues: number): readonly Write[] => [
  put('workspaces', id, {}),
  ...many('issues', `${id} `, issues, (rank) => ({ workspace: id, rank })),
  ...many('comments', `on ${id} `, issues, (rank) => ({ issue: `${id} ${rank}`, rank })),
];
const joins = (id: string, user = 'ann') => put('memberships', `${user} in ${id}`, { workspace: id, user });
const leaves = (id: string) => put('memberships', `ann in ${id}`);

let api: Api;
const write = (...writes: readonly Write[]) => commit(api.replica, writes);
beforeEach(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await write(...workspace('large', 600), ...workspace('small', 40), ...workspace('next', 20), joins('small'));
});
afterEach(() => api[Symbol.asyncDispose]());

describe('changes', () => {
  it.each(['issues', 'comments'])('of %s cost what the member sees, and what changed of that', async (name) => {
    // A reader of everything has the order of touches built now; for a member, that happens some time later.
    atOnce(api.replica.changes({ collection: name, filter: undefined, first: 1, after: undefined }));
    const copy = new SyncedCopy(rights, name);
    const sync = async (first: number, most: number) => {
      const got = await copy.sync(api.replica, first);
      expect(copy.reads).toBeLessThanOrEqual(most);
      return got;
    };
    expect(await sync(5, 500)).toEqual({ documents: 40, removed: 0 });
    expect(await sync(5, 0)).toEqual({ documents: 0, removed: 0 });

    await write(
      put('workspaces', 'small', { name: 'renamed' }),
      put('memberships', 'ann in small', { role: 'editor' }),
    );
    expect(await sync(5, 10)).toEqual({ documents: 0, removed: 0 });
    await write(put('issues', 'small 0', { rank: -1 }));
    expect(await sync(5, 15)).toEqual({ documents: name === 'issues' ? 1 : 0, removed: 0 });

    await write(joins('next'), leaves('small'));
    expect(await sync(5, 900)).toEqual({ documents: 20, removed: 40 });
    expect(copy.beginnings).toBe(1);
  });

  it.each(['issues', 'comments'])('of %s lead to a right copy if access changes within a page', async (name) => {
    await write(joins('large'));
    const copy = new SyncedCopy(rights, name);
    const writes = [
      leaves('small'),
      put('issues', 'large 500', { workspace: 'next' }),
      joins('next'),
      put('issues', 'large 3'),
      leaves('large'),
      put('issues', 'large 4', { workspace: 'next' }),
      joins('small'),
      joins('large'),
    ].flatMap((one) => [one, put('issues', 'large 9', { rank: 9 })]);
    const meanwhile = () => write(...writes.splice(0, 1));

    for (let hasMore = true; hasMore || writes.length > 0;) {
      hasMore = await copy.readPage(api.replica, 150, meanwhile);
      await meanwhile();
    }
    await copy.sync(api.replica, 150);

    copy.check(api.replica);
    expect(copy.beginnings).toBe(1);
  });

  it('begin anew once if a membership is evicted, and go on from there', async () => {
    const copy = new SyncedCopy(rights, 'issues');
    await write(joins('next'));
    await copy.sync(api.replica, 7);

    await api.as(operator).run('mutation { evict(collection: "memberships", id: "ann in small") { __typename } }');
    expect(await copy.sync(api.replica, 7)).toEqual({ documents: 20, removed: 0 });
    await write(put('issues', 'small 0'), put('issues', 'next 0'));

    expect(await copy.sync(api.replica, 7)).toEqual({ documents: 0, removed: 1 });
    copy.check(api.replica);
    expect(copy.beginnings).toBe(2);
  });

  it('with a filter cost what matches, for a reader of everything too', async () => {
    const copy = new SyncedCopy(rightsByRules(definitions)(operator), 'issues', eq('workspace', 'next'));
    expect(await copy.sync(api.replica, 5)).toEqual({ documents: 20, removed: 0 });
    expect(copy.reads).toBeLessThan(200);
  });
});

describe('a live query', () => {
  it.each([
    ['the comments of one issue', eq('issue', 'large 7')],
    ['one comment', eq('_id', 'on large 7')],
    ['a few comments', eq('rank', 77)],
  ])('of %s does not list the issues that the member sees', async (_, filter) => {
    await write(joins('large'));
    const live = new LiveCopy(rights, { collection: 'comments', filter });

    const [reads] = counted(() => live.connect(api.replica));
    await write(leaves('large'));

    expect(reads).toBeLessThan(20);
    expect(live.told).toMatchObject([
      { written: { length: 1 } },
      { removed: [expect.stringContaining('ACCESS_LOST')] },
    ]);
    live.disconnect();
  });

  it('of a board reads only its window when the member joins the workspace', async () => {
    const order = [{ path: ['rank'], direction: 'ASC' }] as const;
    const live = new LiveCopy(rights, { collection: 'issues', filter: eq('workspace', 'large'), order, first: 5 });
    live.connect(api.replica);

    await write(joins('large'));

    live.check(api.replica);
    expect(live.kept).toBeLessThan(100);
    live.disconnect();
  });

  it('tells an issue that moves to another workspace of the member from one that gets out of sight', async () => {
    await write(joins('next'));
    const live = new LiveCopy(rights, { collection: 'issues', filter: eq('workspace', 'small') });
    live.connect(api.replica);

    await write(
      put('issues', 'small 0', { workspace: 'next' }),
      put('issues', 'small 1', { workspace: 'large' }),
      put('issues', 'small 2'),
    );

    expect(live.told.at(-1)?.removed).toEqual(['small 0 LEFT_RESULT', 'small 1 ACCESS_LOST', 'small 2 REMOVED']);
    live.disconnect();
  });

  it('with comment counts does nothing for the writes of other tenants', async () => {
    const board = 'issues(where: { workspaceId: { eq: "small" } }, orderBy: { rank: ASC }, first: 5)';
    await using watched = await api
      .as(person('ann'))
      .subscribe(`subscription { ${board} { nodes { comments { totalCount } } } }`);
    await watched.next();
    const before = searchesOf(api);

    await write(
      put('issues', 'large 0', { rank: 7 }),
      put('workspaces', 'large', { name: 'renamed' }),
      joins('small', 'bob'),
    );

    expect(searchesOf(api)).toBe(before);
    await write(leaves('small'));
    expect(await watched.next()).toEqual({ issues: { nodes: [] } });
  });
});

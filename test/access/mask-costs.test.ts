/** What masks cost, in documents that the replica reads. */
import { describe, expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { boolean, claim, collection, int, reference, signedIn, string } from '../../definitions/language.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { PageRequest } from '../../replica/query/pages/page-request.ts';
import { openApi } from '../schema/api.ts';
import { person } from './rights.ts';
import { counted, eq, LiveCopy } from './sight-clients.ts';
import { commit, many, put } from './sight-tracker.ts';

const definitionsWith = (budget: object) =>
  checkDefinitions({
    workspaces: collection('Workspace', { isPaid: boolean({ index: true }) }),
    issues: collection(
      'Issue',
      { workspace: reference('workspaces'), owner: string(), rank: int(), budget: int({ index: true, ...budget }) },
      { indexes: [['owner', 'rank']], access: { read: signedIn({ owner: { eq: claim('sub') } }) } },
    ),
  });
const masked = definitionsWith({ read: signedIn({ workspace: { is: { isPaid: { eq: true } } } }) });
const [withMask, withoutMask] = [
  rightsByRules(masked)(person('ann')),
  rightsByRules(definitionsWith({}))(person('ann')),
];
const byRank = [{ path: ['rank'], direction: 'ASC' }] as const;

describe('a mask', () => {
  it('costs a verdict for each workspace on a page, and nothing for other tenants', async () => {
    await using api = await openApi(masked);
    await commit(api.replica, [
      ...many('workspaces', 'w', 300, () => ({ isPaid: true })),
      ...many('issues', 'ann ', 40, (rank) => ({ workspace: 'w0', owner: 'ann', rank, budget: rank })),
      ...many('issues', 'bob ', 300, (rank) => ({ workspace: `w${rank}`, owner: 'bob', rank, budget: rank })),
    ]);
    const readsOf = (request: Partial<PageRequest>) =>
      [withoutMask, withMask].map((rights) => {
        using view = api.replica.read();
        const page = new GuardedReader(view, rights, 'ann').page({
          collection: 'issues',
          filter: undefined,
          order: byRank,
          ...request,
        });
        return counted(() => atOnce(atOnce(page).totalCount()))[0];
      });

    expect(readsOf({ first: 0 })).toEqual([0, 0]);
    expect(readsOf({ first: 5 })).toEqual([5, 6]);
    expect(readsOf({ filter: eq('budget', 7) })[1]).toBeLessThan(10);
    expect(readsOf({ first: 5, order: [{ path: ['budget'], direction: 'ASC' }] })[1]).toBeLessThan(50);

    const count = { collection: 'issues', filter: undefined, order: [], first: 0 };
    using _prepared = atOnce(new GuardedReplica(api.replica, withMask).prepareLive(count));
    expect(api.replica.counters.liveQueries).toBe(1);
    const live = new LiveCopy(withMask, { collection: 'issues', order: byRank, first: 5 });
    expect(counted(() => live.connect(api.replica))[0]).toBeLessThan(100);
    await commit(api.replica, [put('workspaces', 'w0', { isPaid: false })]);
    live.check(api.replica);
    live.disconnect();
  });
});

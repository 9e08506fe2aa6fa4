/** `some` and `none` after concurrent writes at two replicas. */
import { describe, expect, it } from 'vitest';
import { atOnce } from '../../replica/environment/turns.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { type Documents, noCounters, openSite, put, tracker } from './tracker.ts';

const inAcme = (user: string, role = 'MEMBER') => ({ workspace: 'acme', user, role });

describe.each([
  ['with', tracker.indexes],
  ['without', []],
])('%s indexes', (_, indexes) => {
  function openAcme() {
    const site = openSite(tracker, indexes);
    const { a, b, settle, readerOf } = site;
    put(a, {
      workspaces: { acme: { founder: 'ann' }, zeta: { founder: 'cy' } },
      memberships: { ann: inAcme('ann', 'OWNER'), bob: inAcme('bob') },
      issues: { one: { workspace: 'acme' }, two: { workspace: 'zeta' } },
    });
    settle();
    return {
      ...site,
      /** A list, the page of one workspace, and a single read must agree. */
      readersOf: (issue: string, workspace: string) =>
        ['ann', 'bob', 'cy', 'dan'].filter((user) => {
          const ways = [undefined, { kind: 'eq', path: ['workspace'], value: workspace } as const].map((filter) =>
            atOnce(readerOf(user).page({ collection: 'issues', filter, order: [] })).documents.some(
              ({ id }) => id === issue,
            ),
          );
          const sees = readerOf(user).get('issues', issue) !== undefined;
          expect(ways).toEqual([sees, sees]);
          return sees;
        }),
      /** One replica removes a document while the other writes these fields. */
      leaveRemnant(name: string, id: string, fields: ValueObject) {
        a.write((view) => view.remove(name, id));
        const sets = Object.entries(fields).map(
          ([key, value]) => ({ kind: 'set', path: [key], value, as: undefined }) as const,
        );
        b.write((view) => view.update(name, id, sets, noCounters));
        settle();
        expect(a.state.durable.get(name, id)).toBeDefined();
      },
      createTwice(one: Documents, other: Documents) {
        put(a, one);
        put(b, other);
        settle();
      },
    };
  }

  it('the remnant of a membership grants nothing, even with all its fields', () => {
    const { leaveRemnant, readersOf } = openAcme();

    leaveRemnant('memberships', 'bob', inAcme('bob', 'OWNER'));

    expect(readersOf('one', 'acme')).toEqual(['ann']);
  });

  it.each([
    [{ workspace: 'acme' }, []],
    [{ workspace: 'acme', user: 'bob' }, ['ann']],
    [{ reason: 'spam' }, ['ann', 'bob']],
  ])('`none` fails for all whom the remnant %j of a ban may mean', (fields, readers) => {
    const { a, settle, leaveRemnant, readersOf } = openAcme();
    put(a, { bans: { ban: { workspace: 'acme', user: 'bob' } } });
    settle();

    leaveRemnant('bans', 'ban', fields);

    expect(readersOf('one', 'acme')).toEqual(readers);
  });

  it('the remnant of a workspace has no members, and takes no first one', () => {
    const { a, settle, leaveRemnant, readersOf, writeAs } = openAcme();
    leaveRemnant('workspaces', 'acme', { name: 'Acme' });
    leaveRemnant('workspaces', 'zeta', { founder: 'cy' });

    writeAs('cy', a, (writer) =>
      writer.upsert('memberships', 'cy', { workspace: 'zeta', user: 'cy' }, 'MERGE', noCounters),
    );
    settle();

    expect(readersOf('one', 'acme')).toEqual([]);
    expect(a.state.durable.get('memberships', 'cy')).toBeUndefined();
  });

  it.each([
    ['role', inAcme('dan', 'OWNER'), ['ann', 'bob', 'dan']],
    ['user', inAcme('cy'), ['ann', 'bob']],
    ['workspace', { ...inAcme('dan'), workspace: 'zeta' }, ['ann', 'bob']],
  ])('a membership whose creators disagree on the %s grants what both grant', (_, other, readers) => {
    const { createTwice, readersOf } = openAcme();

    createTwice({ memberships: { twice: inAcme('dan') } }, { memberships: { twice: other } });

    expect([readersOf('one', 'acme'), readersOf('two', 'zeta')]).toEqual([readers, []]);
  });

  it('a ban whose creators disagree on the workspace holds in both', () => {
    const { a, createTwice, readersOf } = openAcme();
    put(a, { memberships: { other: { workspace: 'zeta', user: 'bob' } } });

    createTwice(
      { bans: { twice: { workspace: 'acme', user: 'bob' } } },
      { bans: { twice: { workspace: 'zeta', user: 'bob' } } },
    );

    expect([readersOf('one', 'acme'), readersOf('two', 'zeta')]).toEqual([['ann'], []]);
  });

  it('two founders of one workspace do not see each other’s issues', () => {
    const { createTwice, readersOf } = openAcme();
    const foundedBy = (user: string) => ({
      workspaces: { both: { founder: user } },
      memberships: { [`of ${user}`]: { workspace: 'both', user } },
      issues: { [user]: { workspace: 'both' } },
    });

    createTwice(foundedBy('cy'), foundedBy('dan'));

    expect([readersOf('cy', 'both'), readersOf('dan', 'both')]).toEqual([[], []]);
  });
});

/** What queries under rules cost, in documents read, and that no way of deciding a join changes a result. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { allRights } from '../../access/rights.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { boolean, claim, collection, id, list, mapOf, path, reference, signedIn } from '../../definitions/language.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { type DocumentReader, indexesOf } from '../../replica/query/indexes/document-reader.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import type { PageRequest } from '../../replica/query/pages/page-request.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { type TypedInput, typedFilter } from '../../resolvers/typed/filters.ts';
import { idsOf, withoutIndexes } from '../replica/query/store.ts';
import { scaled } from '../seed.ts';
import { person } from './rights.ts';
import { type Documents, openSite, put, tracker } from './tracker.ts';

const numbered = (prefix: string, length: number, fieldsOf: (number: number) => ValueObject) =>
  Object.fromEntries(Array.from({ length }, (_, number) => [`${prefix}${number}`, fieldsOf(number)]));

const eq = (key: string, value: string): Filter => ({ kind: 'eq', path: [key], value });
const byTime = [{ path: ['at'], direction: 'DESC' }] as const;

function open(documents: Documents, definitions: Definitions = tracker) {
  const { a } = openSite(definitions);
  put(a, documents);
  for (const kind of ['send', 'follow'] as const) a.step({ kind, entries: Number.POSITIVE_INFINITY });
  const { durable } = a.state;
  /** How many documents one operation of a user reads, or of the admin, and what it finds. */
  function cost<Found>(user: string | undefined, operation: (reader: GuardedReader) => Found) {
    let read = 0;
    const counting: DocumentReader = {
      ...withoutIndexes(durable),
      get(name, key) {
        read += 1;
        return durable.get(name, key);
      },
      *all(name) {
        for (const document of durable.all(name)) {
          read += 1;
          yield document;
        }
      },
      index: (name, keypath) => durable.index(name, keypath),
      indexes: (name) => indexesOf(durable, name),
    };
    const rights = user === undefined ? allRights : rightsByRules(definitions)(person(user));
    const found = operation(new GuardedReader(counting, rights, user));
    return { read, found };
  }
  return { cost, durable };
}

const pageOf = (reader: GuardedReader, name: string, request: Partial<PageRequest> = {}) =>
  atOnce(reader.page({ collection: name, filter: undefined, order: [], first: 20, ...request }));

const listOf = (name: string, request?: Partial<PageRequest>) => (reader: GuardedReader) => {
  const page = pageOf(reader, name, request);
  return [idsOf(page.documents), atOnce(page.totalCount())];
};

const typed = (name: string, where: TypedInput) => (reader: GuardedReader) => {
  const definition = tracker.get(name);
  const filter = definition && atOnce(typedFilter(definition, where, { definitions: tracker, reader }));
  return listOf(name, { filter })(reader);
};

describe('a member of two workspaces reads no more documents among 2,000 than among 20', () => {
  const sites = [20, 2_000].map((count) =>
    open({
      users: { ann: {}, ...numbered('u', count, () => ({})) },
      workspaces: numbered('w', count, () => ({})),
      memberships: {
        ...numbered('m', count, (n) => ({ workspace: `w${n}`, user: `u${n}` })),
        ...numbered('of ann ', 2, (n) => ({ workspace: `w${n}`, user: 'ann' })),
      },
      bans: numbered('b', count, (n) => ({ workspace: `w${n}`, user: 'troll' })),
      issues: numbered('i', count, (n) => ({ workspace: `w${n}` })),
      comments: numbered('c', count, (n) => ({ issue: `i${n}`, at: n })),
    }),
  );

  it.each([
    ['workspaces', listOf('workspaces'), [['w0', 'w1'], 2]],
    ['memberships', listOf('memberships'), [['m0', 'm1', 'of ann 0', 'of ann 1'], 4]],
    ['users', listOf('users'), [['ann', 'u0', 'u1'], 3]],
    ['issues', listOf('issues'), [['i0', 'i1'], 2]],
    ['the newest comments', listOf('comments', { order: byTime }), [['c1', 'c0'], 2]],
    ['the issues of a workspace of others', listOf('issues', { filter: eq('workspace', 'w9') }), [[], 0]],
    ['a typed filter with `is`', typed('comments', { issue: { is: { title: { exists: false } } } }), [['c0', 'c1'], 2]],
    ['a typed filter with `none`', typed('issues', { comments: { none: { at: { gt: 0 } } } }), [['i0'], 1]],
    ['one comment', (reader: GuardedReader) => reader.get('comments', 'c1')?.id, 'c1'],
  ])('for %s', (_, operation, found) => {
    const [few, many] = sites.map(({ cost }) => cost<unknown>('ann', operation));

    expect([few?.found, many?.found]).toEqual([found, found]);
    // Among few documents, a scan may be the cheapest search.
    expect(many?.read).toBeLessThanOrEqual(Math.min(few?.read ?? 0, 30));
  });
});

it.each([
  ['a key of a map', path('members', claim('sub')).eq(true)],
  ['whether a map has a key', path('members', claim('sub')).exists()],
  ['a member of a list', { guests: { contains: claim('sub') } }],
  ['a field', { owner: { eq: claim('sub') } }],
])('a rule that looks for a claim in %s brings its index', (_, member: object) => {
  const fields = { members: mapOf(boolean()), guests: list(id()), owner: id() };
  const definitions = checkDefinitions({
    projects: collection('Project', fields, { access: { read: signedIn(member) } }),
    tasks: collection(
      'Task',
      { project: reference('projects') },
      { access: { read: signedIn({ project: { is: member } }) } },
    ),
  });
  const projects = numbered('p', 300, (n) => ({ members: { [`u${n}`]: true }, guests: [`u${n}`], owner: `u${n}` }));
  const { cost } = open({ projects, tasks: numbered('t', 300, (n) => ({ project: `p${n}` })) }, definitions);

  const costs = [cost('u7', listOf('projects')), cost('u7', listOf('tasks'))];

  expect(costs.map(({ found }) => found)).toEqual([
    [['p7'], 1],
    [['t7'], 1],
  ]);
  for (const { read } of costs) expect(read).toBeLessThanOrEqual(3);
});

describe('beside 2,000 issues', () => {
  /** Ann sees half of them, and Bob the oldest 300. Cy is in 100 small workspaces. */
  const workspaceOf = (n: number) => (n < 300 ? 'old' : n % 2 === 0 || n < 600 ? 'large' : `w${n % 200}`);
  const { cost, durable } = open({
    workspaces: { old: {}, large: {}, ...numbered('w', 200, () => ({})) },
    memberships: {
      ann: { workspace: 'large', user: 'ann' },
      bob: { workspace: 'old', user: 'bob' },
      ...numbered('crowd', 500, (n) => ({ workspace: 'large', user: `u${n}` })),
      ...numbered('cy', 100, (n) => ({ workspace: `w${n}`, user: 'cy' })),
    },
    bans: numbered('b', 100, (n) => ({ workspace: `w${3 * n}`, user: 'cy' })),
    issues: numbered('i', 2_000, (n) => ({ workspace: workspaceOf(n) })),
    comments: numbered('c', 2_000, (n) => ({ issue: `i${n}`, author: `u${n % 400}`, at: n })),
  });

  it('the comments of 200 cards cost a member one document each, and their counts no more', () => {
    const board = (reader: GuardedReader) =>
      pageOf(reader, 'issues', { filter: eq('workspace', 'large'), first: 200 }).documents.map((issue) =>
        atOnce(pageOf(reader, 'comments', { filter: eq('issue', issue.id), first: 0 }).totalCount()),
      );

    const [admin, member] = [cost(undefined, board), cost('ann', board)];

    expect(member.found).toEqual(admin.found);
    expect(member.read).toBeLessThanOrEqual(admin.read + 200 + 5);
  });

  it('one membership is found without reading the others of its workspace or its user, and only once', () => {
    const twice = (issue: string) => (reader: GuardedReader) => [1, 2].map(() => reader.get('issues', issue)?.id);

    expect(cost('ann', twice('i300'))).toEqual({ found: ['i300', 'i300'], read: 4 });
    expect(cost('cy', twice('i601'))).toEqual({ found: ['i601', 'i601'], read: 4 });
  });

  it('a filter that leaves few comments costs these, and not the issues in sight', () => {
    const { found, read } = cost('ann', listOf('comments', { filter: eq('author', 'u0') }));

    expect(found).toEqual([['c1200', 'c1600', 'c400', 'c800'], 4]);
    expect(read).toBeLessThan(30);
  });

  const newest = (reader: GuardedReader) => idsOf(pageOf(reader, 'comments', { order: byTime, first: 2 }).documents);

  it('a reader who sees much gets the newest comments by a walk', () => {
    const { found, read } = cost('ann', newest);

    expect(found).toEqual(['c1998', 'c1996']);
    expect(read).toBeLessThan(50);
  });

  it('a walk that finds nothing gives way to the list', () => {
    const { found, read } = cost('bob', newest);

    expect(found).toEqual(['c299', 'c298']);
    expect(read).toBeLessThan(4 * 300);
  });

  it('L21: each page is that of the documents which the reader gets one by one', async () => {
    const filters = fc.constantFrom<Filter | undefined>(
      undefined,
      eq('author', 'u1'),
      eq('issue', 'i601'),
      { kind: 'in', path: ['issue'], values: ['i1', 'i300', 'i601', 'i603', 'gone'] },
      { kind: 'gt', path: ['at'], value: 250 },
    );
    const requests = fc.record({
      filter: filters,
      order: fc.constantFrom(byTime, []),
      size: fc.record({ side: fc.constantFrom('first', 'last'), count: fc.constantFrom(0, 3, 150) }),
      cursor: fc.option(fc.record({ side: fc.constantFrom('after', 'before'), at: fc.nat(1_999) })),
    });
    const users = ['ann', 'bob', 'cy', 'nobody'].map((user) => {
      const { found } = cost(user, (reader) =>
        idsOf(durable.all('comments')).filter((key) => reader.get('comments', key)),
      );
      return { user, inSight: { kind: 'in', path: ['_id'], values: found } as const };
    });
    const property = fc.property(
      fc.constantFrom(...users),
      requests,
      ({ user, inSight }, { filter, order, size, cursor }) => {
        const at = cursor && durable.get('comments', `c${cursor.at}`);
        const cut = { first: undefined, [size.side]: size.count, ...(at && { [cursor.side]: cursorOf(at, order) }) };
        const told = (where: Filter | undefined) => (reader: GuardedReader) => {
          const page = pageOf(reader, 'comments', { filter: where, order, ...cut });
          return [
            idsOf(page.documents),
            atOnce(page.hasNextPage()),
            atOnce(page.hasPreviousPage()),
            atOnce(page.totalCount()),
          ];
        };
        const expected = told(filter ? { kind: 'and', filters: [inSight, filter] } : inSight);

        expect(cost(user, told(filter)).found).toEqual(cost(undefined, expected).found);
      },
    );
    await fc.assert(property, { numRuns: scaled(30) });
  });
});

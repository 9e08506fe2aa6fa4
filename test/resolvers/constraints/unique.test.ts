/** Unique values at one replica: each way in which a value comes or goes. */
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { applyOperations, documentValue } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { storedDocument } from '../../../replica/query/stored-document.ts';
import { claimsCollection } from '../../../resolvers/constraints/claims.ts';
import { heldValues } from '../../../resolvers/constraints/key-values.ts';
import { operator, person } from '../../access/rights.ts';
import type { Api } from '../../schema/api.ts';
import { openSite, outcome, remove, set, upsert } from './site.ts';

let api: Api;
beforeEach(async () => {
  api = await openSite();
});
afterEach(() => api[Symbol.asyncDispose]());

const write = (fields: string) => outcome(api.as(operator), fields);
const user = (id: string, fields: string) => upsert('users', `_id: "${id}", ${fields}`);

function stored(collection: string) {
  using view = api.replica.read();
  return Object.fromEntries([...view.all(collection)].map(({ id, state }) => [id, { ...documentValue(state) }]));
}

describe('C3: a value that another document has', () => {
  const taken = 'email: "a@x.io"';
  beforeEach(() => write(`a: ${user('a', taken)} b: ${user('b', 'email: "b@x.io"')}`));

  it.each([
    `upsertUser(user: { ${taken} }) { __typename }`,
    `upsertUsers(documents: [{ email: "c@x.io" }, { ${taken} }]) { __typename }`,
    `updateUser(id: "b", set: { ${taken} }) { __typename }`,
    `updateUsers(where: {}, all: true, set: { email: "c@x.io" }) { __typename }`,
    user('b', taken),
    upsert('users', taken, 'strategy: INSERT_DEFAULT_IF_ABSENT'),
    set('users', 'b', 'email', 'a@x.io'),
    `c: ${user('c', 'email: "c@x.io"')} d: ${user('d', 'email: "c@x.io"')}`,
  ])('is refused, and nothing is written: %s', async (fields) => {
    const before = [stored('users'), stored(claimsCollection)];
    expect(await write(fields)).toBe('NOT_UNIQUE');
    expect([stored('users'), stored(claimsCollection)]).toEqual(before);
  });

  it('stays taken while its document is evicted', async () => {
    await write(remove('users', 'a', 'evict'));
    expect(await write(user('c', taken))).toBe('NOT_UNIQUE');
    expect(await write(user('a', taken))).toBe('ok');
    expect(stored('users').a).toEqual({ email: 'a@x.io' });
  });

  it('is refused without a word about that document, and only to those who may write', async () => {
    const { errors } = await api.as(person('eve')).answer(`mutation { ${user('e', `owner: "eve", ${taken}`)} }`);
    expect(errors?.map(({ message, extensions }) => ({ message, ...extensions }))).toEqual([
      {
        message: 'email: another document of "users" has the same email: choose another value',
        ...{ code: 'NOT_UNIQUE', collection: 'users', id: 'e', fields: ['email'], retry: 'never' },
      },
    ]);
    expect(await outcome(api.as(person('eve')), user('e', `owner: "ann", ${taken}`))).toBe('FORBIDDEN');
  });

  it('goes to exactly one of many writers at once', async () => {
    const outcomes = await Promise.all(Array.from({ length: 12 }, () => write(upsert('users', 'email: "c@x.io"'))));
    expect(outcomes.sort()).toEqual([...Array(11).fill('NOT_UNIQUE'), 'ok']);
  });
});

it.each([
  ['price: "9.5"', 'price: 9.50', 'NOT_UNIQUE'],
  ['price: "9.5"', 'price: "9.50"', 'NOT_UNIQUE'],
  ['born: "2026-03-01T11:00:00+02:00"', 'born: "2026-03-01T09:00:00Z"', 'NOT_UNIQUE'],
  ['profile: { handle: "x" }', 'profile: { handle: "x", bio: "b" }', 'NOT_UNIQUE'],
  ['email: "a@x.io"', 'email: "A@x.io"', 'ok'],
  ['email: null', 'email: null', 'ok'],
])('compares %s and %s as a filter does: %s', async (one, other, expected) => {
  expect([await write(user('a', one)), await write(user('b', other))]).toEqual(['ok', expected]);
});

it('sees a value inside an object that is stored whole', async () => {
  await write(`a: ${user('a', 'profile: { handle: "x" }')} b: ${user('b', 'name: "B"')}`);
  const operation = '{ set: { path: "profile", value: { handle: "x" }, as: REGISTER } }';
  expect(await write(`update(collection: "users", id: "b", operations: [${operation}]) { __typename }`)).toBe(
    'NOT_UNIQUE',
  );
});

it('counts values that the server sets, and defaults', async () => {
  const vote = (who: string, fields = '') => outcome(api.as(person(who)), upsert('votes', fields));
  const outcomes = [await vote('ann'), await vote('bob'), await vote('ann'), await vote('ann', 'round: "second"')];
  expect(outcomes).toEqual(['ok', 'ok', 'NOT_UNIQUE', 'ok']);
});

it('frees the values that onRemove takes away, and keeps no claim of them', async () => {
  const seat = (id: string, who: string) => upsert('seats', `_id: "${id}", team: "t", user: "${who}"`);
  await write(`t: ${upsert('teams', '_id: "t"')} u: ${user('u', '')} a: ${seat('a', 'u')} b: ${seat('b', 'v')}`);
  expect(Object.keys(stored(claimsCollection))).toHaveLength(2);

  await write(remove('users', 'u'));
  expect(await write(seat('c', 'u'))).toBe('ok');
  await write(remove('teams', 't'));

  expect(stored(claimsCollection)).toEqual({});
});

it('counts a value that has lost against a concurrent null', () => {
  const assign = (state: DocumentState | undefined, value: string | null, time: number) => {
    const writer = { origin: `o${time}`, number: 1, time, log: undefined, position: 0, covers: () => false };
    return applyOperations(state, [{ kind: 'assign', path: ['email'], value, floors: [], isDefault: false }], writer);
  };
  const document = storedDocument('users', 'a', assign(assign(undefined, 'a@x.io', 1), null, 2));
  expect(document && documentValue(document.state)).toEqual({ email: null });
  expect(
    heldValues([{ path: ['email'], field: { kind: 'string' } as const, form: undefined, name: 'email' }], document),
  ).toEqual(['a@x.io']);
});

it('finds a document by a unique field in an index', async () => {
  await write(user('a', 'email: "a@x.io"'));
  const before = api.replica.counters.queriesByScan;
  const found = await api.as(operator).run('{ users(where: { email: { eq: "a@x.io" } }) { nodes { _id } } }');
  expect(found).toEqual({ users: { nodes: [{ _id: 'a' }] } });
  expect(api.replica.counters.queriesByScan).toBe(before);
});

it('C3: refuses exactly the transactions that would end with a duplicate, and has one claim for each value', async () => {
  type Seat = Partial<Record<'team' | 'user', string | null>>;
  const value = fc.constantFrom('x', 'y', 'x', 'y', null);
  const step = fc.record({
    id: fc.constantFrom('a', 'b', 'c'),
    fields: fc.option(fc.record({ team: value, user: value }, { requiredKeys: [] }), { freq: 8 }),
  });
  const keysIn = (seats: Record<string, Seat>) =>
    Object.values(seats).flatMap(({ team, user }) => (team && user ? `${team} ${user}` : []));
  let refused = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 4 }), async (steps) => {
      // One transaction cannot both remove and upsert a document.
      fc.pre(steps.every((one) => steps.every(({ id, fields }) => id !== one.id || !fields === !one.fields)));
      const before: Record<string, Seat> = stored('seats');
      const after = { ...before };
      const mutations = steps.map(({ id, fields }, place) => {
        if (fields === null) delete after[id];
        else after[id] = { ...after[id], ...fields };
        const members = Object.entries({ _id: id, ...fields }).map(([name, is]) => `${name}: ${JSON.stringify(is)}`);
        return `m${place}: ${fields === null ? remove('seats', id) : upsert('seats', members.join())}`;
      });
      const isAllowed = new Set(keysIn(after)).size === keysIn(after).length;
      if (!isAllowed) refused += 1;

      expect(await write(mutations.join(' '))).toBe(isAllowed ? 'ok' : 'NOT_UNIQUE');

      expect(stored('seats')).toEqual(isAllowed ? after : before);
      expect(Object.keys(stored(claimsCollection))).toHaveLength(keysIn(stored('seats')).length);
    }),
  );
  expect(refused).toBeGreaterThan(0);
});

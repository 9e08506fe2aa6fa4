import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { operationLimits } from '../../../common/limits/operations.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  boolean,
  collection,
  decimal,
  defineCollections,
  enumeration,
  id,
  int,
  list,
  map,
  mapOf,
  reference,
  setOf,
  string,
} from '../../../definitions/language.ts';
import { upsert as upsertAsIs } from '../../replica/replicas.ts';
import { type Api, idsAt, openApi, textAt } from '../api.ts';

const definitions = checkDefinitions(
  defineCollections(
    {
      users: collection('User', { name: string() }),
      issues: collection(
        'Issue',
        {
          team: id(),
          points: int(),
          labels: setOf(string({ maxLength: 12 }), { index: true }),
          sprints: setOf(int()),
          flags: setOf(enumeration('Flag', ['NEW', 'HOT']), { default: ['NEW'] }),
          watchers: setOf(reference('users', { reverse: 'watched', onRemove: 'clear' })),
          review: map({ by: setOf(id()) }),
          owners: setOf(reference('users', { mustExist: true })),
          titles: mapOf(string()),
          prices: list(decimal()),
        },
        { indexes: [['team', 'labels', 'points']], search: ['labels'] },
      ),
      // Its type has the name that the members to discard from an issue would get.
      leftovers: collection('IssueDiscard', { isGone: boolean() }),
    },
    {
      extend(builder, { transaction }) {
        builder.mutationField('relabel', (t) =>
          t.stringList({
            resolve: (_, _args, context) =>
              transaction(context, (writer) =>
                writer.update('issues', 'own', { add: { labels: ['z', 'a'] }, discard: { labels: ['m'] } }),
              ).labels,
          }),
        );
      },
    },
  ),
);

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions);
});
afterAll(() => api[Symbol.asyncDispose]());

const upsert = (_id: string, fields: string, strategy = 'MERGE') =>
  api.run(`mutation { upsertIssue(issue: { _id: "${_id}", ${fields} }, strategy: ${strategy}) { issue { _id } } }`);
const updating = (_id: string, changes: string) =>
  `mutation { updateIssue(id: "${_id}", ${changes}) { issue { _id } } }`;
const update = (_id: string, changes: string) => api.run(updating(_id, changes));
const operating = (_id: string, operation: string) =>
  `mutation { update(collection: "issues", id: "${_id}", operations: [${operation}]) { document { _id } } }`;
const read = async (_id: string, fields: string) =>
  Object(await api.run(`{ issue(id: "${_id}") { ${fields} } }`)).issue;
const idsOf = async (args: string) => idsAt(await api.run(`{ issues(${args}) { nodes { _id } } }`), 'issues.nodes');

/** Writes as a replica does that has no definitions. */
const storeAsIs = (_id: string, fields: object) => upsertAsIs(api, 'issues', { _id, ...fields });

describe('a set', () => {
  it('reads as a sorted list without duplicates, and as an empty one where it was never written', async () => {
    await upsert('a', 'labels: ["ux", "__proto__", "$int64", "", "a.b", "ux"], sprints: [10, -1, 9]');
    expect(await read('a', 'labels sprints watchersIds watchers { name }')).toEqual({
      labels: ['', '$int64', '__proto__', 'a.b', 'ux'],
      sprints: [-1, 9, 10],
      watchersIds: [],
      watchers: [],
    });
  });

  it('takes add and discard, also inside a map, and discard takes keys of a mapOf', async () => {
    await upsert('b', 'labels: ["x", "y"], titles: { de: "Hallo", fr: "Salut" }');
    await update(
      'b',
      'add: { labels: ["z", "x"], review: { by: [7] } }, discard: { labels: ["y", "z", "none"], titles: ["fr"] }',
    );
    expect(await read('b', 'labels titles review { by }')).toEqual({
      labels: ['x', 'z'],
      titles: { de: 'Hallo' },
      review: { by: ['7'] },
    });
  });

  it('takes them in updates of many, in the generic API, and in own code', async () => {
    await upsert('own', 'team: "own", labels: ["k", "l"]');
    await api.run(
      'mutation { updateIssues(where: { team: { eq: "own" } }, add: { labels: ["m"] }) { issues { _id } } }',
    );
    await api.run(
      operating('own', '{ add: { path: "labels", value: ["n"] } }, { discard: { path: "labels", value: ["k"] } }'),
    );
    expect(await read('own', 'labels')).toEqual({ labels: ['l', 'm', 'n'] });
    expect(await api.run('mutation { relabel }')).toEqual({ relabel: ['a', 'l', 'n', 'z'] });
  });

  it.each([
    ['MERGE', ['b', 'c']],
    ['UPDATE_DIFFERENT', ['b', 'c']],
    ['INSERT_IF_ABSENT', ['a', 'b']],
  ])('has the members of an upsert with %s: %j', async (strategy, labels) => {
    await upsert(strategy, 'labels: ["a", "b"], sprints: [1], review: { by: ["x"] }');
    await upsert(strategy, 'labels: ["b", "c"]', strategy);
    expect(await read(strategy, 'labels sprints')).toEqual({ labels, sprints: [1] });
    await upsert(strategy, 'labels: [], review: { by: ["y"] }');
    expect(await read(strategy, 'labels review { by }')).toEqual({ labels: [], review: { by: ['y'] } });
  });

  it('is replaced by set, and has its default only if the creator gives none', async () => {
    await upsert('c', 'labels: ["a"]');
    await upsert('d', 'flags: [HOT]');
    await update('c', 'set: { labels: ["b"] }');
    expect([await read('c', 'labels flags'), await read('d', 'flags')]).toEqual([
      { labels: ['b'], flags: ['NEW'] },
      { flags: ['HOT'] },
    ]);
  });

  it('is an object in the generic API, which can write it back', async () => {
    await upsert('e', 'labels: ["a"], sprints: [5], flags: []');
    const { value } = Object(await api.run('{ document(collection: "issues", id: "e") { value } }')).document;
    expect(value).toEqual({ _id: 'e', labels: { ':a': true }, sprints: { '#5': true }, flags: {} });
    await api.run('mutation ($value: JSON!) { upsert(collection: "issues", document: $value) { document { _id } } }', {
      value: { ...value, _id: 'f' },
    });
    expect(await read('f', 'labels sprints')).toEqual({ labels: ['a'], sprints: [5] });
  });

  it.each([
    [updating('a', 'add: { labels: ["ok", "much too long a label"] }'), 'add.labels.1', 'at most 12 characters'],
    [updating('a', 'set: { labels: ["much too long a label"] }'), 'set.labels.0', 'at most 12 characters'],
    [updating('a', 'add: { labels: null }'), 'add.labels', 'must be a list'],
    [operating('a', '{ add: { path: "sprints", value: ["x"] } }'), 'operations.0.add.value.0', 'an integer'],
    [operating('a', '{ add: { path: "titles", value: ["x"] } }'), 'operations.0.add.path', 'not defined as a set'],
    [operating('a', '{ set: { path: "labels.x", value: true } }'), 'operations.0.set.path', 'add and discard'],
    [operating('a', '{ set: { path: "labels", value: { x: true } } }'), 'operations.0.set.value.x', 'give a list'],
    [operating('a', '{ set: { path: "labels", value: [null] } }'), 'operations.0.set.value.0', 'not contain null'],
    [operating('a', '{ set: { path: "labels", value: [], as: REGISTER } }'), 'operations.0.set.as', 'a defined set'],
    ['{ issuesAggregate(groupBy: [labels, prices]) { groupCount } }', 'groupBy', 'only one set or list'],
  ])('refuses %s', async (operation, argument, problem) => {
    await upsert('a', '');
    expect(await api.refused(operation)).toEqual({
      code: 'BAD_USER_INPUT',
      argument,
      message: expect.stringContaining(problem),
    });
  });

  it('reads a stored list, and turns it into a set with the first change', async () => {
    await storeAsIs('old', { labels: ['old', 'kept', 'old', 'much too long a label'] });
    expect(await idsOf('where: { labels: { contains: "kept" } }')).toBe('old');
    await update('old', 'add: { labels: ["new"] }, discard: { labels: ["old", "much too long a label"] }');
    expect(await api.run('{ document(collection: "issues", id: "old") { at(path: "labels") } }')).toEqual({
      document: { at: { ':kept': true, ':new': true } },
    });
  });
});

describe('queries of a set', () => {
  beforeAll(async () => {
    await upsert('p', 'team: "q", points: 1, labels: ["Drag", "slow"], sprints: [1], prices: ["9.5", "9.50", "10"]');
    await upsert('q', 'team: "q", points: 2, labels: ["slow"], prices: ["9.5"]');
    await upsert('r', 'team: "q", points: 4, labels: []');
    await storeAsIs('s', { team: 'q', labels: 'very slow' });
  });

  it('filter and search its members', async () => {
    const within = (filter: string) => idsOf(`where: { team: { eq: "q" }, ${filter} }`);
    expect(await within('labels: { contains: "slow" }')).toBe('pq');
    expect(await within('labels: { contains: "slo" }')).toBe('');
    expect(await within('labels: { contains: "dRAG", mode: INSENSITIVE }')).toBe('p');
    expect(await within('not: { labels: { contains: "slow" } }')).toBe('rs');
    expect(await within('sprints: { contains: 1 }')).toBe('p');
    expect(await within('sprints: { exists: false }')).toBe('qrs');
    expect(await idsOf('search: "dra"')).toBe('p');
    const generic = async (test: string) =>
      idsAt(
        await api.run(`{ documents(collection: "issues", where: { path: "labels", ${test} }) { nodes { _id } } }`),
        'documents.nodes',
      );
    expect([await generic('contains: "slow"'), await generic('eq: ["slow", "Drag"]')]).toEqual(['pq', 'p']);
  });

  it('count a document in the group of each member, of a list too', async () => {
    const groups = async (field: string) => {
      const query = `{ issuesAggregate(where: { team: { eq: "q" } }, groupBy: [${field}]) { groups { key { ${field} } count points { sum } } } }`;
      const found: { key: Record<string, unknown>; count: number; points: { sum: number } }[] = Object(
        await api.run(query),
      ).issuesAggregate.groups;
      return found.map(({ key, count, points }) => [key[field], count, points.sum]);
    };
    expect(await groups('labels')).toEqual([
      [null, 2, 4],
      ['Drag', 1, 1],
      ['slow', 2, 3],
    ]);
    expect(await groups('prices')).toEqual([
      [null, 2, 4],
      ['9.5', 2, 3],
      ['10', 1, 1],
    ]);
  });

  it('are live', async () => {
    await upsert('t', 'team: "t", labels: ["one"]');
    await using found = await api.subscribe(
      'subscription { issues(where: { labels: { contains: "two" } }) { nodes { labels } } }',
    );
    await using counted = await api.subscribe(
      'subscription { issuesAggregate(where: { team: { eq: "t" } }, groupBy: [labels]) { changed { key { labels } } removed { key { labels } } } }',
    );
    await Promise.all([found.next(), counted.next()]);
    await update('t', 'add: { labels: ["two", "three"] }, discard: { labels: ["one"] }');
    expect(await found.next()).toEqual({ issues: { nodes: [{ labels: ['three', 'two'] }] } });
    expect(await counted.next()).toEqual({
      issuesAggregate: {
        changed: [{ key: { labels: 'three' } }, { key: { labels: 'two' } }],
        removed: [{ key: { labels: 'one' } }],
      },
    });
  });
});

describe('a set of references', () => {
  it('with mustExist refuses a member that names no document', async () => {
    await upsert('a', '');
    expect(await api.refused(updating('a', 'add: { owners: ["nobody"] }'))).toMatchObject({
      code: 'DOCUMENT_NOT_FOUND',
      argument: 'add.owners',
    });
  });

  it('is refused once a result would show too many documents behind such sets', async () => {
    const watchers = Array.from({ length: 1_000 }, (_, index) => `absent ${index}`);
    await storeAsIs('many', { watchers });
    const asking = (times: number) =>
      api.answer(`{ issue(id: "many") { ${Array.from({ length: times }, (_, at) => `w${at}: watchers { _id }`)} } }`);
    const { errors } = await asking(operationLimits.documentsBehindSets / watchers.length + 5);
    expect(errors).toMatchObject([{ extensions: { code: 'PAYLOAD_TOO_LARGE' } }]);
  });

  it('has a reverse field, takes global ids, and loses a removed document', async () => {
    const created = await api.run(
      'mutation { upsertUsers(documents: [{ _id: "ann", name: "Ann" }, { _id: "bob", name: "Bob" }]) { users { id } } }',
    );
    await upsert('w', `watchers: ["nobody", "${textAt(created, 'upsertUsers.users.1.id')}"]`);
    await update('w', `add: { watchers: ["${textAt(created, 'upsertUsers.users.0.id')}"] }`);
    await storeAsIs('x', { watchers: ['bob', 'cy'] });
    expect(await read('w', 'watchersIds watchers { name watched { totalCount } }')).toEqual({
      watchersIds: ['ann', 'bob', 'nobody'],
      watchers: [
        { name: 'Ann', watched: { totalCount: 1 } },
        { name: 'Bob', watched: { totalCount: 2 } },
      ],
    });
    expect(await idsOf('where: { watchers: { contains: "ann" } }')).toBe('w');
    const watching = await api.run('{ users(where: { watched: { none: { _id: { eq: "x" } } } }) { nodes { _id } } }');
    expect(idsAt(watching, 'users.nodes')).toBe('ann');

    await api.run('mutation { removeUser(id: "bob") { ids } }');
    expect([await read('w', 'watchersIds'), await read('x', 'watchersIds')]).toEqual([
      { watchersIds: ['ann', 'nobody'] },
      { watchersIds: ['cy'] },
    ]);
  });
});

it.each([
  [{ kind: 'setOf', of: boolean() }, 'its members must be string(), id(), int()'],
  [mapOf(setOf(string())), 'a set cannot be inside a list or a mapOf'],
  [setOf(string({ index: true })), 'a member of a set cannot have an index'],
  [setOf(reference('things', { onRemove: 'removeDependents' })), "can only be 'clear'"],
  [setOf(reference('others')), 'there is no collection others'],
  [{ ...setOf(reference('things')), reverse: 'of' }, 'reverse is an option of its members'],
  [setOf(reference('things', { reverse: 'fieldIds' })), 'is a field of things already'],
])('the definition %j is refused', (field, problem) => {
  expect(() => checkDefinitions({ things: { type: 'Thing', fields: { field } } })).toThrow(problem);
});

/** Rules that would allow more than their author means. */
import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  boolean,
  claim,
  collection,
  defineCollections,
  mapOf,
  path,
  reference,
  role,
  setOf,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { ruleWarnings } from '../../definitions/rule-warnings.ts';

const definitionsWith = (projects: object, tasks: object = {}) =>
  checkDefinitions({
    projects: collection('Project', { members: mapOf(boolean()), roles: mapOf(string()) }, { access: projects }),
    tasks: collection('Task', { project: reference('projects', { reverse: 'tasks' }) }, { access: tasks }),
  });

describe('a rule that keeps former members', () => {
  const hasKey = (map: string): object => path(map, claim('sub')).exists();

  it('gets one warning for each collection, also behind a reference', () => {
    const member = signedIn(hasKey('members'));
    const tasks = { update: signedIn({ before: { not: { project: { is: hasKey('roles') } } }, after: true }) };
    expect(ruleWarnings(definitionsWith({ read: member, remove: member }, tasks))).toEqual([
      expect.stringMatching(/^collection "projects": .*members\.claim\('sub'\).* null or false: .*\.eq\(true\)$/),
      expect.stringMatching(/^collection "tasks": .*roles\.claim\('sub'\).* null: .*\.ne\(null\)/),
    ]);
  });

  it('gets a warning in collections without a definition', () => {
    const otherCollections = { access: { read: signedIn(hasKey('members')) } };
    expect(ruleWarnings(checkDefinitions(defineCollections({}, { otherCollections })))).toEqual([
      expect.stringMatching(/^otherCollections: /),
    ]);
  });

  it('gets none once it tests the value', () => {
    const read = [path('members', claim('sub')).eq(true), path('roles', claim('sub')).ne(null), path('roles').exists()];
    expect(ruleWarnings(definitionsWith({ read: read.map((where) => signedIn(where)) }))).toEqual([]);
  });
});

describe('a rule that lets users join whatever they like', () => {
  const mine = { _id: { eq: claim('sub') } };
  const member = { tasks: { some: mine } };
  const warningsFor = (tasks: object) => ruleWarnings(definitionsWith({ read: signedIn(member) }, tasks));
  const byMember = { project: { is: member } };

  it.each([
    ['create', signedIn],
    ['create', signedIn({ or: [mine, byMember] })],
    ['update', signedIn({ before: byMember, after: mine })],
    ['update', signedIn(mine, { only: { set: ['project'] } })],
  ])('gets a warning for %s', (action, rule) => {
    expect(warningsFor({ [action]: rule })).toEqual([
      expect.stringMatching(new RegExp(`^collection "tasks": .* a rule of ${action} lets users choose any project: `)),
    ]);
  });

  it('gets none if it tests the reference, leaves it alone, or is for a role', () => {
    const create = [signedIn({ ...mine, ...byMember }), role('support')];
    expect(warningsFor({ create, update: signedIn(mine, { only: { remove: ['project'] } }) })).toEqual([]);
  });
});

describe('the start refuses', () => {
  it.each([
    [{ onyl: { set: ['roles'] } }, 'onyl is not an option of a rule: did you mean only?'],
    [{ where: true }, 'where is not an option of a rule'],
    [{ to: 'anyone' }, 'to is not an option of a rule'],
  ])('the option %o of a rule', (options: object, problem) => {
    expect(() => definitionsWith({ update: signedIn(true, options) })).toThrow(`access.update: ${problem}`);
  });

  it.each(['contains', 'members'])('%s directly under a reference, and names both remedies', (test) => {
    const where: object = { project: { [test]: 'a' } };

    expect(() => definitionsWith({}, { read: signedIn(where) })).toThrow(
      'write { project: { is: … } } to test the other document, or { projectId: { eq: … } } to test its id',
    );
  });

  it.each([
    [{ tasks: {} }, 'tasks lists the documents that refer to this one: write { tasks: { some: … } } or'],
    [{ tasks: { every: {} } }, 'tasks.every is no test: write { tasks: { some: … } } or'],
    [{ tasks: { some: undefined } }, 'a filter must be an object'],
    [{ tasks: { none: { projectI: { eq: 'a' } } } }, 'the field projectI is not defined: did you mean project?'],
    [{ taks: { some: {} } }, 'the field taks is not defined: did you mean tasks?'],
    [{ _id: { some: {} } }, '_id.some: only a reverse field has some and none'],
  ])('%j over a reverse field, and says why', (where, problem) => {
    expect(() => definitionsWith({ read: signedIn(where) })).toThrow(problem);
  });

  it.each(['some', 'none', 'is'])('%s over a set of references, and names contains', (test) => {
    const access: object = { read: signedIn({ watchers: { [test]: {} } }) };
    const users = collection('User', { watchers: setOf(reference('users')) }, { access });

    expect(() => checkDefinitions({ users })).toThrow('test its members with { watchers: { contains: … } }');
  });
});

it('warns of a rule that reads a collection which a spoke does not get', () => {
  const collections = {
    projects: collection('Project', { members: mapOf(boolean()) }),
    tasks: collection(
      'Task',
      { project: reference('projects') },
      { access: { read: signedIn({ project: { is: path('members', claim('sub')).eq(true) } }) } },
    ),
  };
  const read = { read: true } as const;
  const spokes = { kiosk: { tasks: read }, shop: { tasks: read, projects: read } };

  expect(ruleWarnings(checkDefinitions(defineCollections(collections, { spokes })))).toEqual([
    'spoke "kiosk": the rules of tasks read projects, whose documents it does not get: add projects to its scope',
  ]);
});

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
  through,
} from '../../definitions/language.ts';
import { unsafeRules } from '../../definitions/unsafe-rules.ts';
import { loadSchema } from '../../schema/load-schema.ts';

const definitionsWith = (projects: object, tasks: object = {}) =>
  checkDefinitions({
    projects: collection('Project', { members: mapOf(boolean()), roles: mapOf(string()) }, { access: projects }),
    tasks: collection('Task', { project: reference('projects', { reverse: 'tasks' }) }, { access: tasks }),
  });

describe('a rule that keeps former members', () => {
  const hasKey = (map: string): object => path(map, claim('sub')).exists();

  it('gets one fault for each collection, also behind a reference', () => {
    const member = signedIn(hasKey('members'));
    const tasks = { update: signedIn({ before: { project: { is: hasKey('roles') } }, after: true }) };
    expect(unsafeRules(definitionsWith({ read: member, remove: member }, tasks))).toEqual([
      expect.stringMatching(/^collection "projects": .*members\.claim\('sub'\).* null or false: .*\.eq\(true\)$/),
      expect.stringMatching(/^collection "tasks": .*roles\.claim\('sub'\).* null: .*\.ne\(null\)/),
    ]);
  });

  it('gets a fault in collections without a definition', () => {
    const otherCollections = { access: { read: signedIn(hasKey('members')) } };
    expect(unsafeRules(checkDefinitions(defineCollections({}, { otherCollections })))).toEqual([
      expect.stringMatching(/^otherCollections: /),
    ]);
  });

  it('gets none if the key takes a right away', () => {
    const read = signedIn({ not: hasKey('members') });
    expect(unsafeRules(definitionsWith({ read }))).toEqual([]);
  });

  it('gets none once it tests the value', () => {
    const read = [path('members', claim('sub')).eq(true), path('roles', claim('sub')).ne(null), path('roles').exists()];
    expect(unsafeRules(definitionsWith({ read: read.map((where) => signedIn(where)) }))).toEqual([]);
  });
});

describe('a rule that lets users join whatever they like', () => {
  const mine = { _id: { eq: claim('sub') } };
  const member = { tasks: { some: mine } };
  const faultsFor = (tasks: object) => unsafeRules(definitionsWith({ read: signedIn(member) }, tasks));
  const byMember = { project: { is: member } };

  it.each([
    ['create', signedIn],
    ['create', signedIn({ projectId: { ne: 'closed' } })],
    ['create', signedIn({ or: [mine, byMember] })],
    ['update', signedIn({ before: byMember, after: mine })],
    ['update', signedIn(mine, { only: { set: ['project'] } })],
  ])('gets a fault for %s', (action, rule) => {
    expect(faultsFor({ [action]: rule })).toEqual([
      expect.stringMatching(new RegExp(`^collection "tasks": .* a rule of ${action} lets users choose any project: `)),
    ]);
  });

  it('gets none if it tests the reference, leaves it alone, or is for a role', () => {
    const create = [signedIn({ ...mine, ...byMember }), role('support')];
    expect(faultsFor({ create, update: signedIn(mine, { only: { remove: ['project'] } }) })).toEqual([]);
  });

  it('gets none if the app says that anybody may join, or leaves that to a mutation', () => {
    const create = [signedIn({ project: { is: { _id: { exists: true } } } }), through(['join'], signedIn)];
    expect(faultsFor({ create })).toEqual([]);
  });

  const me = { eq: claim('sub') };
  const approved = { some: { user: me, state: { eq: 'approved' } } };
  const byStaff = { write: role('staff') };

  function faultsOfSeats(test: object, fields: object, options: object) {
    const club = reference('clubs', { reverse: 'seats' });
    const where: object = { seats: test };
    const clubs = collection('Club', { name: string() }, { access: { read: signedIn(where) } });
    const seats = collection('Seat', { club, user: string(), state: string(), ...fields }, options);
    return unsafeRules(checkDefinitions({ clubs, seats }));
  }
  const createdBy = (where: object | true) => ({ access: { create: signedIn(where) } });

  it.each([
    ['a request to join', approved, {}, createdBy({ state: { eq: 'pending' } })],
    ['a request that only staff can approve', approved, { state: string(byStaff) }, createdBy(true)],
    [
      'a reference that only staff write',
      approved,
      { club: reference('clubs', { reverse: 'seats', ...byStaff }) },
      createdBy(true),
    ],
    ['a collection that only own code reaches', approved, {}, { ...createdBy(true), api: false }],
    ['a user who mutes a club', { none: { user: me } }, {}, createdBy({ user: me })],
  ])('gets none for %s', (_, test, fields, options) => {
    expect(faultsOfSeats(test, fields, options)).toEqual([]);
  });

  it.each([
    ['a request that its user may approve', approved, {}, createdBy({ state: { in: ['pending', 'approved'] } })],
    ['an approval by default', approved, { state: string({ ...byStaff, default: 'approved' }) }, createdBy(true)],
    ['a ban of anybody from any club', { none: { user: me } }, {}, createdBy(true)],
  ])('gets a fault for %s', (_, test, fields, options) => {
    expect(faultsOfSeats(test, fields, options)).toEqual([expect.stringContaining('lets users choose any club')]);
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

it('refuses to start with a rule that reads a collection which a spoke does not get', async () => {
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

  await expect(loadSchema(checkDefinitions(defineCollections(collections, { spokes })))).rejects.toMatchObject({
    code: 'DEFINITION',
    message:
      'spoke "kiosk": the rules of tasks read projects, whose documents it does not get: add projects: { read: true } to its scope',
  });
});

it('needs what the rules for writes read only at a spoke that writes', () => {
  const projects = collection('Project', { owner: string() });
  const create = signedIn({ project: { is: { owner: { eq: claim('sub') } } } });
  const tasks = collection('Task', { project: reference('projects') }, { access: { read: signedIn, create } });
  const spokes = { kiosk: { tasks: { read: true } }, shop: { tasks: { write: true } } } as const;

  expect(unsafeRules(checkDefinitions(defineCollections({ projects, tasks }, { spokes })))).toEqual([
    expect.stringMatching(/^spoke "shop": /),
  ]);
});

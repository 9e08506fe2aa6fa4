/** Devices sync whole documents, so the start stops where only the schema or a resolver hides something. */
import { describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { adapterCollectionDocuments } from '../../../server/operation/adapter-documents.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { auth, declarations } from './firm.ts';
import { faultsOf } from './start.ts';

const changes = [...adapterCollectionDocuments].find((text) => text.includes('TidelineChanges'));
const own = { generated: false };
const readable = { access: { read: t.signedIn } };
/** The start reads the resolver's text, so the name must stand in it. */
const all = (collection) => new Function('_', '__', 'tools', `return tools.find('${collection}')`);

/** The lines about single cases, without the explanation that follows them. */
const casesOf = async (collections, options) =>
  (await faultsOf(collections, options)).filter((line) => line.startsWith('collection '));

/** The first rule that the line about a field offers, as a value. */
function offeredRule(lines, field) {
  const line = lines.find((one) => one.includes(`field ${field}:`));
  const [, text] = /add read: (\[]|anyone|\w+\(.*?\))(?:[ ,;]|$)(?!})/.exec(line);
  return new Function(...Object.keys(t), `return ${text}`)(...Object.values(t));
}

describe('a stored field', () => {
  const usersWith = (rules = {}) => ({
    users: t.collection(
      'User',
      {
        name: t.string(),
        email: t.string({ read: rules.email }),
        resetCode: t.string({ read: rules.resetCode }),
        address: t.map({ town: t.string(), street: t.string({ read: rules['address.street'] }) }),
        boss: t.reference('users', { read: rules.boss }),
        joinedAt: t.dateTime({ onCreate: t.now, read: rules.joinedAt }),
        team: t.reference('teams', { reverse: 'members' }),
      },
      readable,
    ),
    teams: t.collection('Team', { name: t.string() }, readable),
  });
  const app = {
    typeDefs: `
      type User { id: ID!, name: String, email: String, address: Address, manager: User }
      type Address { town: String }
      type Team { name: String, members: [User!]! }
      type Query { teams: [Team!]! }`,
    resolvers: { User: { manager: ({ bossId }, _, { get }) => get('users', bossId) }, Query: { teams: all('teams') } },
    serverResolvers: {
      User: { email: (user, _, { principal }) => (principal.subject === user.id ? user.email : null) },
    },
    api: own,
  };

  it('needs a rule if the type lacks it or a server resolver replaces it, and the offered rules work', async () => {
    const cases = await casesOf(usersWith(), app);
    const fields = cases.map((line) => /field ([\w.]+):/.exec(line)[1]);
    expect(fields).toEqual(['email', 'resetCode', 'address.street', 'boss', 'joinedAt']);

    const rules = Object.fromEntries(fields.map((field) => [field, offeredRule(cases, field)]));
    await using site = await createTestSite({ collections: t.defineCollections(usersWith(rules), app) });
    const add = (id, more) =>
      site.admin.execute(`mutation {
        upsertTeam(team: { _id: "crew" }) { __typename }
        upsertUser(user: { _id: "${id}", team: "crew", email: "${id}@x.test", ${more} }) { __typename }
      }`);
    await add('bob', 'boss: "ann"');
    await site.clock.advance({ seconds: 1 });
    await add('ann', 'resetCode: "SECRET-1", address: { town: "Kiel", street: "SECRET-2" }');
    const bob = site.user('bob');
    const phone = await bob.device({
      sync: [{ collection: 'users' }, { collection: 'teams' }],
      resolvers: app.resolvers,
    });
    const synced = await bob.fetch('/graphql', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: changes, variables: { collection: 'users' } }),
    });
    const rows = await synced.text();
    await phone.goOffline();

    expect(rows).toContain('Kiel');
    expect(rows).not.toMatch(/SECRET|ann@/);
    expect((await bob.execute('{ teams { members { email } } }')).data.teams).toEqual([
      { members: [{ email: 'bob@x.test' }, { email: null }] },
    ]);
    expect((await phone.execute('{ teams { members { id manager { address { town } } } } }')).data.teams).toEqual([
      {
        members: [
          { id: 'bob', manager: { address: { town: 'Kiel' } } },
          { id: 'ann', manager: null },
        ],
      },
    ]);
  });

  const notes = (fields, options = readable) => ({
    notes: t.collection('Note', { text: t.string(), ...fields }, options),
  });
  const noteApp = (type, options) => ({
    typeDefs: `${declarations} ${type} type Query { notes: [Note!]! }`,
    resolvers: { Query: { notes: all('notes') } },
    directives: { auth },
    api: own,
    ...options,
  });
  const secret = { secret: t.string() };
  const plain = 'type Note { text: String }';

  it.each([
    ['users have the generated API', notes(secret), noteApp(plain, { api: { generated: true } })],
    ['the SDL only extends the type', notes(secret), noteApp('extend type Note { text: String }')],
    ['the collection has no API', notes(secret, { ...readable, api: false }), noteApp(plain)],
    ['nobody may read the collection', notes(secret, {}), noteApp(plain)],
    ['the SDL shows its id', notes({ next: t.reference('notes') }), noteApp('type Note { text: String, nextId: ID }')],
    ['the SDL has its former name', notes({ b: t.int({ was: 'a' }) }), noteApp('type Note { text: String, a: Int }')],
    ['its map has a rule', notes({ at: t.map(secret, { read: [] }) }), noteApp(plain)],
  ])('needs none if %s', async (_, collections, options) => {
    expect(await faultsOf(collections, options)).toEqual([]);
  });

  it('names the server resolver that uses a hidden field', async () => {
    const serverResolvers = {
      Query: { guess: (_, { word }, { reader }) => reader().get('notes', 'a').secret === word },
    };
    const options = noteApp(`${plain} extend type Query { guess(word: String): Boolean }`, { serverResolvers });

    expect(await casesOf(notes(secret), options)).toEqual([
      expect.stringMatching(/add read: \[], and let Query.guess use it through asAdmin\(\)/),
    ]);
  });

  it('needs a rule if its shared resolver asks who reads it', async () => {
    const withResolver = (text) => noteApp(plain, { resolvers: { Query: { notes: all('notes') }, Note: { text } } });

    const masked = withResolver(({ text }, _, { principal }) => principal.isAdmin && text);
    const trimmed = withResolver(({ text }) => text.trim());

    expect(await casesOf(notes(), masked)).toEqual([expect.stringContaining('field text:')]);
    expect(await casesOf(notes(), trimmed)).toEqual([]);
  });

  it('needs a rule on its list, whose items cannot have one', async () => {
    const type = 'type Note { text: String, lines: [Line] } type Line { text: String }';
    const lines = (options) => ({ lines: t.list(t.map({ text: t.string(), ...secret }), options) });

    expect(await casesOf(notes(lines()), noteApp(type))).toEqual([
      expect.stringMatching(/field lines: the type Line lacks secret/),
    ]);
    expect(await casesOf(notes(lines({ read: t.anyone })), noteApp(type))).toEqual([]);
  });

  it('needs a rule if a resolver of extend replaces it', async () => {
    const extend = (builder) => builder.objectField('Note', 'text', (field) => field.string({ resolve: () => '…' }));

    expect(await casesOf(notes(), { extend })).toEqual([expect.stringContaining('field text:')]);
    expect(await casesOf(notes({ text: t.string({ read: [] }) }), { extend })).toEqual([]);
  });

  it.each([
    ['type Note { text: String @auth }', 'text'],
    ['interface Texted { text: String @auth } type Note implements Texted { text: String }', 'text'],
    ['interface Texted @auth { text: String } type Note implements Texted { text: String }', 'text'],
    ['type Note { text: String, at: At } type At @auth { secret: String }', 'at.secret'],
  ])('needs a rule beside the directive in %s', async (type, field) => {
    const fieldsWith = (read) =>
      field === 'text' ? { text: t.string({ read }) } : { at: t.map({ secret: t.string({ read }) }) };

    expect(await casesOf(notes(fieldsWith()), noteApp(type))).toEqual([
      expect.stringMatching(`field ${field}: .*does not guard the sync.*read: role\\('STAFF'\\)`),
    ]);
    expect(await faultsOf(notes(fieldsWith(t.role('STAFF'))), noteApp(type))).toEqual([]);
    expect(await faultsOf(notes(fieldsWith()), noteApp(type, { directives: { auth: 'ignored' } }))).toEqual([]);
  });

  it('is listed together with a directive that lacks its entry', async () => {
    const options = noteApp('type Note { text: String @auth }', { directives: {} });

    expect((await faultsOf(notes(secret), options)).join()).toMatch(/@auth has no entry.*field secret/);
  });
});

describe('a collection', () => {
  const pays = (options) => ({ pays: t.collection('Pay', { sum: t.int() }, options) });
  const reading = (read) => pays({ access: { read } });
  const appOf = (sdl, api = own) => ({
    typeDefs: `${declarations} directive @user(role: String) on OBJECT | FIELD_DEFINITION ${sdl}`,
    resolvers: { Query: { pays: all('pays'), ...(sdl.includes('mine') && { mine: all('pays') }) } },
    directives: { auth, user: (resolve) => resolve },
    api,
  });

  it.each([
    'type Pay @auth { sum: Int } type Query { pays: [Pay] }',
    'extend type Pay @auth type Query { pays: [Pay] }',
    'type Pay { sum: Int } type Query { pays: [Pay] @auth }',
    'type Pay { sum: Int } type Query @auth { pays: [Pay] }',
    'type Pay { sum: Int } union Any = Pay type Page { rows: [Any] } type Query { pays: Page @auth }',
  ])('needs a rule as narrow as the directive in %s', async (sdl) => {
    for (const read of [undefined, t.anyone, t.signedIn, [t.role('STAFF'), t.signedIn]])
      expect(await casesOf(reading(read), appOf(sdl))).toEqual([
        expect.stringMatching(/^collection "pays": .*does not guard the sync.*read: role\('STAFF'\)/),
      ]);
    for (const read of [[], t.role('STAFF'), t.signedIn({ sum: { lt: 5 } }), t.signedIn(true)])
      expect(await faultsOf(reading(read), appOf(sdl))).toEqual([]);
    expect(await faultsOf(pays({ api: false }), appOf(sdl))).toEqual([]);
  });

  it('may be open to all users if the directive names no role, or another query shows it anyway', async () => {
    const forUsers = appOf('type Pay { sum: Int } type Query { pays: [Pay] @user }');
    const twice = appOf('type Pay { sum: Int } type Query { pays: [Pay] @auth, mine: [Pay] }');

    expect(await faultsOf(reading(t.signedIn), forUsers)).toEqual([]);
    expect(await casesOf(reading(t.anyone), forUsers)).toEqual([expect.stringContaining('read: signedIn')]);
    expect(await faultsOf(reading(t.anyone), twice)).toEqual([]);
  });

  it('needs the role of a directive even if that is USER, which a token may lack', async () => {
    const app = appOf('type Pay { sum: Int } type Query { pays: [Pay] @user(role: "USER") }');

    expect(await casesOf(reading(t.signedIn), app)).toEqual([
      expect.stringMatching(/role\('USER'\).*signedIn\(true\)/),
    ]);
  });

  const unpaid = { where: { sum: { eq: 0 } } };
  const queryOf = (pays) => ({
    ...appOf('type Pay { sum: Int } type Query { pays: [Pay] }'),
    resolvers: { Query: { pays } },
  });

  it.each([
    (_, __, { find }) => find('pays', { where: { sum: { eq: 0 } } }),
    (_, __, { find }) => find('pays', unpaid),
    (_, __, { find }) => find('pays', { first: 5, ...unpaid }),
    (_, __, { find }) => find('pays').filter(({ sum }) => sum === 0),
    (_, __, { find, principal }) => (principal.subject === 'ann' ? find('pays') : []),
    (_, __, { get }) => [get('pays', 'a')],
    (_, __, tools) => all('pays')(_, __, tools),
  ])('must state which documents users may sync, if a resolver may show only some: %s', async (resolve) => {
    expect(await casesOf(reading(t.signedIn), queryOf(resolve))).toEqual([
      expect.stringMatching(/^collection "pays": .*sync all.*signedIn\(\{.*signedIn\(true\)/),
    ]);
    for (const read of [t.role('STAFF'), t.signedIn({ sum: { eq: 0 } }), t.signedIn(true)])
      expect(await faultsOf(reading(read), queryOf(resolve))).toEqual([]);
    expect(await faultsOf(reading(t.signedIn), { ...queryOf(resolve), api: { generated: true } })).toEqual([]);
  });

  it('must state that also for the role of a directive, whose resolver may show each user only their own', async () => {
    const pays = (_, __, { find }) => find('pays', unpaid);
    const sdl = 'type Pay { sum: Int } type Query { pays: [Pay] @auth, every: [Pay] @auth(role: BOSS) }';
    const app = { ...appOf(sdl), resolvers: { Query: { pays, every: all('pays') } } };

    expect(await casesOf(reading(t.role('STAFF')), app)).toEqual([expect.stringContaining("role('STAFF')(true)")]);
    for (const read of [t.role('STAFF')(true), [t.role('STAFF')(unpaid.where), t.role('BOSS')]])
      expect(await faultsOf(reading(read), app)).toEqual([]);
  });

  it.each([
    (_, __, { find }) => find('pays'),
    (_, { first }, tools) => tools.find('pays', { orderBy: [{ sum: 'DESC' }], first }),
  ])('may be open if a query lists it whole, and so may the reverse of a reference to it: %s', async (resolve) => {
    const notes = t.collection('Note', { pay: t.reference('pays', { reverse: 'notes' }) }, readable);
    const app = { ...queryOf(resolve), typeDefs: 'type Pay { sum: Int, notes: [Note] } type Query { pays: [Pay] }' };

    expect(await faultsOf({ ...reading(t.anyone), notes }, { ...app, directives: {} })).toEqual([]);
  });

  it('may be as open as its generated queries only if the app has asked for them', async () => {
    const sdl = 'extend type Query { pays: [Pay] @auth }';

    expect(await casesOf(reading(t.signedIn), appOf(sdl, {}))).toEqual([expect.stringContaining("role('STAFF')")]);
    expect(await faultsOf(reading(t.signedIn), appOf(sdl, { generated: true }))).toEqual([]);
  });

  it('that only the server uses must not be open to devices', async () => {
    const app = { typeDefs: 'type Query { total: Int }', api: own };
    const atServer = { ...app, serverResolvers: { Query: { total: (_, __, { reader }) => reader().count('pays') } } };
    const onDevices = { ...app, resolvers: { Query: { total: (_, __, { count }) => count('pays') } } };
    const closed = pays({ ...readable, api: false });

    expect(await casesOf(pays(readable), atServer)).toEqual([expect.stringContaining('add api: false')]);
    expect(await faultsOf(reading(t.signedIn(true)), atServer)).toEqual([]);
    expect(await casesOf(pays(readable), onDevices)).toEqual([expect.stringContaining('signedIn(true)')]);
    await using site = await createTestSite({ collections: t.defineCollections(closed, atServer) });
    expect((await site.user('bob').execute('{ total }')).data).toEqual({ total: 0 });
  });
});

describe('a guarded mutation beside the generated API', () => {
  const users = (access) => ({ users: t.collection('User', { rank: t.int() }, { access }) });
  const app = {
    typeDefs: `${declarations} extend type Mutation { promote(id: ID!): Int @auth }`,
    resolvers: { Mutation: { promote: (_, { id }, { update }) => update('users', id, { set: { rank: 1 } }).rank } },
    directives: { auth },
  };

  it('stops the start if a generated mutation can make its write without its check', async () => {
    expect(await casesOf(users({ update: t.signedIn }), app)).toEqual([
      expect.stringContaining("put the rules of update into through(['promote'], …)"),
    ]);
  });

  it.each([
    [{ update: t.through(['promote'], t.signedIn) }, undefined],
    [{ update: t.role('STAFF'), create: t.signedIn }, undefined],
    [{ update: t.signedIn }, { generated: true }],
  ])('starts once the app has chosen: %#', async (access, api) => {
    expect(await faultsOf(users(access), { ...app, api })).toEqual([]);
  });
});

/** The option `directives`: a check in the SDL runs, or the server does not start. */
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { loadSchema } from '../../../schema/load-schema.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { openServer } from '../../servers/tideline.ts';
import { auth, declarations, firm, people, resolvers, seed } from './firm.ts';
import { faultsOf } from './start.ts';

const codesOf = ({ errors }) => errors?.map(({ extensions }) => extensions.code);

describe('the start', () => {
  const hi = { resolvers: { Query: { hi: () => 'hi' } }, api: { generated: true } };
  const faults = (typeDefs, options) => faultsOf({}, { ...hi, typeDefs, ...options });

  it.each([undefined, [{}]])('lists each directive without an entry, with the plugins %j', async (plugins) => {
    const typeDefs = `directive @auth on FIELD_DEFINITION directive @size(max: Int) on ARGUMENT_DEFINITION
      directive @unused on FIELD_DEFINITION
      type Query { hi(name: String @size(max: 3)): String @auth @deprecated }
      type Other { other: ID @auth }`;

    expect(await faults(typeDefs, { plugins })).toEqual([
      'typeDefs, line 3: @size has no entry in the option directives',
      'typeDefs, line 3: @auth has no entry in the option directives',
      "If none of these checks anything, add to the options of defineCollections: directives: { size: 'ignored', auth: 'ignored' }",
      expect.stringContaining('(resolve, args) => (parent, fieldArgs, context, info) =>'),
      expect.stringContaining('(resolve) => resolve'),
    ]);
    expect(await faults(typeDefs, { plugins, directives: { size: 'ignored', auth: 'ignored' } })).toEqual([]);
  });

  it.each([
    ['ARGUMENT_DEFINITION', 'extend type Query { hi(name: String @check): String }'],
    ['INPUT_FIELD_DEFINITION', 'input In { name: String @check }'],
    ['INPUT_OBJECT', 'input In @check { name: String }'],
    ['ENUM', 'enum Mood @check { GOOD }'],
    ['ENUM_VALUE', 'enum Mood { GOOD @check }'],
    ['SCALAR', 'scalar Day @check'],
    ['UNION', 'type A { a: ID } union Any @check = A'],
    ['SCHEMA', 'schema @check { query: Query }'],
  ])('refuses a function for a directive on %s, and takes ignored', async (location, sdl) => {
    const typeDefs = [`directive @check on ${location} type Query { ho: String }`, sdl];
    const resolvers = { Query: sdl.includes('hi(') ? { hi: () => '', ho: () => '' } : { ho: () => '' } };

    expect(await faults(typeDefs, { resolvers, directives: { check: (resolve) => resolve } })).toEqual([
      expect.stringMatching(/^typeDefs\[1], line 1: @check stands where no resolver runs.*check: 'ignored'/),
    ]);
    expect(await faults(typeDefs, { resolvers, directives: { check: 'ignored' } })).toEqual([]);
  });

  it.each([
    [[], 'directives must be an object'],
    [{ auth: true }, "directives.auth must be 'ignored', or a function"],
    [{ auth, auht: auth }, 'directives.auht: typeDefs declares no such directive: did you mean auth?'],
    [{ auth, deprecated: 'ignored' }, 'directives.deprecated: @deprecated is built in: remove the entry'],
    [{ auth, upper: auth }, 'directives.upper: @upper stands in operations, where no function runs'],
    [{ auth: () => undefined }, 'line 4: directives.auth must return a resolver'],
    [{ auth: () => expect.fail('No such role') }, 'line 4: directives.auth has failed: No such role'],
  ])('refuses the option %j', async (directives, problem) => {
    const typeDefs = `${declarations} directive @upper on FIELD\ntype Query { hi: String @auth }`;

    expect(await faults(typeDefs, { directives })).toEqual([expect.stringContaining(problem)]);
  });

  it('refuses arguments that do not fit their declaration, and the option without typeDefs', async () => {
    const typeDefs = `${declarations} type Query { hi: String @auth(role: 5) }`;

    expect((await faults(typeDefs, { directives: { auth } })).join()).toMatch(/line 3: .*role/);
    expect(await faultsOf({}, { directives: { auth } })).toEqual([expect.stringContaining('needs typeDefs')]);
  });

  it('refuses a function on a field that Tideline sets', async () => {
    const notes = t.collection('Note', { text: t.string() });
    const typeDefs = `${declarations} type Note { _id: ID @auth } type Query { hi: String }`;

    expect(await faultsOf({ notes }, { ...hi, typeDefs, directives: { auth } })).toEqual([
      expect.stringContaining('Note._id is set by Tideline, so @auth cannot guard it'),
    ]);
  });

  it("shows plugins the directives of root types and of a collection's extended type", async () => {
    const notes = t.collection('Note', { text: t.string() });
    const typeDefs = 'directive @mark on OBJECT type Query @mark { hi: String } extend type Note @mark';
    const site = t.defineCollections({ notes }, { ...hi, typeDefs, directives: { mark: 'ignored' } });

    const schema = await loadSchema(checkDefinitions(site));

    for (const name of ['Query', 'Note']) expect(schema.getType(name).astNode.directives[0].name.value).toBe('mark');
  });
});

describe('a function', () => {
  it('gets coerced arguments, and runs in the written order, from the interface down to the field', async () => {
    const typeDefs = `
      enum Sign { PLUS } scalar Upper
      directive @say(text: Upper!, sign: Sign = PLUS) repeatable on OBJECT | INTERFACE | FIELD_DEFINITION
      interface Greeter @say(text: "a") { hi: String @say(text: "d") @say(text: "e") }
      type Person implements Greeter @say(text: "b") { hi: String @say(text: "e") @say(text: "f"), name: String }
      extend type Person @say(text: "c")
      type Query { person: Person }`;
    const resolvers = {
      Sign: { PLUS: '+' },
      Upper: { serialize: String, parseValue: (text) => text.toUpperCase() },
      Query: { person: () => ({ hi: 'hi', name: 'Ann' }) },
    };
    const say =
      (resolve, { text, sign }) =>
      async (...given) =>
        `${text}${sign}${await resolve(...given)}`;
    const options = { typeDefs, resolvers, directives: { say }, api: { generated: false } };
    await using site = await createTestSite({ collections: t.defineCollections({}, options) });

    const { data } = await site.anonymous.execute('{ person { name ... on Greeter { hi } } }');

    expect(data.person).toEqual({ hi: 'A+B+C+D+E+F+hi', name: 'B+C+Ann' });
  });

  it('runs for each declaration that has its directive, and can give a server resolver more context', async () => {
    const typeDefs = [
      'directive @add(name: String) on FIELD_DEFINITION type Query { names: [String] @add(name: "a") }',
      'type Query { names: [String] @add(name: "b") }',
    ];
    const add =
      (resolve, { name }) =>
      (parent, args, context, info) =>
        resolve(parent, args, { ...context, names: [...(context.names ?? []), name] }, info);
    const serverResolvers = { Query: { names: (_, __, { names }) => names } };
    const options = { typeDefs, serverResolvers, directives: { add }, api: { generated: false } };
    await using site = await createTestSite({ collections: t.defineCollections({}, options) });

    expect((await site.anonymous.execute('{ names }')).data).toEqual({ names: ['a', 'b'] });
  });
});

describe('a guarded field', () => {
  async function openFirm(generated = false) {
    const site = await createTestSite({ collections: firm(generated) });
    await site.admin.execute(seed);
    return site;
  }

  const bossOf = (site) => site.user('ann', { roles: ['STAFF', 'BOSS'] });
  const payAt = async (site) => (await bossOf(site).execute('{ people { pay } }')).data.people[0].pay;

  it.each([
    ['{ total }', { total: 1 }],
    ['{ people { pay } }', { people: [{ pay: 5 }] }],
    ['{ paid { pay } }', { paid: [{ pay: 5 }] }],
    [
      '{ _entities(representations: [{ __typename: "Person", id: "cy" }]) { ... on Person { pay } } }',
      { _entities: [{ pay: 5 }] },
    ],
    ['mutation { office { reset } }', { office: { reset: 0 } }],
  ])('checks each caller of %s, however often it is sent', async (query, data) => {
    await using site = await openFirm();

    for (let round = 0; round < 5; round += 1) {
      expect(await bossOf(site).execute(query)).toMatchObject({ data });
      expect(codesOf(await site.user('bob').execute(query))).toEqual(['NO']);
    }
  });

  it('is checked behind node', async () => {
    await using site = await openFirm(true);
    const { data } = await site.admin.execute('{ person(id: "cy") { derivedId } }');
    const query = `{ node(id: "${data.person.derivedId}") { ... on Person { pay } } }`;

    expect((await bossOf(site).execute(query)).data).toEqual({ node: { pay: 5 } });
    expect(codesOf(await site.user('bob').execute(query))).toEqual(['NO']);
  });

  it('lets concurrent calls of a checked mutation all count', async () => {
    await using site = await openFirm();

    await Promise.all([1, 2, 3].map((by) => bossOf(site).execute(`mutation { raise(by: ${by}) { pay } }`)));

    expect(await payAt(site)).toBe(11);
  });

  it('checks each subscriber, who shares no result with another', async () => {
    const COLLECTIONS = join(import.meta.dirname, 'firm.ts');
    await using server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
    await server.ask(seed, {}, bearer(adminSecret));
    async function socketOf(claims) {
      const connectionParams = bearer(await tokenOf(claims));
      const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams });
      return { open: (query) => client.iterate({ query }), [Symbol.asyncDispose]: async () => client.dispose() };
    }
    const nextOf = (events) =>
      events.next().then(
        ({ value }) => codesOf(value) ?? value.data,
        (errors) => codesOf({ errors }),
      );
    await using ann = await socketOf({ sub: 'ann', roles: ['STAFF'] });
    await using bob = await socketOf({ sub: 'bob' });
    const [ofAnn, ofBob] = [ann, bob].map(({ open }) => open('subscription { people { name pay } }'));

    expect(await nextOf(ofAnn)).toEqual({ people: [{ name: 'Cy', pay: 5 }] });
    expect(await nextOf(ofBob)).toEqual(['NO']);

    await server.ask(seed.replace('"Cy", pay: 5', '"Cyd", pay: 6'), {}, bearer(adminSecret));

    expect(await nextOf(ofAnn)).toEqual({ people: [{ name: 'Cyd', pay: 6 }] });
    expect(await nextOf(ofBob)).toEqual(['NO']);
    expect(await nextOf(ann.open('subscription { payroll { name } }'))).toEqual({ payroll: [{ name: 'Cyd' }] });
    expect(await nextOf(ann.open('subscription { ticks }'))).toEqual({ ticks: 1 });
    for (const field of ['payroll { name }', 'ticks']) {
      const refused = bob.open(`subscription { ${field} }`);
      expect(await nextOf(refused)).toEqual(['NO']);
      expect((await refused.next()).done).toBe(true);
    }
  });

  it('is never answered by a device, which does not warn of it either', async () => {
    const warn = vi.spyOn(console, 'warn');
    onTestFinished(() => warn.mockRestore());
    await using site = await openFirm();
    const phone = await site.user('bob').device({ sync: [{ collection: 'people' }], resolvers });

    expect(codesOf(await phone.execute('{ total }'))).toEqual(['NO']);
    expect(codesOf(await phone.execute('{ people { pay } }'))).toEqual(['NO']);

    await phone.goOffline();

    expect((await phone.execute('{ people { name } }')).data).toEqual({ people: [{ name: 'Cy' }] });
    for (const query of ['{ total }', '{ people { pay } }', '{ paid { pay } }'])
      expect(codesOf(await phone.execute(query))).toEqual(['NOT_SYNCED']);
    expect(warn.mock.calls.join()).not.toContain('does not share');
  });

  it('checks a queued mutation at the server', async () => {
    await using site = await openFirm();
    const users = [site.user('bob'), bossOf(site)];

    for (const [place, user] of users.entries()) {
      const phone = await user.device({ sync: [{ collection: 'people' }], resolvers });
      await phone.goOffline();
      expect((await phone.execute('mutation { raise(by: 10) { name } }')).errors).toBeUndefined();
      await phone.goOnline();
      expect(await payAt(site)).toBe([5, 15][place]);
    }
  });

  it.each([
    ['/api/v1/store/write', { commands: [{ method: 'upsert', collection: 'people', value: { _id: 'cy', pay: 9 } }] }],
    ['/api/v1/replication/people/push', { rows: [{ newDocumentState: { _id: 'dee', pay: 9 } }] }],
  ])('has no way around it at %s', async (path, body) => {
    const open = t.collection('Person', people.fields, {
      access: { read: t.signedIn, create: t.signedIn, update: t.signedIn },
    });
    await using site = await createTestSite({ collections: firm(false, { people: open }) });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };

    expect(codesOf(await (await site.user('bob').fetch(path, request)).json())).toEqual(['FORBIDDEN']);
    expect((await bossOf(site).execute('{ total }')).data).toEqual({ total: 0 });

    await site.admin.fetch(path, request);

    expect((await bossOf(site).execute('{ total }')).data).toEqual({ total: 1 });
  });
});

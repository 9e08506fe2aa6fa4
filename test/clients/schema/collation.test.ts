/** Texts in the order of a language: in pages, filters, groups, indexes and live queries, and on a device. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { IndexShape } from '../../../replica/query/indexes/index-shape.ts';
import { createTestSite, type TestSite, type TestUser } from '../../../testing/testing.ts';
import { openApi } from '../../schema/api.ts';
import { scaled, seed } from '../../seed.ts';

const collations = { root: 'und', sv: 'sv', cs: 'cs', phonebook: 'de-u-co-phonebk', numeric: 'und-u-kn', zh: 'zh' };
type Name = keyof typeof collations;
const names = Object.keys(collations) as Name[];

const member = { members: { some: { user: { eq: t.claim('sub') } } } };
const ofMyClub = t.signedIn({ club: { is: member } });
const access = { read: ofMyClub, create: ofMyClub, update: ofMyClub, remove: ofMyClub };
const people = (type: string, indexed: boolean) =>
  t.collection(
    type,
    Object.fromEntries<t.FieldDefinition>([
      ['club', t.reference('clubs')],
      ...names.map((name) => [name, t.string({ collation: collations[name], index: indexed })] as const),
    ]),
    { access, indexes: indexed ? names.map((name) => ['club', name]) : [] },
  );
const collections = t.defineCollections(
  {
    clubs: t.collection('Club', { name: t.string() }),
    members: t.collection('Member', { club: t.reference('clubs', { reverse: 'members' }), user: t.string() }),
    people: people('Person', true),
    guests: people('Guest', false),
  },
  { api: { generic: true } },
);

let site: TestSite;
beforeAll(async () => {
  site = await createTestSite({ collections });
});
afterAll(() => site.close());

async function ask(who: Pick<TestUser, 'execute'>, query: string, variables = {}) {
  const { data, errors } = await who.execute(query, variables);
  expect(errors).toBeUndefined();
  return Object(data);
}

let clubs = 0;
const idOf = (club: string, place: number) => `${club}-${String(place).padStart(4, '0')}`;

/** A new club with one member. Both collections get a document for each text, which has it in every language. */
async function clubOf(texts: readonly (string | null)[]) {
  const club = `club${++clubs}`;
  const all = texts.map((text, place) => ({
    _id: idOf(club, place),
    club,
    ...Object.fromEntries(names.map((name) => [name, text])),
  }));
  await ask(
    site.admin,
    `mutation ($club: ID!, $user: String, $all: [JSON!]!) {
      upsertClub(club: { _id: $club }) { __typename } upsertMember(member: { club: $club, user: $user }) { __typename }
      a: upsertMany(collection: "people", documents: $all) { __typename }
      b: upsertMany(collection: "guests", documents: $all) { __typename } }`,
    { club, user: club, all },
  );
  return { club, user: site.user(club) };
}

async function listed(who: Pick<TestUser, 'execute'>, name: Name, more = ''): Promise<string[]> {
  const data = await ask(who, `{ people(orderBy: { ${name}: ASC } ${more}) { nodes { text: ${name} } } }`);
  return data.people.nodes.map(({ text }: { text: string }) => text);
}

it.each<[Name, string[]]>([
  ['root', ['adam', 'Bob', 'de Vries', 'Émile', 'Östen', 'Zoe']],
  ['sv', ['adam', 'Émile', 'Zoe', 'Åsa', 'Ärla', 'Östen']],
  ['cs', ['Cyril', 'Čeněk', 'Hana', 'Chalupa', 'Ivan']],
  ['phonebook', ['Mudra', 'Müller', 'Muffler']],
  ['numeric', ['room 2', 'room 10', 'Room 11']],
  ['zh', ['阿', '李', '王', '张']],
])('orders as %s does', async (name, sorted) => {
  const { user } = await clubOf(sorted.toSorted());

  expect(await listed(user, name)).toEqual(sorted);
});

const pieces = [...'aAbchHzZåäÖöé 019-李阿😀', 'e\u0301', 'ch', 'ue', 'ü', '\u200b'];
const text = fc.array(fc.constantFrom(...pieces), { maxLength: 4 }).map((parts) => parts.join(''));
const long = text.map((end) => 'é'.repeat(300) + end);

function comparerOf(name: Name) {
  const { compare } = new Intl.Collator(collations[name].replace('und', 'en'));
  return (a: string | null, b: string | null): number =>
    a === null || b === null
      ? Number(b === null) - Number(a === null)
      : compare(a, b) || Buffer.compare(Buffer.from(a), Buffer.from(b));
}

it('pages and filters agree with Intl.Collator, with an index and without, and on a device', async () => {
  const texts = fc.array(fc.oneof({ weight: 12, arbitrary: text }, long, fc.constant(null)), { minLength: 8 });
  const tests = {
    gt: (order: number) => order > 0,
    lte: (order: number) => order <= 0,
    eq: (order: number) => order === 0,
    ne: (order: number) => order !== 0,
  };
  const test = fc.constantFrom(undefined, ...(Object.keys(tests) as (keyof typeof tests)[]));
  const cases = fc.tuple(texts, fc.constantFrom(...names), fc.boolean(), fc.boolean(), test, fc.nat());

  const property = fc.property(cases, async ([all, name, isFalling, isBackward, kind, pick]) => {
    const { club, user } = await clubOf(all);
    const device = await user.device({ sync: [{ collection: 'people' }] });
    await device.goOffline();
    const [compare, operand] = [comparerOf(name), all[pick % all.length] ?? 'b'];
    const matches = (one: string | null) =>
      kind === undefined || (one === null ? kind === 'ne' : tests[kind](compare(one, operand)));
    const expected = all
      .map((one, place) => ({ one, id: idOf(club, place) }))
      .filter(({ one }) => matches(one))
      .sort((a, b) => (isFalling ? -1 : 1) * compare(a.one, b.one))
      .map(({ id }) => id);
    const where = `{ clubId: { eq: "${club}" } ${kind ? `${name}: { ${kind}: ${JSON.stringify(operand)} }` : ''} }`;
    const page = isBackward ? 'last: 3, before: $at' : 'first: 3, after: $at';
    const info = isBackward ? 'more: hasPreviousPage at: startCursor' : 'more: hasNextPage at: endCursor';

    for (const [who, collection] of [
      [user, 'people'],
      [user, 'guests'],
      [device, 'people'],
    ] as const) {
      const query = `query ($at: String) { list: ${collection}(where: ${where}, ${page},
        orderBy: { ${name}: ${isFalling ? 'DESC' : 'ASC'} }) { nodes { _id } pageInfo { ${info} } } }`;
      const pages: string[][] = [];
      for (let next = { more: true, at: null }; next.more;) {
        const { list } = await ask(who, query, { at: next.at });
        pages.push(list.nodes.map(({ _id }: { _id: string }) => _id));
        next = list.pageInfo;
      }
      expect((isBackward ? pages.toReversed() : pages).flat(), query).toEqual(expected);
    }
    await device.client.close();
  });
  await fc.assert(property, { seed, numRuns: scaled(25) });
});

it('finds the parts of a text, and ignores case if asked, as without a collation', async () => {
  const { user } = await clubOf(['Chalupa', 'Cyril', 'Hana', 'chata']);
  const found = (condition: string) => listed(user, 'cs', `where: { cs: { ${condition} } }`);

  expect(await found('startsWith: "C"')).toEqual(['Cyril', 'Chalupa']);
  expect(await found('contains: "ha"')).toEqual(['Chalupa', 'chata']);
  expect(await found('in: ["Hana", "hana", "chata"]')).toEqual(['Hana', 'chata']);
  expect(await found('eq: "CHATA", mode: INSENSITIVE')).toEqual(['chata']);
  expect(await found('eq: null')).toEqual([]);
});

it('orders the generic API and groups too, and shows plain texts', async () => {
  const { user } = await clubOf(['Östen', 'Zoe', 'adam', 'Zoe']);

  const data = await ask(
    user,
    `{ documents(collection: "people", where: { path: "sv", gte: "z" }, orderBy: { path: "sv" }) { nodes { value } }
       peopleAggregate(groupBy: [sv]) { groups { key { sv } count } } }`,
  );

  expect(data.documents.nodes.map(({ value }: { value: { sv: string } }) => value.sv)).toEqual(['Zoe', 'Zoe', 'Östen']);
  expect(data.peopleAggregate.groups).toEqual(
    Object.entries({ adam: 1, Zoe: 2, Östen: 1 }).map(([sv, count]) => ({ key: { sv }, count })),
  );
});

it('keeps the window of a device in that order, through changes at the server and offline', async () => {
  const { club, user } = await clubOf(['Östen', 'Zoe', 'adam', 'Émile', 'Bob']);
  const device = await user.device({ sync: [{ collection: 'people', orderBy: { sv: 'ASC' }, first: 3 }] });
  const add = (name: string) => `mutation { upsertPerson(person: { club: "${club}", sv: "${name}" }) { __typename } }`;

  await ask(user, add('carl'));
  await device.synced();
  await device.goOffline();
  await ask(device, add('Åke'));
  await ask(device, add('Anna'));

  expect(await listed(device, 'sv', 'first: 4')).toEqual(['adam', 'Anna', 'Bob', 'carl']);
  const beyond = await device.execute('{ people(orderBy: { sv: ASC }, first: 5) { nodes { sv } } }');
  expect(beyond.errors?.[0]?.extensions?.code).toBe('NOT_SYNCED');
});

it('refuses the cursor of another collation', async () => {
  const notes = (collation?: string) => ({ notes: t.collection('Note', { title: t.string({ collation }) }) });
  await using own = await createTestSite({ collections: notes() });
  await ask(own.admin, 'mutation { upsertNote(note: { title: "a" }) { __typename } }');
  const query = 'query ($at: String) { notes(orderBy: { title: ASC }, after: $at) { pageInfo { at: endCursor } } }';
  const { pageInfo } = (await ask(own.admin, query)).notes;

  await own.deploy(notes('sv'));

  expect((await own.admin.execute(query, pageInfo)).errors?.[0]?.message).toContain('a cursor of another order');
});

describe('an index', () => {
  async function explained(query: string) {
    const response = await site.admin.fetch('/graphql', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query, extensions: { explain: true } }),
    });
    const { data, extensions } = Object(await response.json());
    return { data, documentsRead: extensions.explain[0].documentsRead };
  }

  const all = Array.from({ length: 1_000 }, (_, place) => `${'åZbÖ'[place % 4]}${(place * 7_919) % 1_000}`);

  it('serves a page, a range and an equality after a restart, from its pages on disk', async () => {
    const { club } = await clubOf(all);
    await site.deploy(collections);
    const page = async (more: string) => {
      const { data, documentsRead } = await explained(
        `{ people(orderBy: { sv: ASC }, first: 5, ${more}) { nodes { sv } } }`,
      );
      expect(documentsRead).toBeLessThan(10);
      return data.people.nodes.map(({ sv }: { sv: string }) => sv);
    };
    const sorted = all.toSorted(comparerOf('sv'));

    expect(await page(`where: { clubId: { eq: "${club}" } }, offset: 498`)).toEqual(sorted.slice(498, 503));
    expect(await page(`where: { sv: { gt: "${sorted[900]}" } }`)).toEqual(sorted.slice(901, 906));
    expect(await page(`where: { sv: { eq: "${sorted[7]}" } }`)).toEqual([sorted[7]]);
  });

  it('counts groups from its keys', async () => {
    const { club } = await clubOf(['Östen', 'Zoe', 'Zoe', null]);
    const query = `{ peopleAggregate(where: { clubId: { eq: "${club}" } }, groupBy: [sv]) { groups { key { sv } count } } }`;

    const { data, documentsRead } = await explained(query);

    expect(data.peopleAggregate.groups).toEqual([
      { key: { sv: null }, count: 1 },
      { key: { sv: 'Zoe' }, count: 2 },
      { key: { sv: 'Östen' }, count: 1 },
    ]);
    expect(documentsRead).toBe(0);
  });

  it('has another name under another version of the tables, so that it is built again', () => {
    const nameOfIndex = () => checkDefinitions(collections).indexes[0];
    const before = new IndexShape(nameOfIndex()?.fields ?? []).text;
    const { icu } = process.versions;
    Object.defineProperty(process.versions, 'icu', { value: '999' });
    onTestFinished(() => void Object.defineProperty(process.versions, 'icu', { value: icu }));

    expect(new IndexShape(nameOfIndex()?.fields ?? []).text).not.toBe(before);
  });
});

it('keeps a live range in order, and leaves out values of other kinds', async () => {
  const definitions = checkDefinitions({ notes: t.collection('Note', { title: t.string({ collation: 'sv' }) }) });
  await using api = await openApi(definitions);
  const write = (id: string, title: string) =>
    api.run(`mutation { upsertNote(note: { _id: "${id}", title: "${title}" }) { __typename } }`);
  await write('z', 'zebra');
  await using live = await api.subscribe(`subscription {
    notes(where: { title: { gte: "Y" } }, orderBy: { title: ASC }) { inserted { index node { title } } } }`);
  await live.next();

  await write('a', 'apa');
  await write('o', 'Örn');
  expect(await live.next()).toEqual({ notes: { inserted: [{ index: 1, node: { title: 'Örn' } }] } });
  await write('a', 'ål');
  expect(await live.next()).toEqual({ notes: { inserted: [{ index: 1, node: { title: 'ål' } }] } });
});

it('takes no stored value of another kind for a text, however it looks', async () => {
  const notes = (title: t.FieldDefinition) => ({ notes: t.collection('Note', { title }) });
  await using own = await createTestSite({ collections: { notes: t.collection('Note', { text: t.string() }) } });
  const all = [{ collation: 'sv', text: 'x' }, ['x'], 7, 'x', 'Y'].map((title, place) => ({ _id: `${place}`, title }));
  await ask(
    own.admin,
    'mutation ($all: [JSON!]!) { upsertMany(collection: "notes", documents: $all) { __typename } }',
    { all },
  );

  await own.deploy(notes(t.string({ collation: 'sv', index: true })));

  const { notes: found } = await ask(own.admin, '{ notes(where: { title: { lt: "z" } }) { nodes { _id } } }');
  expect(found.nodes).toEqual([{ _id: '3' }, { _id: '4' }]);
});

it.each<[string, unknown]>([
  ['its collation must be a language tag', t.string({ collation: 'Swedish' })],
  ['its collation must be a language tag', t.string({ collation: 'sv_SE' })],
  ['its collation must be a language tag', t.string({ collation: 'xx' })],
  ['its collation must be a language tag', t.string({ collation: 'sv-u-co-phonebk' })],
  ['its collation must be a language tag', t.string({ collation: 'en-u-ks-level1' })],
  ['cannot have a collation', t.setOf(t.string({ collation: 'sv' }))],
  ['collation is not an option of', { ...t.int(), collation: 'sv' }],
])('refuses a definition: %s', (message, field) => {
  expect(() => checkDefinitions({ notes: { type: 'Note', fields: { field } } })).toThrow(message);
});

it('refuses a range of collated texts in a rule', () => {
  const fields = { title: t.string({ collation: 'sv' }) };
  const notes = t.collection('Note', fields, { access: { read: t.signedIn({ title: { lt: 'm' } }) } });

  expect(() => checkDefinitions({ notes })).toThrow('title.lt: replicas may order a collated text differently');
});

/** `tideline infer` for Amplify's schemas. The proposals run in a server, and users send it real requests. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Source } from 'graphql';
import type { JWTPayload } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { proposalOfSchema } from '../../cli/infer/sdl/proposal.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
beforeAll(async () => {
  folder = await temporaryFolder();
});
afterAll(() => folder[Symbol.asyncDispose]());

const users = {
  visitor: undefined,
  ada: { sub: 'ada', email: 'ada@example.com', username: 'ada' },
  bob: { sub: 'bob', email: 'bob@example.com' },
  boss: { sub: 'boss', 'cognito:groups': ['Staff', 'Admin'] },
} satisfies Record<string, JWTPayload | undefined>;
type User = keyof typeof users;

const refusal = /^(?:FORBIDDEN|UNAUTHENTICATED|DOCUMENT_NOT_FOUND|BAD_USER_INPUT .*you may not read)/;

async function served(sdl: string) {
  const { definitions, notes } = proposalOfSchema([new Source(sdl, 'schema.graphql')]);
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, JWT_ROLES_CLAIM: 'cognito:groups' };
  const server = await openServer({ COLLECTIONS, ...keys });
  const ask = async (user: User | 'admin', query: string) => {
    const claims = user === 'admin' ? undefined : users[user];
    const token = user === 'admin' ? adminSecret : claims && (await tokenOf(claims));
    return server.ask(query, {}, token === undefined ? {} : bearer(token));
  };
  /** Any error but a refusal fails the test, so that a wrong request does not pass for one. */
  const may = async (user: User | 'admin', mutation: string) => {
    const { data, errors = [] } = await ask(user, `mutation { ${mutation} }`);
    for (const error of errors) expect(`${error.extensions?.code} ${error.message}`).toMatch(refusal);
    return errors.length === 0 && !JSON.stringify(data).includes('null');
  };
  const text = notes.join('\n').replaceAll('\n    ', ' ');
  return { definitions, notes: text, ask, may, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

describe('a rule of a model', () => {
  const everybody: readonly User[] = ['visitor', 'ada', 'bob', 'boss'];
  const fields = 'author: String, mail: String, editors: [String], team: String, teams: [String]';
  const values = 'author: "ada", mail: "ada@example.com", editors: ["bob"], team: "Staff", teams: ["Staff"]';

  /** Who may read, create, update and delete an item with these values. */
  const translated: readonly (readonly [string, readonly User[]])[] = [
    ['allow: public', everybody],
    ['allow: private, provider: userPools', ['ada', 'bob', 'boss']],
    ['allow: owner, ownerField: "author"', ['ada']],
    ['allow: owner, ownerField: "mail", identityClaim: "email"', ['ada']],
    ['allow: owner, ownerField: "author", identityClaim: "cognito:username"', ['ada']],
    ['allow: owner, ownerField: "editors"', ['bob']],
    ['allow: groups, groups: ["Other", "Admin"]', ['boss']],
    ['allow: groups, groups: "Other"', []],
    ['allow: groups, groupsField: "team"', ['boss']],
  ];
  const untranslated = [
    'allow: public, provider: iam',
    'allow: private, provider: identityPool',
    'allow: private, provider: oidc',
    'allow: custom',
    'allow: owner, ownerField: "author", provider: oidc',
    'allow: owner, ownerField: "author", identityClaim: "sub::email"',
    'allow: owner, ownerField: "author", mutations: [create]',
    'allow: groups, groups: ["Admin"], groupClaim: "custom:groups"',
    'allow: groups, groupsField: "teams"',
    'allow: owner, ownerField: "author", groups: ["Other"]',
    'allow: private, operations: [get]',
    'allow: everybody',
  ];
  const operations = ['read', 'create', 'update', 'delete'];
  const cases = [
    ...translated.flatMap(([rule, allowed]) =>
      [operations, ['read'], ['create', 'get', 'list'], ['read', 'update'], ['read', 'delete']].map((granted) => ({
        rule: granted === operations ? rule : `${rule}, operations: [${granted}]`,
        expected: operations.flatMap((one) =>
          one === 'read' || granted.includes(one) ? allowed.map((user) => `${user} ${one}`) : [],
        ),
      })),
    ),
    ...untranslated.map((rule) => ({ rule, expected: [] })),
  ];

  let app: Awaited<ReturnType<typeof served>>;
  beforeAll(async () => {
    // A second creator leaves the owner's field to clients, so that all models take the same requests.
    const other = '{ allow: groups, groups: ["Nobody"] }';
    const models = cases.map(
      ({ rule }, at) => `type M${at} @model @auth(rules: [{ ${rule} }, ${other}]) { title: String, ${fields} }`,
    );
    app = await served(models.join('\n'));
  });
  afterAll(() => app[Symbol.asyncDispose]());

  it.each(cases.map((one, at) => ({ ...one, at })))(
    '$rule allows whom Amplify allows, or nobody',
    async ({ rule, expected, at }) => {
      const allowed: string[] = [];
      const create = (id: string) => `createM${at}(m${at}: { _id: "${id}", ${values} }) { __typename }`;
      for (const user of everybody) {
        expect(await app.may('admin', create(user))).toBe(true);
        const { data } = await app.ask(user, `{ m${at}(id: "${user}") { _id } }`);
        if (JSON.stringify(data ?? null).includes(user)) allowed.push(`${user} read`);
        if (await app.may(user, create(`by ${user}`))) allowed.push(`${user} create`);
        if (await app.may(user, `updateM${at}(id: "${user}", set: { title: "a" }) { __typename }`))
          allowed.push(`${user} update`);
        await app.may(user, `removeM${at}(id: "${user}") { __typename }`);
        const left = await app.ask('admin', `{ m${at}(id: "${user}") { _id } }`);
        if (!JSON.stringify(left.data).includes(user)) allowed.push(`${user} delete`);
      }

      expect(allowed.sort()).toEqual(expected.toSorted());
      const note = new RegExp(`schema.graphql:${at + 1}: M${at}: \\{.*\\} grants no`);
      expect(note.test(app.notes)).toBe(untranslated.includes(rule));
    },
  );
});

it('The server sets a sole owner, while an owner beside other creators may be chosen and handed on', async () => {
  await using app = await served(`
    type Todo @model @auth(rules: [{ allow: owner }]) { title: String }
    type Post @model @auth(rules: [{ allow: owner }, { allow: groups, groups: ["Admin"] }]) { owner: String }
    type Profile @model @auth(rules: [{ allow: owner, ownerField: "id" }]) { id: ID!, name: String }`);

  expect(await app.may('ada', 'createTodo(todo: { title: "a" }) { __typename }')).toBe(true);
  expect((await app.ask('ada', '{ todos { nodes { owner } } }')).data).toEqual({
    todos: { nodes: [{ owner: 'ada' }] },
  });
  expect((await app.ask('bob', '{ todos { totalCount } }')).data).toEqual({ todos: { totalCount: 0 } });
  expect(app.notes).toContain(':2: Todo: the server sets owner');

  expect(await app.may('bob', 'createPost(post: { owner: "ada" }) { __typename }')).toBe(false);
  expect(await app.may('boss', 'createPost(post: { _id: "p", owner: "ada" }) { __typename }')).toBe(true);
  expect(await app.may('bob', 'updatePost(id: "p", set: { owner: "bob" }) { __typename }')).toBe(false);
  expect(await app.may('ada', 'updatePost(id: "p", set: { owner: "bob" }) { __typename }')).toBe(true);
  expect((await app.ask('bob', '{ posts { totalCount } }')).data).toEqual({ posts: { totalCount: 1 } });

  expect(await app.may('bob', 'createProfile(profile: { _id: "ada" }) { __typename }')).toBe(false);
  expect(await app.may('ada', 'createProfile(profile: { _id: "ada" }) { __typename }')).toBe(true);
});

it('No user chooses an owner that the schema does not declare, as no input of Amplify has it', async () => {
  await using app = await served(`
    type Page @model @auth(rules: [{ allow: owner }, { allow: private, operations: [create, read, update] }]) { n: Int }
    type Tip @model @auth(rules: [{ allow: owner }, { allow: public, operations: [create, read, update] }]) { n: Int }
    type Bill @model @auth(rules: [{ allow: owner, operations: [read] }, { allow: groups, groups: ["Admin"] }]) { n: Int }`);

  expect(await app.may('ada', 'createPage(page: { _id: "p" }) { __typename }')).toBe(true);
  expect(
    (await app.ask('bob', 'mutation { updatePage(id: "p", set: { owner: "bob" }) { __typename } }')).errors,
  ).toBeDefined();
  expect((await app.ask('bob', '{ page(id: "p") { owner } }')).data).toEqual({ page: { owner: 'ada' } });

  expect(await app.may('visitor', 'createTip(tip: { n: 1 }) { __typename }')).toBe(true);
  expect(await app.may('bob', 'createTip(tip: { owner: "ada" }) { __typename }')).toBe(false);
  expect(await app.may('ada', 'createTip(tip: { _id: "t", owner: "ada" }) { __typename }')).toBe(true);
  expect(await app.may('bob', 'updateTip(id: "t", set: { owner: "bob" }) { __typename }')).toBe(false);
  expect(await app.may('ada', 'updateTip(id: "t", set: { owner: "bob" }) { __typename }')).toBe(false);

  expect(await app.may('boss', 'createBill(bill: { n: 1 }) { __typename }')).toBe(true);
  expect(await app.may('boss', 'createBill(bill: { owner: "ada" }) { __typename }')).toBe(false);
});

it('Only users who may delete can clear a field', async () => {
  await using app = await served(`
    type Page @model @auth(rules: [{ allow: owner }, { allow: private, operations: [create, read, update] }]) {
      title: String
      note: String @auth(rules: [{ allow: owner, operations: [create, read, update] }, { allow: groups, groups: ["Admin"] }])
    }`);
  const updates = (user: User, change: string) => app.may(user, `updatePage(id: "p", ${change}) { __typename }`);

  expect(await app.may('bob', 'createPage(page: { title: null }) { __typename }')).toBe(true);
  expect(await app.may('ada', 'createPage(page: { _id: "p", title: "a", note: "a" }) { __typename }')).toBe(true);
  expect(await updates('bob', 'set: { title: "b" }')).toBe(true);
  expect(await updates('bob', 'set: { title: null }')).toBe(false);
  expect(await updates('bob', 'remove: [title]')).toBe(false);
  expect(await updates('ada', 'set: { title: null }')).toBe(true);
  expect(await updates('bob', 'set: { note: "b" }')).toBe(false);
  expect(await updates('ada', 'set: { note: "b" }')).toBe(true);
  expect(await updates('ada', 'set: { note: null }')).toBe(false);
  expect(await updates('boss', 'set: { note: null }')).toBe(true);
});

it('No update changes a composite primary key', async () => {
  await using app = await served(`
    type Stock @model @auth(rules: [{ allow: private }]) {
      sku: String! @primaryKey(sortKeyFields: ["place"])
      place: String! @auth(rules: [{ allow: private }])
      count: Int
    }`);
  const sets = (set: string) => app.may('ada', `updateStock(id: "s", set: { ${set} }) { __typename }`);

  expect(await app.may('ada', 'createStock(stock: { _id: "s", sku: "a", place: "b" }) { __typename }')).toBe(true);
  expect([await sets('count: 1'), await sets('sku: "c"'), await sets('place: "c"')]).toEqual([true, false, false]);
});

describe('a join table', () => {
  const post = (rules: string) =>
    `type Post @model @auth(rules: [${rules}]) { tags: [Tag] @manyToMany(relationName: "PostTags") }`;
  const tag = (rules: string) =>
    `type Tag @model @auth(rules: [${rules}]) { posts: [Post] @manyToMany(relationName: "PostTags") }`;
  const accessOf = (...files: readonly string[]) =>
    proposalOfSchema(files.map((sdl, at) => new Source(sdl, `${at}.graphql`)))
      .definitions.replace(/\s+/g, ' ')
      .match(/'PostTags'.*access: \{ (.*?),? \}/)?.[1];
  const reader = '{ allow: private, operations: [read] }';

  it("takes the later model's rule for a role that both models name", async () => {
    await using app = await served(post('{ allow: private }') + tag(`${reader}, { allow: groups, groups: ["Admin"] }`));
    const creates = (user: User) => app.may(user, `createPostTags(postTags: { _id: "${user}" }) { __typename }`);

    expect([await creates('ada'), await creates('boss')]).toEqual([false, true]);
    expect(await app.may('ada', 'removePostTags(id: "boss") { __typename }')).toBe(false);
    expect((await app.ask('ada', '{ postTags(id: "boss") { _id } }')).data).toEqual({ postTags: { _id: 'boss' } });
    expect(accessOf(tag(reader) + post('{ allow: private, operations: [create] }'))).toBe('create: signedIn');
  });

  it('counts each group as a role', () => {
    const first = post('{ allow: groups, groups: ["A", "B"], operations: [create] }');

    expect(accessOf(first + tag('{ allow: groups, groups: ["B"], operations: [read] }'))).toBe(
      "read: role('B'), create: role('A')",
    );
  });

  it('grants only what both rules do if their files leave the order open', () => {
    expect(accessOf(tag(reader), post('{ allow: private }'))).toBe('read: signedIn');
  });
});

it('The server fills timestamps of the type String too', async () => {
  await using app = await served('type Todo @model { name: String, createdAt: String!, updatedAt: String }');

  const { data } = await app.ask('admin', 'mutation { createTodo(todo: {}) { todo { createdAt updatedAt } } }');

  const instant = expect.stringMatching(/^\d{4}-.*Z$/);
  expect(data).toEqual({ createTodo: { todo: { createdAt: instant, updatedAt: instant } } });
  expect(app.definitions).toContain('updatedAt: dateTime({ onWrite: now })');
});

it('The list names an identity claim that access tokens lack', () => {
  const sdl = 'type Todo @model @auth(rules: [{ allow: owner, identityClaim: "email" }]) { name: String }';

  expect(proposalOfSchema([new Source(sdl)]).notes.join(' ')).toContain("Cognito's access tokens lack email");
});

it("A field's rules bind it besides the model's, and what cannot be translated leaves it to the admin", async () => {
  await using app = await served(`
    type Employee @model @auth(rules: [{ allow: private, operations: [read, update] }, { allow: owner }]) {
      name: String
      ssn: String @auth(rules: [{ allow: owner }])
      rating: Int @auth(rules: [{ allow: private, provider: iam }])
      bank: Bank
      badge: String @aws_cognito_user_pools(cognito_groups: ["Admin"])
    }
    type Bank { account: String @auth(rules: [{ allow: owner }]) }`);
  const secrets = 'ssn: "1", rating: 2, bank: { account: "3" }, badge: "4"';
  await app.may('ada', 'createEmployee(employee: { _id: "e", name: "Ada" }) { __typename }');
  await app.may('admin', `updateEmployee(id: "e", set: { ${secrets} }) { __typename }`);
  const seen = async (user: User) =>
    (await app.ask(user, '{ employee(id: "e") { name ssn rating bank { account } badge } }')).data;
  const sets = (user: User, set: string) => app.may(user, `updateEmployee(id: "e", set: { ${set} }) { __typename }`);
  const hidden = { name: 'Ada', ssn: null, rating: null, bank: null, badge: null };

  expect(await seen('bob')).toEqual({ employee: hidden });
  expect(await seen('ada')).toEqual({ employee: { ...hidden, ssn: '1' } });
  expect([await sets('bob', 'name: "B"'), await sets('bob', 'ssn: "0"')]).toEqual([true, false]);
  expect([await sets('ada', 'ssn: "0"'), await sets('ada', 'rating: 5')]).toEqual([true, false]);
  expect(await app.may('ada', 'removeEmployee(id: "e") { __typename }')).toBe(false);
  expect(app.notes).toContain(':2: Employee: this rule grants no remove: the rules of rating do not repeat it.');
  expect(app.notes).toContain(':6: Employee.bank is only for the admin');
});

it('A model gets no access from a global rule, nor for operations that it turns off', async () => {
  await using app = await served(`
    input AMPLIFY { globalAuthRule: AuthRule = { allow: public } }
    type Draft @model { title: String }
    type Log @model(mutations: { create: "log" }) @auth(rules: [{ allow: private }]) { text: String }
    type Vote @model(queries: null) @auth(rules: [{ allow: private, operations: [read] }]) { text: String }
    type Pay @model @aws_cognito_user_pools(cognito_groups: ["Admin"]) @auth(rules: [{ allow: private }]) { n: Int }`);

  expect(app.definitions.match(/access: .*/g)).toEqual(['access: { read: signedIn, create: signedIn } },']);
  for (const line of [2, 3, 4, 5, 6]) expect(app.notes).toContain(`schema.graphql:${line}: `);
});

it('Relations become references, with their reverse sides', async () => {
  await using app = await served(`
    type Blog @model { name: String! @index(sortKeyFields: ["id"]), posts: [Post] @hasMany, logo: Logo @hasOne }
    type Logo @model { code: ID! @primaryKey }
    type Post @model {
      blog: Blog @belongsTo
      comments: [Comment] @hasMany(indexName: "byPost", fields: ["id"])
      tags: [Tag] @manyToMany(relationName: "PostTags")
    }
    type Comment @model {
      postID: ID! @index(name: "byPost", sortKeyFields: ["createdAt"])
      likes: Int! @default(value: "0")
      mood: Mood @default(value: "CALM")
    }
    type Tag @model { posts: [Post] @manyToMany(relationName: "PostTags") }
    enum Mood { CALM, ANGRY }`);

  await app.may(
    'admin',
    `
    createLogo(logo: { _id: "l" }) { __typename }
    createBlog(blog: { _id: "b", name: "Tides", logo: "l" }) { __typename }
    createPost(post: { _id: "p", blog: "b" }) { __typename }
    createComment(comment: { post: "p" }) { __typename }
    createTag(tag: { _id: "t" }) { __typename }
    createPostTags(postTags: { post: "p", tag: "t" }) { __typename }`,
  );
  const { data } = await app.ask(
    'admin',
    `{ blog(id: "b") { logo { _id } posts { nodes {
    comments { nodes { likes mood } } tags { nodes { tag { _id } } } } } } }`,
  );

  const post = { comments: { nodes: [{ likes: 0, mood: 'CALM' }] }, tags: { nodes: [{ tag: { _id: 't' } }] } };
  expect(data).toEqual({ blog: { logo: { _id: 'l' }, posts: { nodes: [post] } } });
  for (const part of [
    "was: 'blogPostsId'",
    "was: 'blogLogoCode'",
    "indexes: [['post', 'createdAt']]",
    'logos - --id code',
  ])
    expect(app.definitions).toContain(part);
});

it("The older transformer's @connection and @key work too, and a composite key takes no reference", async () => {
  await using app = await served(`
    type Post @model(timestamps: null) { comments: [Comment] @connection(name: "PostComments") }
    type Comment @model(timestamps: { createdAt: "at", updatedAt: null }) @searchable {
      post: Post @connection(name: "PostComments")
      stock: Stock @connection(fields: ["sku", "place"])
    }
    type Stock @model @key(fields: ["sku", "place"]) { id: ID, sku: String!, place: String!, seen: AWSDate }`);

  for (const part of [
    "post: reference('posts', { reverse: 'comments', was: 'commentPostId' }),\n    at: dateTime({ onCreate: now }),\n  }",
    "unique: [['sku', 'place']]",
    "idValue: id({ was: 'id' })",
    'seen: date()',
  ])
    expect(app.definitions).toContain(part);
  expect(app.notes).toContain("import stocks - --match 'sku,place'");
  expect(app.notes).toContain(':3: @searchable of Comment is not translated.');
  expect(app.notes).toContain(':5: Comment.stock: a reference cannot hold the composite key of Stock.');
});

it('Texts of the schema stay texts in the source', async () => {
  await using app = await served(String.raw`
    type Note @model @auth(rules: [{ allow: groups, groups: ["'); throw 1; ('"] }, { allow: owner, provider: "\nthrow 1" }]) {
      "*/\u2028throw 1" text: String @default(value: "\\'\n")
    }`);

  const { data } = await app.ask('admin', 'mutation { createNote(note: {}) { note { text } } }');

  expect(data).toEqual({ createNote: { note: { text: "\\'\n" } } });
});

/** `tideline infer` for an SDL without Amplify's directives. */
import { writeFile } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { Source } from 'graphql';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { proposalOfSchema } from '../../cli/infer/sdl/proposal.ts';
import { readSchemaFile } from '../../cli/infer/sdl/schema-files.ts';
import { inferLimits } from '../../common/limits/commands.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { noRules } from '../../definitions/rules.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { blocksOf } from '../guide/pages.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { startCommand } from './start-script.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
beforeAll(async () => {
  folder = await temporaryFolder();
});
afterAll(() => folder[Symbol.asyncDispose]());

async function saved(name: string, content: string | Uint8Array): Promise<string> {
  await writeFile(join(folder.path, name), content);
  return join(folder.path, name);
}

/** Takes the next step that the proposal prints. The server refuses to start if a field has no resolver and no value. */
async function proposed(types: string) {
  const sdl = /query/i.test(types) ? types : `${types} type Query { ping: Int }`;
  const { definitions: source, notes: lines } = proposalOfSchema([new Source(sdl, 'schema.graphql')]);
  const notes = lines.join('\n').replaceAll('\n    ', ' ');
  const resolvers = notes.split('resolvers for: ')[1]?.match(/\w+\.\w+/g) ?? [];
  const maps = resolvers
    .map((name) => name.split('.'))
    .map(([type, field]) => `(resolvers.${type} ??= {}).${field} = () => null;`);
  const directives = /directives: \{.*?\},/.exec(notes)?.[0] ?? '';
  const options = `{ typeDefs: ${JSON.stringify(sdl)}, resolvers, ${directives} api: { generated: false } }`;
  const served = source.replace(
    /export default .*/,
    `const resolvers = {}; ${maps.join('')} export default defineCollections(collections, ${options});`,
  );
  const definitions = await loadDefinitions(await saved('collections.ts', served));
  await loadSchema(definitions);
  // The first step gives the collections readers, and only then does the start look at what devices would get.
  const access = { ...noRules, read: [{ grantee: { to: 'roles', roles: ['staff'] }, where: undefined }] } as const;
  await loadSchema({ ...definitions, collections: definitions.collections.map((one) => ({ ...one, access })) });
  const { collections } = definitions;
  const fields = Object.fromEntries(collections.map((one) => [one.type, one.fields]));
  return { source, collections, fields, notes, resolvers };
}

it('stores the types with an id or a query, and no root, payload, connection or edge', async () => {
  const { collections, notes } = await proposed(`
    schema { query: Root, mutation: Writes }
    type Root { id: ID!, posts: PostConnection, books: BookPage, tag(slug: String): Tag, stats: Stats, tests: [TestResult], feed(skip: Int): Feed }
    type Writes { remove: RemovePayload, signIn: Session }
    type Post { id: ID!, title: String }
    type PostConnection { edges: [PostEdge], pageInfo: PageInfo }
    type PostEdge { node: Post, cursor: String }
    type PageInfo { hasNextPage: Boolean }
    type BookPage { rows: [Book], total: Int }
    type Book { title: String }
    type Tag { slug: String }
    type TestResult { id: ID! }
    type Stats { posts: Int }
    type RemovePayload { id: ID! }
    type Session { token: String }
    type Feed { id: ID!, posts: [Post], count: Int }`);

  expect(collections.map(({ name }) => name)).toEqual(['posts', 'books', 'tags', 'testResults']);
  expect(notes.match(/\d+: \w+(?= is not stored)/g)).toEqual([
    ...['6: PostConnection', '7: PostEdge', '8: PageInfo', '9: BookPage'],
    ...['13: Stats', '14: RemovePayload', '15: Session', '16: Feed'],
  ]);
  expect(collections.map(({ access }) => access)).toEqual([undefined, undefined, undefined, undefined]);
});

it('finds kinds, enums, lists and embedded objects, also in extensions', async () => {
  const { fields, notes } = await proposed(`
    type Shop { id: ID!, name: String!, state: State, tags: [String!]!, address: Address!, hours: [Hours], menu: Menu }
    extend type Shop { createdAt: DateTime!, mail: EmailAddress, place: Point, likes: Int! }
    enum State { OPEN }
    extend enum State { CLOSED }
    type Address { city: String!, floor: Int }
    type Hours { day: Int!, shop: Shop }
    type Menu { children: [Menu] }
    type Mutation { setLogo(file: Upload!): Shop @hasRole(role: "admin") }
    scalar DateTime scalar EmailAddress scalar Point scalar Upload
    directive @hasRole(role: String) on FIELD_DEFINITION`);

  expect(fields.Shop).toMatchObject({
    name: { kind: 'string', required: true },
    state: { kind: 'enumeration', name: 'State', values: ['OPEN', 'CLOSED'] },
    tags: { kind: 'list', of: { kind: 'string' }, default: [] },
    address: { kind: 'map', required: true, fields: { city: { required: true }, floor: { kind: 'int' } } },
    hours: { kind: 'list', of: { fields: { day: { kind: 'int' }, shop: { kind: 'id' } } } },
    menu: { fields: { children: { of: { kind: 'json' } } } },
    createdAt: { kind: 'dateTime', serverValue: { on: 'create' } },
    mail: { format: 'email' },
    place: { kind: 'json' },
  });
  for (const note of [
    ':3: Shop.place is stored as json()',
    ':3: Shop.likes may be a counter',
    ':9: Mutation.setLogo(file) is a file',
    ':9: @hasRole of Mutation.setLogo is not translated',
    "directives: { hasRole: 'ignored' }, with a function",
  ])
    expect(notes).toContain(note);
});

it('pairs references with their reverse sides, and lists the fields that need a resolver', async () => {
  const { fields, resolvers } = await proposed(`
    type Query { me: User }
    type User { id: ID!, posts: [Post], favorites: [Post], assignedPosts: [Post], profile: Profile, avatar(size: Int): String }
    type Profile { id: ID!, user: User! }
    type Post {
      id: ID!, author: User!, authorId: ID!, assignee: User, tags: [Tag], comments(first: Int): CommentConnection
      commentCount: Int, likedByMe: Boolean, subject: Subject
    }
    type Tag { id: ID!, posts(first: Int): [Post] }
    type Comment { id: ID!, postId: ID, parent: Comment, replies: [Comment] }
    type CommentConnection { nodes: [Comment] }
    union Subject = User | Tag`);

  expect(fields).toMatchObject({
    User: { favorites: { kind: 'setOf', of: { to: 'posts', reverse: undefined } } },
    Profile: { user: { to: 'users', reverse: 'profile' } },
    Post: {
      author: { to: 'users', reverse: 'posts', required: true },
      assignee: { reverse: 'assignedPosts' },
      tags: { kind: 'setOf', of: { to: 'tags', reverse: 'posts' } },
    },
    Comment: { post: { reverse: 'comments' }, parent: { to: 'comments', reverse: 'replies' } },
  });
  expect(Object.keys(fields.Post ?? {})).toEqual(['author', 'assignee', 'tags']);
  expect(resolvers).toEqual([
    ...['Query.me', 'User.avatar'],
    ...['Post.comments', 'Post.commentCount', 'Post.likedByMe', 'Post.subject', 'Tag.posts'],
  ]);
});

it('numbers the documents of a type whose id is an Int', async () => {
  const { source, notes, resolvers } = await proposed(
    'type Ticket { id: Int! }\ntype Seat { id: Int!, number: String }',
  );

  expect(source).toContain('number: sequence({ reserve: 20, read: anyone })');
  expect(source).toContain('number2: sequence({ reserve: 20, read: anyone })');
  expect(notes).toContain(':1: Ticket.id is a number');
  expect(resolvers).toEqual(['Query.ping', 'Ticket.id', 'Seat.id']);
});

it('finds other names only where a definition cannot have those of the schema', async () => {
  const { collections, fields, resolvers } = await proposed(`
    type FormField { id: ID!, document: String }
    type Form { id: ID!, order: FormOrder, input: Meta }
    enum FormOrder { FIRST }
    type Meta { a: Int }
    type Forms { id: ID!, token: Token }
    type News { id: ID! }
    type Token { id: ID! }
    type user_role { id: ID! }`);

  expect(collections.map(({ type }) => type)).toEqual([
    'FormFieldRow',
    'Form',
    'FormsRow',
    'News',
    'TokenRow',
    'User_role',
  ]);
  expect(fields.Form).toMatchObject({ order: { name: 'FormOrderValue' }, input: { kind: 'json' } });
  expect(fields.FormFieldRow).toHaveProperty('documentValue');
  expect(resolvers).toContain('FormField.document');
});

it('bounds embedded types that multiply', async () => {
  const level = (at: number) => `type T${at} { ${Array.from('abcdefgh', (name) => `${name}: T${at + 1}`)} }`;
  const levels = Array.from({ length: 20 }, (_, at) => level(at));

  const { definitions } = proposalOfSchema([
    new Source(`type Top { id: ID, t: T0 } ${levels.join(' ')} type T20 { a: Int }`),
  ]);

  expect(definitions.match(/\b[a-h]: (?:map|json)\(/g)?.length).toBe(inferLimits.fields);
});

it('refuses a file that is too long, or has nothing to store', async () => {
  const long = await saved('long.graphql', ' '.repeat(inferLimits.schemaCharacters + 1));

  await expect(readSchemaFile(long, undefined)).rejects.toThrow(/long.graphql has more than 5000000 characters/);
  await expect(proposed('query { a }')).rejects.toThrow(/nothing to define/);
});

it('prints what the guide shows, reads several files, and names the place of a syntax error', async () => {
  const blocks = blocksOf('docs/guide/from-a-file.md');
  const [sdl, output] = ['type Query', 'Write resolvers for'].map(
    (part) => blocks.find(({ text }) => text.includes(part))?.text ?? '',
  );
  const file = await saved('schema.graphql', sdl ?? '');
  const more = await saved('more.gql', Buffer.from('\ufeffextend type Post { slug: String }', 'utf16le'));
  const broken = await saved('broken.graphqls', 'type A {\r\n  id ID\r\n}');

  const [one, two, three] = await Promise.all(
    [[file], [file, more], [file, broken]].map((files) => startCommand('infer', ...files).ended),
  );

  expect(one?.stdout.replaceAll(folder.path + sep, '').replaceAll('\n//     ', ' ')).toBe(output);
  expect(one?.stderr).toContain('Write resolvers for: ');
  expect(two?.stdout).toContain('slug: string(),');
  expect(three).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining(`${broken}:2:6: Syntax Error: Expected ":"`),
  });
});

it('stores no password, no count of a list, and nothing that depends on the user', async () => {
  const { fields, notes } = await proposed(`
    type User { id: ID!, password: String!, isMe: Boolean!, photos: [Photo], totalPhotos: Int!, phoneNumber: Int }
    type Photo { id: ID!, user: User, userNumber: Int, comments: [Comment], commentNumber: Int!, commentsCount: Int! }
    type Comment { id: ID!, photo: Photo }`);

  expect(Object.keys(fields.User ?? {})).toEqual(['phoneNumber']);
  expect(Object.keys(fields.Photo ?? {})).toEqual(['user', 'userNumber']);
  expect(notes).toContain('User.password is not stored: devices get whole documents');
});

it.each([
  ['hasUserLiked: Boolean', false],
  ['has_user_voted: Boolean!', false],
  ['userHasLiked: Boolean', false],
  ['isBookmarked: Boolean', false],
  ['hasUpvoted: Boolean', false],
  ['likedByCurrentUser: Boolean', false],
  ['currentUserVote: Int', false],
  ['following: Boolean', false],
  ['following: Int', true],
  ['createdByUser: String', true],
  ['isPublished: Boolean', true],
  ['mystery: Boolean', true],
])('stores %s, if it is the same for all users: %s', (field, isStored) => {
  const sdl = `type Thread { id: ID!, title: String, ${field} } type Query { threads: [Thread] }`;

  const { definitions, notes } = proposalOfSchema([new Source(sdl)]);

  expect(definitions.includes(`    ${field.split(':')[0]}: `)).toBe(isStored);
  expect(notes.join(' ').includes('it seems to depend on the user')).toBe(!isStored);
});

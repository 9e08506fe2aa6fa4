/** Each limit of a request's size at a hundred times its value, or in the largest body, against a heap of 512 MB. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { httpLimits } from '../../../common/limits/http.ts';
import { jsonLimits } from '../../../common/limits/json.ts';
import { operationLimits } from '../../../common/limits/operations.ts';
import { presenceLimits } from '../../../common/limits/presence.ts';
import { queryLimits } from '../../../common/limits/queries.ts';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';
import { graphql, mutation, operation, overSocket, post, query, type Send, upload } from './requests.ts';

const mostCharacters = httpLimits.requestBytes - 1_000;
const mostValues = jsonLimits.requestValues - 100;
const uploadBytes = 10_000;

const many = <Item>(length: number, item: (at: number) => Item) => Array.from({ length }, (_, at) => item(at));
const words = (count: number) => many(count, (at) => `w${at}`);
const keys = (count: number) => Object.fromEntries(words(count).map((word) => [word, 1]));
const text = (length: number) => 'a'.repeat(length);
const chinese = (length: number) =>
  many(20_000, (at) => String.fromCharCode(0x4e00 + at))
    .join('')
    .repeat(length / 20_000);
/** JSON.stringify would overflow its stack. */
const nested = (body: object, key: string, depth: number) =>
  JSON.stringify(body).replace('"nested"', `${`{"${key}":`.repeat(depth)}{}${'}'.repeat(depth)}`);

const upsert = (document: unknown) =>
  operation('mutation', 'JSON!', 'upsert(collection: "things", document: $v)', document);
const generic = (document: object) => graphql(upsert(document));
const typed = (thing: object) => mutation('ThingInput!', 'upsertThing(thing: $v)', thing);
const upsertMany = (all: object) => mutation('[JSON!]!', 'upsertMany(collection: "others", documents: $v)', all);
const update = (all: object) =>
  mutation('[UpdateOperation!]!', 'update(collection: "things", id: "a", operations: $v)', all);
const change = (how: string, field: string, members: object) =>
  mutation('[String!]', `updateThing(id: "a", ${how}: { ${field}: $v })`, members);
const custom = (variables: object) =>
  graphql({
    query: 'mutation ($title: String, $labels: [String!]) { note(title: $title, labels: $labels) }',
    variables,
  });
const write = (commands: object) => post('/api/v1/store/write', { commands });
const stored = (value: object) => write([{ method: 'upsert', collection: 'things', value }]);
const push = (rows: object) => post('/api/v1/replication/things/push', { rows });
const pushed = (fields: object) =>
  push([{ assumedMasterState: { _id: 'a' }, newDocumentState: { _id: 'a', ...fields } }]);
const find = (request: object) => post('/api/v1/store/find', { collection: 'things', ...request });
const documents = (name: string, type: string, value: unknown) =>
  query(type, `documents(collection: "things", ${name}: $v)`, value);
const presence = (v: unknown) =>
  overSocket({
    query: 'mutation ($v: JSON) { setPresence(collection: "things", id: "a", value: $v) }',
    variables: { v },
  });

const limits = {
  ...attachmentLimits,
  ...documentLimits,
  ...httpLimits,
  ...jsonLimits,
  ...operationLimits,
  ...presenceLimits,
  ...queryLimits,
  ...socketLimits,
  ...transactionLimits,
};

type Limit = {
  [Name in keyof typeof limits]: (typeof limits)[Name] extends number ? Name : never;
}[keyof typeof limits];

/** `request` gets a hundred times the limit. The refusal names the limit's value, unless the row has another text. */
type Row = readonly [limit: Limit, how: string, request: (size: number) => Send, refusal?: string];

const tooDeep = `at most ${jsonLimits.requestDepth} levels`;

const rows: readonly Row[] = [
  ['indexEntries', 'a set in the largest body', () => typed({ labels: words(mostValues) })],
  ['indexEntries', 'an addition in the largest body', () => change('add', 'labels', words(mostValues))],
  ['indexEntries', 'a list', (n) => typed({ tags: words(n) })],
  ['indexEntries', 'a mapOf', (n) => generic({ votes: keys(n) })],
  ['indexEntries', 'key by key', (n) => update(words(n).map((key) => ({ set: { path: `votes.${key}`, value: 1 } })))],
  ['indexEntries', 'the store', (n) => stored({ labels: words(n) })],
  ['indexEntries', 'a push', (n) => pushed({ labels: words(n) })],
  ['indexEntries', 'a custom resolver', (n) => custom({ labels: words(n) })],
  ['indexEntries', 'a WebSocket', (n) => overSocket(upsert({ labels: words(n) }))],
  ['searchFieldWords', 'English', (n) => generic({ title: words(n).join(' ') })],
  ['searchFieldWords', 'Chinese in the largest document', () => typed({ title: chinese(5_000_000) })],
  ['searchFieldWords', 'a set', () => typed({ topics: words(mostValues) })],
  ['searchFieldWords', 'the store', (n) => stored({ title: chinese(n) })],
  ['searchFieldWords', 'a push', (n) => pushed({ title: chinese(n) })],
  ['searchFieldWords', 'a custom resolver', (n) => custom({ title: chinese(n) })],
  ['documentBytes', 'a text', () => generic({ text: text(mostCharacters) })],
  ['documentMemoryBytes', 'objects', () => generic({ list: many(mostValues, () => ({})) })],
  ['writtenHeapShare', 'a set without an index', () => typed({ unindexed: words(mostValues) }), 'larger heap'],
  ['writtenHeapShare', 'an addition', () => change('add', 'unindexed', words(mostValues)), 'larger heap'],
  ['writtenHeapShare', 'keys', () => generic({ map: keys(mostValues) }), 'larger heap'],
  [
    'writtenHeapShare',
    'deep keypaths',
    () => update(words(100_000).map((key) => ({ set: { path: key + '.a'.repeat(60), value: 1 } }))),
    'larger heap',
  ],
  [
    'writtenHeapShare',
    'many texts',
    () =>
      mutation('[ThingInput!]!', 'upsertThings(documents: $v)', Array(550).fill({ title: words(10_000).join(' ') })),
    'larger heap',
  ],
  [
    'writtenHeapShare',
    'many matches',
    () =>
      mutation(
        'JSON',
        'updateMany(collection: "others", where: {}, all: true, operations: { set: { path: "a", value: $v } })',
        keys(50_000),
      ),
    'larger heap',
  ],
  ['transactionBytes', 'texts', () => upsertMany(many(3, (at) => ({ text: at + text(mostCharacters / 3) })))],
  ['transactionDocuments', 'generic', () => upsertMany(many(mostValues, () => ({})))],
  [
    'transactionDocuments',
    'typed',
    () =>
      mutation(
        '[ThingInput!]!',
        'upsertThings(documents: $v)',
        many(mostValues, () => ({})),
      ),
  ],
  ['documentDepth', 'a document', (n) => graphql(nested(upsert('nested'), 'a', n)), tooDeep],
  ['idBytes', 'a document', (n) => generic({ _id: text(n) })],
  ['idBytes', 'the largest body', () => query('ID!', 'thing(id: $v)', text(mostCharacters))],
  [
    'collectionCharacters',
    'the largest body',
    () => query('String!', 'documents(collection: $v)', 'ж'.repeat(mostCharacters / 2)),
  ],
  ['keypathCharacters', 'an update', (n) => update([{ remove: { path: text(n) } }])],
  [
    'clientNameCharacters',
    'a write',
    (n) => graphql({ ...upsert({}), extensions: { causality: { client: text(n), writtenAt: Date.now() } } }),
  ],
  ['pageSize', 'a query', (n) => documents('first', 'Int', n)],
  [
    'orderFields',
    'a query',
    (n) =>
      documents(
        'orderBy',
        '[Order!]',
        words(n).map((path) => ({ path })),
      ),
  ],
  [
    'orderFields',
    'faulty ones in the largest body',
    () => find({ orderBy: many(mostValues, () => ({})) }),
    'orderBy.0.path',
  ],
  ['filterNodes', 'generic', (n) => documents('where', 'Filter', { or: many(n, (eq) => ({ path: 'a', eq })) })],
  [
    'filterNodes',
    'typed',
    (n) => query('ThingFilter', 'things(where: $v)', { or: words(n).map((eq) => ({ title: { eq } })) }),
  ],
  [
    'filterNodes',
    'generic, in the largest body',
    () => documents('where', 'Filter', { or: many(mostValues, () => ({})) }),
  ],
  ['filterNodes', 'the store, in the largest body', () => find({ where: { or: many(mostValues, () => ({})) } })],
  ['filterNodes', 'unknown fields', (n) => documents('where', 'Filter', keys(n)), 'has no field'],
  [
    'filterNodes',
    'unknown fields beside a long text',
    () => documents('where', 'Filter', { eq: text(mostCharacters), ...keys(50) }),
    'has no field',
  ],
  ['filterDepth', 'the store', (n) => post('/api/v1/store/find', nested({ where: 'nested' }, 'not', n)), tooDeep],
  ['cursorCharacters', 'a query', (n) => documents('after', 'String', text(n)), 'is not a cursor'],
  ['searchCharacters', 'a query', (n) => documents('search', 'String', text(n))],
  ['searchWords', 'a query', (n) => documents('search', 'String', words(n).join(' ')), 'at most 1000 characters'],
  ['requestBytes', 'a body', () => generic({ text: text(httpLimits.requestBytes) })],
  ['requestValues', 'a body', () => graphql(`[${'0,'.repeat(mostCharacters / 2)}0]`)],
  ['requestDepth', 'a body', (n) => graphql('['.repeat(n))],
  ['batchedOperations', 'a batch', (n) => graphql(many(n, () => ({ query: '{ __typename }' })))],
  ['commands', 'the store', (n) => write(words(n).map((id) => ({ method: 'remove', collection: 'things', id })))],
  ['commands', 'faulty ones in the largest body', () => write(many(mostValues, () => ({})))],
  [
    'commands',
    'faulty operations',
    () => write([{ method: 'update', collection: 'things', id: 'a', value: many(mostValues, () => ({})) }]),
    'commands.0.value.0',
  ],
  ['commands', 'a push in the largest body', () => push(many(mostValues, () => ({}))), '250'],
  ['queryCharacters', 'a query', (n) => graphql({ query: `{ ${text(n)} }` })],
  [
    'queryTokens',
    'the longest query',
    () => graphql({ query: `{${'a '.repeat(operationLimits.queryCharacters / 2 - 1)}}` }),
  ],
  [
    'queryDepth',
    'a query',
    (n) => graphql({ query: '{a'.repeat(n) + '}'.repeat(n) }),
    `${operationLimits.queryNesting}`,
  ],
  ['queryNesting', 'a query', (n) => graphql({ query: `{ a(b: ${'['.repeat(n)}${']'.repeat(n)}) }` })],
  [
    'subscriptionCharacters',
    'a WebSocket',
    () => overSocket(operation('subscription', 'String', 'things(where: { title: { eq: $v } })', text(mostCharacters))),
  ],
  ['plainMessageCharacters', 'a ping', (n) => overSocket({ text: text(n) }, 'ping'), '4400'],
  ['presenceBytes', 'a value', (n) => presence(text(n))],
  ['presenceDepth', 'a value', (n) => presence(JSON.parse('['.repeat(n) + ']'.repeat(n))), tooDeep],
  ['uploadBytes', 'a file', () => upload({ content: text(100 * uploadBytes) }), `${uploadBytes}`],
  ['uploadFiles', 'a form', (files) => upload({ files }), 'too many files'],
  ['filenameBytes', 'a form', (n) => upload({ filename: text(n) })],
  ['attachmentMetadataBytes', 'a form', (n) => upload({ metadata: { text: text(n) } })],
];

let server: ServerProcess;
const otherWrite = () => server.run('mutation { upsertThing(thing: { _id: "a" }) { thing { _id } } }');

beforeAll(async () => {
  server = await startServer({
    COLLECTIONS: 'test/server/limits/collections.ts',
    MAX_UPLOAD_BYTES: `${uploadBytes}`,
    NODE_OPTIONS: '--max-old-space-size=512',
  });
  await otherWrite();
  await upsertMany(many(100, () => ({})))(server);
}, 120_000);
afterAll(() => server[Symbol.asyncDispose]());

for (const [limit, how, request, refusal = `${limits[limit]}`] of rows)
  it(`the server refuses far more than ${limit} (${how}), and goes on`, async () => {
    const [answer] = await Promise.all([request(100 * limits[limit])(server), otherWrite()]);

    expect(answer.slice(0, 2_000)).toMatch(new RegExp(`^(?=4400|.*"message":).*\\b${refusal}\\b`));
    expect(await otherWrite()).toEqual({ upsertThing: { thing: { _id: 'a' } } });
  }, 120_000);

// Coercion would complain of each null.
const nulls = (length: number) => many(length, () => null);

it.each([
  ['10000 documents', mutation('[ThingInput!]!', 'upsertThings(documents: $v)', nulls(30_000))],
  ['16 fields', documents('orderBy', '[Order!]', nulls(30_000))],
  ['1000 conditions', documents('where', 'Filter', { or: many(200, () => ({ not: { and: nulls(200) } })) })],
])('the server refuses far more than %s before it coerces them', async (most, request) => {
  expect(await request(server)).toContain(`at most ${most}`);
});

it('the server coerces a long list for a custom field, and for a skipped field', async () => {
  const text = `query ($lines: [Line!], $order: [Order!]) {
    countLines(documents: $lines)
    documents(collection: "things", orderBy: $order) @skip(if: true) { __typename }
  }`;
  const variables = { lines: many(30_000, () => ({})), order: many(30_000, () => ({ path: 'a' })) };

  expect(await server.run(text, variables)).toEqual({ countLines: 30_000 });
});

it('the server outlives four of the largest writes at once, and then has room again', async () => {
  const writeWith = (fields: number) =>
    upsertMany(Array(documentLimits.transactionDocuments).fill(keys(fields)))(server);

  const answers = await Promise.all(many(4, () => writeWith(95)));

  for (const answer of answers) expect(answer).toMatch(/DocumentsPayload|SERVER_BUSY|memory of this server/);
  expect(answers.join()).toContain('DocumentsPayload');
  expect(await writeWith(25)).toContain('DocumentsPayload');
}, 240_000);

/**
 * What make.ts writes with a release, and asks it. It uses the API of the first release, and more where a
 * release has more.
 */
import type { TestServer } from '../servers/tideline.ts';
import type { Files, Request, StoredSite } from './fixtures.ts';

export type Served = Pick<TestServer, 'url' | 'ask' | 'run'>;

/** Names that later releases gave to built-in or derived types and root fields. */
export const takenNames = `import { collection, defineCollections, int, map } from 'tideline';

export default defineCollections({
  changes: collection('Revision', { conflict: map({ a: int() }), reference: map({ a: int() }) }),
  viewers: collection('Viewer', { a: int() }),
  dates: collection('Date', { a: int() }),
  aggregates: collection('Aggregate', { a: int() }),
  datesAggregate: collection('Decimal', { a: int() }),
  ids: collection('Field', { a: int() }),
  many: collection('Int64', { a: int() }),
});
`;

export const upsert = (server: Served, collection: string, document: object, strategy = 'MERGE') =>
  server.run(
    `mutation ($collection: String!, $document: JSON!) {
      upsert(collection: $collection, document: $document, strategy: ${strategy}) { __typename }
    }`,
    { collection, document },
  );

export const update = (server: Served, id: string, ...operations: readonly object[]) =>
  server.run(
    'mutation ($id: ID!, $operations: [UpdateOperation!]!) { update(collection: "things", id: $id, operations: $operations) { __typename } }',
    { id, operations },
  );

export const counted = (by: number) => ({ increment: { path: 'count', by } });

const nested = (levels: number): object => (levels === 0 ? { end: true } : { down: nested(levels - 1) });

/** Writes every kind of value, counters, removals and attachments. @returns the bytes of the latter by their ids */
export async function fill(server: Served): Promise<Files> {
  await upsert(server, 'things', {
    _id: 'values ü/🌊',
    texts: ['', 'Þórshöfn 🌊', 'a\u0000b', 'long '.repeat(100)],
    numbers: [0, -1, 127, 128, 0.1, 1e300, Number.MAX_SAFE_INTEGER],
    ends: [{ $int64: '-9223372036854775808' }, { $uint64: '18446744073709551615' }],
    others: [null, true, false, [], {}],
    deep: nested(50),
  });
  await upsert(server, 'things', { _id: 'default', colour: 'red' }, 'INSERT_DEFAULT_IF_ABSENT');
  for (const _id of ['counter', 'reset', 'removed', 'evicted', 'contested']) await upsert(server, 'things', { _id });
  for (const id of ['counter', 'reset'])
    await update(server, id, { replaceWithCounter: { path: 'count' } }, counted(10), counted(-2.5));
  await update(server, 'reset', { replaceWithCounter: { path: 'count' } }, counted(1));
  await server.run('mutation { remove(collection: "things", id: "removed") { ids } }');
  for (let number = 0; number < 40; number += 1)
    await upsert(server, 'cars', { _id: `car ${number}`, make: `make ${number % 7}`, year: 1990 + (number % 11) });

  const bytes = Buffer.from(Array.from({ length: 1_000 }, (_, index) => index % 251));
  const form = new FormData();
  form.set('file', new File([bytes], 'Mappe ü.bin', { type: 'application/octet-stream' }));
  const headers = { 'x-graphql-yoga-csrf': '1' };
  const { id } = await (await fetch(`${server.url}/attachments`, { method: 'POST', headers, body: form })).json();
  await upsert(server, 'things', { _id: 'attached', file: { $attachment: id } });
  return { [id]: bytes.toString('base64') };
}

/** Makes the log long enough for a snapshot. */
export async function lengthenLog(server: Served): Promise<void> {
  for (let times = 0; times < 9; times += 1)
    await upsert(server, 'things', { _id: 'long', text: `${times}`.repeat(2 ** 20) });
  await server.run('mutation { remove(collection: "things", id: "long") { ids } }');
}

const variant = '{ type value replica writtenAt }';
const everything = `query ($collection: String!) {
  collections { name documentCount }
  documents(collection: $collection, first: 100) {
    nodes { id _id value updatedAt conflicts { path shown ${variant} retained ${variant} } }
  }
}`;
const page = `query ($after: String) {
  cars(where: { year: { gte: 1993 } }, orderBy: [{ make: DESC }], first: 5, after: $after) { totalCount nodes { id make year } }
}`;

async function answered(server: Served, request: Request) {
  const { data, errors, token } = await server.ask(request.query, request.variables, request.headers);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  return { answer: { ...request, data }, json: JSON.parse(JSON.stringify(data)), token: token ?? '' };
}

export async function record(server: Served, requests: readonly Request[]): Promise<StoredSite['answers']> {
  const answers = [];
  for (const request of requests) answers.push((await answered(server, request)).answer);
  return answers;
}

/** Writes once more, and gives requests for all documents, with the cursors, ids and tokens of this server. */
export async function lastRequests(server: Served) {
  const cursors = page.replace('totalCount', 'pageInfo { endCursor }');
  const { json, token } = await answered(server, { query: cursors });
  const copy = 'query ($after: CausalToken) { changes(collection: "things", after: $after) { documents { _id } } }';
  const ofLaterReleases: Request[] = [];
  // Apart from the others: after evictions or journaled writes, another process may answer them with more.
  const copies: Request[] = [];
  const copied = await answered(server, { query: '{ changes(collection: "things") { token } }' }).catch(
    () => undefined,
  );
  await upsert(server, 'things', { _id: 'last' });
  if (copied !== undefined) {
    const query = `mutation { update(collection: "things", id: "counter", operations: [{ increment: { path: "count" } }]) { document { value } } }`;
    const keyed = { query, headers: { 'idempotency-key': 'once' } };
    await answered(server, keyed);
    ofLaterReleases.push(keyed);
    copies.push({ query: copy, variables: { after: copied.json.changes.token } });
  }
  const requests: readonly Request[] = [
    ...ofLaterReleases,
    { query: everything, variables: { collection: 'things' }, headers: { 'causality-token': token } },
    { query: everything, variables: { collection: 'cars' } },
    { query: page, variables: { after: json.cars.pageInfo.endCursor } },
    { query: 'query ($id: ID!) { node(id: $id) { ... on Car { make } } }', variables: { id: json.cars.nodes[0].id } },
    {
      query:
        '{ document(collection: "things", id: "attached") { attachment(path: "file") { id size sha256 filename contentType } } }',
    },
  ];
  return { requests, copies, resume: { after: token, id: 'last' } };
}

/** Writes what only the first release accepted. @returns requests for it; undefined if the release refuses it */
export async function fillAboveLimits(server: Served): Promise<readonly Request[] | undefined> {
  const list = Array.from({ length: 1_500_000 }, () => ({}));
  if (!(await upsert(server, 'things', { _id: 'large', list, last: 'whole' }).catch(() => undefined))) return undefined;
  await lengthenLog(server);
  for (const half of ['a', 'b']) {
    const documents = Array.from({ length: 5_100 }, (_, index) => ({ _id: `${half}${index}` }));
    const many =
      'mutation ($documents: [JSON!]!) { upsertMany(collection: "many", documents: $documents) { __typename } }';
    await server.run(many, { documents });
  }
  await server.run(`mutation {
    updateMany(collection: "many", where: { path: "n", exists: false }, operations: [{ set: { path: "n", value: 1 } }]) { __typename }
  }`);
  return [
    { query: '{ document(collection: "things", id: "large") { at(path: "last") } }' },
    { query: '{ documents(collection: "things", where: { path: "list", contains: {} }) { totalCount } }' },
    { query: '{ documents(collection: "many", where: { path: "n", eq: 1 }) { totalCount } }' },
  ];
}

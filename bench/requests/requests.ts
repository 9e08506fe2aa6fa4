/** Requests that ask for much at once. The benchmark measures how long each keeps the server from answering others. */
import { getIntrospectionQuery } from 'graphql';
import { documentLimits } from '../../common/limits/documents.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { collection, idOf } from '../crdt/workload.ts';

/** @param url of a server with the documents of the bench `scale` */
export type LargeRequest = (url: string) => Promise<unknown>;

function post(url: string, query: string, accept: string, signal?: AbortSignal): Promise<Response> {
  const headers = { 'content-type': 'application/json', accept };
  return fetch(url, { method: 'POST', headers, body: JSON.stringify({ query }), signal });
}

function checked(answer: string): void {
  if (answer.includes('"errors":')) throw new Error(answer.slice(0, 500));
}

const ask =
  (query: string): LargeRequest =>
  async (url) =>
    checked(await (await post(url, query, 'application/json')).text());

async function* eventsOf(url: string, query: string, signal: AbortSignal): AsyncGenerator<void, void> {
  const { body } = await post(url, query, 'text/event-stream', signal);
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    checked(text);
    if (text.includes('}\n\n')) yield;
  }
  throw new Error('a live query ended');
}

const cars = `collection: "${collection}"`;
const page = (more = '', first: number = queryLimits.pageSize) =>
  `documents(${cars}, first: ${first} ${more}) { nodes { value } }`;
const byMileage = (from: number) => `where: { path: "mileage", gte: ${from} }, orderBy: [{ path: "mileage" }]`;
const firstDocuments = `where: { path: "_id", lt: "${idOf(documentLimits.transactionDocuments)}" }`;
const nextDocuments = `where: { path: "_id", gte: "${idOf(documentLimits.transactionDocuments)}", lt: "${idOf(2 * documentLimits.transactionDocuments)}" }`;
const setTo = (path: string, value: number) => `operations: [{ set: { path: "${path}", value: ${value} } }]`;
const writeOne = (year: number) =>
  ask(`mutation { update(${cars}, id: "${idOf(0)}", ${setTo('year', year)}) { __typename } }`);
const updateMany = (price: number) =>
  ask(`mutation { updateMany(${cars}, ${firstDocuments}, ${setTo('price', price)}) { __typename } }`);
const liveQueries = 20;

async function writeUnderLiveQueries(url: string): Promise<void> {
  const ended = new AbortController();
  const streams = Array.from({ length: liveQueries }, (_, at) =>
    eventsOf(url, `subscription { ${page('', queryLimits.pageSize - at)} }`, ended.signal),
  );
  const nextEvents = () => Promise.all(streams.map((events) => events.next()));
  await nextEvents();
  await writeOne(Date.now() % 1_000_000)(url);
  await nextEvents();
  ended.abort();
}

/** A transaction runs a second time at its commit if somebody else has written meanwhile. */
async function updateBesideWriter(url: string): Promise<void> {
  let isOver = false;
  const write = async () => {
    for (let year = 0; !isOver; year += 1) await writeOne(year)(url);
  };
  const updated = updateMany(2)(url).finally(() => {
    isOver = true;
  });
  await Promise.all([updated, write()]);
}

/** In this order: the last two take documents away. */
export const largeRequests: Readonly<Record<string, LargeRequest>> = {
  introspection: ask(getIntrospectionQuery()),
  '`totalCount` without an index': ask(
    `{ documents(${cars}, first: 0, where: { path: "color", eq: "red" }) { totalCount } }`,
  ),
  'a page of 10,000, sorted without an index': ask(`{ ${page('orderBy: [{ path: "year" }]')} }`),
  'five aliases of a page of 10,000': ask(
    `{ ${[0, 1, 2, 3, 4].map((at) => `a${at}: ${page(byMileage(at * 9_000))}`)} }`,
  ),
  [`${liveQueries} live queries of 10,000, and a write`]: writeUnderLiveQueries,
  '`updateMany` of 10,000': updateMany(1),
  '`updateMany` of 10,000 beside another writer': updateBesideWriter,
  'the first page of `changes`': ask(`{ changes(${cars}, first: ${queryLimits.pageSize}) { documents { value } } }`),
  '`removeMany` of 10,000': ask(`mutation { removeMany(${cars}, ${firstDocuments}) { __typename } }`),
  '`evictMany` of 10,000': ask(`mutation { evictMany(${cars}, ${nextDocuments}) { __typename } }`),
};

/** `tideline/react-query`: queries that live, on the page and on the server that renders it. */
import {
  dehydrate,
  hydrate,
  MutationObserver,
  QueryClient,
  QueryClientProvider,
  QueryObserver,
  useQuery,
} from '@tanstack/react-query';
import * as fc from 'fast-check';
import { parse } from 'graphql';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import {
  connect,
  liveQueryOptions,
  type TypedDocument,
  writeOptions,
} from '../../../clients/react-query/react-query.ts';
import { scaled } from '../../seed.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { Line } from '../../world/network/line.ts';
import type { World } from '../../world/world.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

interface Note {
  readonly _id: string;
  readonly value: { readonly _id: string; readonly n: number };
}
interface Notes {
  readonly documents: { readonly nodes: readonly Note[] };
}

const notes: TypedDocument<Notes, { readonly c: string }> = parse(`subscription Notes($c: String!) {
  documents(collection: $c, orderBy: [{ path: "n" }], first: 5) { nodes { ...Shown } }
}
fragment Shown on Document { _id value }`);
const add: TypedDocument<unknown, { readonly c: string; readonly d: object }> = parse(
  'mutation ($c: String!, $d: JSON!) { upsert(collection: $c, document: $d) { document { _id } } }',
);
const list = `query ($c: String!) {
  documents(collection: $c, orderBy: [{ path: "n" }], first: 5) { nodes { _id value } }
}`;

let world: World;
let server: EmbeddedServer;
let line: Line;
/** What the server sent over WebSockets. */
const messages: string[] = [];
class Recorded extends WebSocket {
  constructor(...options: ConstructorParameters<typeof WebSocket>) {
    super(...options);
    this.on('message', (message) => messages.push(String(message)));
  }
}

beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer();
  line = world.openLine(server);
});
afterAll(closeWorld);

const write = (c: string, d: object) =>
  server.run('mutation ($c: String!, $d: JSON!) { upsert(collection: $c, document: $d) { document { _id } } }', {
    c,
    d,
  });
const remove = (c: string, id: string) =>
  server.run('mutation ($c: String!, $id: ID!) { remove(collection: $c, id: $id) { ids } }', { c, id });
const sockets = async () =>
  (await (await fetch(`${server.url}/metrics`)).text()).match(/^tideline_websockets .*/m)?.[0];

function openClient(url = `${line.url}/graphql`) {
  const client = new QueryClient();
  connect(client, { url, webSocketImpl: Recorded });
  return client;
}

describe('in a browser', () => {
  beforeEach(() => vi.stubGlobal('window', globalThis));
  afterEach(() => vi.unstubAllGlobals());

  it('shows the list of the server after any writes and lost connections, and loads nothing twice', async () => {
    const client = openClient();
    let runs = 0;
    const id = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h');
    const step = fc.oneof(
      { weight: 6, arbitrary: fc.record({ id, n: fc.nat({ max: 9 }) }) },
      { weight: 2, arbitrary: fc.record({ id, n: fc.constant(undefined) }) },
      { weight: 1, arbitrary: fc.constant('cut' as const) },
    );
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 20 }), async (steps) => {
        runs += 1;
        const c = `random${runs}`;
        const observer = new QueryObserver(client, liveQueryOptions(notes, { c }));
        const leave = observer.subscribe(() => undefined);
        await world.settled();
        expect(observer.getCurrentResult().data?.documents.nodes).toEqual([]);
        messages.length = 0;
        for (const each of steps) {
          if (each === 'cut') {
            line.cut();
            line.heal();
          } else if (each.n === undefined) await remove(c, each.id);
          else await write(c, { _id: each.id, n: each.n });
        }
        const { documents } = JSON.parse(JSON.stringify(await server.run(list, { c })));
        await world.settled();
        expect(observer.getCurrentResult().data?.documents.nodes).toEqual(documents.nodes);
        expect(messages.filter((message) => message.includes('"initial":true'))).toEqual([]);
        leave();
      }),
      { numRuns: scaled(20) },
    );
    client.clear();
  });

  it('subscribes again when a component returns to former variables', async () => {
    const client = openClient();
    const observer = new QueryObserver(client, liveQueryOptions(notes, { c: 'former' }));
    const leave = observer.subscribe(() => undefined);
    const ids = () => observer.getCurrentResult().data?.documents.nodes.map(({ _id }) => _id);
    await world.settled();
    expect(ids()).toEqual([]);
    await write('latter', { _id: 'x', n: 1 });
    observer.setOptions(liveQueryOptions(notes, { c: 'latter' }));
    await world.settled();
    expect(ids()).toEqual(['x']);
    await write('former', { _id: 'a', n: 1 });

    observer.setOptions(liveQueryOptions(notes, { c: 'former' }));

    await world.settled();
    expect(ids()).toEqual(['a']);
    await write('former', { _id: 'b', n: 2 });
    await world.settled();
    expect(ids()).toEqual(['a', 'b']);
    leave();
    client.clear();
  });

  it('subscribes only while somebody looks, and then resumes from the data in the cache', async () => {
    const client = openClient();
    const look = () => {
      const observer = new QueryObserver(client, liveQueryOptions(notes, { c: 'looks' }));
      return { observer, leave: observer.subscribe(() => undefined) };
    };
    await write('looks', { _id: 'a', n: 1 });
    const first = look();
    await world.settled();
    expect(first.observer.getCurrentResult().data?.documents.nodes.length).toBe(1);
    const second = look();
    first.leave();
    await write('looks', { _id: 'b', n: 2 });
    await world.settled();
    expect(second.observer.getCurrentResult().data?.documents.nodes.length).toBe(2);
    second.leave();
    await world.pass(retryMilliseconds);
    expect(await sockets()).toBe('tideline_websockets 0');

    await write('looks', { _id: 'c', n: 3 });
    messages.length = 0;
    const third = look();
    expect(third.observer.getCurrentResult().data?.documents.nodes.length).toBe(2);
    await world.settled();
    expect(third.observer.getCurrentResult().data?.documents.nodes.length).toBe(3);
    expect(messages.join()).toContain('"initial":false');
    expect(messages.join()).not.toContain('"_id":"b"');
    third.leave();
    client.clear();
  });

  it('ends a mutation once the live queries show it', async () => {
    const client = openClient();
    const observer = new QueryObserver(client, liveQueryOptions(notes, { c: 'own' }));
    const leave = observer.subscribe(() => undefined);
    await world.settled();
    expect(observer.getCurrentResult().isSuccess).toBe(true);
    for (let n = 0; n < 5; n += 1) {
      if (n === 3) {
        line.cut();
        line.heal();
      }
      await new MutationObserver(client, writeOptions(add)).mutate({ c: 'own', d: { n } });
      expect(observer.getCurrentResult().data?.documents.nodes.map(({ value }) => value.n)).toContain(n);
    }
    leave();
    client.clear();
  });

  it('has the browser ask before it leaves a page whose mutation waits', async () => {
    const page = new EventTarget();
    vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
    vi.stubGlobal('removeEventListener', page.removeEventListener.bind(page));
    const asks = () => !page.dispatchEvent(new Event('beforeunload', { cancelable: true }));
    const client = openClient();
    line.cut();

    const mutation = new MutationObserver(client, writeOptions(add)).mutate({ c: 'waiting', d: { n: 1 } });
    await world.pass(1_000);
    const askedMeanwhile = asks();
    line.heal();
    await mutation;

    expect([askedMeanwhile, asks()]).toEqual([true, false]);
    client.clear();
  });

  it('reports in `error` what the server refuses', async () => {
    const client = openClient();
    const wrong: TypedDocument<object, object> = parse('subscription { documents(collection: "") { nodes { _id } } }');
    const observer = new QueryObserver(client, liveQueryOptions(wrong));
    const leave = observer.subscribe(() => undefined);
    await world.settled();
    expect(observer.getCurrentResult().error).toMatchObject({ code: 'BAD_USER_INPUT' });
    leave();
    client.clear();
  });
});

const rendered = liveQueryOptions(notes, { c: 'rendered' });
const List = () => useQuery(rendered).data?.documents.nodes.map(({ _id }) => _id);

it('renders on a server without a WebSocket, and the browser resumes from there', async () => {
  await write('rendered', { _id: 'a', n: 1 });
  const onServer = openClient(`${server.url}/graphql`);
  messages.length = 0;
  await onServer.prefetchQuery(rendered);
  const page = createElement(QueryClientProvider, { client: onServer }, createElement(List));
  expect(renderToString(page)).toBe('a');
  expect(messages).toEqual([]);

  vi.stubGlobal('window', globalThis);
  const inBrowser = openClient();
  hydrate(inBrowser, JSON.parse(JSON.stringify(dehydrate(onServer))));
  const observer = new QueryObserver(inBrowser, rendered);
  const leave = observer.subscribe(() => undefined);
  expect(observer.getCurrentResult().data?.documents.nodes.length).toBe(1);
  await write('rendered', { _id: 'b', n: 2 });
  await world.settled();
  expect(observer.getCurrentResult().data?.documents.nodes.length).toBe(2);
  expect(messages.join()).not.toContain('"initial":true');
  leave();
  vi.unstubAllGlobals();
  inBrowser.clear();
  onServer.clear();
});

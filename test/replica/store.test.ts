/** The document store as `tideline/replica` gives it: the example, and a store on Redis. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  atOnce,
  type DocumentReader,
  documentJson,
  groupsIn,
  objectFromJson,
  openStore,
  type PageRequest,
  parseKeypath,
  readPage,
  replicaNameAt,
  type SiteConnection,
  type SiteSocket,
} from '../../replica/store/library.ts';
import { fromSource, startChild } from '../servers/child.ts';
import { startRedis } from '../servers/redis.ts';
import { root } from '../tidy/source-files.ts';
import { temporaryFolder } from './replicas.ts';

it('runs the example, which ends by itself', async () => {
  await using folder = await temporaryFolder();
  await using child = startChild(process.execPath, [fromSource, join(root, 'examples/embedding/replica.ts')], {
    cwd: folder.path,
  });
  const code = await new Promise((ended) => child.process.once('close', ended));
  const note = String.raw`\{ _id: '[^']+', text: 'new' \}`;
  expect([code, child.lastWords]).toEqual([
    0,
    expect.stringMatching(new RegExp(`^inserted: .*${note}\nstored: .*${note}\n$`)),
  ]);
});

it('shares documents by Redis, without a folder', async () => {
  await using redis = await startRedis();
  const [one, other] = await Promise.all([openStore({ redisUrl: redis.url }), openStore({ redisUrl: redis.url })]);
  await Promise.all([one.replica.ready, other.replica.ready]);
  const transaction = one.replica.begin();
  for (const size of [1, 2, 3])
    transaction.request((writer) =>
      writer.upsert('cars', `${size}`, objectFromJson({ size }, 'car'), 'MERGE', () => false),
    );
  const { token } = await one.replica.commit(transaction);
  transaction.close();
  await other.replica.waitFor(token, 10_000);
  const view = other.replica.read();
  const path = parseKeypath('size', 'path');
  const filter = { kind: 'gt', path, value: 1 } as const;
  const { documents } = atOnce(
    readPage(view, { collection: 'cars', filter, order: [{ path, direction: 'DESC' }], first: 5 }),
  );
  expect(documents.map(documentJson)).toEqual([
    { _id: '3', size: 3 },
    { _id: '2', size: 2 },
  ]);
  view.close();
  const grouping = { groupBy: [], compute: [{ kind: 'sum', path }] } as const;
  using sizes = other.replica.liveAggregate({ collection: 'cars', filter: undefined, grouping }, () => {});
  expect(groupsIn(sizes.first().change.after)).toEqual([{ key: [], count: 3, values: [6] }]);
  await Promise.all([one.close(), other.close()]);
});

it('needs a place for its documents', async () => {
  await expect(openStore({})).rejects.toMatchObject({ code: 'CONFIGURATION' });
});

it('uses the indexes of a reader that has only the members of the second release', async () => {
  await using folder = await temporaryFolder();
  const path = ['size'];
  const { replica, close } = await openStore({ folder: folder.path, indexes: [{ collection: 'cars', path }] });
  await replica.ready;
  const transaction = replica.begin();
  for (let size = 0; size < 100; size += 1)
    transaction.request((writer) =>
      writer.upsert('cars', `${size}`, objectFromJson({ size }, 'car'), 'MERGE', () => false),
    );
  await replica.commit(transaction);
  transaction.close();
  const view = replica.read();
  const served: string[] = [];
  const own: DocumentReader = {
    get: (collection, id) => view.get(collection, id),
    all: (collection) => view.all(collection),
    collections: () => view.collections(),
    count: (collection) => view.count(collection),
    index: (collection, path) => view.index(collection, path),
    documentsWith: (attachment) => view.documentsWith(attachment),
    noteQuery: (how) => served.push(how),
  };
  const idsOf = (query: Partial<PageRequest>) =>
    atOnce(readPage(own, { collection: 'cars', filter: undefined, order: [], first: 2, ...query })).documents.map(
      ({ id }) => id,
    );

  expect(idsOf({})).toEqual(['0', '1']);
  expect(idsOf({ filter: { kind: 'gt', path, value: 97 } })).toEqual(['98', '99']);
  expect(idsOf({ order: [{ path, direction: 'DESC' }] })).toEqual(['99', '98']);
  expect(idsOf({ filter: { kind: 'exists', path: ['colour'], value: true } })).toEqual([]);
  expect(served).toEqual(['index', 'index', 'index', 'scan']);
  view.close();
  await close();
});

it('links two stores over a connection of its own, and the spoke keeps its backlog through a restart', async () => {
  await using folder = await temporaryFolder();
  const openSpoke = () => openStore({ folder: join(folder.path, 'spoke'), name: replicaNameAt('ship', 'a') });
  const [hub, first] = await Promise.all([openStore({ folder: join(folder.path, 'hub') }), openSpoke()]);
  const linked = async ({ replica }: typeof hub) => {
    await Promise.all([hub.replica.ready, replica.ready]);
    const to = (other: () => SiteConnection): SiteSocket => ({
      send: (message) => void setImmediate(() => other().receive(message)),
      close: () => void setImmediate(() => other().end()),
    });
    const scope = [{ collection: 'cars', filter: undefined, mayWrite: true }];
    const session: SiteConnection = hub.replica.spokes.accept(
      { name: 'ship', scope },
      to(() => bridge),
    );
    const bridge = replica.hub.bridge(to(() => session));
    await expect
      .poll(() => replica.hub.status, { timeout: 20_000 })
      .toMatchObject({ isWhole: true, backlog: { transactions: 0 } });
    return bridge;
  };
  (await linked(first)).end();
  const transaction = first.replica.begin();
  transaction.request((writer) => writer.upsert('cars', 'vw', { doors: 4 }, 'MERGE', () => false));
  await first.replica.commit(transaction);
  transaction.close();
  await first.close();

  const second = await openSpoke();
  await linked(second);

  const view = hub.replica.read();
  expect([...view.all('cars')].map(documentJson)).toEqual([{ _id: 'vw', doors: 4 }]);
  view.close();
  await Promise.all([second.close(), hub.close()]);
});

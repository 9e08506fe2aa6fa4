/** `tideline/tanstack-db`: a collection of a page. */
import { type CollectionConfig, createCollection } from '@tanstack/db';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { Connection, type TidelineUtils, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { Page, type Row } from './page.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let server: EmbeddedServer;
let device: Device;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer();
  device = Device.open(server);
});
afterAll(closeWorld);

const counters = ['hits'];

it('shows own writes at once and never an older version again, and ends them once the server has them', async () => {
  const page = new Page(device, { collection: 'flicker', counters });
  await page.collection.preload();
  await page.collection.insert({ _id: 'a', n: 0, hits: 0 }).isPersisted.promise;
  const shown: (readonly unknown[] | undefined)[] = [];
  page.collection.subscribeChanges((changes) => {
    for (const { type, value } of changes) shown.push(type === 'delete' ? undefined : [value.n, value.hits]);
  });
  const written: Promise<unknown>[] = [];
  for (let n = 1; n <= 30; n += 1) {
    const change = page.collection.update('a', (draft) => {
      Object.assign(draft, { n, hits: n });
    });
    written.push(change.isPersisted.promise);
    if (n % 7 === 0) await change.isPersisted.promise;
    if (n % 10 === 0) {
      device.goOffline();
      device.goOnline(0);
    }
  }
  await Promise.all(written);
  // An event more says that a value is the server's now.
  const values = new Map(shown.map((value) => [JSON.stringify(value), value]));
  expect([...values.values()]).toEqual(Array.from({ length: 30 }, (_, index) => [index + 1, index + 1]));
  expect(shown).toEqual(shown.toSorted((one, other) => Number(one?.[0]) - Number(other?.[0])));
  expect(await server.run('{ document(collection: "flicker", id: "a") { value } }')).toEqual({
    document: { value: { _id: 'a', n: 30, hits: 30 } },
  });
  await page.close();
});

// `npm run typecheck` compiles the annotations, which programs of the releases have.
it('has options that fit a CollectionConfig with their utils or without', async () => {
  await server.run('mutation { upsert(collection: "typed", document: { _id: "a" }) { __typename } }');
  const connection = new Connection({ url: device.url, webSocketImpl: WebSocket });
  const options = tidelineCollectionOptions<Row>({ connection, collection: 'typed' });
  const plain: CollectionConfig<Row, string> = options satisfies CollectionConfig<
    Row,
    string,
    never,
    TidelineUtils<Row>
  >;

  const collection = createCollection(plain);
  await collection.preload();

  expect([...collection.keys()]).toEqual(['a']);
  await collection.cleanup();
  await connection.dispose();
});

it('keeps rows and writes over a reload without a network', async () => {
  const options = { collection: 'reload', counters, offline: 'ada' };
  const first = new Page(device, options);
  await first.collection.preload();
  await first.collection.insert([{ _id: 'a', hits: 1 }, { _id: 'b' }]).isPersisted.promise;
  device.goOffline();
  first.collection.update('a', (draft) => {
    Object.assign(draft, { text: 'offline', hits: 3 });
  });
  first.collection.delete('b');
  first.collection.insert({ _id: 'c', n: 1 });
  const rows: Row[] = [
    { _id: 'a', text: 'offline', hits: 3 },
    { _id: 'c', n: 1 },
  ];
  expect(first.rows).toEqual(rows);
  await world.settled();
  expect(await first.unsent()).toBe(3);
  await first.close();
  const second = new Page(device, options);
  await world.settled();
  expect(second.rows).toEqual(rows);
  device.goOnline(0);
  const read = async () => server.run('{ documents(collection: "reload") { nodes { value } } }');
  await world.settled();
  expect(await read()).toEqual({ documents: { nodes: rows.map((value) => ({ value })) } });
  expect(second.rows).toEqual(rows);
  await second.close();
});

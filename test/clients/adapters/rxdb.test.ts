/** `tideline/rxdb`: which documents a copy in RxDB has, and what happens to edits that the server refuses. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { Random } from '../../simulation/random.ts';
import type { World } from '../../world/world.ts';
import { type Note, TestBrowser } from './rxdb-browser.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

const idsIn = async (browser: TestBrowser) => (await browser.shown()).map(({ _id }) => _id);

const upsertMany = `mutation ($collection: String!, $documents: [JSON!]!) {
  upsertMany(collection: $collection, documents: $documents) { documents { _id } }
}`;

describe('a copy in RxDB', () => {
  it('drops removed documents, also if it has to load everything again', async () => {
    await using first = await world.openServer();
    await using second = await world.openServer();
    const write = (server: EmbeddedServer, ...ids: readonly string[]) =>
      server.run(upsertMany, { collection: 'notes', documents: ids.map((_id) => ({ _id })) });
    const browser = new TestBrowser('again', 'notes', new Random(1));
    await write(first, 'a', 'b', 'c');
    await browser.open(first.url);
    await world.settled();
    expect(await idsIn(browser)).toEqual(['a', 'b', 'c']);
    browser.crash();
    await first.run('mutation { remove(collection: "notes", id: "b") { ids } }');
    await browser.open(first.url);
    await world.settled();
    expect(await idsIn(browser)).toEqual(['a', 'c']);
    browser.crash();
    // The second server has another history, and does not know the tokens of the first.
    await write(second, 'c', 'd');
    await browser.open(second.url);
    await world.settled();
    expect(await idsIn(browser)).toEqual(['c', 'd']);
    await browser.close();
  });

  it('sends the removal of a document that the app removed, inserted again and removed again', async () => {
    await using server = await world.openServer();
    await server.run(upsertMany, { collection: 'notes', documents: [{ _id: 'a' }, { _id: 'b' }] });
    const browser = new TestBrowser('twice', 'notes', new Random(1));
    await browser.open(server.url);
    await world.settled();
    expect(await idsIn(browser)).toEqual(['a', 'b']);
    const remove = async () => (await browser.notes.findOne('a').exec())?.incrementalRemove();
    browser.network = 'offline';
    // Nothing more is sent while a request has no answer: the push of this edit, or a pull that began before it.
    const sent = vi.spyOn(browser, 'send');
    await (await browser.notes.findOne('b').exec())?.incrementalPatch({ text: 'edited' });
    await world.until(() => sent.mock.calls.length > 0);
    await remove();
    await browser.notes.insert({ _id: 'a', text: 'again' });
    await remove();
    browser.network = 'online';
    await world.settled();
    const data = await server.run('{ documents(collection: "notes") { nodes { _id } } }');
    expect(data).toEqual({ documents: { nodes: [{ _id: 'b' }] } });
    await browser.close();
  });

  it('gets a twentieth of the bytes if it is opened again after one document in a hundred changed', async () => {
    await using server = await world.openServer();
    const documents = Array.from({ length: 10_000 }, (_, index) => ({
      _id: `${index}`,
      text: `the text of ${index}`,
    }));
    for (let from = 0; from < documents.length; from += 5_000) {
      await server.run(upsertMany, { collection: 'many', documents: documents.slice(from, from + 5_000) });
    }
    const browser = new TestBrowser('many', 'many', new Random(1));
    await browser.open(server.url);
    await browser.session.replication.awaitInitialReplication();
    expect(await browser.notes.count().exec()).toBe(documents.length);
    const { receivedBytes } = browser;
    browser.crash();
    const changed = documents.filter((_, index) => index % 100 === 0).map(({ _id }) => ({ _id, text: 'changed' }));
    await server.run(upsertMany, { collection: 'many', documents: changed });
    await browser.open(server.url);
    await browser.session.replication.awaitInitialReplication();
    expect(await browser.notes.count({ selector: { text: 'changed' } }).exec()).toBe(changed.length);
    expect(browser.receivedBytes - receivedBytes).toBeLessThan(receivedBytes / 20);
    await browser.close();
  }, 120_000);
});

describe('a copy of what its user may see', () => {
  let server: EmbeddedServer;
  beforeAll(async () => {
    server = await world.openServer({ JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  const asAdmin = async (...documents: readonly object[]) => {
    const { errors } = await server.ask(upsertMany, { collection: 'cars', documents }, bearer(adminSecret));
    expect(errors).toEqual([]);
  };
  const openFor = async (sub: string, where?: object) => {
    const browser = new TestBrowser(`${sub}-${where ? 'some' : 'all'}`, 'cars', new Random(1), {
      accessToken: () => tokenOf({ sub }),
      where,
    });
    await browser.open(server.url);
    return browser;
  };
  const insert = ({ notes }: TestBrowser, car: object) => notes.insert(Object.assign({ _id: '' }, car));

  it('has the documents that match, and loses those that leave the filter or the rights', async () => {
    await asAdmin(
      { _id: 'a', owner: 'ada', color: 'red' },
      { _id: 'b', owner: 'ada', color: 'red' },
      { _id: 'c', owner: 'ada', color: 'blue' },
      { _id: 'd', owner: 'bob', color: 'red' },
    );
    const browser = await openFor('ada', { path: 'color', eq: 'red' });
    await world.settled();
    expect(await idsIn(browser)).toEqual(['a', 'b']);
    await asAdmin({ _id: 'a', owner: 'bob' }, { _id: 'b', color: 'blue' }, { _id: 'c', color: 'red' });
    await world.settled();
    expect(await idsIn(browser)).toEqual(['c']);
    await insert(browser, { _id: 'e', owner: 'ada', color: 'green' });
    await world.settled();
    expect(await idsIn(browser)).toEqual(['c']);
    const { data } = await server.ask('{ document(collection: "cars", id: "e") { value } }', {}, bearer(adminSecret));
    expect(data).toEqual({ document: { value: { _id: 'e', owner: 'ada', color: 'green' } } });
    await browser.close();
  });

  it('takes back edits that the server refuses, and keeps all others', async () => {
    await asAdmin({ _id: 'f', owner: 'eve' }, { _id: 'g', owner: 'eve' });
    const browser = await openFor('eve');
    await world.settled();
    expect(await idsIn(browser)).toEqual(['f', 'g']);
    const refusals: unknown[] = [];
    browser.session.replication.error$.subscribe(({ parameters }) => refusals.push(parameters.errors));
    browser.network = 'offline';
    const edit = async (id: string, fields: object) => {
      const car = await browser.notes.findOne(id).exec(true);
      await car.incrementalModify((former: Note) => ({ ...former, ...fields }));
    };
    await edit('f', { owner: 'bob' });
    await edit('g', { color: 'red' });
    await insert(browser, { _id: 'h', owner: 'eve' });
    await insert(browser, { _id: 'i', owner: 'bob' });
    browser.network = 'online';
    await world.settled();
    expect(await idsIn(browser)).toEqual(['f', 'g', 'h']);
    await browser.session.replication.awaitInSync();
    const cars = [
      { _id: 'f', owner: 'eve' },
      { _id: 'g', owner: 'eve', color: 'red' },
      { _id: 'h', owner: 'eve' },
    ];
    expect(await browser.shown()).toEqual(cars);
    expect(JSON.stringify(refusals)).toContain('rows.0');
    const query = '{ documents(collection: "cars", where: { path: "owner", eq: "eve" }) { nodes { value } } }';
    const { data } = await server.ask(query, {}, bearer(adminSecret));
    expect(data).toEqual({ documents: { nodes: cars.map((value) => ({ value })) } });
    await browser.close();
  });

  it('comes in smaller pages if the server does not let its user ask for so much at once', async () => {
    const CLIENT_COST_PER_MINUTE = '2000';
    const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, CLIENT_COST_PER_MINUTE };
    await using strict = await world.openServer(settings);
    const documents = Array.from({ length: 20 }, (_, index) => ({ _id: `${index + 10}`, owner: 'ann' }));
    await strict.ask(upsertMany, { collection: 'cars', documents }, bearer(adminSecret));
    const browser = new TestBrowser('ann', 'cars', new Random(1), { accessToken: () => tokenOf({ sub: 'ann' }) });
    await browser.open(strict.url);
    await world.settled();
    expect(await idsIn(browser)).toEqual(documents.map(({ _id }) => _id));
    await browser.close();
  });
});

/** After an ended session, an adapter's storage has only that user's unsent writes. */
import { openDB } from 'idb';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { Connection, replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { pass, settled } from '../../world/present.ts';
import { Device } from './device.ts';
import { type Account, addMember, asAdmin, closedSite, type Member, notesOf, upsert } from './members.ts';
import { Page, type Row } from './page.ts';
import { closeWorld, emptyIndexedDb, openWorld, retryMilliseconds } from './world.ts';

let server: EmbeddedServer;
let device: Device;
let ann: Member;
let bob: Member;
beforeAll(async () => {
  const world = await openWorld();
  vi.stubGlobal('localStorage', world.page.globals.localStorage);
  server = await world.openServer(closedSite);
  device = Device.open(server);
});
afterAll(closeWorld);
beforeEach(async () => {
  emptyIndexedDb();
  [ann, bob] = [await addMember(server, 'ann'), await addMember(server, 'bob')];
  await upsert(server, 'notes', { _id: `${ann.name} 1`, project: ann.name, text: `of ${ann.name}` });
  await upsert(server, 'notes', { _id: `${ann.name} 2`, project: ann.name, text: 'counted', hits: 1 });
  device.goOnline(0);
});

interface App extends AsyncDisposable {
  texts(): Promise<readonly unknown[]>;
  count(id: string): Promise<unknown>;
}

interface Adapter {
  /** @param name under which the app stores the user's data */
  open(name: string, account: Account, fetch?: typeof globalThis.fetch): Promise<App>;
  storedText(): Promise<string>;
}

const tanStack: Adapter = {
  async open(offline, account) {
    const where = { path: 'project', in: [ann.name, bob.name] };
    const page = new Page(device, { collection: 'notes', offline, where, onError: () => undefined }, account);
    await settled();
    return {
      texts: async () => page.rows.map(({ text }) => text),
      count: async (id) => page.collection.update(id, (note) => void Object.assign(note, { hits: 2 })),
      [Symbol.asyncDispose]: () => page.close(),
    };
  },
  async storedText() {
    const values: unknown[] = [];
    for (const { name = '' } of await indexedDB.databases()) {
      const database = await openDB(name);
      for (const store of database.objectStoreNames) values.push(await database.getAll(store));
      database.close();
    }
    return JSON.stringify(values);
  },
};

const schema = {
  version: 0,
  primaryKey: '_id',
  type: 'object',
  properties: { _id: { type: 'string', maxLength: 100 }, hits: { type: 'number', $comment: 'counter' } },
} as const;

const rxdb: Adapter = {
  async open(name, account, fetch) {
    const database = await createRxDatabase({ name, storage: getRxStorageMemory(), multiInstance: false });
    const { notes } = await database.addCollections<{ notes: RxCollection<Row> }>({ notes: { schema } });
    const connection = new Connection({ url: () => device.url, accessToken: () => account.token, fetch });
    replicateTideline({ collection: notes, connection }).error$.subscribe(() => undefined);
    await settled();
    return {
      texts: async () => (await notes.find().exec()).map((note) => note.toJSON().text),
      count: async (id) => (await notes.findOne(id).exec(true)).incrementalPatch({ hits: 2 }),
      async [Symbol.asyncDispose]() {
        await database.close();
        await connection.dispose();
      },
    };
  },
  storedText: async () =>
    JSON.stringify(Array.from(getRxStorageMemory().collectionStates.values(), ({ documents }) => [...documents])),
};

const revoke = ({ name }: Member) => asAdmin(server, 'mutation ($name: ID!) { endSessions(subject: $name) }', { name });

async function expectReturnOfAnn({ open }: Adapter): Promise<void> {
  const token = await tokenOf({ sub: ann.name, iat: Math.floor(Date.now() / 1_000) });
  await using app = await open(ann.name, { token });
  await pass(retryMilliseconds);
  expect(await app.texts()).toEqual([`of ${ann.name}`, 'counted']);
  expect(await notesOf(server, ann)).toMatchObject([{ text: `of ${ann.name}` }, { text: 'counted', hits: 2 }]);
}

describe.each([
  ['TanStack DB', tanStack],
  ['RxDB', rxdb],
])('%s', (_, adapter) => {
  const hasSecret = async () => (await adapter.storedText()).includes(`"of ${ann.name}"`);

  /** Ann has her rows and an unsent write. */
  async function openAsAnn(account: Account = { token: ann.token }): Promise<App> {
    const app = await adapter.open(ann.name, account);
    device.goOffline();
    await app.count(`${ann.name} 2`);
    await settled();
    expect(await hasSecret()).toBe(true);
    return app;
  }

  it('deletes the rows of a revoked token, also from the screen', async () => {
    {
      await using app = await openAsAnn();
      await revoke(ann);
      device.goOnline(0);
      await pass(30_000);

      expect(await hasSecret()).toBe(false);
      expect(await app.texts()).not.toContain(`of ${ann.name}`);
    }
    await expectReturnOfAnn(adapter);
  });

  it("deletes the rows when the token becomes another user's", async () => {
    {
      const account = { token: ann.token };
      await using _app = await openAsAnn(account);
      account.token = bob.token;
      await pass(30_000);

      expect(await hasSecret()).toBe(false);
    }
    device.goOnline(0);
    await expectReturnOfAnn(adapter);
  });

  it("deletes the rows under the former user's name when the next user opens their own", async () => {
    await (await openAsAnn())[Symbol.asyncDispose]();
    device.goOnline(0);
    {
      await using _app = await adapter.open(bob.name, { token: bob.token });
      await pass(30_000);

      expect(await hasSecret()).toBe(false);
    }
    await expectReturnOfAnn(adapter);
  });

  it('keeps the rows of a user who is signed in in another window', async () => {
    await using _ofAnn = await openAsAnn();
    await using _ofBob = await adapter.open(bob.name, { token: bob.token });
    await pass(30_000);

    expect(await hasSecret()).toBe(true);
  });

  it.each(['expired', 'missing'])('keeps the rows while the token is %s', async (kind) => {
    const account: Account = { token: ann.token };
    await using _app = await openAsAnn(account);
    account.token = kind === 'expired' ? ann.expired : undefined;
    device.goOnline(0);
    await pass(30_000);

    expect(await hasSecret()).toBe(true);
  });
});

it("counts RxDB's push once if the session ends before its answer", async () => {
  const account = { token: ann.token };
  const losingAnswers: typeof fetch = async (url, init) => {
    const response = await fetch(url, init);
    if (!String(init?.body).includes('newDocumentState')) return response;
    account.token = bob.token;
    throw new TypeError('the answer is lost');
  };
  {
    await using app = await rxdb.open(ann.name, account, losingAnswers);
    await app.count(`${ann.name} 2`);
    await pass(30_000);

    expect(await rxdb.storedText()).not.toContain(`"of ${ann.name}"`);
  }
  await expectReturnOfAnn(rxdb);
});

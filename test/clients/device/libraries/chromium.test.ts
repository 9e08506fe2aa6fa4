/** Apollo, urql and Relay with their React hooks, in StrictMode, for a member of a project. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Browser, openBrowser } from '../../../browser/browser.ts';
import { type ServedPage, servePage } from '../../../browser/bundled-page.ts';
import { startProxy } from '../../../servers/proxy.ts';
import { type EmbeddedServer, openServer } from '../../../servers/tideline.ts';
import { addMember, asAdmin, closedSite, notesOf, upsert } from '../../adapters/members.ts';
import { compileRelay } from '../../relay-artefacts.ts';
import type { App, Screen } from './app.ts';
import { operations } from './operations.ts';
import { schemaOf } from './schema.ts';

declare const app: App;

const libraries = ['apollo', 'urql', 'relay'] as const;
type Library = (typeof libraries)[number] | 'apollo 3';

const scripts = {
  apollo: 'test/clients/device/libraries/apollo-page.ts',
  urql: 'test/clients/device/libraries/urql-page.ts',
  relay: 'test/clients/device/libraries/relay-page.ts',
};

const relayPages = [
  'query AppPagesQuery { ...App_pages }',
  `fragment App_pages on Query @refetchable(queryName: "AppMoreQuery")
    @argumentDefinitions(first: { type: "Int", defaultValue: 2 }, after: { type: "String" }) {
    notes(orderBy: [{ text: ASC }], first: $first, after: $after) @connection(key: "App_notes", filters: []) {
      edges { node { text } }
    }
  }`,
];

const served = new Map<Library, ServedPage>();
let server: EmbeddedServer;
let browser: Browser;
beforeAll(async () => {
  for (const name of libraries) served.set(name, await servePage(scripts[name]));
  const version3 = { '@apollo/client': 'apollo-client-3' };
  served.set('apollo 3', await servePage('test/clients/device/libraries/sign-in-page.ts', '', version3));
  server = await openServer({ ...closedSite, CORS_ORIGINS: [...served.values()].map(({ url }) => url).join() });
  browser = await openBrowser();
  await using artefacts = await compileRelay('App', await schemaOf(server), [
    ...Object.values(operations),
    ...relayPages,
  ]);
  await browser.context.addInitScript(`globalThis.artefacts = ${JSON.stringify(artefacts.all)}`);
});
afterAll(async () => {
  for (const opened of [browser, server, ...served.values()]) await opened[Symbol.asyncDispose]();
});

/** Opens the app for a new member, whose notes have these texts. The first of them counts those that are added. */
async function open(library: Library, texts = ['b'], search = '') {
  const member = await addMember(server, 'ann');
  const project = member.name;
  const counted = `${project} ${texts[0]}`;
  for (const text of texts) await upsert(server, 'notes', { _id: `${project} ${text}`, project, text });
  const proxy = await startProxy({ port: Number(new URL(server.url).port) });
  const page = await browser.context.newPage();
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(String(error.stack)));
  page.on('console', (message) => {
    // The app has queries outside its scopes on purpose, and a visitor may read no notes.
    const isExpected = /net::|WebSocket|would fail offline|no read rule of notes/.test(message.text());
    if (/error|warning/.test(message.type()) && !isExpected) faults.push(message.text());
  });
  await page.addInitScript((token) => localStorage.setItem('token', token), member.token);
  await page.goto(`${served.get(library)?.url}/?server=http://127.0.0.1:${proxy.port}/graphql${search}`);
  await page.evaluate(() => app.device.synced());
  const show = (names: readonly string[], id: string | null = counted) =>
    page.evaluate(({ names, id }) => app.show(names, { id: id ?? undefined }), { names, id });
  const shows = (screen: Screen) => expect.poll(() => page.evaluate(() => app.screen())).toEqual(screen);
  return {
    page,
    member,
    counted,
    show,
    shows,
    /** Shows these views alone, and forgets the commits that led there. */
    async mount(screen: Screen, id?: string | null) {
      await show(Object.keys(screen), id);
      await shows(screen);
      await page.evaluate(() => app.commits.splice(0));
    },
    /** Since `mount`, no commit has shown anything else. */
    async showedOnly(...screens: readonly Screen[]) {
      for (const commit of await page.evaluate(() => app.commits)) expect(screens).toContainEqual(commit);
    },
    add: (text: string, basedOn?: string) =>
      page.evaluate(({ basedOn, ...variables }) => app.actions.add?.(variables, basedOn), {
        project,
        text,
        counted,
        basedOn,
      }),
    addElsewhere: (text: string) => asAdmin(server, operations.add, { project, text, counted }),
    watches: (count: number) => expect.poll(() => page.evaluate(() => app.watches.size)).toBe(count),
    async goOffline() {
      proxy.cut();
      await page.waitForFunction(() => !app.device.status.get().isConnected);
    },
    async goOnline() {
      proxy.heal();
      await page.evaluate(() => dispatchEvent(new Event('online')));
      await page.evaluate(() => app.device.synced());
    },
    async [Symbol.asyncDispose]() {
      await page.close();
      await proxy[Symbol.asyncDispose]();
      expect.soft(faults).toEqual([]);
    },
  };
}

/** What five hooks show of the same notes. */
const board = (...notes: readonly string[]): Screen => {
  const texts = notes.join();
  return { count: `${notes.length}`, hits: `${notes.length - 1}`, texts, twin: texts, events: texts };
};

describe.each(libraries)('%s on the device client', (library) => {
  it('shows whole transactions once, live, offline and after a reload, and sends them later', async () => {
    await using tab = await open(library);
    await tab.mount(board('b'));

    await tab.addElsewhere('c');
    await tab.shows(board('b', 'c'));
    await tab.goOffline();
    expect(await tab.add('a')).toBeUndefined();
    await tab.page.evaluate(async () => void (await app.actions.refetch?.()));
    await tab.shows(board('a', 'b', 'c'));
    await tab.showedOnly(board('b'), board('b', 'c'), board('a', 'b', 'c'));

    await tab.page.reload();
    await tab.mount(board('a', 'b', 'c'));
    expect(await tab.page.evaluate(() => app.actions.once?.())).toBe(3);
    await tab.goOnline();
    await tab.showedOnly(board('a', 'b', 'c'));
    expect(await notesOf(server, tab.member)).toHaveLength(3);
  });

  it('fails a write that the device refuses, and rolls back one that the server refuses', async () => {
    await using tab = await open(library);
    await tab.mount(board('b'));
    await tab.goOffline();

    expect(await tab.add('longer than ten')).toBe('BAD_USER_INPUT');
    await tab.add('NO_STOCK');
    await tab.shows(board('NO_STOCK', 'b'));
    await tab.goOnline();

    await tab.shows(board('b'));
    await tab.showedOnly(board('b'), board('NO_STOCK', 'b'));
    await tab.mount({ refused: 'NO_STOCK' });
  });

  it('passes basedOn on, and lets no late result of a mutation overwrite newer data', async () => {
    await using tab = await open(library);
    await tab.mount(board('b'));
    const basedOn = await tab.page.evaluate(() => {
      app.gate = new Promise((resolve) => Object.assign(app, { openGate: resolve }));
      return app.device.basedOn();
    });

    const added = tab.add('c', basedOn);
    await tab.shows(board('b', 'c'));
    await tab.addElsewhere('d');
    await tab.mount(board('b', 'c', 'd'));
    await tab.page.evaluate(() => app.openGate());
    await added;

    await tab.addElsewhere('e');
    await tab.shows(board('b', 'c', 'd', 'e'));
    await tab.showedOnly(board('b', 'c', 'd'), board('b', 'c', 'd', 'e'));
    expect(await tab.page.evaluate(() => app.bases)).toContain(basedOn);
  });

  it('follows its variables, and watches nothing while it skips', async () => {
    await using tab = await open(library, ['b', 'c']);
    await tab.mount({ hits: '' }, null);
    await tab.watches(0);

    await tab.mount({ hits: '0' });
    await tab.addElsewhere('d');
    await tab.shows({ hits: '1' });
    await tab.mount({ hits: '0' }, `${tab.member.name} c`);
    await tab.watches(1);

    await tab.show(['hits'], null);
    await tab.watches(0);
  });

  it('stops its watches at unmount, and is current when it is asked or mounted again', async () => {
    await using tab = await open(library);
    await tab.mount(board('b'));

    await tab.mount({});
    await tab.watches(0);
    await tab.addElsewhere('c');
    await tab.page.evaluate(() => app.device.synced());

    expect(await tab.page.evaluate(() => app.actions.once?.())).toBe(2);
    await tab.mount(board('b', 'c'));
  });

  it('recovers from NOT_SYNCED, and is then live at the server', async () => {
    await using tab = await open(library);
    const comment = (text: string) => upsert(server, 'comments', { _id: tab.counted + text, note: tab.counted, text });
    await comment('x');
    await tab.goOffline();
    await tab.mount({ comments: 'NOT_SYNCED' });

    await tab.goOnline();
    // Relay has thrown the error, so the app resets its boundary, and gives another fetchKey.
    if (library === 'relay') await tab.mount({}).then(() => tab.show(['comments'], 'again'));

    await tab.shows({ comments: 'x' });
    await comment('y');
    await tab.shows({ comments: 'x,y' });
  });

  it('shows an unsent write although a result of the server has the same row without it', async () => {
    await using tab = await open(library);
    await upsert(server, 'comments', { note: tab.counted, text: 'x' });
    await tab.mount({ count: '1', hits: '0', comments: 'x' });
    await tab.goOffline();

    await tab.add('c');

    await expect.poll(() => tab.page.evaluate(() => app.screen())).toMatchObject({ count: '2', hits: '1' });
    await tab.goOnline();
    await tab.shows({ count: '2', hits: '1', comments: 'x' });
  });

  it.each(['online', 'offline'])('keeps nothing of the former user when another signs in %s', async (network) => {
    await using tab = await open(library, ['secret']);
    const bob = await addMember(server, 'bob');
    for (const text of ['x', 'y']) await upsert(server, 'notes', { project: bob.name, text });
    await tab.mount(board('secret'));
    await tab.mount({ count: '1', twin: 'secret', hits: '0' });

    if (network === 'offline') await tab.goOffline();
    await tab.page.evaluate((token) => {
      localStorage.setItem('token', token);
      return app.device.connection.user();
    }, bob.token);

    expect(await tab.page.evaluate(() => app.actions.cached?.())).not.toContain('secret');
    await expect.poll(() => tab.page.evaluate(() => JSON.stringify(app.screen()))).not.toContain('secret');
    await tab.goOnline();
    await tab.shows({ count: '2', twin: 'x,y', hits: '' });
  });

  it.each<Screen>([{}, { twin: 'secret' }])(
    'keeps nothing once the client is cleared, while it shows %j',
    async (screen) => {
      await using tab = await open(library, ['secret']);
      await tab.mount(board('secret'));
      await tab.mount(screen);

      await tab.page.evaluate(() => app.device.clear());

      expect(await tab.page.evaluate(() => app.actions.cached?.())).not.toContain('secret');
      await expect.poll(() => tab.page.evaluate(() => JSON.stringify(app.screen()))).not.toContain('secret');
    },
  );
});

it.each([
  ['fetchMore with updateQuery', 'apollo', ''],
  ['fetchMore with relayStylePagination', 'apollo', '&policies'],
  ['fetchMore without any setting', 'apollo', '&nodes'],
  ['fetchMore with relayStylePagination and nodes', 'apollo', '&policies&nodes'],
  ['usePaginationFragment', 'relay', ''],
] as const)('keeps all pages of %s live, without a gap or a row twice', async (_, library, search) => {
  await using tab = await open(library, ['b', 'c', 'd', 'e', 'f'], search);
  const more = () => tab.page.evaluate(async () => void (await app.actions.more?.()));
  await tab.goOffline();
  await tab.mount({ count: '5', pages: 'b,c' });
  await more();
  await tab.mount({ count: '5', pages: 'b,c,d,e' });

  await tab.add('a');
  await tab.shows({ count: '6', pages: 'a,b,c,d,e' });
  await tab.showedOnly({ count: '5', pages: 'b,c,d,e' }, { count: '6', pages: 'a,b,c,d,e' });
  await more();
  await tab.shows({ count: '6', pages: 'a,b,c,d,e,f' });

  await tab.mount({ count: '6' });
  await tab.watches(1);
  await tab.add('cc');
  await tab.mount({ pages: 'a,b,c,cc,d,e,f' });
  await tab.page.evaluate(() =>
    app.device.execute('mutation { removeNotes(where: { text: { lt: "f" } }) { deletedIds } }'),
  );
  await tab.shows({ pages: 'f' });
});

describe('Apollo on the device client', () => {
  it('gives a lazy query no old answer, and then keeps it in step with the other hooks', async () => {
    await using tab = await open('apollo');
    await tab.mount({ count: '1' });
    await tab.mount({ lazy: '' });
    await tab.watches(0);
    await tab.addElsewhere('c');
    await tab.page.evaluate(() => app.device.synced());

    expect(await tab.page.evaluate(() => app.actions.lazy?.())).toBe(2);

    const [before, after] = [
      { lazy: '2', subscribed: 'b,c' },
      { lazy: '3', subscribed: 'b,c,d' },
    ];
    await tab.mount(before);
    await tab.addElsewhere('d');
    await tab.shows(after);
    await tab.showedOnly(before, after);
  });

  it("gives a suspending query the next user's data", async () => {
    await using tab = await open('apollo', ['secret']);
    const bob = await addMember(server, 'bob');
    await upsert(server, 'notes', { project: bob.name, text: 'x' });
    await tab.mount({ texts: 'secret', events: 'secret' });

    await tab.page.evaluate((token) => localStorage.setItem('token', token), bob.token);

    await tab.shows({ texts: 'x', events: 'x' });
  });

  it('is loading between two users under Apollo 3, and then shows the next', async () => {
    await using tab = await open('apollo 3', ['secret']);
    const bob = await addMember(server, 'bob');
    await upsert(server, 'notes', { project: bob.name, text: 'x' });
    await tab.mount({ texts: 'secret' });

    for (const { token, texts } of [
      { token: bob.token, texts: 'x' },
      { token: '', texts: 'no notes' },
    ]) {
      await tab.page.evaluate(async (token) => {
        localStorage.setItem('token', token);
        await app.actions.refetch?.();
      }, token);
      await tab.shows({ texts });
      await tab.showedOnly({ texts: 'loading' }, { texts });
      await tab.mount({ texts });
    }
  });

  it('keeps local fields reactive beside live ones', async () => {
    await using tab = await open('apollo', ['b'], '&policies');
    await tab.mount({ marked: '0!' });

    await tab.addElsewhere('c');

    await tab.shows({ marked: '1!' });
  });
});

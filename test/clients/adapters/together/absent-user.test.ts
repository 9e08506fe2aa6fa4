/** Ann edits what she has opened without her token, and Bob signs in before the edits are sent. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { clearStored } from '../../../../clients/outbox/clear-stored.ts';
import { indexedDbStorage } from '../../../../clients/storage/indexed-db-storage.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin } from '../members.ts';
import { openers } from '../several.ts';
import { closeWorld, openWorld, retryMilliseconds } from '../world.ts';
import { type Person, type Tab, Team, teamSite } from './team.ts';

let world: World;
let server: EmbeddedServer;
let team: Team;
let ann: Person;
let bob: Person;
let signedIn: Person | 'nothing' | 'a failure';
let tab: Tab;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(teamSite);
});
afterAll(closeWorld);
beforeEach(async () => {
  vi.stubGlobal('localStorage', world.page.globals.localStorage);
  team = await Team.open(server);
  ann = await team.add('ann');
  bob = await team.add('bob');
  signedIn = 'nothing';
  tab = openTab();
  ann.device.goOffline();
});
afterEach(async () => {
  await team[Symbol.asyncDispose]();
  vi.unstubAllGlobals();
});

/** All users have the same `offline` name. */
const openTab = () =>
  team.tab({
    name: team.id,
    device: ann.device,
    get token() {
      if (signedIn === 'a failure') throw new Error('503');
      return signedIn === 'nothing' ? undefined : signedIn.token;
    },
  });

async function become(next: typeof signedIn) {
  signedIn = next;
  await tab.connection.user();
}

async function reloadWithoutToken() {
  await tab[Symbol.asyncDispose]();
  signedIn = 'nothing';
  tab = openTab();
}

const status = () => tab.connection.status.get();

describe('a text', () => {
  const authors = async () => (await team.documents()).map(({ author }) => author);

  async function type(options = {}) {
    const editor = tab.open(options);
    editor.type('draft');
    await world.settled();
    expect(editor.waiting()).toBe(1);
    return editor;
  }

  async function shareName() {
    for (const person of [bob, ann]) {
      await become(person);
      await tab.open().destroy();
    }
  }

  it.each(['in memory', 'stored', 'reloaded'])('keeps the edits from Bob, and for Ann: %s', async (kind) => {
    const options = kind === 'in memory' ? { offline: undefined } : {};
    await become(ann);
    if (kind === 'reloaded') await shareName().then(reloadWithoutToken);
    await become('nothing');
    const editor = await type(options);

    await become(bob);
    ann.device.goOnline(0);
    const next = await tab.load(options);
    await next.send('Bob');

    expect([next.shown(), await team.text(), status().refused]).toEqual(['Bob', 'Bob', []]);
    expect(editor.status.get().error?.code).toBe('UNAUTHENTICATED');
    await become('nothing');
    expect((await tab.load(options)).shown()).not.toContain('draft');
    await become(ann);
    await (await tab.load(options)).send('!');
    await world.pass(retryMilliseconds);
    expect(await team.text()).toContain('draft');
  });

  it('is not taken for that of Bob, who alone has stored texts', async () => {
    await become(bob);
    await tab.open().destroy();
    await reloadWithoutToken();
    await become(ann);
    await become('nothing');
    await type();

    await become(ann);
    ann.device.goOnline(0);

    await world.pass(retryMilliseconds);
    expect(await authors()).toEqual([ann.name]);
  });

  it('stays open for Bob if it has no edit', async () => {
    ann.device.goOnline(0);
    await become(ann);
    await become('nothing');
    const editor = await tab.load({ initial: (doc) => doc.getText().insert(0, 'Dear ') });

    await become(bob);
    await editor.send('Ann');

    expect(await team.text()).toBe('Dear Ann');
  });

  it('gives the edits of a visitor to the first user after clearStored', async () => {
    await shareName();
    await reloadWithoutToken();
    await clearStored(team.id);
    await type();

    await become(bob);
    ann.device.goOnline(0);

    await world.pass(retryMilliseconds);
    expect(await authors()).toEqual([bob.name]);
  });
});

describe.each(openers)('a collection of %s', (library, opener) => {
  const draft = () => `${team.id} draft`;
  const issue = async () =>
    JSON.stringify(await asAdmin(server, `{ document(collection: "issues", id: "${draft()}") { _id } }`));

  async function open(collection = 'issues') {
    const refused = vi.fn();
    const rows = await opener({ connection: tab.connection, collection, name: team.id, waits: vi.fn(), refused });
    onTestFinished(async () => void (await rows.close()));
    return { ...rows, refused };
  }

  async function insert() {
    const issues = await open();
    await issues.insert({ _id: draft(), workspace: team.id });
    await world.until(() => status().waiting === 1);
    return issues;
  }

  it.each(['nothing', 'a failure'] as const)('sends the write as Ann, if she returns after %s', async (lack) => {
    await become(ann);
    await become(lack);
    await insert();

    await become(ann);
    ann.device.goOnline(0);

    await world.pass(retryMilliseconds);
    expect(await issue()).toContain(draft());
  });

  if (library === 'TanStack DB') {
    it.each(['the same', 'a new'])('lists the write for Ann alone, on %s page', async (page) => {
      await become(ann);
      if (page === 'a new') {
        ann.device.goOnline(0);
        const workspaces = await open('workspaces');
        await world.pass(retryMilliseconds);
        expect(await workspaces.has(team.id)).toBe(true);
        await workspaces.close();
        await reloadWithoutToken();
        ann.device.goOffline();
      }
      await become('nothing');
      const issues = await insert();

      await become(bob);
      ann.device.goOnline(0);
      const stored = indexedDbStorage(`__outbox ${team.id}`);
      await world.pass(retryMilliseconds);
      expect([...(await stored.read('outbox write ')).values()]).toMatchObject([{ state: 'refused' }]);

      expect([await issues.has(draft()), status().refused, issues.refused.mock.calls]).toEqual([false, [], []]);
      expect(await issue()).not.toContain(draft());
      await become(ann);
      expect(status().refused).toMatchObject([{ rows: [{ _id: draft() }] }]);
    });
  } else {
    it.each(['nothing', 'a failure'] as const)('waits for Ann, and takes nothing of Bob, after %s', async (lack) => {
      await become(ann);
      await become(lack);
      const issues = await insert();

      await become(bob);
      ann.device.goOnline(0);

      await expect(issues.insert({ _id: 'by Bob' })).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
      await world.pass(retryMilliseconds);
      expect(status().error?.code).toBe('UNAUTHENTICATED');
      expect([await issue(), await issues.has(team.id)]).toEqual(['{"document":null}', false]);
      await become(ann);
      await world.pass(retryMilliseconds);
      expect(await issue()).toContain(draft());
      expect(await issues.has(team.id)).toBe(true);
    });

    it.each(['before', 'after'])(
      'keeps a write that awaits the network, if the page notices Bob %s that',
      async (when) => {
        await become(ann);
        await become('nothing');
        const issues = await insert();
        await world.settled();

        signedIn = bob;
        if (when === 'before') await world.settled();
        ann.device.goOnline(0);
        await world.settled();

        await expect(issues.insert({ _id: 'by Bob' })).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
        expect([await issue(), issues.refused.mock.calls]).toEqual(['{"document":null}', []]);
        await become(ann);
        await world.pass(retryMilliseconds);
        expect(await issue()).toContain(draft());
      },
    );

    it('goes to Bob once the write is refused, without the refusal', async () => {
      await become(ann);
      await become('nothing');
      const issues = await insert();
      ann.device.goOnline(0);
      await world.pass(retryMilliseconds);
      expect(status()).toMatchObject({ waiting: 0, refused: [{ rows: [{ _id: draft() }] }] });

      await become(bob);

      await world.pass(retryMilliseconds);
      expect(await issues.has(team.id)).toBe(true);
      expect(status().refused).toEqual([]);
    });
  }
});

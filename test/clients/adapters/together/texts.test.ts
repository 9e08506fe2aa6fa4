/** `tideline/yjs` for members under a rule through references, on default rate limits. */

import { createCollection } from '@tanstack/db';
import { openDB } from 'idb';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import * as Y from 'yjs';
import { tidelineCollectionOptions } from '../../../../clients/tanstack-db/tanstack-db.ts';
import { toBase64 } from '../../../../clients/yjs/updates.ts';
import { clearStored, initialUpdate, sendStoredTexts } from '../../../../clients/yjs/yjs.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import type { World } from '../../../world/world.ts';
import { upsert } from '../members.ts';
import { received } from '../page.ts';
import { closeWorld, openWorld } from '../world.ts';
import { type Person, type Tab, Team, teamSite } from './team.ts';

let world: World;
let server: EmbeddedServer;
let team: Team;
let ann: Person;
let bob: Person;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(teamSite);
});
afterAll(closeWorld);
beforeEach(async () => {
  team = await Team.open(server);
  [ann, bob] = [await team.add('ann'), await team.add('bob')];
});
afterEach(() => team[Symbol.asyncDispose]());

const close = (tab: Tab) => tab[Symbol.asyncDispose]();
const filled = (content: string) => (doc: Y.Doc) => doc.getText().insert(0, content);

describe('a text', () => {
  it('shows each what the other types, and stores a burst of keystrokes as one document with its fields', async () => {
    const [one, other] = [await team.tab(ann).load({ fields: { device: 'phone' } }), await team.tab(bob).load()];
    for (const character of 'Hello') one.type(character);
    await world.settled();
    expect(other.shown()).toBe('Hello');
    expect(await team.documents()).toMatchObject([{ text: team.id, device: 'phone', author: ann.name }]);

    other.type(', Ann');
    await world.settled();
    expect(one.shown()).toBe('Hello, Ann');
    expect(one.status.get()).toEqual({ isConnected: true, waiting: 0, refused: [] });
  });

  it('is loaded once: after a reload, only changes travel', async () => {
    const writer = await team.tab(bob).load();
    await writer.send('x'.repeat(100_000));
    const first = team.tab(ann);
    await first.load();
    await close(first);
    await writer.send('!');

    received.characters = 0;
    const tab = team.tab(ann);
    const reader = await tab.load();
    await world.settled();
    expect(reader.shown().length).toBe(100_001);
    await writer.send('?');
    await world.settled();
    expect(reader.shown().length).toBe(100_002);
    expect(received.characters + tab.received.join('').length).toBeLessThan(3_000);
  });

  it('sends what a document had before its provider, once', async () => {
    const [tab, doc] = [team.tab(ann), new Y.Doc()];
    doc.getText().insert(0, 'from before');
    const first = await tab.load({}, doc);
    await world.settled();
    expect(await team.text()).toBe('from before');
    await first.sent();
    await first.destroy();

    const second = await tab.load({ offline: undefined }, doc);
    expect(second.waiting()).toBe(0);
    expect(await team.documents()).toHaveLength(1);
  });

  it('goes with its issue, and is empty for those who are no members', async () => {
    const editor = await team.tab(ann).load();
    await editor.send('secret');
    await team.remove('memberships', bob.name);
    expect((await team.tab(bob).load()).shown()).toBe('');

    await team.remove('issues', team.id);
    expect(await team.documents()).toEqual([]);
    await editor.send(' and more');
    expect(editor.refused()).toMatchObject([{ error: { code: 'FORBIDDEN' } }]);
  });

  it('rejects whenLoaded for a collection that the server refuses, and names a wrong option', async () => {
    const tab = team.tab(ann);
    const editor = tab.open({ collection: '__nothing' });
    await expect(editor.whenLoaded).rejects.toMatchObject({ name: 'RequestError' });
    expect(editor.status.get()).toMatchObject({ loading: undefined, error: { name: 'RequestError' } });
    expect(() => tab.open({ fields: { update: 1 } })).toThrow('fields.update is set by the provider');
    expect(() => tab.open({ fields: { when: Number.NaN } })).toThrow('fields.when is NaN');
    expect(() => tab.open({ compactAfter: 0 })).toThrow('compactAfter is 0');
  });
});

describe('without a network', () => {
  it('starts from the stored text, keeps edits through a reload, and merges them', async () => {
    const other = await team.tab(bob).load();
    await other.send('middle');
    const first = team.tab(ann);
    const editor = await first.load();
    ann.device.goOffline();
    for (const character of ' end') editor.type(character);
    expect(first.connection.status.get().waiting).toBe(1);
    await close(first);
    await other.send('start ', 0);

    const { token } = ann;
    ann.token = undefined;
    const again = await team.tab(ann).load();
    expect([again.shown(), again.waiting()]).toEqual(['middle end', 1]);
    ann.token = token;
    ann.device.goOnline(0);
    await world.settled();
    for (const { shown } of [again, other]) expect(shown()).toBe('start middle end');
  });

  it('sends the edits of a text that was closed, also from a later page that opens no text', async () => {
    ann.device.goOffline();
    const first = team.tab(ann);
    const closed = first.open();
    closed.type('one ');
    await closed.destroy();
    ann.device.goOnline(0);
    await world.settled();
    expect(await team.text()).toBe('one ');

    const editor = await first.load();
    ann.device.goOffline();
    editor.type('two');
    await close(first);
    const { connection, texts } = team.tab(ann);
    await sendStoredTexts(texts);
    expect(connection.status.get().waiting).toBe(1);
    ann.device.goOnline(0);
    await world.settled();
    expect(connection.status.get().waiting).toBe(0);
    expect(await team.text()).toBe('one two');
  });

  it('shows tabs the edits of each other, and one sends those of a tab that was closed', async () => {
    const [leaving, staying] = [team.tab(ann), team.tab(ann)];
    const [one, other] = [await leaving.load(), await staying.load()];
    ann.device.goOffline();
    one.type('typed here');
    await world.settled();
    expect(other.shown()).toBe('typed here');
    expect(staying.connection.status.get().waiting).toBe(1);

    await close(leaving);
    ann.device.goOnline(0);
    await other.sent();
    expect(await team.text()).toBe('typed here');
  });

  it('clearStored deletes the texts, and the page stores those that it opens afterwards', async () => {
    const tab = team.tab(ann);
    const editor = await tab.load();
    await editor.send('cleared');
    await editor.destroy();
    await clearStored(ann.name);
    ann.device.goOffline();
    tab.open().type('stored');
    await close(tab);

    expect((await team.tab(ann).load()).shown()).toBe('stored');
  });

  it('W5: keeps the edits of a user from the next one, and sends them when their user is back', async () => {
    const tab = team.tab(ann);
    const [editor, own] = [await tab.load(), ann.token];
    ann.device.goOffline();
    editor.type('by Ann');
    ann.token = bob.token;
    await tab.connection.user();
    expect(editor.status.get().error?.message).toContain('another user has signed in');
    expect(tab.connection.status.get()).toMatchObject({ waiting: 0, error: undefined });

    ann.device.goOnline(0);
    const next = await tab.load();
    await next.send('by Bob');
    expect([next.shown(), await team.text()]).toEqual(['by Bob', 'by Bob']);
    ann.token = own;
    await tab.connection.user();
    await world.settled();
    expect((await team.documents()).map(({ author }) => author).sort()).toEqual([ann.name, bob.name]);
  });

  it('lists edits that were refused without a token for the user who returns', async () => {
    const tab = team.tab(ann);
    const own = ann.token;
    await tab.connection.user();
    ann.token = '';
    const editor = await tab.load({ offline: undefined });
    await editor.send('no token');

    ann.token = own;
    await tab.connection.user();

    await world.settled();
    expect(editor.refused()).toMatchObject([{ rows: [{ after: { typed: 'no token' } }] }]);
    await editor.send('!');
    expect(await team.text()).toBe('no token!');
  });

  it('sends a text after the issue that was created offline, across a reload', async () => {
    const issuesOf = ({ connection }: Tab) => {
      const options = { connection, collection: 'issues', offline: ann.name };
      const issues = createCollection(tidelineCollectionOptions<{ _id: string; workspace: string }>(options));
      issues.subscribeChanges(() => undefined);
      return issues;
    };
    const text = `${team.id} new`;
    ann.device.goOffline();
    const first = team.tab(ann);
    const issues = issuesOf(first);
    issues.insert({ _id: text, workspace: team.id });
    first.open({ text }).type('the description');
    await world.settled();
    expect(first.connection.status.get().waiting).toBe(2);
    await issues.cleanup();
    await close(first);

    const tab = team.tab(ann);
    const [loaded, again] = [tab.load({ text }), issuesOf(tab)];
    const editor = await loaded;
    expect(editor.shown()).toBe('the description');
    ann.device.goOnline(0);
    await editor.sent();
    expect([await team.text(text), editor.refused()]).toEqual(['the description', []]);
    await again.cleanup();
  });
});

describe('a refused edit', () => {
  it('is handed to the app, also after a reload, and goes along with the next one', async () => {
    const first = team.tab(ann);
    const editor = await first.load();
    await team.allow(ann, { edits: false });
    await editor.send('one ');
    await editor.send('two ');
    const refused = [{ error: { code: 'FORBIDDEN' }, rows: [{ after: { text: team.id, typed: 'one two ' } }] }];
    expect(first.connection.status.get().refused).toMatchObject(refused);
    await close(first);

    const again = await team.tab(ann).load();
    expect([again.shown(), again.refused()]).toMatchObject(['one two ', refused]);
    await team.allow(ann);
    await again.send('three');
    expect([await team.text(), again.refused()]).toEqual(['one two three', []]);
  });

  it('that was dismissed leaves a new document, and goes along with an edit of the old one', async () => {
    const tab = team.tab(ann);
    const editor = await tab.load();
    await team.allow(ann, { edits: false });
    await editor.send('one ');
    await editor.refused()[0]?.dismiss();
    expect([(await tab.load()).shown(), tab.connection.status.get().refused]).toEqual(['', []]);

    await team.allow(ann);
    await editor.send('two');
    expect(await team.text()).toBe('one two');
  });

  it('of an earlier page that is dismissed still goes along with an edit that builds on it', async () => {
    const first = team.tab(ann);
    const editor = await first.load();
    await team.allow(ann, { edits: false });
    await editor.send('one ');
    await close(first);
    await team.allow(ann);

    const again = await team.tab(ann).load();
    await again.refused()[0]?.dismiss();
    await again.send('two');
    expect(await team.text()).toBe('one two');
  });

  it('that two tabs are refused comes to rest', async () => {
    const editors = [await team.tab(ann).load(), await team.tab(ann).load()];
    await team.allow(ann, { edits: false });
    for (const character of 'abc') {
      for (const editor of editors) editor.type(character);
      await world.settled();
      expect(editors.every(({ refused }) => refused().length > 0)).toBe(true);
    }
    await world.settled();
    expect(editors.map(({ waiting, shown }) => [waiting(), shown().length])).toEqual([
      [0, 6],
      [0, 6],
    ]);
  });

  it('of a paste past the limits blocks the text only until the paste is deleted', async () => {
    const editor = await team.tab(ann).load();
    const undoing = new Y.UndoManager(editor.doc.getText());
    await editor.send('x'.repeat(500_000));
    await editor.send('kept');
    expect(editor.refused()).toMatchObject([{ error: { code: 'BAD_USER_INPUT', message: /update/ } }]);

    undoing.stopCapturing();
    editor.doc.getText().delete(0, 500_000);
    await editor.sent();
    expect([await team.text(), editor.refused()]).toEqual(['kept', []]);
  });
});

describe('what the server has lost or cannot be read', () => {
  it('is skipped, reported and left alone, and the text goes on', async () => {
    const foreign = new Y.Doc();
    foreign.getText().insert(0, 'second format');
    const values = ['not base64!', 'AQID', toBase64(Y.encodeStateAsUpdateV2(foreign)), undefined];
    const ids = values.map((_, at) => `${team.id} damaged ${at}`);
    for (const [at, update] of values.entries())
      await upsert(server, 'textUpdates', { _id: ids[at], text: team.id, update });
    const damaged: string[] = [];
    const editor = await team.tab(ann).load({ compactAfter: 2, onDamaged: (id) => damaged.push(id) });
    for (const character of 'abc') await editor.send(character);

    expect(damaged.sort()).toEqual(ids);
    await world.settled();
    expect((await team.documents()).length).toBeLessThan(ids.length + 3);
    expect((await team.documents()).map(({ _id }) => _id)).toEqual(expect.arrayContaining(ids));
    expect((await team.tab(bob).load({ onDamaged() {} })).shown()).toBe('abc');
  });

  it('comes back with the next edit of somebody who has it', async () => {
    const [one, other] = [await team.tab(ann).load(), await team.tab(bob).load()];
    await one.send('lost ');
    await world.settled();
    expect(other.shown()).toBe('lost ');
    const [lost] = await team.documents();
    await team.remove('textUpdates', lost?._id ?? '');
    const marker = initialUpdate((doc) => doc.getMap('marker').set('seen', true)) ?? new Uint8Array();
    await upsert(server, 'textUpdates', { text: team.id, update: toBase64(marker) });
    await world.settled();
    expect(other.doc.getMap('marker').size).toBe(1);

    await other.send('and found');
    expect(await team.text()).toBe('lost and found');
  });
});

describe('an initial text', () => {
  it('that two clients fill in at once appears once, and looking at it writes nothing', async () => {
    const options = { initial: filled('plain') };
    const [one, other] = await Promise.all([team.tab(ann).load(options), team.tab(bob).load(options)]);
    expect([one.shown(), other.shown(), one.waiting(), await team.documents()]).toEqual(['plain', 'plain', 0, []]);

    one.type('<', 0);
    other.type('>');
    await world.settled();
    for (const { shown } of [one, other]) expect(shown()).toBe('<plain>');
    expect((await team.tab(bob).load({ initial: filled('<plain>'), offline: undefined })).shown()).toBe('<plain>');
  });

  it('is not filled in from a stored copy that may be outdated', async () => {
    const first = team.tab(ann);
    await first.load({ initial: filled('plain') });
    await close(first);
    await (await team.tab(bob).load({ initial: filled('plain') })).send(' and more');

    expect((await team.tab(ann).load({ initial: filled('plain and more') })).shown()).toBe('plain and more');
  });
});

it('a reader writes nothing when Yjs tidies the formats of others', async () => {
  const reader = await team.tab(await team.add('cy', { edits: false })).load();
  reader.doc.getText();
  const [one, other] = [await team.tab(ann).load(), await team.tab(bob).load()];
  await one.send('bold');
  await world.settled();
  expect(other.shown()).toBe('bold');
  const origins: unknown[] = [];
  reader.doc.on('update', (_, origin) => origins.push(origin));

  for (const { doc } of [one, other]) doc.getText().format(0, 4, { bold: true });
  await world.settled();
  expect(origins).toContain(null);
  expect(reader.status.get()).toMatchObject({ waiting: 0, refused: [] });
});

it.each(['reload', 'reconnection'])('deletes the closed texts of a removed member after a %s', async (event) => {
  await using other = await Team.open(server);
  await upsert(server, 'memberships', { workspace: other.id, userId: ann.name, edits: true });
  const tab = team.tab(ann);
  for (const text of [team.id, other.id]) {
    const editor = await tab.load({ text });
    await editor.send('secret');
    if (text === team.id) await editor.destroy();
  }
  const database = await openDB(`tideline texts:textUpdates ${ann.name}`);
  const storedTexts = async () => {
    const keys = [...(await database.getAllKeys('sent')), ...(await database.getAllKeys('documents'))];
    return new Set(keys.map((key) => Object(key)[1]));
  };
  expect(await storedTexts()).toEqual(new Set([team.id, other.id]));

  ann.device.goOffline();
  await world.settled();
  expect(tab.connection.status.get().isConnected).toBe(false);
  await team.remove('memberships', ann.name);
  if (event === 'reload') await close(tab);
  ann.device.goOnline(0);
  if (event === 'reload') await sendStoredTexts(team.tab(ann).texts);

  await world.settled();
  expect(await storedTexts()).toEqual(new Set([other.id]));
});

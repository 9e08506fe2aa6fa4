/** The number and the size of a text's documents follow the text, not its history. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import * as Y from 'yjs';
import { planOf } from '../../../../clients/yjs/compaction.ts';
import { toBase64 } from '../../../../clients/yjs/updates.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin } from '../members.ts';
import { closeWorld, openWorld } from '../world.ts';
import { Team, teamSite } from './team.ts';

let world: World;
let server: EmbeddedServer;
let team: Team;
/** The bodies of the requests that removed documents. */
const compactions: string[] = [];
/** No compaction reaches the server before so many have begun. */
let atOnce = 1;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(teamSite);
  const { fetch } = globalThis;
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, options) => {
    if (String(options?.body).includes('"_deleted"')) {
      compactions.push(String(options?.body));
      await world.until(() => compactions.length >= atOnce);
    }
    return await fetch(url, options);
  });
});
afterAll(closeWorld);
beforeEach(async () => {
  team = await Team.open(server);
  compactions.length = 0;
  atOnce = 1;
});
afterEach(() => team[Symbol.asyncDispose]());

function updatesOf(...pieces: readonly string[]): Uint8Array[] {
  const [doc, updates] = [new Y.Doc(), [] as Uint8Array[]];
  doc.on('update', (update) => updates.push(update));
  for (const piece of pieces) doc.getText().insert(doc.getText().length, piece);
  return updates;
}

async function store(updates: readonly Uint8Array[]): Promise<void> {
  const documents = updates.map((update) => ({ text: team.id, update: toBase64(update) }));
  const mutation = 'mutation ($d: [JSON!]!) { upsertMany(collection: "textUpdates", documents: $d) { __typename } }';
  await asAdmin(server, mutation, { d: documents });
}

const count = async () => (await team.documents()).length;
const bytes = async () => (await team.documents()).reduce((sum, { update = '' }) => sum + update.length, 0);

it('by default, the writer compacts at 150 documents at the latest, and those who watch do not', async () => {
  await store(updatesOf(...'x'.repeat(149)));
  const [writer, watcher] = [
    await team.tab(await team.add('ann')).load(),
    await team.tab(await team.add('bob')).load(),
  ];
  await writer.send('!');

  await world.settled();
  expect(await count()).toBe(1);
  await watcher.send('?');
  expect([await team.text(), compactions.length]).toEqual([watcher.shown(), 1]);
  expect(watcher.shown()).toHaveLength(151);
  expect(await bytes()).toBeLessThan(300);
});

it('more documents than one transaction takes are compacted in several', async () => {
  await store(updatesOf(...'x'.repeat(700)));
  await (await team.tab(await team.add('ann')).load()).send('!');

  await world.settled();
  expect(await count()).toBe(1);
  expect(await team.text()).toBe(`${'x'.repeat(700)}!`);
});

it('two compactions of the same documents lose nothing', async () => {
  await store(updatesOf(...'abcdef'));
  atOnce = 2;
  const people = [await team.add('ann'), await team.add('bob')];
  const editors = await Promise.all(people.map((person) => team.tab(person).load({ compactAfter: 2 })));
  for (const editor of editors) editor.type('!');

  await world.settled();
  expect(compactions.length).toBeGreaterThan(1);
  expect(await count()).toBeLessThan(4);
  expect(await team.text()).toBe('abcdef!!');
});

it('drops a large deletion at once, although the editor could undo it', async () => {
  const editor = await team.tab(await team.add('ann')).load();
  const undoing = new Y.UndoManager(editor.doc.getText());
  await editor.send(`${'x'.repeat(100_000)}rest`);
  undoing.stopCapturing();
  editor.doc.getText().delete(0, 100_000);
  await world.settled();
  expect(await bytes()).toBeLessThan(100);

  undoing.undo();
  await world.settled();
  expect((await team.text()).length).toBe(100_004);
});

it('is tried once by somebody who may not remove, and that is no error', async () => {
  await store(updatesOf(...'abc'));
  const editor = await team.tab(await team.add('ann', { tidies: false })).load({ compactAfter: 2 });
  for (const character of 'defghij') await editor.send(character);

  expect([compactions.length, await count(), await team.text()]).toEqual([1, 10, 'abcdefghij']);
  expect(editor.status.get()).toMatchObject({ error: undefined, refused: [] });
});

it('leaves the large document of a long text alone while the others are small', () => {
  const plan = (...pieces: readonly string[]) =>
    planOf(new Map(updatesOf(...pieces).map((update, at) => [String(at), update])), true)?.removed.toSorted();
  expect(plan('x'.repeat(100_000), 'a', 'b')).toEqual(['1', '2']);
  expect(plan('x'.repeat(100_000), 'a')).toBeUndefined();
  expect(plan('x'.repeat(100_000), 'y'.repeat(60_000), 'z'.repeat(60_000))).toEqual(['0', '1', '2']);
  expect(plan('x'.repeat(1_000), 'a', 'b')).toEqual(['0', '1', '2']);
});

it('keeps an update whose predecessor is missing', () => {
  const [first = new Uint8Array(), ...later] = updatesOf(...'abc');
  const plan = planOf(new Map(later.map((update, at) => [String(at), update])), true);
  const doc = new Y.Doc();
  for (const update of [plan?.update ?? first, first]) Y.applyUpdate(doc, update);
  expect(doc.getText().toString()).toBe('abc');
});

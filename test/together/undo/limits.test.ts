/** What a long run of undos costs, and where undoing ends. */
import { beforeEach, expect, it, vi } from 'vitest';
import { historyLimits } from '../../../common/limits/history.ts';
import { collection, defineCollections, string } from '../../../definitions/language.ts';
import { StoredVersions } from '../../../replica/events/stored-versions.ts';
import { admin as adminHeaders } from '../../server/sinks/site.ts';
import { openSite } from '../../server/sinks/world-site.ts';
import { openWorld } from '../../world/present.ts';
import { edit, longAgo, remove, upsert } from '../earlier/site.ts';
import { clientAt, openApp, openEmpty, undoOf } from './site.ts';

beforeEach(openWorld);

it('reads few versions for each undo in a loop of creation and removal, also a second time', async () => {
  const { admin } = await openEmpty();
  const loop = [upsert('things', '_id: "x", a: 1'), upsert('things', '_id: "x", a: 2'), remove('things', 'x')];
  const made: string[] = [];
  for (let count = 0; count < 10; count++) for (const fields of loop) made.unshift(await admin.did(fields));
  using reads = vi.spyOn(StoredVersions.prototype, 'laterThan');

  for (const restored of [1, 0]) for (const one of made) expect(await admin.undo(one)).toEqual([restored]);

  expect(await admin.read('things', 'x')).toBeUndefined();
  expect(reads.mock.calls.length).toBeLessThan(6 * made.length);
});

it.each(['text', 'title'])('reads few versions for each undo of a title, with a conflict in %s', async (field) => {
  const { ann, bob, basedOn } = await openApp();
  await bob.did(edit(`set: { ${field}: "of bob" }`), { basedOn, writtenAt: longAgo + 1 });
  await ann.did(edit(`set: { ${field}: "first" }`), { basedOn, writtenAt: longAgo + 2 });
  const made: string[] = [];
  for (let count = 0; count < 30; count++)
    made.unshift(await ann.did(edit(`set: { title: "${count}" }`), { basedOn, writtenAt: longAgo + 3 + count }));
  using reads = vi.spyOn(StoredVersions.prototype, 'laterThan');

  for (const one of made) expect((await ann.undo(one))[0]).toBe(1);

  expect(await ann.read()).toMatchObject({ title: 'first' });
  expect(reads.mock.calls.length).toBeLessThan(6 * made.length);
});

function notesWith(required: boolean, options: object) {
  const notes = collection('Note', { title: required ? string({ required }) : string(), text: string() });
  return defineCollections({ notes }, options);
}

async function openNotes(options: object) {
  const { url, server } = await openSite(notesWith(false, options));
  return { ...clientAt(url, adminHeaders), server };
}

it.each([false, true])('leaves a field that is required by now, with nonNull: %s', async (nonNull) => {
  const history = { days: 30 };
  const site = await openNotes({ history });
  await site.did(upsert('notes', '_id: "n", text: "first"'));
  const mistake = await site.did(upsert('notes', '_id: "n", title: "x", text: "x"'));
  await site.did(upsert('notes', '_id: "untitled"'));
  const removal = await site.did(remove('notes', 'untitled'));
  await site.server.restart({ collections: notesWith(true, { history, api: { nonNull } }) });

  expect([await site.undo(mistake), await site.undo(removal)]).toEqual([[1, 'n title REQUIRED'], [1]]);

  const { data } = await site.post('graphql', { query: '{ note(id: "n") { title text } }' });
  expect(data.note).toEqual({ title: 'x', text: 'first' });
});

it('refuses a transaction that the history has dropped, and still redoes it by its undo', async () => {
  const site = await openNotes({ history: { days: 30, bytes: historyLimits.leastBytes } });
  const query = 'mutation ($document: JSON!) { upsert(collection: "notes", document: $document) { __typename } }';
  const fill = async () => {
    await site.post('graphql', { query, variables: { document: { _id: 'large', text: 'x'.repeat(600_000) } } });
    await site.did(remove('notes', 'large'));
  };
  const mistake = await site.did(upsert('notes', '_id: "n", text: "x"'));
  await fill();
  const undone = await site.did(undoOf(mistake));
  await fill();

  expect([await site.undo(mistake), await site.undo(undone)]).toEqual(['UNDO_UNAVAILABLE', [1]]);
  expect(await site.read('notes', 'n')).toMatchObject({ text: 'x' });
});

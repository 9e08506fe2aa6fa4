/** Writes that were made earlier, without GraphQL. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld } from '../../world/present.ts';
import { type Causality, edit, longAgo, openApp } from './site.ts';

beforeEach(openWorld);

const seen = { _id: 't', team: 'red', title: 'first', text: 'first', labels: ['a', 'b'] };

async function open() {
  const app = await openApp();
  const push = async (row: object, causality: Causality = app.offline, who = app.ann, headers = {}) =>
    who.post('api/v1/replication/tasks/push', { rows: [row], causality }, headers);
  const changed = (changes: object, before: object = seen) => ({
    assumedMasterState: before,
    newDocumentState: { ...before, ...changes },
  });
  const labels = async () =>
    (await app.ann.post('graphql', { query: '{ task(id: "t") { labels } }' })).data.task.labels;
  return { ...app, push, changed, labels };
}

describe('a pushed row', () => {
  it('touches only what it changed, in maps, sets and counters too', async () => {
    const { bob, push, changed, labels } = await open();
    await bob.write(
      edit(`set: { title: "newer", place: { city: "Oslo" } }, increment: { votes: 5 },
        add: { labels: ["c"] }, discard: { labels: ["b"] }`),
    );

    await push(changed({ text: 'old', place: { street: 'Main' }, votes: 1, labels: ['b', 'd'] }));

    const task = await bob.read();
    expect(task).toMatchObject({ title: 'newer', text: 'old', place: { city: 'Oslo', street: 'Main' }, votes: 6 });
    expect([task.conflicts, await labels()]).toEqual([{}, ['c', 'd']]);
  });

  it('removes only the members of a map that it had seen', async () => {
    const { bob, push } = await open();
    const basedOn = await bob.write(edit('set: { place: { city: "Oslo" } }'));
    await bob.write(
      'update(collection: "tasks", id: "t", operations: [{ set: { path: "place.street", value: "Main" } }]) { __typename }',
    );

    await push({ assumedMasterState: { ...seen, place: { city: 'Oslo' } }, newDocumentState: seen }, { basedOn });

    expect((await bob.read()).place).toEqual({ street: 'Main', movedAt: expect.any(String) });
  });

  it('adds a member that is there, so that the addition wins over a discard', async () => {
    const { bob, push, changed, labels } = await open();
    const basedOn = await bob.write(edit('add: { labels: ["c"] }'));

    await push(changed({ labels: ['a', 'b', 'c'] }));
    await bob.write(edit('discard: { labels: ["c"] }'), { basedOn });

    expect(await labels()).toEqual(['a', 'b', 'c']);
  });

  it('lists conflicts if two people insert it, and none if one client inserts it twice', async () => {
    const { ann, bob, push } = await open();
    const insert = (title: string, labels: string[]) => ({
      newDocumentState: { _id: 'u', team: 'red', title, labels },
    });

    await push(insert('draft', []), { basedOn: '', writtenAt: longAgo, client: 'one' });
    await push(insert('of Ann', ['a']), { basedOn: '', writtenAt: longAgo + 2, client: 'one' });
    await push(insert('of Bob', ['b']), { basedOn: '', writtenAt: longAgo + 1, client: 'one' }, bob);

    const task = await ann.read('tasks', 'u');
    expect(task).toMatchObject({ number: 2, createdBy: 'ann' });
    expect([task.conflicts, Object.keys(task.labels).length]).toEqual([{ title: ['of Ann', 'of Bob'] }, 2]);
  });

  it('is refused if its document was removed', async () => {
    const { bob, push, changed } = await open();
    await bob.write('removeTask(id: "t") { ids }');

    expect((await push(changed({ title: 'old' }))).outcome).toBe('DOCUMENT_NOT_FOUND');
  });

  it('counts once, with whichever causality it is sent again', async () => {
    const { ann, push, changed, offline } = await open();
    const [row, key] = [changed({ votes: 1 }), { 'idempotency-key': 'one' }];

    await push(row, {}, ann, key);
    const again = await push(row, { ...offline, client: 'a newer page' }, ann, key);

    expect(again.extensions).toEqual({ idempotency: { replayed: true } });
    expect((await ann.read()).votes).toBe(1);
  });
});

describe('a conflict', () => {
  async function openWithConflicts() {
    const app = await open();
    await app.bob.write(edit('set: { text: "newer", place: { city: "Oslo" } }'));
    await app.push(app.changed({ text: 'old', place: { city: 'Bergen' } }));
    const page = await app.ann.post('api/v1/replication/tasks/pull', { conflicts: true });
    return { ...app, page, row: page.documents[0], basedOn: page.checkpoint.token };
  }

  it('is in a pull that asks for it', async () => {
    const { ann, page } = await openWithConflicts();

    expect(page.conflicts).toContainEqual({
      _id: 't',
      path: 'text',
      shown: expect.objectContaining({ value: 'newer' }),
      retained: [
        { type: 'REGISTER', value: 'old', replica: expect.any(String), writtenAt: new Date(longAgo).toISOString() },
      ],
    });
    expect(await ann.post('api/v1/replication/tasks/pull', {})).not.toHaveProperty('conflicts');
  });

  it('is settled with the shown value, with another, or with none', async () => {
    const { ann, push, row, basedOn } = await openWithConflicts();

    await push({ assumedMasterState: row, newDocumentState: row, settles: ['place.city'] }, { basedOn });
    expect((await ann.read()).conflicts).toEqual({ text: ['newer', 'old'] });
    await push(
      { assumedMasterState: row, newDocumentState: { ...row, text: undefined }, settles: ['text'] },
      { basedOn },
    );

    const { place, text, conflicts } = await ann.read();
    expect({ city: place.city, text, conflicts }).toEqual({ city: 'Oslo', conflicts: {} });
  });

  it('keeps a value that came after the state that was settled', async () => {
    const { ann, bob, push, changed, row, basedOn } = await openWithConflicts();
    await bob.write(edit('set: { text: "newest" }'));

    await push({ ...changed({ text: 'old' }, row), settles: ['text'] }, { basedOn, writtenAt: longAgo });

    expect((await ann.read()).conflicts.text).toEqual(['newest', 'old']);
  });
});

it('store/write takes the causality of its commands', async () => {
  const { ann, bob, offline } = await open();
  await bob.write(edit('set: { title: "newer" }'));
  const commands = [{ method: 'upsert', collection: 'tasks', id: 't', value: { title: 'old' } }];

  await ann.post('api/v1/store/write', { commands, causality: offline });

  expect((await ann.read()).conflicts).toEqual({ title: ['newer', 'old'] });
});

it('errors name the member of the body', async () => {
  const { push, changed } = await open();
  const argumentOf = async (row: object, causality: object) =>
    (await push(row, causality)).errors[0].extensions.argument;

  expect(await argumentOf(changed({}), { writtenAt: 1_700_000_000 })).toBe('causality.writtenAt');
  expect(await argumentOf(changed({}), { basedon: '' })).toBe('causality');
  expect(await argumentOf({ ...changed({}), settles: ['a..b'] }, {})).toBe('rows.0.settles.0');
});

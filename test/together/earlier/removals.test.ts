/** Removals that were made earlier: what they leave, and what they report. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { SinkEvent } from '../../../definitions/language.ts';
import { openWorld, settled } from '../../world/present.ts';
import { edit, longAgo, openApp, remove, upsert } from './site.ts';

beforeEach(openWorld);

const removeTask = remove('tasks', 't');

describe('a removal', () => {
  it('leaves nothing of what its user had seen, or had written', async () => {
    const { ann, admin, offline } = await openApp();
    await ann.write(edit('set: { title: "old" }, increment: { votes: 1 }'), offline);
    await ann.write(upsert('tasks', '_id: "u", team: "red", title: "u"'), offline);

    const { data } = await ann.send(`t: ${removeTask} u: ${remove('tasks', 'u')}`, offline);

    expect(data).toEqual({ t: { ids: ['t'] }, u: { ids: ['u'] } });
    expect([await admin.read(), await admin.read('tasks', 'u')]).toEqual([undefined, undefined]);
  });

  it.each([
    ['a newer text', true, 5],
    ['a text that it had seen', false, 0],
  ])('leaves the unseen increments of a counter that is hidden by %s', async (_, isUnseen, n) => {
    const { admin } = await openApp();
    const update = (...operations: string[]) =>
      `update(collection: "things", id: "a", operations: [{ ${operations.join(' } { ')} }]) { __typename }`;
    await admin.write(upsert('things', '_id: "a", seen: 1'));
    const counted = await admin.write(update('increment: { path: "n", by: 2 }'));
    const hidden = await admin.write(update('increment: { path: "n", by: 5 }', 'set: { path: "n", value: "text" }'));
    await admin.write(update('set: { path: "other", value: 1 }'));

    await admin.write(remove('things', 'a'), { basedOn: isUnseen ? counted : hidden, client: 'offline' });

    await admin.write(update('set: { path: "n", value: 0 }', 'replaceWithCounter: { path: "n" }'));
    expect(await admin.read('things', 'a')).toMatchObject({ n });
  });

  it('leaves an edit that it had not seen for the operator, and is an update for sinks', async () => {
    const events: SinkEvent[] = [];
    const { ann, bob, admin, offline } = await openApp({ events });
    await bob.write(edit('set: { text: "newer" }'));

    expect((await ann.send(removeTask, offline)).data.remove.ids).toEqual(['t']);

    expect(await bob.read()).toBeUndefined();
    expect(await admin.unsettled('tasks')).toEqual(['t']);
    const { text, title, team, updatedBy } = await admin.read();
    expect({ text, title, team, updatedBy }).toEqual({ text: 'newer', updatedBy: 'bob' });
    await settled();
    expect(events.at(-1)?.subject).toBe('ann');
    expect(events.at(-1)?.changes).toMatchObject([{ id: 't', kind: 'updated', after: { text: 'newer' } }]);
  });

  it('leaves no remnant of nothing but values that the server sets', async () => {
    const { ann, bob, admin, offline } = await openApp();
    await bob.write(edit('discard: { labels: ["a"] }'));

    await ann.write(removeTask, offline);

    expect(await admin.read()).toBeUndefined();
  });

  it('frees the unique values that it takes, and no others', async () => {
    const { ann, bob } = await openApp();
    await bob.write(edit('set: { code: "seen" }'));
    const basedOn = await bob.write(upsert('tasks', '_id: "u", team: "red", title: "u"'));
    await bob.write(`${edit('set: { text: "newer" }')} ${upsert('tasks', '_id: "u", code: "unseen"')}`);

    await ann.write(`t: ${removeTask} u: ${remove('tasks', 'u')}`, { basedOn });

    const take = (code: string) => ann.send(upsert('tasks', `team: "red", title: "v", code: "${code}"`));
    expect([(await take('seen')).outcome, (await take('unseen')).outcome]).toEqual(['ok', 'NOT_UNIQUE']);
  });

  it('makes an earlier update fail', async () => {
    const { ann, bob, admin, offline } = await openApp();
    await bob.write(removeTask);

    expect((await ann.send(edit('set: { title: "old" }'), offline)).outcome).toBe('DOCUMENT_NOT_FOUND');
    expect(await admin.read()).toBeUndefined();
  });

  it('is a removal for beforeCommit, whatever it leaves', async () => {
    const { ann, bob, admin, offline } = await openApp();
    await bob.write(edit('set: { text: "newer", state: "done" }'));

    expect((await ann.send(`${removeTask} ${edit('set: { text: "x" }')}`, offline)).outcome).toBe('DOCUMENT_NOT_FOUND');
    await ann.write(removeTask, offline);

    expect(await admin.read()).toMatchObject({ state: 'done' });
  });
});

describe('a removal takes nothing, and lists no id,', () => {
  const until = JSON.stringify(new Date(Date.now() + 86_400_000));

  it.each([
    ['if the user had not seen the creation', 'notes', undefined, 'title: "a", text: "a"'],
    ['if the whole document would stay', 'notes', 'title: "a", text: "a"', 'title: "b", text: "b"'],
    ['if the remnant would never expire', 'notes', `title: "a", until: ${until}`, 'title: "b"'],
    ['if users would see it without a required field', 'forms', 'title: "a", text: "a"', 'text: "b"'],
  ])('%s', async (_, collection, seen, unseen) => {
    const { ann, bob, admin, ...app } = await openApp();
    const basedOn = seen ? await bob.write(upsert(collection, `_id: "d", ${seen}`)) : app.basedOn;
    await bob.write(upsert(collection, `_id: "d", ${unseen}`));
    const before = await admin.read(collection, 'd');

    expect((await ann.send(remove(collection, 'd'), { basedOn })).data.remove.ids).toEqual([]);

    expect(await admin.read(collection, 'd')).toEqual(before);
    expect(await admin.unsettled(collection)).toEqual([]);
  });

  it('if it would uncover a value that a rule tests', async () => {
    const { ann, admin } = await openApp();
    const basedOn = await admin.write(upsert('comments', '_id: "c", task: "t", text: "secret"'));
    await admin.write(upsert('comments', '_id: "c", task: "other", text: "secret"'), {
      basedOn: '',
      writtenAt: longAgo,
    });

    expect((await ann.send(remove('comments', 'c'), { basedOn })).data.remove.ids).toEqual([]);
  });

  it('for the documents of removeMany that the user had not seen', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write(upsert('tasks', '_id: "u", team: "red", title: "u"'));

    const { data } = await ann.send('removeTasks(where: { teamId: { eq: "red" } }) { ids }', offline);

    expect(data.removeTasks.ids).toEqual(['t']);
    expect(await bob.read('tasks', 'u')).toMatchObject({ title: 'u' });
  });

  it('and a push of it is refused', async () => {
    const { ann } = await openApp();
    const rows = [{ assumedMasterState: { _id: 't' }, newDocumentState: { _id: 't', _deleted: true } }];

    const { errors } = await ann.post('api/v1/replication/tasks/push', { rows, causality: { basedOn: '' } });

    expect(errors).toMatchObject([{ extensions: { code: 'PRECONDITION_FAILED', argument: 'rows.0', retry: 'never' } }]);
  });

  it('nor does a push whose remnant would hide an edit from the members', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write('updateTask(id: "t", set: { text: "of Bob" }) { __typename }');
    const rows = [{ assumedMasterState: { _id: 't' }, newDocumentState: { _id: 't', _deleted: true } }];

    const { errors } = await ann.post('api/v1/replication/tasks/push', { rows, causality: offline });

    expect(errors).toMatchObject([{ extensions: { code: 'PRECONDITION_FAILED', argument: 'rows.0', retry: 'never' } }]);
    expect(await bob.read()).toMatchObject({ title: 'first', text: 'of Bob' });
  });
});

describe('onRemove', () => {
  it('removes what was seen, and leaves the rest as remnants, also in a cycle', async () => {
    const { ann, bob, admin } = await openApp();
    const basedOn = await bob.write(`upsertComments(documents: [
      { _id: "seen", task: "t", text: "a" }, { _id: "edited", task: "t", text: "a" }]) { __typename }`);
    await bob.write(`upsertComments(documents: [{ _id: "edited", text: "b" }
      { _id: "new", task: "t", text: "c", answers: "newer" }, { _id: "newer", task: "t", answers: "new" }]) { __typename }`);

    await ann.write(removeTask, { basedOn });

    expect([await admin.read(), await admin.read('comments', 'seen')]).toEqual([undefined, undefined]);
    expect(await admin.unsettled('comments')).toEqual(['edited', 'new', 'newer']);
    expect(await admin.read('comments', 'new')).toMatchObject({ task: 't', text: 'c' });
    expect(await bob.unsettled('comments')).toEqual([]);
  });

  it('does not uncover a value that a rule tests', async () => {
    const { ann, admin } = await openApp();
    const basedOn = await admin.write(upsert('comments', '_id: "c", task: "t"'));
    await admin.write(upsert('comments', '_id: "c", task: "other", text: "new"'), { basedOn: '', writtenAt: longAgo });

    await ann.write(removeTask, { basedOn });

    expect(await admin.read('comments', 'c')).toEqual({ _id: 'c', text: 'new', conflicts: {} });
  });

  it('clears references that were not seen, too', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write(upsert('tasks', '_id: "u", team: "red", title: "u", parent: "t"'));

    await ann.write(removeTask, offline);

    const { parent, conflicts } = await bob.read('tasks', 'u');
    expect({ parent, conflicts }).toEqual({ conflicts: {} });
  });
});

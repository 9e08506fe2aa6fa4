/** Writes that were made earlier, together with rules and with what definitions add to a write. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld } from '../../world/present.ts';
import { edit, longAgo, openApp, upsert } from './site.ts';

beforeEach(openWorld);

describe('a write that loses', () => {
  it('is refused where it would be refused if it won', async () => {
    const { ann, bob, admin, offline } = await openApp();
    await bob.write(`other: upsertTask(task: { _id: "p", team: "red", title: "p" }) { __typename }
      ${edit('set: { team: "red", title: "newer", state: "open", text: "open", parent: "p" }')}`);
    const outcomeOf = async (changes: string) => (await ann.send(edit(changes), offline)).outcome;

    expect(await outcomeOf('set: { title: null }')).toBe('BAD_USER_INPUT');
    expect(await outcomeOf('set: { parent: "missing" }')).toBe('DOCUMENT_NOT_FOUND');
    expect(await outcomeOf('set: { state: "done" }')).toBe('UNFINISHED');
    expect(await outcomeOf('set: { secret: "mine" }')).toBe('FORBIDDEN');
    expect((await admin.read()).conflicts).toEqual({});
  });

  it('cannot leave a value that the rules forbid', async () => {
    const { ann, admin, offline } = await openApp();
    await admin.write(upsert('posts', '_id: "p", stage: "draft", review: "failed"'));

    expect((await ann.send(upsert('posts', '_id: "p", stage: "public"'), offline)).outcome).toBe('FORBIDDEN');
    await ann.write(upsert('posts', '_id: "p", stage: "hidden"'), offline);

    expect((await admin.read('posts', 'p')).conflicts).toEqual({ stage: ['draft', 'hidden'] });
  });

  it('is refused if only its merge breaks a rule', async () => {
    const { ann, admin } = await openApp();
    const basedOn = await admin.write(upsert('posts', '_id: "p", stage: "draft"'));
    await admin.write(upsert('posts', '_id: "p", review: "failed"'));
    const publish = upsert('posts', '_id: "p", stage: "public", review: "passed"');

    expect((await ann.send(publish, { basedOn, writtenAt: longAgo })).outcome).toBe('FORBIDDEN');
    expect((await ann.send(publish)).outcome).toBe('ok');
  });

  it('is refused if only its merge fails beforeCommit', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write(edit('set: { text: "open" }'));

    expect((await ann.send(edit('set: { state: "done", text: "closed" }'), offline)).outcome).toBe('UNFINISHED');
  });

  it('counts as a write for `only`', async () => {
    const { ann, admin, offline } = await openApp();
    await admin.write(upsert('polls', '_id: "p", title: "Lunch?", answer: "no"'));

    expect((await ann.send(upsert('polls', '_id: "p", title: "Dinner?"'), offline)).outcome).toBe('FORBIDDEN');
    expect((await ann.send(upsert('polls', '_id: "p", answer: "yes"'), offline)).outcome).toBe('ok');
  });

  it('is judged as if it had won behind a reference to its own document, too', async () => {
    const { ann, admin, offline } = await openApp();
    await admin.write(upsert('folders', '_id: "f", parent: "f", owner: "ann"'));

    expect((await ann.send(upsert('folders', '_id: "f", owner: "eve"'), offline)).outcome).toBe('FORBIDDEN');
  });

  it('cannot be uncovered where the rules forbid its value', async () => {
    const { ann, admin } = await openApp();
    const basedOn = await admin.write(upsert('posts', '_id: "p", stage: "draft"'));
    await ann.write(upsert('posts', '_id: "p", stage: "public"'), { basedOn: '', writtenAt: longAgo, client: 'one' });
    await admin.write(upsert('posts', '_id: "p", review: "failed"'));
    const uncover = 'update(collection: "posts", id: "p", operations: [{ remove: { path: "stage" } }]) { __typename }';

    expect((await ann.send(uncover, { basedOn, client: 'other' })).outcome).toBe('FORBIDDEN');
  });
});

describe('W4: an earlier write', () => {
  it('is judged by the rights of now', async () => {
    const { ann, admin, offline } = await openApp();
    await admin.write('removeSeats(where: { user: { eq: "ann" } }) { ids }');

    expect((await ann.send(edit('set: { title: "old" }'), offline)).outcome).toBe('DOCUMENT_NOT_FOUND');
  });

  it('does not reach a document that has moved out of sight', async () => {
    const { ann, bob, eve, offline } = await openApp();
    await bob.write(edit('set: { team: "blue" }'));

    expect((await ann.send(edit('set: { title: "old" }'), offline)).outcome).toBe('DOCUMENT_NOT_FOUND');
    expect((await ann.send(upsert('tasks', '_id: "t", team: "red", title: "old"'), offline)).outcome).toBe('FORBIDDEN');
    expect((await eve.read()).conflicts).toEqual({});
  });

  it('shows the conflict of a masked field only to those who see the field', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write(edit('set: { secret: "new" }'));

    await bob.write(edit('set: { secret: "old" }'), offline);

    expect((await bob.read()).conflicts).toEqual({ secret: ['new', 'old'] });
    expect((await ann.read()).conflicts).toEqual({});
    expect(await ann.unsettled('tasks')).toEqual([]);
  });

  it('fails its ifUnchangedSince after any change, and passes it otherwise', async () => {
    const { ann, offline } = await openApp();
    const conditional = edit(`set: { title: "old" }, ifUnchangedSince: "${offline.basedOn}"`);

    expect((await ann.send(conditional, offline)).outcome).toBe('ok');
    expect((await ann.send(conditional, offline)).outcome).toBe('PRECONDITION_FAILED');
    expect(await ann.read()).toMatchObject({ title: 'old', conflicts: {} });
  });
});

describe('the fields that the server sets', () => {
  it.each([
    ['an update', edit('set: { title: "old", place: { city: "Oslo" } }')],
    ['an upsert', upsert('tasks', '_id: "t", title: "old", place: { city: "Oslo" }')],
  ])('have no conflicts after %s, and their time does not go back', async (_, write) => {
    const { ann, bob, offline } = await openApp();
    await bob.write(edit('set: { title: "newer" }'));
    const before = await bob.read();

    await ann.write(write, offline);

    const after = await bob.read();
    expect(after).toMatchObject({ createdBy: 'bob', updatedBy: 'ann', number: 1, place: { city: 'Oslo' } });
    expect(after.conflicts).toEqual({ title: ['newer', 'old'] });
    expect([after.updatedAt >= before.updatedAt, after.place.movedAt]).toEqual([true, after.updatedAt]);
  });

  it('number a document that is created or moved, in the order of arrival', async () => {
    const { ann, bob, offline } = await openApp();

    await ann.write(upsert('tasks', '_id: "u", team: "red", title: "u"'), offline);
    await bob.write(upsert('tasks', '_id: "u", team: "blue"'), {
      basedOn: await bob.write(edit('set: { text: "x" }')),
    });
    await ann.write(upsert('tasks', '_id: "v", team: "red", title: "v"'), offline);

    expect(await bob.read('tasks', 'u')).toMatchObject({ team: 'blue', number: 1, conflicts: {} });
    expect(await bob.read('tasks', 'v')).toMatchObject({ number: 3 });
  });
});

describe('a field of a unique key', () => {
  it.each([
    ['loses', longAgo],
    ['wins', undefined],
  ])('refuses a value that %s against one that was not seen', async (_, writtenAt) => {
    const { ann, bob, basedOn } = await openApp();
    await bob.write(edit('set: { code: "new" }'));

    const { errors } = await ann.send(edit('set: { code: "old" }'), { basedOn, writtenAt });

    expect(errors).toMatchObject([
      { message: expect.stringContaining('in code'), extensions: { code: 'PRECONDITION_FAILED', retry: 'never' } },
    ]);
    expect(await bob.read()).toMatchObject({ code: 'new', conflicts: {} });
  });

  it('takes a value that nobody disputes, and keeps it unique', async () => {
    const { ann, offline } = await openApp();

    await ann.write(edit('set: { code: "one" }'), offline);
    await ann.write(edit('set: { code: "two" }'), offline);

    const take = (code: string) => ann.send(upsert('tasks', `team: "red", title: "u", code: "${code}"`), offline);
    expect([(await take('one')).outcome, (await take('two')).outcome]).toEqual(['ok', 'NOT_UNIQUE']);
  });

  it('keeps a value that its removal had not seen, and its claim', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write(edit('set: { code: "new" }'));

    await ann.write(
      'update(collection: "tasks", id: "t", operations: [{ remove: { path: "code" } }]) { __typename }',
      offline,
    );

    expect((await ann.send(upsert('tasks', 'team: "red", title: "u", code: "new"'))).outcome).toBe('NOT_UNIQUE');
  });
});

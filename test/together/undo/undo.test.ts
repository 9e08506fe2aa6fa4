/** What an undo restores and what it leaves, for members at one replica. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import {
  collection,
  defineCollections,
  type SinkEvent,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';
import { StoredVersions } from '../../../replica/events/stored-versions.ts';
import { openSite } from '../../server/sinks/world-site.ts';
import { openWorld, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { edit, longAgo, remove, upsert } from '../earlier/site.ts';
import { openApp, task, undoOf, update } from './site.ts';

beforeEach(openWorld);

describe('fields', () => {
  it('restores what nobody has written since, even with the same value', async () => {
    const { ann, bob } = await openApp();
    const mistake = await ann.did(
      edit('set: { title: "x", text: "x" }, add: { labels: ["x"] }, discard: { labels: ["a"] }'),
    );
    const later = await bob.did(edit('set: { title: "x" }, add: { labels: ["c"] }'));

    expect(await ann.undo(mistake)).toEqual([1, 't title WRITTEN_SINCE']);
    const { labels, ...fields } = await ann.read();
    expect([fields, Object.keys(labels).sort()]).toMatchObject([{ title: 'x', text: 'first' }, [':a', ':b', ':c']]);

    await bob.undo(later);
    expect(await ann.undo(mistake)).toEqual([1]);
    expect(await ann.read()).toMatchObject({ title: 'first' });
  });

  it('takes an increment back once, whichever member of its lineage is named, and not after a reset', async () => {
    const { ann, bob } = await openApp();
    const mistake = await ann.did(edit('increment: { votes: 5 }'));
    const later = await bob.did(edit('increment: { votes: 2 }'));
    const redone = await ann.did(undoOf(await ann.did(undoOf(mistake))));
    expect(await ann.read()).toMatchObject({ votes: 7 });

    const answers = await Promise.all([mistake, redone, mistake].map((one) => ann.undo(one)));

    expect(answers.flat().sort()).toEqual([0, 0, 1]);
    expect(await ann.read()).toMatchObject({ votes: 2 });
    await ann.did(update('tasks', 't', '{ set: { path: "votes", value: 2 } }'));
    expect(await bob.undo(later)).toEqual([0, 't votes WRITTEN_SINCE']);
  });

  it.each([edit('set: { title: "x", labels: [] }'), remove('tasks', 't')])(
    'H24: an offline edit wins over the undo of %s',
    async (fields) => {
      const { ann, bob, basedOn } = await openApp();
      const writtenAt = Date.now();
      await ann.undo(await ann.did(fields), { basedOn, writtenAt });

      await bob.write(edit('set: { title: "offline" }, discard: { labels: ["a"] }'), { basedOn, writtenAt });

      const { title, labels, conflicts } = await bob.read();
      expect([title, labels, conflicts]).toEqual(['offline', { ':b': true }, {}]);
    },
  );

  it('H24: a restored value that an offline edit had not seen stays as a conflict', async () => {
    const { ann, bob, basedOn } = await openApp();
    await ann.did(edit('set: { title: "second" }'));
    await ann.undo(await ann.did(remove('tasks', 't')));

    await bob.write(edit('set: { title: "offline" }'), { basedOn });

    expect((await bob.read()).conflicts).toEqual({ title: ['offline', 'second'] });
  });

  it('undoes a long run of writes to one field, also a second time, and reads few versions for each', async () => {
    const { ann, bob } = await openApp();
    const made: string[] = [];
    for (let count = 0; count < 30; count++) {
      made.unshift(await ann.did(edit(`set: { title: "${count}" }, increment: { votes: 1 }`)));
      if (count % 10 === 0) await bob.did(edit(`set: { text: "${count}" }`));
    }
    using reads = vi.spyOn(StoredVersions.prototype, 'laterThan');

    for (const restored of [1, 0]) for (const one of made) expect(await ann.undo(one)).toEqual([restored]);

    expect(await ann.read()).toMatchObject({ title: 'first', text: '20' });
    expect(reads.mock.calls.length).toBeLessThan(6 * made.length);
  });

  it('takes a write that had lost out of its conflict, and tells of a conflict that cannot come back', async () => {
    const { ann, bob, admin, basedOn } = await openApp();
    await admin.did(edit('set: { title: "winner" }'));
    await bob.did(edit('set: { title: "of bob" }'), { basedOn, writtenAt: longAgo });

    expect(await ann.undo(await ann.did(edit('set: { title: "of ann" }'), { basedOn, writtenAt: longAgo }))).toEqual([
      1,
    ]);
    expect((await ann.read()).conflicts).toEqual({ title: ['winner', 'of bob'] });
    expect(await ann.undo(await ann.did(edit('set: { title: "x" }')))).toEqual([1, 't title CONFLICT']);
    expect(await ann.read()).toMatchObject({ title: 'winner' });
  });

  it('restores renamed and migrated fields, and nothing that has expired', async () => {
    const { ann, admin } = await openApp();
    await admin.did('upsertPerson(person: { _id: "p", name: "al", city: "Rome" }) { __typename }');
    await ann.undo(await ann.did('updatePerson(id: "p", set: { name: "bo", city: "Oslo" }) { __typename }'));
    expect(await admin.read('people', 'p')).toMatchObject({ name: 'al', shout: 'AL', town: 'Rome' });

    await admin.did(upsert('vouchers', '_id: "v", until: "2001-01-01T00:00:00Z"'));
    await admin.did(remove('vouchers', 'v'));
    const { data } = await admin.post('graphql', {
      query: '{ history(collection: "vouchers", id: "v") { nodes { transaction } } }',
    });
    expect(await admin.undo(data.history.nodes[0].transaction)).toEqual([0, 'v EXPIRED']);
  });
});

describe('documents', () => {
  it("a member brings back somebody else's task with all that went with it, and learns only of what they see", async () => {
    const { ann, bob, admin } = await openApp();
    await bob.did(`${task('u', 'follows: "t"')} c: ${upsert('comments', 'task: "t", user: "bob"')} r: ${upsert('reminders', 'task: "t", user: "bob"')}
      upsertReminder(reminder: { user: "bob", about: ["t", "u"] }) { __typename }`);
    const shown = () => admin.all('tasks', 'comments', 'reminders');
    const before = await shown();
    const mistake = await ann.did(remove('tasks', 't'));
    const without = await shown();

    const undone = await ann.send(undoOf(mistake));

    expect(undone.data.undo).toEqual({ restored: 3, skipped: [] });
    expect(await shown()).toEqual(before);
    expect(await ann.undo(mistake)).toEqual([0]);
    expect((await ann.send(task('v', 'code: "c"'))).outcome).toBe('NOT_UNIQUE');
    expect(await ann.undo(undone.extensions.causality.transaction)).toEqual([3]);
    expect(await shown()).toEqual(without);
  });

  it('brings a document back around an edit that its removal had not seen', async () => {
    const { ann, bob } = await openApp();
    const basedOn = await bob.write(upsert('orders', '_id: "o", store: "7", cents: 1, tip: 3'));
    await bob.did('updateOrder(id: "o", set: { cents: 2 }, increment: { tip: 1 }) { __typename }');

    expect(await ann.undo(await ann.did(remove('orders', 'o'), { basedOn }))).toEqual([1]);
    expect(await ann.read('orders', 'o')).toMatchObject({ store: '7', cents: 2, tip: 4, soldBy: 'bob' });
    expect(await ann.unsettled('orders')).toEqual([]);
  });

  it('removes a creation, unless others have edited it or referred to it', async () => {
    const { ann, bob, admin } = await openApp();
    const mistake = await ann.did(
      [task('a'), task('b'), task('c', 'follows: "b"'), task('d'), task('e', 'follows: "d"')].join(' '),
    );
    await bob.did(
      `${upsert('reminders', 'task: "a", user: "bob"')} updateTask(id: "c", set: { text: "x" }) { __typename }`,
    );

    expect(await ann.undo(mistake)).toEqual([2, 'a WRITTEN_SINCE', 'b WRITTEN_SINCE', 'c WRITTEN_SINCE']);
    expect(await admin.undo(mistake)).toEqual([0, 'a REFERRED_TO', 'b REFERRED_TO', 'c WRITTEN_SINCE']);
  });

  it('brings back no orphan, no reference to a removed document, and no dependent of a reused id', async () => {
    const { admin } = await openApp();
    await admin.did(
      `${task('u', 'follows: "t"')} ${['c', 'd'].map((id) => `${id}: ${upsert('comments', `_id: "${id}", task: "t"`)}`)}`,
    );
    const first = await admin.did(`${remove('comments', 'c')} u: ${remove('tasks', 'u')}`);
    const second = await admin.did(remove('tasks', 't'));

    expect(await admin.undo(first)).toEqual([1, 'c TARGET_MISSING', 'u follows TARGET_MISSING']);
    expect(await admin.read('tasks', 'u')).not.toHaveProperty('follows');
    await admin.did(task('t'));
    expect(await admin.undo(second)).toEqual([0, 't WRITTEN_SINCE', 'd TARGET_MISSING']);
  });

  it('removes the updates of a text only from its end', async () => {
    const { admin } = await openApp();
    const type = (id: string) => admin.did(upsert('edits', `_id: "${id}", text: "t", update: "AAA="`));
    const [first, second] = [await type('a'), await type('b')];

    expect([await admin.undo(first), await admin.undo(second), await admin.undo(first)]).toEqual([
      [0, 'a REFERRED_TO'],
      [1],
      [1],
    ]);
  });

  it('brings back 10,000 documents', async () => {
    const { admin } = await openApp();
    const documents = Array.from({ length: 10_000 }, (_, cents) => ({ cents }));
    const query =
      'mutation ($documents: [JSON!]!) { upsertMany(collection: "things", documents: $documents) { __typename } }';
    await admin.post('graphql', { query, variables: { documents } });

    expect(
      await admin.undo(await admin.did('removeMany(collection: "things", where: {}, all: true) { __typename }')),
    ).toEqual([10_000]);
  });
});

describe('refusals', () => {
  it('is no way around the rules, beforeCommit, or a resolver that wrote as the admin', async () => {
    const { ann, bob, admin } = await openApp();
    await admin.did(
      `${upsert('vouchers', '_id: "v", cents: 5')} r: ${upsert('rings', '_id: "r", next: "r"')} p: ${upsert('profiles', '_id: "bob", user: "bob"')}`,
    );
    const edited = await ann.did(edit('set: { title: "x" }'));

    expect(await ann.undo(await ann.did(edit('set: { text: "final" }')))).toBe('FINAL');
    for (const fields of ['redeem', remove('rings', 'r'), remove('seats', 'ann')]) {
      expect(await ann.undo(await ann.did(fields))).toBe('FORBIDDEN');
    }
    expect(await ann.undo(edited)).toBe('FORBIDDEN');
    await bob.did(edit('set: { title: "y" }'));
    expect(await ann.undo(edited)).toBe('FORBIDDEN');
    expect(await bob.undo(await bob.did(remove('profiles', 'bob')))).toBe('FORBIDDEN');
  });

  it("answers alike for an unknown transaction and for somebody else's", async () => {
    const { ann, bob } = await openApp();
    const [other, unknown] = [
      await ann.send(undoOf(await bob.did(remove('tasks', 't')))),
      await ann.send(undoOf('nothing')),
    ];

    expect(other).toMatchObject({ outcome: 'UNDO_UNAVAILABLE', errors: unknown.errors });
    expect((await ann.send('undoDocuments(transaction: "x") { restored }')).outcome).toBe('FORBIDDEN');
  });

  it('names a unique value that was taken meanwhile, unless its document is hidden', async () => {
    const { ann, bob } = await openApp();
    await bob.did(upsert('reminders', 'task: "t", user: "bob", code: "c"'));
    const mistake = await ann.did(remove('tasks', 't'));
    const taken = [
      await bob.did(task('u', 'code: "c"')),
      await bob.did(upsert('reminders', 'user: "bob", code: "c"')),
    ] as const;

    expect((await ann.send(undoOf(mistake))).errors[0].extensions).toMatchObject({
      code: 'NOT_UNIQUE',
      id: 't',
      fields: ['code'],
    });
    await bob.undo(taken[0]);
    expect(JSON.stringify((await ann.send(undoOf(mistake))).errors)).not.toContain('reminders');
    await bob.undo(taken[1]);
    expect(await ann.undo(mistake)).toEqual([1]);
  });

  it('refuses other writes beside an undo, and names the same transaction in a replay', async () => {
    const { ann } = await openApp();
    const write = update('tasks', 't', '{ set: { path: "title", value: "x" } }');
    const send = async () =>
      (await ann.send(write, undefined, { 'idempotency-key': 'k' })).extensions.causality.transaction;
    const undo = undoOf(await send());

    for (const fields of [`${undo} ${write}`, `${write} ${undo}`, `${undo} again: ${undo}`])
      expect((await ann.send(fields)).outcome).toBe('BAD_USER_INPUT');
    expect(await ann.undo(await send())).toEqual([1]);
  });

  it('brings back nothing that was erased, also if the erasure races with the undo', async () => {
    const { ann, admin } = await openApp();
    await ann.did(`${task('u')} ${upsert('comments', '_id: "c", task: "t", user: "ann"')}`);
    const [comment, both] = [
      await ann.did(remove('comments', 'c')),
      await ann.did(`${remove('tasks', 't')} u: ${remove('tasks', 'u')}`),
    ];

    await Promise.all([admin.did('erase(collection: "tasks", id: "t") { state }'), ann.undo(both)]);
    await admin.undo(comment);

    expect(await admin.all('tasks', 'comments')).toMatchObject({
      tasks: { nodes: [{ value: { _id: 'u' } }] },
      comments: { nodes: [] },
    });
  });

  it('says that history is off', async () => {
    const server = await World.present.openServer({ COLLECTIONS: 'test/servers/shop-collections.ts' });

    await expect(server.run(`mutation { ${undoOf('x')} }`)).rejects.toThrow(/keeps no history.*UNDO_UNAVAILABLE/);
  });
});

it('tells a sink of an erasure, whatever its role and its filter', async () => {
  const events: SinkEvent[] = [];
  const notes = collection('Note', { text: string() }, { access: { read: signedIn({ text: { eq: 'open' } }) } });
  const { run } = await openSite(
    defineCollections(
      { notes },
      {
        sinks: {
          copy: sink({
            collections: ['notes'],
            role: 'copier',
            filter: () => false,
            handle: (event) => void events.push(event),
          }),
        },
      },
    ),
  );

  await run(`mutation { ${upsert('notes', '_id: "n", text: "open"')} }`);
  await run('mutation { erase(collection: "notes", id: "n") { state } }');

  await settled();
  expect(events.at(-1)?.changes).toMatchObject([{ id: 'n', kind: 'removed', erased: true, after: null }]);
});

it('an undone write that changed no value does not hold up the undo of a creation', async () => {
  const { ann } = await openApp();
  const creation = await ann.did(upsert('orders', '_id: "o", cents: 1'));
  const idle = await ann.did(
    update('orders', 'o', '{ set: { path: "store", value: "7" } }, { remove: { path: "store" } }'),
  );

  expect([await ann.undo(idle), await ann.undo(idle), await ann.undo(creation)]).toEqual([[1], [0], [1]]);
  expect(await ann.read('orders', 'o')).toBeUndefined();
});

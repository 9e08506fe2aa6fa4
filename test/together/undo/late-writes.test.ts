/** Two tasks get the same writes. Only one of them suffers a mistake and its undo before an offline write arrives. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld } from '../../world/present.ts';
import { edit, longAgo, remove, upsert } from '../earlier/site.ts';
import { openApp, openEmpty, task, undoOf, update } from './site.ts';

beforeEach(openWorld);

type Write = (id: string) => string;
const change = (changes: string) => (id: string) => `updateTask(id: "${id}", ${changes}) { __typename }`;
const unset = (path: string) => (id: string) => update('tasks', id, `{ remove: { path: "${path}" } }`);
const removal: Write = (id) => remove('tasks', id);

const mistakes = {
  edit: change('set: { title: "x", text: "x", labels: ["x"] }'),
  increment: change('set: { text: "x" }, discard: { labels: ["a"] }, increment: { votes: 5 }'),
  removal,
};
const lateWrites = [
  ...['text', 'labels', 'votes'].map(unset),
  change('discard: { labels: ["a", "c"] }'),
  change('set: { title: "offline", text: "offline", labels: ["o"] }'),
  removal,
];

describe.each(Object.entries(mistakes))(
  'H24: an undone %s does not change what an offline write does',
  (_, mistake) => {
    it.each([
      { between: 'nobody', undos: 1 },
      { between: 'nobody', undos: 3 },
      { between: 'another client', undos: 1 },
      { between: 'the same client', undos: 1 },
    ])('if $between wrote after its token, with $undos undos in a row', async ({ between, undos }) => {
      const { ann, bob, admin } = await openApp();
      const outcome = async (id: string, late: Write, isMistaken: boolean) => {
        await bob.did(task(id, 'text: "first", labels: ["a", "b"]'));
        const offline = { basedOn: await bob.write(change('increment: { votes: 3 }')(id)), client: 'phone' };
        const second = change('set: { title: "second" }, add: { labels: ["c"] }')(id);
        if (between === 'another client') await ann.did(second);
        if (between === 'the same client') await bob.did(second, offline);
        let last = isMistaken && (await ann.did(mistake(id)));
        for (let count = 0; last && count < undos; count++) last = await ann.did(undoOf(last));
        await bob.write(late(id), offline);
        const { title, text, labels, votes, team, conflicts } = (await admin.read('tasks', id)) ?? {};
        // Writes within one millisecond may win in either order.
        const titles = new Set(conflicts?.title ?? [title]);
        return { titles, text, labels, votes, team, conflicts: conflicts && Object.keys(conflicts) };
      };

      for (const [index, late] of lateWrites.entries())
        expect(await outcome(`a${index}`, late, true), late('a')).toEqual(await outcome(`b${index}`, late, false));
    });
  },
);

it('H24: a removal leaves only what it had not seen of a restored document, by its token or by its time', async () => {
  const { admin } = await openEmpty();
  for (const id of ['token', 'time']) {
    const created = upsert('things', `_id: "${id}", a: 1, m: { a: 1, m: { a: 1 } }`);
    const basedOn = await admin.write(created, { writtenAt: longAgo + 1, client: 'a' });
    await admin.did(upsert('things', `_id: "${id}", m: { b: 2 }`));
    await admin.undo(await admin.did(remove('things', id)));

    await admin.did(remove('things', id), id === 'token' ? { basedOn } : { writtenAt: longAgo + 2 });

    expect(await admin.read('things', id)).toEqual({ _id: id, m: { b: 2 }, conflicts: expect.anything() });
    expect(await admin.unsettled('things')).toContain(id);
  }
});

it('H24: each restored value has the time of its original', async () => {
  const { admin } = await openEmpty();
  const basedOn = await admin.write(upsert('things', '_id: "x", a: 1, b: 1'), { writtenAt: longAgo + 1, client: 'a' });
  await admin.did(upsert('things', '_id: "x", b: 3'));
  await admin.undo(await admin.did(remove('things', 'x')));

  await admin.did(upsert('things', '_id: "x", a: 2, b: 2'), { basedOn, writtenAt: longAgo + 2 });

  expect(await admin.read('things', 'x')).toEqual({ _id: 'x', a: 2, b: 3, conflicts: { b: [3, 2] } });
});

it('H24: a reset keeps unseen increments, and is refused if an undo has joined them with the rest', async () => {
  const { ann, bob } = await openApp();
  const resetAfter = async (mistake: Write) => {
    const basedOn = await bob.write(edit('increment: { votes: 3 }'));
    await ann.did(edit('increment: { votes: 2 }'));
    await ann.undo(await ann.did(mistake('t')));
    return [(await bob.send(unset('votes')('t'), { basedOn })).outcome, (await bob.read()).votes];
  };

  expect(await resetAfter(mistakes.increment)).toEqual(['ok', 2]);
  expect(await resetAfter(removal)).toEqual(['TRANSACTION_CONFLICT', 7]);
});

/** Two orders get the same writes from a writer that is cut off. Only one of them suffers a mistake and its undo. */
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { undoLimits } from '../../../common/limits/history.ts';
import { scaled, seed } from '../../seed.ts';
import { openWorld, settled } from '../../world/present.ts';
import { edit, remove, upsert } from '../earlier/site.ts';
import { type People, undoOf, update } from './site.ts';
import {
  change,
  completions,
  layouts,
  openLinked,
  openReplicas,
  reach,
  removal,
  sale,
  tip,
  unset,
  type Write,
} from './two-sides.ts';

beforeEach(openWorld);

const writes = {
  edit: change('set: { cents: 9, tags: ["x"] }, increment: { tip: 1000 }'),
  price: change('set: { cents: 8 }'),
  raise: tip(20),
  lower: tip(-7),
  fraction: tip(0.5),
  tag: change('add: { tags: ["c"] }'),
  retag: change('set: { tags: ["o"] }'),
  noCents: unset('cents'),
  noTip: unset('tip'),
  noTags: unset('tags'),
  removal,
};
type Name = keyof typeof writes;
const some = (...names: Name[]) => fc.shuffledSubarray(names, { maxLength: Math.min(names.length, 4) });
const edits = some('edit', 'price', 'raise', 'lower', 'fraction');
const work = some('price', 'raise', 'lower', 'tag');
const story = fc.record({
  seenMistakes: edits,
  isUndoSeen: fc.constantFrom(false, false, true),
  unseenWork: work,
  unseenMistakes: fc.tuple(edits, some('noCents', 'noTip', 'noTags')).map((lists) => lists.flat()),
  isRemoved: fc.boolean(),
  undos: fc.constantFrom(1, 1, 3),
  lastWork: work,
  offline: some('noCents', 'noTip', 'noTags', 'retag', 'raise', 'lower', 'price'),
  isUndoLate: fc.boolean(),
  lastMistakes: some('edit', 'noTags', 'noTip'),
});

describe.each(Object.entries(layouts))('H35: a removal at %s', (at, open) => {
  it('takes what it would have taken without the mistakes and their undos', async () => {
    const { near, far, link } = await open();
    const stories = (await fc.sample(story, { seed, numRuns: scaled(25) })).map((one, index) => ({
      ...one,
      id: `${index}`,
    }));
    const made = new Map<string, string[]>();
    const madeOffline: string[] = [];
    const skipped = new Set<string>();
    const both = async ({ bob }: People, id: string, names: readonly Name[]) => {
      const newestFirst = [];
      for (const name of names)
        newestFirst.unshift(await bob.did(`a: ${writes[name](id)} b: ${writes[name](`${id} twin`)}`));
      return newestFirst;
    };
    const err = async (id: string, names: readonly Name[]) => {
      for (const name of names) made.set(id, [await near.ann.did(writes[name](id)), ...(made.get(id) ?? [])]);
    };
    const mend = async (id: string, undos: number, maySkip = false) => {
      for (let last of made.get(id)?.splice(0) ?? [])
        for (let count = 0; last && count < undos; count++) {
          let answer = await near.ann.send(undoOf(last));
          // A remnant has no store, so it has left the spoke.
          if (maySkip && answer.errors?.[0].message.endsWith('write to it at the hub')) {
            await reach(near, far);
            answer = await far.ann.send(undoOf(last));
            await reach(far, near);
          }
          const { data, errors, extensions } = answer;
          expect(errors).toBeUndefined();
          if (maySkip) for (const { path } of data.undo.skipped) skipped.add(`${id} ${path?.split('.')[0]}`);
          last = extensions.causality.transaction;
        }
    };
    for (const { id, seenMistakes, isUndoSeen, undos } of stories) {
      await near.bob.did(`a: ${sale(id)} b: ${sale(`${id} twin`)}`);
      await both(near, id, ['raise']);
      await err(id, seenMistakes);
      if (isUndoSeen) await mend(id, undos);
    }
    await reach(near, far);
    link.cut();

    for (const { id, unseenWork, unseenMistakes, isRemoved, undos, lastWork, offline, isUndoLate } of stories) {
      await mend(id, undos);
      await both(near, id, unseenWork);
      await err(id, isRemoved ? [...unseenMistakes, 'removal'] : unseenMistakes);
      madeOffline.push(...(await both(far, id, offline)));
      if (isUndoLate) continue;
      await mend(id, undos);
      await both(near, id, lastWork);
    }
    link.heal();
    await reach(far, near);
    for (const { id } of stories) await mend(id, 1, true);
    await expectTwins();
    for (const { id, lastMistakes } of stories) {
      await err(id, lastMistakes);
      await mend(id, 1);
    }
    await expectTwins();
    // A removal that had not seen the mistake does not block its undo.
    for (const transaction of madeOffline) {
      const { data } = await (at === 'the hub' ? far : near).admin.send(undoOf(transaction));
      for (const { id, path } of data.undo.skipped)
        for (const key of path?.split('.', 1) ?? ['cents', 'tags', 'tip'])
          skipped.add(`${Number.parseInt(id, 10)} ${key}`);
    }
    await expectTwins();

    async function expectTwins() {
      await completions({ near, far, link });
      for (const { admin } of [near, far]) {
        const shown = async (id: string): Promise<Record<string, unknown>> => {
          // An unseen increment and its opposite leave a counter of 0, like two other increments.
          const { store, cents, tags, tip = 0 } = (await admin.read('orders', id)) ?? {};
          return { store, cents, tags, tip };
        };
        const differences = async () => {
          const found = [];
          for (const one of stories) {
            const [mistaken, twin] = [await shown(one.id), await shown(`${one.id} twin`)];
            const isWrong = (key: string) =>
              !isDeepStrictEqual(mistaken[key], twin[key]) && !skipped.has(`${one.id} ${key}`);
            if (Object.keys(twin).some(isWrong)) found.push(JSON.stringify({ ...one, mistaken, twin }));
          }
          return found;
        };
        expect(await differences()).toEqual([]);
      }
    }
  });
});

it("H35: a spoke's removal of a restored document takes the hub's dependents, and its undo brings all back", async () => {
  const { near, far, link } = await openLinked();
  const everything = () => near.admin.all('orders', 'lines', 'invoices');
  await near.admin.did(
    `${sale('o')} l: ${upsert('lines', 'order: "o"')} i: ${upsert('invoices', '_id: "i", order: "o"')}`,
  );
  await reach(near, far);
  const before = await everything();
  link.cut();
  await near.ann.undo(await near.ann.did(removal('o')));
  const transaction = await far.bob.did(removal('o'));

  link.heal();

  await settled();
  expect(await everything()).toMatchObject({ lines: { totalCount: 0 }, invoices: { totalCount: 0 } });
  expect(await near.admin.read('orders', 'o')).toBeUndefined();
  await near.bob.did(undoOf(transaction));
  await settled();
  expect(await everything()).toEqual(before);
});

it("H35: a member's offline reset that had seen the mistake takes its opposite, and keeps unseen increments", async () => {
  const { near, far } = await openReplicas();
  const { token: basedOn, extensions } = await near.ann.send(edit('increment: { votes: 1000 }'));
  await near.ann.did(edit('increment: { votes: 2 }'));
  await far.bob.read('tasks', 't', await near.ann.write(undoOf(extensions.causality.transaction)));

  const token = await far.bob.write(update('tasks', 't', '{ remove: { path: "votes" } }'), { basedOn });

  await settled();
  for (const { bob } of [near, far]) expect(await bob.read('tasks', 't', token)).toMatchObject({ votes: 2 });
});

it.for(Object.entries(layouts))(
  'undoing a write at %s brings back no mistake that was undone meanwhile',
  async ([at, open]) => {
    const { near, far, link } = await open();
    await near.bob.did(sale('o'));
    const mistake = await near.ann.did(change('set: { cents: 9 }')('o'));
    await reach(near, far);
    link.cut();
    await near.ann.undo(mistake);
    const overwrite = await far.bob.did(writes.price('o'));
    link.heal();
    await reach(far, near);
    await reach(near, far);
    const { admin } = at === 'the hub' ? far : near;

    const { data } = await admin.send(undoOf(overwrite));

    expect(data.undo).toEqual({ restored: 1, skipped: [] });
    expect(await admin.read('orders', 'o')).toMatchObject({ cents: 1 });
  },
);

it('H24: an offline removal is refused if the original of a restored value is too many versions back', async () => {
  const { near, far } = await openLinked();
  await near.bob.did(sale('o'));
  const basedOn = await near.bob.write(writes.price('o'));
  await reach(near, far);
  await far.ann.undo(await far.ann.did(change('set: { cents: 9 }')('o')));
  await reach(far, near);
  for (let tips = 0; tips < undoLimits.versionsWithOriginals; tips++) await near.ann.did(tip(1)('o'));

  const outcomeOf = async (write: Write) => (await near.bob.send(write('o'), { basedOn })).outcome;

  expect([await outcomeOf(unset('cents')), await outcomeOf(unset('tags'))]).toEqual(['TRANSACTION_CONFLICT', 'ok']);
});

it('H35: the next holder of the lease repeats no completion, and leaves a value that was set again', async () => {
  const { near, far, link } = await openReplicas();
  const cross = async (id: string) => {
    await near.bob.did(sale(id));
    const mistake = await near.ann.did(writes.edit(id));
    await reach(near, far);
    link.cut();
    await near.ann.undo(mistake);
    await far.bob.did(`a: ${writes.noCents(id)} b: ${writes.noTip(id)}`);
  };
  const completed = async (id: string) => {
    await settled();
    expect(await far.bob.read('orders', id)).not.toHaveProperty('tip');
  };
  const versions = async () =>
    (await far.admin.post('graphql', { query: '{ history(collection: "orders", id: "o") { nodes { transaction } } }' }))
      .data.history.nodes;
  await cross('o');
  link.heal();
  await reach(near, far);
  await completed('o');
  await far.bob.did(change('set: { cents: 1 }, increment: { tip: -3 }')('o'));
  const before = await versions();
  await cross('p');
  const last = await near.ann.write(sale('last'));

  await near.stop();
  link.heal();

  await far.bob.read('orders', 'last', last);
  await completed('p');
  expect([await versions(), await far.bob.read('orders', 'o')]).toMatchObject([before, { cents: 1, tip: -3 }]);
});

it("H35: a member's two removals in one transaction keep an unseen increment, and their undo restores the rest", async () => {
  const { near, far, link } = await openReplicas();
  await near.bob.did(edit('increment: { votes: 1 }'));
  await reach(near, far);
  link.cut();
  await near.ann.did(edit('increment: { votes: 20 }'));
  await near.ann.undo(await near.ann.did(remove('tasks', 't')));
  const both = await far.bob.did(`${update('tasks', 't', '{ remove: { path: "votes" } }')} ${remove('tasks', 't')}`);

  link.heal();

  await settled();
  expect((await near.admin.read('tasks', 't'))?.title).toBeUndefined();
  expect(await near.admin.read('tasks', 't')).toMatchObject({ votes: 20 });
  expect(await near.admin.undo(both)).toEqual([1]);
  expect(await near.bob.read()).toMatchObject({ title: 'first', votes: 21 });
});

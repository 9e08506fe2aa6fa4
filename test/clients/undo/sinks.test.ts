/** A sink reacts to a mistake before its undo. */
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { World } from '../../world/world.ts';
import { all, collections, create, edit, mine, openClinic, options, personAt, undoOf } from './clinic.ts';

const parent = { onRemove: 'removeDependents' } as const;
const access = all(t.signedIn(mine));

const definitions = t.defineCollections(
  {
    ...collections,
    notices: t.collection('Notice', { chart: t.reference('charts', parent), user: t.string() }, { access }),
    receipts: t.collection('Receipt', { notice: t.reference('notices', parent), user: t.string() }, { access }),
    logs: t.collection('Log', { chart: t.reference('charts') }),
  },
  {
    ...options,
    sinks: {
      react: t.sink({
        collections: ['charts'],
        async handle({ changes, undoes }, { transaction }) {
          if (undoes) return;
          if (changes[0]?.id === 'late') await World.present.pass(10_000);
          await transaction(({ update, upsert }) => {
            for (const { id, kind, after, paths } of changes) {
              if (paths.includes('title') && after?.title?.endsWith('!'))
                update('charts', id, { set: { title: after.title.toUpperCase() }, increment: { visits: 1 } });
              if (kind !== 'created') continue;
              if (id === 'billed' || id === 'late') update('charts', id, { set: { billed: true } });
              if (id === 'adopting') update('notices', 'old', { set: { chart: id } });
              if (id !== 'noticed') continue;
              upsert('notices', { _id: 'n', chart: id, user: 'ann' });
              upsert('receipts', { _id: 'r', notice: 'n' });
              upsert('logs', { _id: 'l', chart: id });
              update('charts', 'c', { set: { follows: id } });
            }
          });
        },
      }),
    },
  },
);

it("a creation goes with a sink's hidden field, and a redo brings back both", async () => {
  const { bob, read } = await openClinic(definitions);
  const before = await read();
  const mistake = await bob.did(`${create('billed')} ${edit('increment: { visits: 1 }')}`);

  const undo = await bob.did(undoOf(mistake));

  expect([await read('billed'), await read()]).toEqual([undefined, before]);
  expect(await bob.undo(undo)).toEqual([2]);
  expect(await read('billed')).toMatchObject({ billed: true });
});

it("a sink's value gives way, its increments stay, and a person's edit still counts", async () => {
  const { ann, bob, read } = await openClinic(definitions);
  const first = await bob.did(edit('set: { title: "one!" }, increment: { visits: 10 }'));
  const second = await bob.did(edit('set: { title: "two!" }'));
  const third = await ann.did(edit('set: { title: "three!" }'));

  expect(await bob.undo(second)).toEqual([0, 'c title WRITTEN_SINCE']);
  expect([await ann.undo(third), await bob.undo(second), await bob.undo(first)]).toEqual([[1], [1], [1]]);
  expect(await read()).toMatchObject({ title: 'first', visits: 3, lost: [] });
});

it("a spoke's undo of a creation takes the field that the hub's sink has set meanwhile", async () => {
  const { world, site, read } = await openClinic(definitions);
  const spoke = await site.openSpoke('branch-1', { kind: 'branch' });
  await world.settled();
  const bob = await personAt(spoke.at(0), 'bob');
  const mistake = await bob.did(create('late'));
  spoke.line.cut();
  await world.pass(20_000);
  expect(await read('late')).toMatchObject({ billed: true });

  expect(await bob.undo(mistake)).toEqual([1]);
  spoke.line.heal();
  await world.settled(30_000);

  expect(await read('late')).toBeUndefined();
  expect((await bob.post('{ chart(id: "late") { _id } }')).data).toEqual({ chart: null });
});

it('an offline edit stays, also if the sink has overwritten its conflict', async () => {
  const { bob, offline, read } = await openClinic(definitions);
  const phone = await offline();
  await phone.did(edit('set: { title: "off" }'));
  const mistake = await bob.did(edit('set: { title: "mistake!" }'));
  expect(await read()).toMatchObject({ title: 'MISTAKE!' });
  await phone.returns();

  expect(await bob.undo(mistake)).toEqual([1]);
  expect(await read()).toMatchObject({ title: 'off', lost: [] });
});

it("a sink's references follow onRemove, unseen by the user, and come back with a redo", async () => {
  const { bob, read } = await openClinic(definitions);
  const shown = async () => [
    await read('noticed'),
    await read('n', 'notices'),
    await read('r', 'receipts'),
    await read(),
  ];
  const before = await shown();
  const mistake = await bob.did(create('noticed'));
  const after = await shown();

  const undo = await bob.did(undoOf(mistake));

  expect(await shown()).toEqual(before);
  expect(await read('l', 'logs')).toMatchObject({ chart: 'noticed' });
  await bob.did(undoOf(undo));
  expect(await shown()).toEqual(after);
  expect(await bob.undo(mistake)).toEqual([1]);
  expect(await shown()).toEqual(before);
});

it.each([
  'updateNotice(id: "n", set: { user: "ann" }) { __typename }',
  'upsertReceipt(receipt: { notice: "n", user: "ann" }) { __typename }',
])("a sink's dependent keeps its parent after a person's %s", async (fields) => {
  const { ann, bob, read } = await openClinic(definitions);
  const mistake = await bob.did(create('noticed'));
  await ann.did(fields);

  expect(await bob.undo(mistake)).toEqual([0, 'noticed WRITTEN_SINCE']);
  expect([await read('r', 'receipts'), await read()]).toMatchObject([{ notice: 'n' }, { follows: 'noticed' }]);
});

it("removes no person's document that a sink has made a dependent", async () => {
  const { ann, bob } = await openClinic(definitions);
  await ann.did('upsertNotice(notice: { _id: "old", user: "ann" }) { __typename }');

  expect(await bob.undo(await bob.did(create('adopting')))).toEqual([0, 'adopting WRITTEN_SINCE']);
});

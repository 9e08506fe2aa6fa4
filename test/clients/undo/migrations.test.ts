/** A migration rewrites a mistake before its undo. */
import { describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { all, chartFields, collections, create, edit, member, openClinic, options, undoOf } from './clinic.ts';

const charts = t.collection(
  'Chart',
  { ...chartFields, note: t.string({ deprecated: 'Use remark.' }), remark: t.string(), edition: t.int() },
  {
    access: all(member),
    migrate: ({ edition, title, note, tags }) =>
      edition
        ? undefined
        : {
            edition: 2,
            title: `${title?.trim()}.`,
            tags: (tags ?? []).map((tag) => tag.toLowerCase()),
            remark: note ?? null,
            note: null,
          },
  },
);

describe.each([
  ['the command', (id: string) => `migrateDocuments(collection: "charts", ids: ["${id}"]) { _id }`],
  ['a write of another field', (id: string) => edit('increment: { visits: 1 }', id)],
])('after a migration by %s', (_, migration) => {
  it('an undo leaves what a twin without the mistake has, and a redo the migrated mistake', async () => {
    const { site, bob, admin, read } = await openClinic();
    await bob.did(create('twin'));
    const mistake = await bob.did(edit('set: { title: "mistake ", note: "wrong" }, add: { tags: ["X"] }'));
    await site.deploy({ collections: t.defineCollections({ ...collections, charts }, options) });
    for (const id of ['c', 'twin']) await admin.did(migration(id));
    const migrated = await read();
    expect(migrated).toMatchObject({ title: 'mistake.', remark: 'wrong' });

    const { data, extensions } = await bob.post(`mutation { ${undoOf(mistake)} }`);

    expect(data.undo).toEqual({ restored: 1, skipped: [] });
    expect(await read()).toEqual(await read('twin'));
    expect(await bob.undo(extensions.causality.transaction)).toEqual([1]);
    expect(await read()).toEqual(migrated);
  });
});

it("a migrated creation goes, and a person's edit of a migrated value stays", async () => {
  const { site, ann, bob, admin, read } = await openClinic();
  const mistake = await bob.did(`${create('d')} d: ${edit('set: { note: "x" }', 'd')} ${edit('set: { title: "x " }')}`);
  await site.deploy({ collections: t.defineCollections({ ...collections, charts }, options) });
  await admin.did('migrateDocuments(collection: "charts", ids: ["c", "d"]) { _id }');
  await ann.did(edit('set: { title: "mended" }'));

  expect(await bob.undo(mistake)).toEqual([1, 'c title WRITTEN_SINCE']);
  expect([await read('d'), await read()]).toMatchObject([undefined, { title: 'mended' }]);
});

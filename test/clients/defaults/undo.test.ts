/** An older document, which reads its defaults, against a twin that stores them. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite, type TestUser } from '../../../testing/testing.ts';
import { dataOf, store } from './releases.ts';

const tags = t.setOf(t.string(), { required: true, default: ['a', 'b'] });
const rank = t.int({ required: true, default: 3 });
const look = t.map({ rank, tags }, { required: true });
const extra = t.json({ required: true, default: { p: 1, q: 1 } });
const release = (fields: Record<string, t.FieldDefinition>) =>
  t.defineCollections(
    { notes: t.collection('Note', { title: t.string(), ...fields }) },
    { api: { generic: true, nonNull: true }, history: { days: 1 } },
  );

/** A mutation, or the number of the earlier step to undo. */
type Step = string | number;

const update = (kind: string, path: string, value: string) =>
  `update(collection: "notes", id: $id, operations: [{ ${kind}: { path: "${path}", value: ${value} } }])`;
const set = (fields: string) => `updateNote(id: $id, set: { ${fields} })`;
const replacements = (fields: string) => [
  set(fields),
  ...['MERGE', 'UPDATE_DIFFERENT'].map((how) => `upsertNote(note: { _id: $id, ${fields} }, strategy: ${how})`),
];
const edits = (path: string) =>
  ['add', 'discard'].flatMap((kind) => ['a', 'b', 'x'].map((tag) => update(kind, path, `["${tag}"]`)));
const storing = 'migrateDocuments(collection: "notes", ids: [$id], defaults: true)';
const aroundStoring = (write: string): Step[][] => [
  [write, storing, 0, 2],
  [write, 0, storing, 1, 3],
];
const lists = ['[]', '["a", "x"]', '["a", "b"]'];

const subjects: readonly { field: string; writes: readonly string[]; examples: readonly Step[][] }[] = [
  {
    field: 'tags',
    writes: [...edits('tags'), ...lists.flatMap((list) => replacements(`tags: ${list}`))],
    examples: [
      ...edits('tags').flatMap(aroundStoring),
      ...edits('tags').map((edit) => [set('tags: ["z"]'), edit, 0, 2]),
      ...replacements('tags: ["a", "x"]').map((write) => [update('discard', 'tags', '["a"]'), 0, write, 1]),
      [update('add', 'tags', '["x"]'), update('discard', 'tags', '["x"]'), set('tags: ["z"]'), 1],
    ],
  },
  { field: 'rank', writes: ['rank: 3', 'rank: 4'].flatMap(replacements), examples: aroundStoring(set('rank: 4')) },
  {
    field: 'look { rank tags }',
    writes: [
      ...edits('look.tags'),
      update('set', 'look.rank', '5'),
      ...lists.flatMap((list, index) => replacements(`look: { rank: ${index + 2}, tags: ${list} }`)),
    ],
    examples: [
      ...aroundStoring(update('discard', 'look.tags', '["a"]')),
      ...edits('look.tags').map((edit) => [set('look: { rank: 4, tags: [] }'), edit, 0, 2]),
    ],
  },
  {
    field: 'extra',
    writes: [set('extra: { p: 5 }'), ...['p', 'q', 'r'].map((key) => update('set', `extra.${key}`, '2'))],
    examples: [[update('set', 'extra.p', '2'), update('set', 'extra.r', '2'), 0]],
  },
];

interface Reading {
  readonly note: unknown;
  readonly history: { readonly nodes: readonly { readonly transaction: string }[] };
}

/** @returns what the document reads after each step */
async function play(user: Pick<TestUser, 'execute'>, id: string, field: string, steps: readonly Step[]) {
  const query = `{
    note(id: "${id}") { ${field} conflicts { path } }
    history(collection: "notes", id: "${id}", first: 1) { nodes { transaction } }
  }`;
  const transactions: (string | undefined)[] = [];
  const notes: unknown[] = [];
  let last = (await user.execute<Reading>(query)).data?.history.nodes[0]?.transaction;
  for (const step of steps) {
    const undone = typeof step === 'number' && transactions[step % transactions.length];
    if (undone) await dataOf(user.execute(`mutation { undo(transaction: "${undone}") { restored } }`));
    if (typeof step === 'string') await dataOf(user.execute(`mutation ($id: ID!) { ${step} { __typename } }`, { id }));
    const { data, errors } = await user.execute<Reading>(query);
    expect(errors).toBeUndefined();
    const newest = data?.history.nodes[0]?.transaction;
    transactions.push(newest === last ? undefined : newest);
    last = newest;
    notes.push(data?.note);
  }
  return notes;
}

const numRuns = 8;

it.each(subjects)('undos treat an implied $field as if stored', async ({ field, writes, examples }) => {
  const step = fc.oneof(fc.constantFrom(...writes), fc.nat(20));
  const stories = [
    ...examples,
    ...(await fc.sample(fc.array(step, { minLength: 8, maxLength: 10 }), { seed: 1, numRuns })),
  ];
  const documents = (prefix: string) => stories.map((_, index) => ({ _id: `${prefix}${index}` }));
  await using site = await createTestSite<t.CollectionSources>({ collections: release({}) });
  await store(site.admin, 'notes', documents('older'));
  await site.deploy(release({ tags, rank, look, extra }));
  await store(site.admin, 'notes', documents('twin'));

  for (const [index, steps] of stories.entries()) {
    const [older, twin] = await Promise.all(['older', 'twin'].map((id) => play(site.admin, id + index, field, steps)));
    expect.soft(older, steps.join('\n')).toEqual(twin);
  }
});

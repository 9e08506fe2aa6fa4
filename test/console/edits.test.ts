/** The console's edits of documents, against a real replica. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Change, changesOf, operationOf, type Stored } from '../../console/src/document/edits/changes.ts';
import { editOf, rebased, settled, withDraft, withInput } from '../../console/src/document/edits/edit.ts';
import { copyOf, editable, parseJson } from '../../console/src/document/edits/editable.ts';
import { problemOf } from '../../console/src/document/edits/field-errors.ts';
import { type Field, rootOf } from '../../console/src/document/edits/fields.ts';
import { integerOf, isMap, type JsonMap, memberOf, valueAt, withValue } from '../../console/src/document/edits/json.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, string } from '../../definitions/language.ts';
import { shownDefinition } from '../../definitions/shown.ts';
import type { Json } from '../../definitions/shown-types.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { operator } from '../access/rights.ts';
import { type Api, openApi } from '../schema/api.ts';
import { scaled } from '../seed.ts';
import { products } from './every-kind.ts';

const definitions = checkDefinitions({ products, users: collection('User', { name: string() }) });
const [root] = definitions.collections.map((definition) => rootOf(shownDefinition(definition, definitions)));

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions);
});
afterAll(() => api[Symbol.asyncDispose]());

/** A document of a collection, as the console reads and writes it. */
function documentOf(collection: string, id: string) {
  const field = collection === 'products' ? root : undefined;
  const where = `collection: "${collection}", id: "${id}"`;
  const mutation = `mutation ($operations: [UpdateOperation!]!) { update(${where}, operations: $operations) { __typename } }`;
  const send = (operations: readonly object[], basedOn?: string) =>
    api.as(operator, { basedOn }).answer(mutation, { operations });
  return {
    field,
    send,
    create: (document: JsonMap) =>
      api
        .as(operator)
        .answer(
          `mutation ($document: JSON!) { upsert(collection: "${collection}", document: $document) { __typename } }`,
          {
            document: { ...document, _id: id },
          },
        ),
    async save(changes: readonly Change[], basedOn?: string) {
      expect((await send(changes.map(operationOf), basedOn)).errors).toBeUndefined();
    },
    async read(): Promise<Stored & { readonly token: string; readonly conflicts: readonly object[] }> {
      await using live = await api.subscribe(
        `subscription { document(${where}) { token document { value fieldTypes conflicts { path } } } }`,
      );
      const { token, document } = Object(await live.next()).document;
      const types: Stored['types'] = new Map(document.fieldTypes.map(Object.values));
      return { value: editable(document.value, field), types, token, conflicts: document.conflicts };
    },
  };
}

const key = fc.constantFrom('a', 'b', 'a.b', '', 'constructor', '0', 'say "hi"');
const text = fc.constantFrom('', 'x', 'y', ':x', '<b>', '5');
const number = fc.integer({ min: -4, max: 4 }).map((halves) => halves / 2);
const long = fc.constantFrom('1', '9007199254740993', '9223372036854775807').map(integerOf);
const plain = { maxKeys: 3, noNullPrototype: true };
const { anything } = fc.letrec<{ anything: Json }>((tie) => ({
  anything: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(number, text, long, fc.constantFrom(null, true)),
    fc.dictionary(key, tie('anything'), plain),
    fc.dictionary(key, number, plain),
    fc.array(tie('anything'), { maxLength: 2 }),
  ),
}));
const some = (members: Record<string, fc.Arbitrary<Json>>): fc.Arbitrary<JsonMap> =>
  fc
    .record(
      Object.fromEntries(Object.entries(members).map(([key, member]) => [key, fc.option(member, { freq: 10 })])),
      { requiredKeys: [], noNullPrototype: true },
    )
    .map((record): JsonMap => JSON.parse(JSON.stringify(record)));

const fieldsOfProduct = some({
  state: fc.constantFrom('DRAFT', 'ON_SALE'),
  price: fc.constantFrom('1.50', '1.5', '0.1234567890123456789012'),
  serial: long,
  sold: number,
  until: fc.constantFrom('2030-01-01T00:00:00.000Z', '2030-01-01T00:00:00.001Z'),
  tags: fc.uniqueArray(text),
  steps: fc.array(text, { maxLength: 2 }),
  size: some({ width: number, views: number, shelves: fc.uniqueArray(fc.nat(3)) }),
  depots: fc.dictionary(fc.constantFrom('north', 'a.b', 'constructor'), fc.integer(), plain),
  titles: fc.dictionary(key, text, plain),
  extra: anything,
  undefinedField: anything,
});

/** Takes each part from one of two values, so that an edit leaves much as it was. */
function mixed(one: Json | undefined, other: Json | undefined, choices: Iterator<number>): Json | undefined {
  const choice = choices.next().value;
  if (!isMap(one) || !isMap(other) || choice === 0) return choice % 2 === 0 ? other : one;
  return mixedMaps(one, other, choices);
}

const mixedMaps = (one: JsonMap, other: JsonMap, choices: Iterator<number>): JsonMap =>
  Object.keys({ ...one, ...other }).reduce(
    (map, key) => withValue(map, [key], mixed(memberOf(one, key), memberOf(other, key), choices)),
    one,
  );

/** Makes counters and whole objects of some values without a definition. */
function retyping(json: Json, path: Path, choices: Iterator<number>): readonly object[] {
  const isChosen = path.length > 0 && choices.next().value < 2;
  if (isChosen && typeof json === 'number') return [{ replaceWithCounter: { path: formatKeypath(path) } }];
  if (!isMap(json)) return [];
  if (isChosen) return [{ set: { path: formatKeypath(path), value: json, as: 'REGISTER' } }];
  return Object.entries(json).flatMap(([key, member]) => retyping(member, [...path, key], choices));
}

let count = 0;

describe.each([
  ['with a definition', 'products', fieldsOfProduct],
  ['without a definition', 'loose', fc.dictionary(key, anything, { ...plain, maxKeys: 6 })],
])('an edit of a document %s', (_, name, fields: fc.Arbitrary<JsonMap>) => {
  const cases = fc.record({
    first: fields,
    mine: fields,
    theirs: fields,
    choices: fc.iterator(fc.nat(5), { minLength: Infinity }),
  });

  async function begin(first: JsonMap, choices: Iterator<number>) {
    const document = documentOf(name, `d${count++}`);
    expect((await document.create({ ...first, name: 'Lamp' })).errors).toBeUndefined();
    const free = document.field ? { extra: first.extra ?? null, undefinedField: first.undefinedField ?? null } : first;
    expect((await document.send(retyping(free, [], choices))).errors).toBeUndefined();
    const base = await document.read();
    const kept = Object.entries(base.value).filter(([key]) => ['_id', 'name', 'number', 'createdAt'].includes(key));
    const edited = (other: JsonMap) => mixedMaps(base.value, { ...other, ...Object.fromEntries(kept) }, choices);
    return { document, base, edited };
  }

  it('gives the edited value, and keeps each counter that has a number a counter', async () => {
    const property = fc.property(cases, async ({ first, mine, choices }) => {
      const { document, base, edited } = await begin(first, choices);
      const draft = edited(mine);

      const changes = changesOf(base, draft, document.field);
      await document.save(changes, base.token);

      const after = await document.read();
      expect(after.value).toEqual(editable(draft, document.field));
      expect(after.conflicts).toEqual([]);
      expect(changesOf(after, draft, document.field)).toEqual([]);
      const numbers = changes.filter((change) => change.kind === 'set' && typeof change.value === 'number');
      expect(numbers.filter(({ path }) => base.types.get(formatKeypath(path)) === 'COUNTER')).toEqual([]);
    });
    await fc.assert(property, { numRuns: scaled(40) });
  });

  it('follows the edit of another: it keeps all of theirs that it does not clash with, and then gives its value', async () => {
    const property = fc.property(cases, async ({ first, mine, theirs, choices }) => {
      const { document, base, edited } = await begin(first, choices);
      const edit = withDraft(editOf(base), edited(mine));
      const theirChanges = changesOf(base, edited(theirs), document.field);
      await document.save(theirChanges);

      const newer = await document.read();
      const merged = rebased(edit, newer, document.field);
      const yielding = merged.clashes.reduce((left, path) => settled(left, path, 'theirs'), merged);
      const chosen = (choices.next().value ?? 0) < 3 ? merged : yielding;
      await document.save(changesOf(newer, chosen.draft, document.field), newer.token);

      expect((await document.read()).value).toEqual(editable(chosen.draft, document.field));
      for (const change of theirChanges) {
        const isSingle = change.kind === 'set' && typeof change.value === 'string';
        if (isSingle) expect(valueAt(yielding.draft, change.path)).toBe(change.value);
      }
    });
    await fc.assert(property, { numRuns: scaled(40) });
  });
});

it('merges with a write that it has not seen, and leaves a conflict only in the field that both have set', async () => {
  const lamp = documentOf('products', 'lamp');
  await lamp.create({ name: 'Lamp', sold: 5, tags: ['old', 'desk'], size: { width: 1 } });
  const base = await lamp.read();
  const save = (fields: JsonMap) => lamp.save(changesOf(base, { ...base.value, ...fields }, root), base.token);

  await save({ name: 'Theirs', sold: 7, tags: ['old', 'desk', 'a'], size: { width: 2 }, titles: { de: 'Lampe' } });
  await save({ name: 'Mine', sold: 6, tags: ['desk', 'b'], size: { width: 1, height: 3 }, titles: { it: 'Lume' } });

  expect(await lamp.read()).toMatchObject({
    value: { sold: 8, tags: ['a', 'b', 'desk'], size: { width: 2, height: 3 }, titles: { de: 'Lampe', it: 'Lume' } },
    conflicts: [{ path: 'name' }],
  });
});

it.each<[JsonMap, string, string]>([
  [{ stock: 1.5 }, 'stock', 'is defined as an int'],
  [{ price: '-1' }, 'price', 'must be at least'],
  [{ name: null }, 'name', 'name is required'],
  [{ sku: 'taken' }, 'sku', 'another document'],
  [{ owner: 'nobody' }, 'owner', 'no document "nobody"'],
  [{ tags: [7] }, 'tags.0', 'is defined as a string'],
  [{ parts: [{ count: 1 }, { count: 'many' }] }, 'parts.1.count', 'is defined as an int'],
  [{ titles: { 'a.b': 5 } }, 'titles["a.b"]', 'is defined as a string'],
])('finds the field of the refusal of %j, in an update and in a creation', async (fields, keypath, beginning) => {
  await documentOf('products', 'holder').create({ name: 'Holder', sku: 'taken' });
  const document = documentOf('products', `d${count++}`);
  const refusedCreation = await document.create({ name: 'Lamp', ...fields });
  await document.create({ name: 'Lamp' });
  const base = await document.read();
  const changes = changesOf(base, { ...base.value, isNew: true, ...fields }, root);
  const refusedUpdate = await document.send(changes.map(operationOf), base.token);

  const expected = [{ keypaths: [keypath], message: expect.stringMatching(`^${beginning}`) }];
  expect(refusedUpdate.errors?.map((error) => problemOf(error, changes, root))).toEqual(expected);
  expect(refusedCreation.errors?.map((error) => problemOf(error, [], root))).toEqual(expected);
});

it.each<[string, Field, Json]>([
  [
    '[9007199254740993, "9007199254740993", 1e21]',
    undefined,
    [{ $int64: '9007199254740993' }, '9007199254740993', 1e21],
  ],
  ['18446744073709551615', undefined, { $uint64: '18446744073709551615' }],
  ['{ "price": 0.1234567890123456789012 }', root, { price: '0.1234567890123456789012' }],
  ['{ "size": { "width": 9007199254740993 } }', root, { size: { width: 9007199254740992 } }],
])('keeps the digits of %s that its field can store', (typed, field, value) => {
  expect(parseJson(typed, field)).toEqual(value);
});

it('leaves the id and what the server sets out of a duplicate', () => {
  const original = { _id: 'a', name: 'Lamp', number: 3, createdAt: '2030-01-01T00:00:00.000Z', other: 1 };
  expect(copyOf(original, root)).toEqual({ name: 'Lamp', other: 1 });
});

it('has no change left once an input in an absent map is cleared again', () => {
  const typed = withInput(editOf({ value: {}, types: new Map() }), ['size', 'width'], 2, root);
  expect(typed.draft).toEqual({ size: { width: 2 } });
  expect(withInput(typed, ['size', 'width'], undefined, root).draft).toEqual({});
});

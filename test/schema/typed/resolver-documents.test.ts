/** Documents as custom resolvers read and write them. */
import { inspect } from 'node:util';
import { expect, it } from 'vitest';
import { operationLimits } from '../../../common/limits/operations.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  collection,
  counter,
  date,
  defineCollections,
  float,
  int64,
  json,
  list,
  map,
  mapOf,
  string,
} from '../../../definitions/language.ts';
import { memoryOf } from '../../../replica/values/memory-costs.ts';
import { openApi } from '../api.ts';

it('a custom resolver reads and writes each kind of field', async () => {
  const kinds = defineCollections(
    {
      things: collection('Thing', {
        big: int64(),
        day: date(),
        any: json(),
        texts: list(string()),
        inner: map({ text: string(), count: counter() }),
        byKey: mapOf(float()),
      }),
    },
    {
      extend(builder, { transaction }) {
        builder.mutationField('copy', (t) =>
          t.field({
            type: ['Thing'],
            args: { from: t.arg.string({ required: true }) },
            resolve: (_, { from }, context) =>
              transaction(context, ({ get, upsert, remove }) => {
                const thing = get('things', from);
                if (thing === undefined) return [];
                const { big, day, any, texts, inner, byKey } = thing;
                const text = inner?.text;
                const copied = upsert('things', {
                  big: big && BigInt(big) + 1n,
                  day,
                  any,
                  texts,
                  inner: { text },
                  byKey,
                });
                remove('things', from);
                return [copied];
              }),
          }),
        );
      },
    },
  );
  await using things = await openApi(checkDefinitions(kinds));
  const fields = '{ big day any texts inner { text count } byKey }';
  const thing = {
    big: '9007199254740993',
    day: '2026-02-28',
    any: { a: [1, null] },
    texts: ['a'],
    inner: { text: 'b', count: 0 },
    byKey: { c: 1.5 },
  };
  const { inner, ...rest } = thing;
  await things.run('mutation ($thing: ThingInput!) { upsertThing(thing: $thing) { thing { _id } } }', {
    thing: { ...rest, _id: 'a', inner: { text: inner.text } },
  });
  const copy = `mutation { copy(from: "a") ${fields} }`;
  expect(await things.run(copy)).toEqual({ copy: [{ ...thing, big: '9007199254740994' }] });
  expect(await things.run(copy)).toEqual({ copy: [] });
});

it('a custom resolver can print documents', async () => {
  const printed: string[] = [];
  const notes = defineCollections(
    { notes: collection('Note', { text: string(), likes: counter() }) },
    {
      extend(builder, { transaction }) {
        builder.mutationField('print', (t) =>
          t.field({
            type: 'Note',
            resolve: (_, __, context) => {
              const note = transaction(context, ({ upsert }) => upsert('notes', { _id: 'a', text: 'A' }));
              printed.push(JSON.stringify(note), inspect(note));
              return note;
            },
          }),
        );
      },
    },
  );
  await using api = await openApi(checkDefinitions(notes));
  await api.run('mutation { print { _id } }');
  expect(printed).toEqual(['{"_id":"a","text":"A","likes":0}', "{ _id: 'a', text: 'A', likes: 0 }"]);
});

it('lists of custom resolvers count against the memory of their operation', async () => {
  const notes = defineCollections(
    { notes: collection('Note', { text: string() }) },
    {
      extend: (builder, { reader }) =>
        builder.queryField('all', (t) =>
          t.field({ type: ['Note'], resolve: (_, __, context) => reader(context).find('notes') }),
        ),
    },
  );
  await using api = await openApi(checkDefinitions(notes));
  const documents = Array.from({ length: 2_000 }, (_, index) => ({ _id: `${index}` }));
  await api.run('mutation ($documents: [NoteInput!]!) { upsertNotes(documents: $documents) { __typename } }', {
    documents,
  });
  const query = (fields: number) => `{ all { ${Array.from({ length: fields }, (_, index) => `a${index}: _id`)} } }`;
  const tooMany = Math.ceil(operationLimits.operationMemoryBytes / (documents.length * memoryOf.key));
  expect(await api.refused(query(tooMany))).toMatchObject({ code: 'PAYLOAD_TOO_LARGE' });
  expect((await api.answer(query(3))).errors).toBeUndefined();
});

it('a long list of a custom resolver yields to other requests', async () => {
  const numbers = Array.from({ length: 3_000 }, (_, index) => index);
  const nothing = defineCollections(
    {},
    { extend: (builder) => builder.queryField('numbers', (t) => t.intList({ resolve: async () => numbers })) },
  );
  await using api = await openApi(checkDefinitions(nothing), { turnMilliseconds: 0 });
  const order: string[] = [];
  setImmediate(() => order.push('next turn'));
  expect(await api.run('{ numbers }').finally(() => order.push('answer'))).toEqual({ numbers });
  expect(order).toEqual(['next turn', 'answer']);
});

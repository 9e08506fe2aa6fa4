/** All ways to write, compare, order and group a value agree, however it is spelt. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { anonymous } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { claim, signedIn } from '../../../definitions/language.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { scaled } from '../../seed.ts';
import { type Api, type Asking, openApi } from '../api.ts';
import { type Spelling, type Spelt, spelt, speltKinds } from './spellings.ts';

type Kind = keyof typeof speltKinds;
const kinds = ['decimal', 'int64', 'uint64', 'dateTime', 'date', 'id', 'reference'] as const;
const isOrdered = (kind: Kind) => kind !== 'id' && kind !== 'reference';
const isSummed = (kind: Kind) => /decimal|int/.test(kind);

const holds = {
  eq: (a: bigint, b: bigint) => a === b,
  ne: (a: bigint, b: bigint) => a !== b,
  in: (a: bigint, b: bigint) => a === b,
  gt: (a: bigint, b: bigint) => a > b,
  gte: (a: bigint, b: bigint) => a >= b,
  lt: (a: bigint, b: bigint) => a < b,
  lte: (a: bigint, b: bigint) => a <= b,
};
const testsOf = (kind: Kind) =>
  isOrdered(kind) ? (['eq', 'ne', 'in', 'gt', 'gte', 'lt', 'lte'] as const) : (['eq', 'ne', 'in'] as const);

const typeOf = (kind: Kind) => `Of${kind}`;

function collectionOf(kind: Kind) {
  const field = kind === 'reference' ? { kind, to: 'shops' } : { kind };
  const within = kind === 'reference' ? {} : { byKey: { kind: 'mapOf', of: field }, list: { kind: 'list', of: field } };
  const fields = { plain: field, indexed: { ...field, index: true }, map: { kind: 'map', fields: { inner: field } } };
  // Each claim is named after the comparison that its rule makes.
  const name = kind === 'reference' ? 'indexedId' : 'indexed';
  const where: object = { or: testsOf(kind).map((test) => ({ [name]: { [test]: claim(test) } })) };
  const read = signedIn(where);
  return { type: typeOf(kind), fields: { ...fields, ...within }, access: { read } };
}

const definitions = checkDefinitions({
  shops: { type: 'Shop', fields: { name: { kind: 'string' } } },
  ...Object.fromEntries(kinds.map((kind) => [kind, collectionOf(kind)])),
});

let api: Api;
let admin: Asking;
beforeAll(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  admin = api.as({ ...anonymous, isAdmin: true });
});
afterAll(() => api[Symbol.asyncDispose]());

const ways = ['typed', 'upsert', 'update', 'before the definition'] as const;
type Written = Spelt & { readonly way: (typeof ways)[number] };

async function write(kind: Kind, _id: string, { spelling: value, way }: Written): Promise<void> {
  const within = kind === 'reference' ? {} : { byKey: { k: value }, list: [value] };
  const fields = { plain: value, indexed: value, map: { inner: value }, ...within };
  const document = { _id, ...fields };
  if (way === 'before the definition') {
    const transaction = api.replica.begin();
    transaction.request((writer) => writer.upsert(kind, _id, objectFromJson(fields, 'fields'), 'MERGE', () => false));
    await api.replica.commit(transaction);
    transaction.close();
  } else if (way === 'typed') {
    const type = typeOf(kind);
    await admin.run(`mutation ($document: ${type}Input!) { upsert${type}(of${kind}: $document) { __typename } }`, {
      document,
    });
  } else {
    const operations = Object.entries(way === 'update' ? fields : {}).map(([path, value]) => ({
      set: { path, value },
    }));
    const mutation = `mutation ($kind: String!, $_id: ID!, $document: JSON!, $operations: [UpdateOperation!]!) {
      upsert(collection: $kind, document: $document) { __typename }
      update(collection: $kind, id: $_id, operations: $operations) { __typename }
    }`;
    await admin.run(mutation, { kind, _id, document: way === 'update' ? { _id } : document, operations });
  }
}

const idsIn = (data: unknown) => Array.from(JSON.stringify(data).matchAll(/"_id":"(\d)"/g), ([, id]) => id).join('');

/** The same condition in both APIs, at each place of the value. */
function filtersOf(kind: Kind, test: keyof typeof holds, spelling: Spelling) {
  const condition = { [test]: test === 'in' ? [spelling] : spelling };
  const id = kind === 'reference' ? 'Id' : '';
  const pairs: [generic: object, typed: object][] = [
    [{ path: 'plain', ...condition }, { [`plain${id}`]: condition }],
    [{ path: 'indexed', ...condition }, { [`indexed${id}`]: condition }],
    [{ path: 'map.inner', ...condition }, { map: { [`inner${id}`]: condition } }],
  ];
  if (kind === 'reference') return pairs;
  pairs.push([{ path: 'byKey.k', ...condition }, { byKey: { key: 'k', ...condition } }]);
  if (test === 'eq') pairs.push([{ path: 'list', contains: spelling }, { list: { contains: spelling } }]);
  return pairs;
}

async function expectFound(kind: Kind, [generic, typed]: readonly [object, object], ids: string): Promise<void> {
  const variables = `($generic: Filter, $typed: ${typeOf(kind)}Filter)`;
  const fields = [`documents(collection: "${kind}", where: $generic)`, `${kind}(where: $typed)`];
  const query = `query ${variables} {
    ${fields.map((field) => `${field} { nodes { _id } }`).join(' ')}
    changes(collection: "${kind}", where: $generic) { documents { _id } }
  }`;
  const data = z.record(z.string(), z.unknown()).parse(await admin.run(query, { generic, typed }));
  expect(Object.values(data).map((found) => [...idsIn(found)].sort().join(''))).toEqual([ids, ids, ids]);
}

const groupsShape = z.object({
  generic: z.object({ groups: z.array(z.object({ key: z.array(z.unknown()), count: z.number() })) }),
  typed: z.object({ groups: z.array(z.object({ count: z.number() })) }),
});

async function expectOrderAndGroups(kind: Kind, meanings: readonly bigint[]): Promise<void> {
  const distinct = [...new Set(meanings)].sort((a, b) => ((isOrdered(kind) ? a < b : `${a}` < `${b}`) ? -1 : 1));
  const groups = groupsShape.parse(
    await admin.run(`{
      generic: aggregate(collection: "${kind}", groupBy: ["plain"]) { groups { key count } }
      typed: ${kind}Aggregate(groupBy: [plain]) { groups { count } }
    }`),
  );
  const counts = distinct.map((one) => meanings.filter((other) => other === one).length);
  for (const found of [groups.generic, groups.typed]) expect(found.groups.map(({ count }) => count)).toEqual(counts);
  const order = distinct.flatMap((one) => meanings.flatMap((other, id) => (other === one ? [id] : []))).join('');
  for (const path of isOrdered(kind) ? ['plain', 'indexed'] : []) {
    const ordered = await admin.run(`{
      documents(collection: "${kind}", orderBy: [{ path: "${path}" }]) { nodes { _id } }
      ${kind}(orderBy: [{ ${path}: ASC }]) { nodes { _id } }
    }`);
    expect(idsIn(ordered)).toBe(order + order);
  }
}

async function expectShownAndSummed(kind: Kind, meanings: readonly bigint[]): Promise<void> {
  const { meaningOf } = speltKinds[kind];
  const meaningsIn = (data: unknown) =>
    Array.from(JSON.stringify(data).matchAll(/"value":\[?"([^"]*)"/g), ([, shown = '']) => meaningOf(shown));
  const shown = await admin.run(`{ ${kind} { nodes { value: plain${kind === 'reference' ? 'Id' : ''} } } }`);
  expect(meaningsIn(shown)).toEqual(meanings);
  if (!isSummed(kind)) return;
  const sum = meanings.reduce((a, b) => a + b);
  expect(meaningsIn(await admin.run(`{ ${kind}Aggregate { groups { plain { value: sum } } } }`))).toEqual([sum]);
  if (kind !== 'decimal') return;
  const generic = '{ aggregate(collection: "decimal", compute: [{ sum: "plain" }]) { groups { value: values } } }';
  expect(meaningsIn(await admin.run(generic))).toEqual([sum]);
}

it.each(kinds)(
  'the kind %s has one meaning in writes, filters, live queries, rules, orders, groups and removals',
  async (kind) => {
    // An id is text in a stored document: only writes and filters take an integer for it.
    const way = fc.constantFrom(...ways.slice(0, isOrdered(kind) ? undefined : -1));
    const written = fc.tuple(spelt(speltKinds[kind]), way).map(([value, way]) => ({ ...value, way }));
    const conditions = fc.tuple(fc.constantFrom(...testsOf(kind)), spelt(speltKinds[kind]));
    const cases = [
      fc.array(written, { minLength: 3, maxLength: 5 }),
      fc.array(conditions, { minLength: 3, maxLength: 3 }),
    ] as const;
    const remove =
      'mutation ($kind: String!, $where: Filter!, $all: Boolean) { removeMany(collection: $kind, where: $where, all: $all) { ids } }';
    const property = fc.property(...cases, conditions, async (documents, asked, [removal, operand]) => {
      await admin.run(remove, { kind, where: {}, all: true });
      for (const [id, document] of documents.entries()) await write(kind, String(id), document);
      const meanings = documents.map(({ meaning }) => meaning);
      const idsOf = (test: keyof typeof holds, other: bigint) =>
        meanings.flatMap((meaning, id) => (holds[test](meaning, other) ? [id] : []));
      await expectShownAndSummed(kind, meanings);
      await expectOrderAndGroups(kind, meanings);
      for (const [test, { meaning, spelling }] of asked) {
        const ids = idsOf(test, meaning).join('');
        const pairs = filtersOf(kind, test, spelling);
        for (const pair of pairs) await expectFound(kind, pair, ids);
        const subscription = `subscription ($where: Filter) { documents(collection: "${kind}", where: $where) { nodes { _id } } }`;
        await using live = await admin.subscribe(subscription, { where: pairs[1]?.[0] });
        expect(idsIn(await live.next())).toBe(ids);
        // Issuers of tokens know no global ids.
        const given = kind === 'reference' ? Number(meaning) : spelling;
        const member = api.as({ ...anonymous, subject: 'ann', claims: { [test]: test === 'in' ? [given] : given } });
        expect(idsIn(await member.run(`{ ${kind} { nodes { _id } } }`))).toBe(ids);
      }
      const removed = await admin.run(remove, { kind, where: filtersOf(kind, removal, operand.spelling)[0]?.[0] });
      expect(removed).toEqual({ removeMany: { ids: idsOf(removal, operand.meaning).map(String) } });
    });
    await fc.assert(property, { numRuns: scaled(6) });
  },
);

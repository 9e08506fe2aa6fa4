/** Filters with `mode: INSENSITIVE`. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, dateTime, defineCollections, list, mapOf, string } from '../../../definitions/language.ts';
import { type Api, idsAt, openApi } from '../api.ts';

const fields = { name: string({ index: true }), tags: list(string()), names: mapOf(string()), seen: dateTime() };
let api: Api;

beforeAll(async () => {
  api = await openApi(checkDefinitions(defineCollections({ places: collection('Place', fields) })));
  await api.run('mutation ($all: [JSON!]!) { upsertMany(collection: "places", documents: $all) { __typename } }', {
    all: [
      { _id: 'a', name: 'Dragons Way', tags: ['Old'], seen: '2026-03-01T00:00:00Z', floor: 3 },
      { _id: 'b', name: 'Lange Straße', names: { el: 'ΟΔΟΣ' }, floor: 'Top' },
      { _id: 'c', name: 'école' },
      { _id: 'd' },
    ],
  });
});
afterAll(() => api[Symbol.asyncDispose]());

it.each([
  ['name: { eq: "dragons way", mode: INSENSITIVE }', 'a'],
  ['name: { eq: "dragons way", mode: DEFAULT }', ''],
  ['name: { eq: "dragons way", mode: null }', ''],
  ['name: { ne: "DRAGONS WAY", mode: INSENSITIVE }', 'bc'],
  ['name: { in: ["ÉCOLE", "lange strasse"], mode: INSENSITIVE }', 'bc'],
  ['name: { eq: "ECOLE", mode: INSENSITIVE }', ''],
  ['name: { contains: "WAY", startsWith: "dRa", mode: INSENSITIVE }', 'a'],
  ['name: { gt: "e", lt: "M", mode: INSENSITIVE }', 'b'],
  ['name: { exists: false, mode: INSENSITIVE }', 'd'],
  ['tags: { contains: "OLD", mode: INSENSITIVE }', 'a'],
  ['names: { key: "el", contains: "οσ", mode: INSENSITIVE }', 'b'],
  ['not: { name: { startsWith: "L", mode: INSENSITIVE } }', 'acd'],
])('the typed filter { %s } finds "%s"', async (where, ids) => {
  expect(idsAt(await api.run(`{ places(where: { ${where} }) { nodes { _id } } }`), 'places.nodes')).toBe(ids);
});

it.each([
  ['path: "name", contains: "dragons"', 'a'],
  ['path: "tags", eq: ["OLD"]', 'a'],
  ['path: "floor", in: [3, "top"]', 'ab'],
  ['path: "_id", eq: "C"', 'c'],
  ['path: "seen", eq: "2026-03-01T01:00:00+01:00"', 'a'],
])('the generic filter { %s } finds "%s" if it ignores case', async (where, ids) => {
  const query = `{ documents(collection: "places", where: { ${where}, mode: INSENSITIVE }) { nodes { _id } } }`;

  expect(idsAt(await api.run(query), 'documents.nodes')).toBe(ids);
});

it.each([
  ['places(where: { name: { mode: INSENSITIVE } })', 'where.name'],
  ['documents(collection: "places", where: { mode: INSENSITIVE, or: [{ path: "name", eq: "x" }] })', 'where.mode'],
])('refuses a mode without a comparison beside it: %s', async (field, argument) => {
  expect(await api.refused(`{ ${field} { totalCount } }`)).toMatchObject({ code: 'BAD_USER_INPUT', argument });
});

it('a live query ignores case, too', async () => {
  await using live = await api.subscribe(
    'subscription { places(where: { name: { eq: "HILL", mode: INSENSITIVE } }) { nodes { _id } } }',
  );
  await live.next();

  await api.run('mutation { upsertPlace(place: { _id: "e", name: "Hill" }) { __typename } }');

  expect(idsAt(await live.next(), 'places.nodes')).toBe('e');
});

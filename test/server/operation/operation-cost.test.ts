import { getOperationAST, parse } from 'graphql';
import { expect, it } from 'vitest';
import { queryLimits } from '../../../common/limits/queries.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { OperationCost } from '../../../server/operation/operation-cost.ts';
import { sample } from '../../schema/api.ts';

const schema = buildSchema(await sample());

function costOf(query: string, variables?: Readonly<Record<string, unknown>>): number {
  const document = parse(query);
  const definition = getOperationAST(document);
  if (definition == null) throw new Error('the query has no operation');
  return new OperationCost(schema, document, definition).of(variables);
}

it.each([
  ['{ __typename }', 10],
  ['{ person(id: "a") { name address { city } } }', 12],
  // The connection, its page info, and an edge and a document for each of the twenty.
  ['{ people(first: 20) { totalCount pageInfo { endCursor } edges { node { name } } } }', 10 + 2 + 40],
  ['{ people(last: 20) { nodes { name } } }', 10 + 1 + 20],
  ['{ people { nodes { name } } }', 10 + 1 + 1],
  ['{ nodes(ids: ["a", "b"]) { id ... on Person { address { city } } } }', 10 + 4],
  [
    '{ a: people(first: 5) { ...Names } b: people(first: 7) { ...Names } } fragment Names on PersonConnection { nodes { name } }',
    10 + 6 + 8,
  ],
  ['mutation { upsert(collection: "notes", document: {}) { document { _id } } }', 10 + 10 + 2],
  ['mutation { remove(collection: "notes", id: "a") { ids } }', 10 + 10 + 1],
  ['mutation { upsertMany(collection: "notes", documents: [{}, {}, {}]) { documents { _id } } }', 10 + 30 + 1 + 3],
  ['subscription { people(first: 20) { nodes { name } } }', 10 + 1 + 20],
  [`{ people(first: ${queryLimits.pageSize * 10}) { nodes { name } } }`, 10 + 1 + queryLimits.pageSize],
])('%s costs %i', (query, cost) => {
  expect(costOf(query)).toBe(cost);
});

it('the cost depends on the variables that determine the size of a list, and on their defaults', () => {
  const document = parse(
    'query ($n: Int = 30, $name: String) { people(first: $n, where: { name: { eq: $name } }) { nodes { _id } } }',
  );
  const definition = getOperationAST(document);
  if (definition == null) throw new Error('the query has no operation');
  const cost = new OperationCost(schema, document, definition);
  const costs = [{ n: 1 }, { n: 1, name: 'Ada' }, { n: 2 }, {}, { n: null }, undefined].map((variables) =>
    cost.of(variables),
  );
  expect(costs).toEqual([12, 12, 13, 41, 41, 41]);
  const upsertMany = 'mutation ($all: [JSON!]!) { upsertMany(collection: "notes", documents: $all) { __typename } }';
  expect(costOf(upsertMany, { all: [{}, {}] })).toBe(10 + 20 + 1);
});

it('the estimate is fast even if fragments stand for billions of fields', () => {
  const levels = Array.from(
    { length: 22 },
    (_, level) => `fragment F${level} on Query { ...F${level + 1} ... on Query { ...F${level + 1} } }`,
  );
  const query = `{ ...F0 } ${levels.join(' ')} fragment F22 on Query { person(id: "a") { _id } }`;
  expect(costOf(query)).toBe(10 + 2 ** 22);
});

/** A plan calls only the wrappers that its operation needs. */
import { type GraphQLSchema, getOperationAST, parse } from 'graphql';
import { expect, it } from 'vitest';
import { invariant } from '../../common/invariant.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { RequestMemory } from '../../resolvers/request-memory.ts';
import { buildSchema } from '../../schema/schema.ts';
import { Plan } from '../../server/operation/plans/plan.ts';
import { openServer } from '../servers/tideline.ts';

const upsert = (more: string) =>
  `mutation { upsert(collection: "notes", document: { _id: "milk" } ${more}) { clientMutationId document { _id } } }`;

/** The files of schema/ that stand between a plan and the resolver, which this context stops at its first step. */
function wrappersIn(schema: GraphQLSchema, query: string): readonly string[] {
  const document = parse(query);
  const operation = getOperationAST(document);
  invariant(operation != null, 'the query has one operation');
  let stack = '';
  const context = {
    turns: {},
    memory: new RequestMemory(),
    get definitions() {
      stack = new Error().stack ?? '';
      throw new RangeError('the resolver has begun');
    },
  };
  expect(() => new Plan(schema, document, operation, 100).execute({}, context, undefined)).toThrow(RangeError);
  return stack.match(/(?<!test\/schema\/)(?<=schema\/)[\w-]+(?=\.ts)/g) ?? [];
}

it('A planned mutation passes the wrapper of clientMutationId only if it names one, and never that of devices', () => {
  const schema = buildSchema(checkDefinitions({}));
  const always = ['profiled-fields', 'bounded-results'];

  expect(wrappersIn(schema, upsert(''))).toEqual(always);
  expect(wrappersIn(schema, upsert('clientMutationId: "a"'))).toEqual(['client-mutation-ids', ...always]);
});

it.each([
  ['', null],
  ['clientMutationId: "a"', 'a'],
])('A mutation with the further arguments (%s) answers alike before and after it has a plan', async (more, id) => {
  await using server = await openServer();

  const answers = [await server.ask(upsert(more)), await server.ask(upsert(more))];

  const data = { upsert: { clientMutationId: id, document: { _id: 'milk' } } };
  expect(answers.map((answer) => answer.data)).toEqual([data, data]);
});

import * as fc from 'fast-check';
import {
  buildSchema,
  type ExecutionResult,
  execute,
  getIntrospectionQuery,
  Kind,
  NoUnusedFragmentsRule,
  NoUnusedVariablesRule,
  parse,
  specifiedRules,
  validate,
} from 'graphql';
import { describe, expect, it } from 'vitest';
import type { MaybePromise } from '../../../../replica/environment/turns.ts';
import type { Variables } from '../../../../server/operation/plans/input.ts';
import { NotPlannedError, Plan } from '../../../../server/operation/plans/plan.ts';
import { scaled } from '../../../seed.ts';
import { anyOperation, anySchema, anyValue, anyVariables, chooseBy, chooseFrom } from '../../plans/any-schema.ts';

/** Random operations may leave fragments and variables unused. */
const spared: readonly unknown[] = [NoUnusedFragmentsRule, NoUnusedVariablesRule];
const rules = specifiedRules.filter((rule) => !spared.includes(rule));

function planOf(query: string, { schema = anySchema, room = Number.POSITIVE_INFINITY } = {}): Plan {
  const document = parse(query);
  expect(validate(schema, document, rules)).toEqual([]);
  const operation = document.definitions.find(({ kind }) => kind === Kind.OPERATION_DEFINITION);
  if (operation?.kind !== Kind.OPERATION_DEFINITION) throw new Error(`no operation in ${query}`);
  return new Plan(schema, document, operation, room);
}

interface Given {
  readonly variables: Variables;
  readonly rootValue: unknown;
}

function byGraphql(query: string, { variables, rootValue }: Given): ExecutionResult | Promise<ExecutionResult> {
  return execute({ schema: anySchema, document: parse(query), variableValues: variables, rootValue });
}

/** @returns the plan's data as text; undefined if the plan gave up */
function byPlan(plan: Plan, { variables, rootValue }: Given): MaybePromise<string | undefined> {
  try {
    const data = plan.execute(variables, undefined, rootValue);
    return data instanceof Promise ? data.then(JSON.stringify, () => undefined) : JSON.stringify(data);
  } catch {
    return undefined;
  }
}

describe('a plan', () => {
  it('returns the same text as graphql-js, every time, and gives up on errors, and on promises in mutations', async () => {
    const waiting: Promise<unknown>[] = [];
    let succeeded = 0;
    let operations = 0;
    await fc.assert(
      fc.property(fc.array(fc.nat(9_999), { size: 'max', maxLength: 400 }), fc.nat(), (numbers, seed) => {
        const query = anyOperation(chooseBy(numbers));
        const choose = chooseFrom(seed);
        const plan = planOf(query);
        operations += 1;
        for (let time = 0; time < 3; time++) {
          const given = { variables: anyVariables(choose), rootValue: anyValue(choose) };
          const planned = byPlan(plan, given);
          const executed = byGraphql(query, given);
          const compare = (text: string | undefined, { data, errors }: ExecutionResult) => {
            const isLeft = errors !== undefined || (executed instanceof Promise && query.startsWith('mutation'));
            expect(text).toBe(isLeft ? undefined : JSON.stringify(data));
            if (!isLeft) succeeded += 1;
          };
          if (planned instanceof Promise || executed instanceof Promise) {
            waiting.push(Promise.all([planned, executed]).then((both) => compare(...both)));
          } else compare(planned, executed);
        }
      }),
      { numRuns: scaled(300) },
    );
    await Promise.all(waiting);
    // Enough plans succeeded to make the comparison worth something.
    expect(succeeded).toBeGreaterThan(operations);
  });

  it('reads arguments by their definitions, in every form', () => {
    const query = `query ($a: Int, $inner: Inner = { color: RED }) {
      none: echo
      given: echo(int: $a, must: $a, list: 1, inner: $inner, one: { c: { n: $a, list: [] } })
    }`;
    const plan = planOf(query);
    const read = (variables: Variables): unknown => {
      const planned = byPlan(plan, { variables, rootValue: {} });
      return (
        typeof planned === 'string' &&
        JSON.parse(planned, (_key, value) => (typeof value === 'string' ? JSON.parse(value) : value))
      );
    };
    const defaults = { must: 3, float: 0.5, color: 0 };
    const one = { c: { n: 5, must: 6, list: [] } };
    expect(read({})).toEqual({
      none: defaults,
      given: { ...defaults, list: [1], inner: { n: 5, must: 6, color: 0 }, one },
    });
    expect(read({ a: 1, inner: null })).toEqual({
      none: defaults,
      given: { ...defaults, int: 1, must: 1, list: [1], inner: null, one: { c: { n: 1, must: 6, list: [] } } },
    });
    expect(read({ a: null })).toBe(false);
    expect(read({ a: 'x' })).toBe(false);
  });

  it('does not let a resolver change values that later executions share', () => {
    const schema = buildSchema('input In { a: [Int] } type Query { push(in: In, list: [Int] = [1]): Boolean }');
    const plan = planOf('query ($list: [Int] = [1]) { push(in: { a: [1] }, list: $list) }', { schema });
    const push = (into: 'in' | 'list') => (args: { readonly in: { readonly a: number[] }; readonly list: number[] }) =>
      (into === 'in' ? args.in.a : args.list).push(2) > 0;
    expect(() => plan.execute({}, undefined, { push: push('in') })).toThrow(TypeError);
    expect(() => plan.execute({}, undefined, { push: push('list') })).toThrow(TypeError);
    expect(plan.execute({ list: [] }, undefined, { push: push('list') })).toEqual({ push: true });
  });

  it.each([
    getIntrospectionQuery(),
    '{ text __type(name: "Cat") { name possibleTypes { name } } __schema { types { name } } }',
  ])('reads the schema like graphql-js: %s', async (query) => {
    const given = { variables: {}, rootValue: { text: 'a' } };
    expect(byPlan(planOf(query), given)).toBe(JSON.stringify((await byGraphql(query, given)).data));
  });

  it.each([
    ['several operations', 'query A { text } query B { text }'],
    ['a directive', 'query ($if: Boolean = true) { text @include(if: $if) }'],
    ['a name that sets a prototype', '{ __proto__: text }'],
    ['a variable with the name of an inherited property', 'query ($constructor: String) { echo(str: $constructor) }'],
  ])('is not made for %s', (_, query) => {
    expect(() => planOf(query)).toThrow(NotPlannedError);
  });

  it('has a limited number of fields, whatever the fragments', () => {
    const fragments = Array.from(
      { length: 11 },
      (_, n) => `fragment f${n} on Cat { a: cat { ...f${n + 1} } b: cat { ...f${n + 1} } }`,
    );
    expect(() =>
      planOf(`{ cat { ...f0 } } ${fragments.join(' ')} fragment f11 on Cat { text }`, { room: 1_000 }),
    ).toThrow(NotPlannedError);
    // The fields of an interface are planned for each object type when its first value arrives.
    const plan = planOf('{ thing { thing { text } } }', { room: 2 });
    expect(byPlan(plan, { variables: {}, rootValue: { thing: { __typename: 'Cat' } } })).toBe(
      '{"thing":{"thing":null}}',
    );
    const deeper = { thing: { __typename: 'Cat', thing: { __typename: 'Cat' } } };
    expect(() => plan.execute({}, undefined, { thing: deeper })).toThrow(NotPlannedError);
  });
});

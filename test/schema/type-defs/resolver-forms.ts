/** Ordinary forms of resolvers, as servers that are built on graphql-js have them, and operations that reach each. */
import { GraphQLError, GraphQLScalarType, valueFromASTUntyped } from 'graphql';

export const typeDefs = `
  directive @upper(times: Int = 1) on FIELD
  scalar Instant
  scalar Millis
  scalar Shout
  scalar Cents
  scalar Big
  scalar Anything
  enum Color { RED, GREEN }
  enum Switch { ON, OFF }
  enum Corner { TOP, BOTTOM }
  interface Named { name: String! }
  interface Pet implements Named { name: String! }
  type Cat implements Pet & Named { name: String!, lives: Int }
  type Dog implements Pet & Named { name: String!, barks: Boolean }
  union Found = Cat | Dog | Task
  union Tested = Cat | Dog
  type Task { id: ID!, title: String!, due: Millis, day: Millis, loud(mark: String = "!"): String! }
  type Box { size: Int, double: Int, times(by: Int = 3): Int, open: Int, broken: Int, items: [Int], self: Box }
  type Word { length: Int!, absent: String }
  type AddPayload { task: Task!, query: Query }
  input Span { from: Instant = "2020-01-01T00:00:00Z", colors: [Color!] = RED, inner: Inner = {} }
  input Inner { depth: Int = 2 }
  input Key @oneOf { id: ID, title: String }

  type Query {
    _empty: String
    tasks: [Task!]!
    taskSet: [Task!]!
    lazyTasks: [Task!]!
    grid: [[Int!]!]!
    mixed: [Int]
    mixedTasks: [Task]
    strict: [Int!]
    box: Box!
    word: Word!
    returnsError: String
    throwsError: String
    long: String
    nothing: String
    leaves: [String]!
    number: ID
    pets: [Pet!]!
    found: [Found!]!
    tested: [Tested!]!
    raw: Anything
    rawList: Anything
    year(at: Instant = "2020-01-01T00:00:00Z"): Int
    span(span: Span = {}): String
    shout(text: Shout = "hey"): Shout
    cents(amount: Cents!): Cents
    big(value: Big = "9007199254740993"): Big
    color(color: Color = GREEN): Color
    code(color: Color!): String
    flip(to: Switch = OFF): Switch
    corner(at: Corner = TOP): Corner
    byKey(key: Key!): String
    given(text: String, list: [Int!]): String
    anything(value: Anything = { a: [1] }): Anything
  }
  type Mutation {
    _: Boolean
    add(title: String!, due: Instant = "2030-01-01T00:00:00Z"): AddPayload!
    tasks: TaskOps!
    task(id: ID!): OneTaskOps
  }
  type TaskOps { add(title: String!): Task!, count: Int!, more: MoreOps! }
  type MoreOps { clear(id: ID!): Boolean! }
  type OneTaskOps { id: ID!, rename(title: String!): Task! }
`;

class Box {
  size = 2;
  items = new Set([1, 2]);
  broken = new GraphQLError('The box is broken');
  readonly #secret = 7;

  get double() {
    return this.size * 2;
  }

  times({ by }) {
    return this.#secret * by;
  }

  open(_, { count }) {
    return count('tasks');
  }

  self() {
    return this;
  }
}

const corners = { TOP: { y: 0 }, BOTTOM: { y: 1 } };
const [cat, dog] = [
  { name: 'Tom', lives: 9 },
  { name: 'Rex', barks: true },
];
const byTitle = { orderBy: [{ title: 'ASC' }] };

export const resolvers = {
  Instant: new GraphQLScalarType({
    name: 'Instant',
    serialize: (date) => date.toISOString(),
    parseValue: (text) => new Date(text),
  }),
  Millis: {
    serialize(date) {
      if (date instanceof Date) return date.getTime();
      throw new Error('expected a Date');
    },
  },
  Shout: { coerceInputValue: (text) => `<${text}>`, coerceOutputValue: (text) => text.toUpperCase() },
  Cents: new GraphQLScalarType({
    name: 'Cents',
    coerceOutputValue: (cents) => `${cents} ct`,
    coerceInputValue: (euros) => euros * 100,
    coerceInputLiteral: (node) => valueFromASTUntyped(node).euros * 100,
  }),
  Big: { parseValue: BigInt, serialize: String },
  Color: { RED: '#f00', GREEN: '#0f0' },
  Switch: { ON: true, OFF: false },
  Corner: corners,
  Pet: { __resolveType: (pet) => ('lives' in pet ? 'Cat' : 'Dog') },
  Cat: { __isTypeOf: (pet) => pet.lives },
  Dog: { __isTypeOf: (pet) => pet.barks },
  Task: { loud: { resolve: ({ title }, { mark }) => title + mark } },
  Word: { length: (word) => word.length },
  Query: {
    tasks: (_, __, { find }) => find('tasks', byTitle),
    taskSet: (_, __, { find }) => new Set(find('tasks', byTitle)),
    *lazyTasks(_, __, { find }) {
      yield* find('tasks', byTitle);
    },
    grid: () => new Map([[1, 2]]),
    mixed: () => [1, new Error('No second'), null],
    mixedTasks: (_, __, { get }) => [get('tasks', 'a'), new GraphQLError('No such task'), undefined],
    strict: () => [1, new Error('No second')],
    box: () => new Box(),
    word: () => 'tide',
    returnsError: () => new Error('Returned'),
    throwsError() {
      throw new GraphQLError('Thrown');
    },
    long: { resolve: (_, __, ___, { fieldName, parentType }) => `${parentType.name}.${fieldName}` },
    nothing() {},
    leaves: () => [1, true, new Date(0), { toJSON: () => 'own' }],
    number: () => 5,
    pets: () => [cat, dog],
    found: (_, __, { get }) => [{ __typename: 'Cat', ...cat }, get('tasks', 'a')],
    tested: () => [dog, cat],
    raw: (_, __, { get }) => get('tasks', 'b'),
    rawList: (_, __, { find }) => find('tasks', { where: { title: { eq: 'Bake' } } }),
    year: (_, { at }) => at.getUTCFullYear(),
    span: (_, { span }) => `${span.from.getUTCFullYear()} ${span.colors} ${span.inner.depth}`,
    shout: (_, { text }) => text,
    cents: (_, { amount }) => amount,
    big: (_, { value }) => value + 1n,
    color: (_, { color }) => color,
    code: (_, { color }) => color,
    flip: (_, { to }) => !to,
    corner: (_, { at }) => (at === corners.TOP ? corners.BOTTOM : corners.TOP),
    byKey: (_, { key }) => JSON.stringify(key),
    given: (_, args) => JSON.stringify(args),
    anything: (_, { value }) => value,
  },
  Mutation: {
    add: (_, { title, due }, { upsert }) => ({ task: upsert('tasks', { title, due: due.toISOString() }), query: {} }),
    tasks: () => true,
    task: (_, { id }, { get }) => get('tasks', id) && { id },
  },
  TaskOps: {
    add: (_, { title }, { upsert }) => upsert('tasks', { title }),
    count: (_, __, { count }) => count('tasks'),
    more: () => ({}),
  },
  MoreOps: { clear: (_, { id }, { remove }) => remove('tasks', id) },
  OneTaskOps: { rename: ({ id }, { title }, { update }) => update('tasks', id, { set: { title } }) },
};

export const operations: readonly (readonly [query: string, variables?: object])[] = [
  ['{ _empty nothing leaves number long }'],
  ['{ tasks { id due day loud other: loud(mark: "?") } }'],
  ['{ taskSet { title } lazyTasks { title } grid }'],
  ['{ mixed strict mixedTasks { __typename } }'],
  ['{ box { size double times five: times(by: 5) open broken items self { size } } }'],
  ['{ word { length absent } }'],
  ['{ returnsError throwsError }'],
  ['{ pets { __typename ... on Named { name } ... on Cat { lives } } tested { __typename } found { __typename } }'],
  ['{ raw rawList }'],
  ['{ year given: year(at: "1999-05-05T00:00:00Z") span other: span(span: { colors: [GREEN] }) big }'],
  ['query ($text: Shout) { shout given: shout(text: $text) literal: shout(text: "ho") }', { text: 'hi' }],
  ['query ($a: Cents!, $b: Int) { a: cents(amount: $a) b: cents(amount: { euros: $b }) }', { a: 2, b: 3 }],
  ['query ($color: Color!) { color code(color: $color) flip on: flip(to: ON) corner }', { color: 'RED' }],
  ['query ($key: Key!) { byKey(key: $key) literal: byKey(key: { id: 1 }) }', { key: { title: 'Bake' } }],
  ['query ($text: String) { given(text: $text) null: given(text: null, list: 1) anything }'],
  ['{ long @upper(times: 2) number @skip(if: true) }'],
  ['mutation { add(title: "Cook") { task { due } query { tasks { title } } } }'],
  ['mutation { tasks { __typename a: add(title: "Dust") { title } count more { clear(id: "b") } n: count } }'],
  ['mutation { task(id: "a") { id rename(title: "Air") { loud } } no: task(id: "no") { rename(title: "X") { id } } }'],
  ['{ tasks { title } }'],
];

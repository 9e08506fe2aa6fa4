/** Random selections over random histories: what a client makes of the events equals a fresh query. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { operator } from '../../access/rights.ts';
import { scaled } from '../../seed.ts';
import type { Api } from '../api.ts';
import {
  ann,
  at,
  Client,
  changesWith,
  folded,
  type Name,
  openTracker,
  removeAll,
  tokenOf,
  type Write,
  write,
} from './site.ts';

interface Shape {
  readonly type: string;
  readonly plain: readonly string[];
  /** Each `#` stands for a selection of the other collection. */
  readonly references: readonly (readonly [field: string, to: Name])[];
  readonly connections: readonly (readonly [field: string, of: Name])[];
  readonly filters: readonly string[];
  readonly order: string;
}

const shapes: Readonly<Record<Name, Shape>> = {
  projects: {
    type: 'Project',
    plain: ['name', 'load'],
    references: [
      ['lead { # }', 'people'],
      ['funding { sponsor { # } }', 'people'],
    ],
    connections: [['tasks', 'tasks']],
    filters: ['{ name: { eq: "A" } }', '{ tasks: { some: { hours: { gt: 0 } } } }'],
    order: 'name',
  },
  tasks: {
    type: 'Task',
    plain: ['title', 'hours'],
    references: [
      ['project { # }', 'projects'],
      ['assignee { # }', 'people'],
      ['lead { # }', 'people'],
    ],
    connections: [['remarks', 'remarks']],
    filters: ['{ hours: { gt: 0 } }', '{ assignee: { is: { name: { eq: "A" } } } }', '{ remarks: { none: {} } }'],
    order: 'hours',
  },
  remarks: {
    type: 'Remark',
    plain: ['text'],
    references: [
      ['task { # }', 'tasks'],
      ['author { # }', 'people'],
    ],
    connections: [],
    filters: ['{ text: { eq: "A" } }'],
    order: 'text',
  },
  people: {
    type: 'Person',
    plain: ['name', 'isBusy'],
    references: [],
    connections: [
      ['tasks', 'tasks'],
      ['sponsored', 'projects'],
      ['remarks', 'remarks'],
    ],
    filters: ['{ name: { eq: "A" } }'],
    order: 'name',
  },
};

const sometimes = (...texts: readonly string[]) => fc.oneof(fc.constant(''), fc.constantFrom(...texts));

function argumentsOf(name: Name, sizes: readonly string[]): fc.Arbitrary<string> {
  const { filters, order } = shapes[name];
  const orders = ['ASC', 'DESC'].map((direction) => `orderBy: [{ ${order}: ${direction} }]`);
  return fc
    .tuple(sometimes('', ...filters.map((filter) => `where: ${filter}`)), sometimes(...orders), sometimes(...sizes))
    .map((parts) => parts.join(' ').trim());
}

const inBrackets = (text: string) => (text.trim() === '' ? '' : `(${text})`);

function selections(name: Name, depth: number): fc.Arbitrary<string> {
  const { type, plain, references, connections } = shapes[name];
  const parts = [
    'totalCount',
    'nodes { # }',
    'edges { cursor node { # } }',
    'pageInfo { hasNextPage hasPreviousPage }',
  ];
  const deeper = () => [
    ...references.map(([field, to]) => selections(to, depth - 1).map((below) => field.replace('#', below))),
    ...connections.map(([field, of]) =>
      fc
        .tuple(
          argumentsOf(of, ['first: 1', 'first: 2', 'last: 1']),
          fc.subarray(parts, { minLength: 1 }),
          selections(of, depth - 1),
        )
        .map(([given, chosen, below]) => `${field}${inBrackets(given)} { ${chosen.join(' ').replaceAll('#', below)} }`),
    ),
  ];
  const field = depth === 0 ? fc.constantFrom(...plain) : fc.oneof(fc.constantFrom(...plain), ...deeper(), ...deeper());
  return fc
    .array(fc.tuple(field, fc.boolean()), { minLength: 1, maxLength: 2 })
    .map((fields) =>
      fields.map(([text, isWrapped], n) => (isWrapped ? `... on ${type} { f${n}: ${text} }` : `f${n}: ${text}`)),
    )
    .map((fields) => `_id ${fields.join(' ')}`);
}

const ids = fc.constantFrom('1', '2', '3');
const texts = fc.constantFrom('A', 'B');
const mostly = fc.constantFrom(true, true, false);
const fieldsOf: Readonly<Record<Name, Readonly<Record<string, fc.Arbitrary<unknown>>>>> = {
  projects: { name: texts, members: fc.record({ ann: mostly }), lead: ids, funding: fc.record({ sponsor: ids }) },
  tasks: { title: texts, hours: fc.nat(2), project: ids, assignee: ids },
  remarks: { text: texts, task: ids, author: ids },
  people: { name: texts, isListed: mostly, salary: fc.nat(2) },
};
const names: readonly Name[] = ['projects', 'tasks', 'remarks', 'people'];
const writeOf = (name: Name, id: fc.Arbitrary<string>, fields: fc.Arbitrary<object | undefined>): fc.Arbitrary<Write> =>
  fc.tuple(fc.constant(name), id, fields);
const writes = fc.oneof(
  ...names.map((name) =>
    writeOf(name, ids, fc.option(fc.record(fieldsOf[name], { requiredKeys: [] }), { nil: undefined })),
  ),
);

const histories = fc.record({
  asked: fc.oneof(
    ...names.map((name) =>
      fc.record({
        name: fc.constant(name),
        given: argumentsOf(name, ['first: 2']),
        selection: fc.oneof(...[1, 2, 3].map((depth) => selections(name, depth))),
      }),
    ),
  ),
  form: fc.constantFrom('changes', 'changes', 'nodes', 'one'),
  isMember: fc.boolean(),
  isHurried: fc.boolean(),
  present: fc.tuple(
    ...names.flatMap((name) => ['1', '2', '3'].map((id) => writeOf(name, fc.constant(id), fc.record(fieldsOf[name])))),
  ),
  steps: fc.array(
    fc.record({
      transaction: fc.uniqueArray(writes, { minLength: 1, maxLength: 3, selector: ([name, id]) => name + id }),
      /** What the clients do after it: without `read`, the next transaction may come while an event is executed. */
      next: fc.constantFrom('read', 'read', 'write', 'write', 'resume'),
    }),
    { minLength: 4, maxLength: 10 },
  ),
});
type History = typeof histories extends fc.Arbitrary<infer Value> ? Value : never;

/** The subscription, the query that it must equal, and what a client makes of an event. */
function operationsOf({ asked: { name, given, selection }, form }: History) {
  const { type } = shapes[name];
  const root = form === 'one' ? `${type.toLowerCase()}(id: "1"` : `${name}(${given}`;
  const shown = {
    changes: changesWith('...Shown'),
    nodes: 'token all: nodes { ...Shown }',
    one: `token all: ${type.toLowerCase()} { ...Shown }`,
  }[form];
  const fragment = `fragment Shown on ${type} { ${selection} }`;
  const fresh =
    form === 'one' ? `live: ${root}) { ...Shown }` : `live: ${name}${inBrackets(given)} { nodes { ...Shown } }`;
  return {
    subscription: `subscription ($after: CausalToken) { live: ${root} after: $after) { ${shown} } } ${fragment}`,
    query: `{ ${fresh} } ${fragment}`,
    pathInQuery: form === 'one' ? 'live' : 'live.nodes',
    fold: (before: unknown, event: unknown) =>
      form === 'changes' ? folded(Array.isArray(before) ? before : [], event) : at(event, 'live.all'),
  };
}

let usual: Api;
/** Yields wherever it can, so that events are executed after later transactions. */
let hurried: Api;
beforeAll(async () => {
  [usual, hurried] = await Promise.all([openTracker(), openTracker({ turnMilliseconds: 0 })]);
});
afterAll(async () => {
  for (const api of [usual, hurried]) await api[Symbol.asyncDispose]();
});

async function run(history: History): Promise<void> {
  const api = history.isHurried ? hurried : usual;
  const principal = history.isMember ? ann : operator;
  const { subscription, query, pathInQuery, fold } = operationsOf(history);
  await removeAll(api);
  await write(api, ...history.present);
  const connect = (isSlow: boolean, after?: string) =>
    new Client(api, isSlow).subscribe(principal, subscription, { after });
  const readers: { client: Client; isSlow: boolean; shown?: unknown; token?: string }[] = [];
  for (const isSlow of [false, true]) readers.push({ isSlow, client: await connect(isSlow) });
  const read = async () => {
    const fresh = at(await api.as(principal).run(query), pathInQuery);
    for (const reader of readers) {
      for (const event of await reader.client.events())
        Object.assign(reader, { shown: fold(reader.shown, event), token: tokenOf(event) });
      expect(reader.shown).toEqual(fresh);
    }
  };
  try {
    for (const [n, { transaction, next }] of history.steps.entries()) {
      // Now and then both leave, so that nothing of their subscription is left.
      const leaving = next === 'resume' ? readers.slice(0, 1 + (n % 2)) : [];
      for (const { client } of leaving) client[Symbol.dispose]();
      await write(api, ...transaction);
      for (const reader of leaving) reader.client = await connect(reader.isSlow, reader.token);
      if (next === 'read') await read();
    }
    await read();
  } finally {
    for (const { client } of readers) client[Symbol.dispose]();
  }
  expect(api.replica.counters.liveReaders).toBe(0);
}

describe('a subscription with any selection', () => {
  it(
    'L64: equals a fresh query, for the admin and for a member, at slow clients and at those that resume',
    () => fc.assert(fc.property(histories, run), { numRuns: scaled(50) }),
    scaled(100_000),
  );
});

/** Random rules, documents, scopes and operations over all kinds of fields. */

import type { LoadedScope, Variables } from '../../clients/device/engine-types.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';
import { encodeGlobalId } from '../../resolvers/global-ids.ts';
import type { Random } from '../simulation/random.ts';
import { openSite, operation, type Site, type TestOperation } from './device.ts';

const named = (prefix: string, length: number) => Array.from({ length }, (_, place) => `${prefix}${place}`);
const [projects, labels] = [named('p', 4), named('l', 3)];
export const tasks = named('t', 90);

function definitionsBy(random: Random) {
  const me = { eq: t.claim('sub') };
  const open = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn };
  const member = { members: { some: { user: me } } };
  const fieldRule = () => random.pick([t.signedIn, t.role('boss'), t.signedIn({ author: me })]);
  const fields = {
    title: t.string({ required: true, minLength: 2, pattern: /^[^!]*$/ }),
    status: t.enumeration('Status', ['OPEN', 'DONE', 'GONE'], { default: 'OPEN', index: true }),
    size: t.int({ was: 'points', max: 8 }),
    weight: t.float(),
    price: t.decimal({ min: '0' }),
    big: t.int64(),
    huge: t.uint64(),
    isUrgent: t.boolean(),
    day: t.date(),
    at: t.dateTime(),
    extra: t.json(),
    votes: t.counter(),
    tags: t.setOf(t.string(), { default: ['new'] }),
    steps: t.list(t.int()),
    scores: t.mapOf(t.int()),
    stock: t.mapOf(t.counter(), { index: true }),
    bins: t.mapOf(t.map({ label: t.string(), items: t.counter(), sizes: t.mapOf(t.counter()) })),
    place: t.map({ city: t.string({ was: 'town' }), floor: t.int({ default: 1 }), visits: t.counter() }),
    project: t.reference('projects', {
      reverse: 'tasks',
      onRemove: random.pick(['clear', 'removeDependents'] as const),
    }),
    labels: t.setOf(t.reference('labels', { reverse: 'tasks', onRemove: 'clear' })),
    secret: t.string({ read: fieldRule() }),
    pay: t.int({ read: fieldRule() }),
    author: t.string({ onCreate: t.claim('sub') }),
    editor: t.string({ onWrite: t.claim('sub') }),
  };
  const read = random.pick([
    t.signedIn,
    t.signedIn,
    [t.signedIn({ project: { is: member } }), t.signedIn({ author: me })],
  ]);
  return checkDefinitions({
    tasks: { ...t.collection('Task', fields, { search: ['title', 'secret'] }), access: { ...open, read } },
    projects: {
      ...t.collection('Project', { name: t.string() }),
      access: { ...open, read: random.pick([t.signedIn, t.signedIn(member)]) },
    },
    members: t.collection(
      'Member',
      { user: t.string(), project: t.reference('projects', { reverse: 'members' }) },
      { access: open },
    ),
    labels: t.collection('Label', { name: t.string() }, { access: open }),
  });
}

/** By the fields that can be compared and sorted. */
const values = {
  title: ['Pump house', 'pump', 'Ärger am Kai', 'valve', `long ${'x'.repeat(300)}`],
  status: ['OPEN', 'DONE', 'GONE'],
  size: [0, 1, 2, 5],
  weight: [-1.5, 0.1, 0.2, 3],
  price: ['1.50', '1.5', '20', '0.07'],
  big: ['-9007199254740995', '7', '9007199254740993'],
  huge: ['18446744073709551615', '3'],
  isUrgent: [true, false],
  day: ['2026-01-31', '2027-05-01'],
  at: ['2026-01-31T10:00:00.000Z', '2026-01-31T12:00:00+03:00'],
};
const zones = ['UTC', 'Pacific/Kiritimati', 'Pacific/Honolulu', 'Nowhere/Known'];
const guarded = { secret: ['pump', 'key'], pay: [10, 20] };
const others: Choices = {
  extra: [{ a: { b: 1 } }, { c: [1, null] }, 'text', { $int64: '9007199254740993' }],
  tags: [[], ['a'], ['a', 'b']],
  steps: [[], [1, 2], [2]],
  scores: [{ x: 1 }, { y: 2, constructor: 3 }],
  stock: [{ x: 1 }, { x: 2, 'a."b': 0 }, { constructor: 3, y: null }, {}],
  bins: [{ x: { label: 'top' } }, { x: { items: 2, sizes: { s: 1 } }, y: null }],
  place: [{ city: 'Kiel' }, { town: 'Oslo', floor: 2 }, {}],
  project: [...projects, 'nowhere'],
  labels: [['l0'], ['l1', 'l2', 'none']],
};
const misfits = {
  status: ['LOST', 4],
  points: ['three', 2.5],
  price: [3, 'cheap'],
  day: [7],
  tags: ['a', { ':b': true }],
  place: [5],
  project: [1],
  votes: [2, 'many'],
  stock: [{ x: 'many' }, 4],
};

export const ownFields =
  'id _id title status size points weight price big huge isUrgent day at extra votes tags steps scores stock bins place { city town floor visits } projectId labelsIds secret pay author editor conflicts { path }';

type Choices = Readonly<Record<string, readonly unknown[]>>;

export class World {
  scopes: readonly LoadedScope[] = [];
  readonly #random: Random;

  readonly #hasWindows: boolean;

  constructor(random: Random, hasWindows = false) {
    this.#random = random;
    this.#hasWindows = hasWindows;
    this.chooseScopes();
  }

  async open(): Promise<Site> {
    const random = this.#random;
    const site = await openSite(definitionsBy(random));
    await site.store(
      'projects',
      projects.map((_id, place) => ({ _id, name: `name ${place % 2}` })),
    );
    await site.store(
      'labels',
      labels.map((_id) => ({ _id, name: _id })),
    );
    await site.store(
      'members',
      projects.slice(1).map((project) => ({ _id: project, project, user: 'ann' })),
    );
    const fitting = { ...values, ...others, ...guarded, points: values.size, author: ['ann', 'bob'] };
    await site.store(
      'tasks',
      tasks.slice(8).map((_id) => ({ _id, ...this.#some(fitting, 0.75), ...this.#some(misfits, 0.08) })),
    );
    return site;
  }

  chooseScopes(): void {
    const random = this.#random;
    const wheres = random.pick([
      [undefined],
      [undefined],
      [{ status: { ne: 'GONE' } }],
      [{ project: { is: { name: { eq: 'name 1' } } } }],
      [{ projectId: { eq: 'p1' } }, { projectId: { in: ['p2', 'p3'] } }],
      [this.#filter(1, false), this.#filter(2, false)],
    ]);
    this.scopes = [
      ...wheres.map((where) => ({ collection: 'tasks', where, ...(this.#hasWindows && this.#window()) })),
      { collection: 'projects', where: random.chance(0.2) ? { name: { eq: 'name 1' } } : undefined },
      ...(random.chance(0.8) ? [{ collection: 'labels' }] : []),
    ];
  }

  /** @param cursors of earlier answers to the same query */
  page({ text, variables }: TestOperation, cursors: readonly string[]): TestOperation {
    const cut = { first: [0, 2, 9], last: [0, 3], offset: [1, 4], after: cursors, before: cursors };
    return operation(text, { ...variables, first: null, ...this.#some(cut, 0.4) });
  }

  query(): TestOperation {
    const [node, variables] = [this.#selection(), this.#variables()];
    const page = `{ totalCount pageInfo { hasNextPage hasPreviousPage endCursor } edges { cursor node { ${node} } } }`;
    const cut = 'last: $last, offset: $offset, after: $after, before: $before';
    const list = `query(${listVariables}, $last: Int, $offset: Int, $after: String, $before: String) { tasks(${listArguments}, ${cut}) ${page} }`;
    const text = this.#random.pick([
      list,
      list,
      `query(${listVariables}) { project(id: "${this.#random.pick(projects)}") { name tasks(${listArguments}) ${page} } }`,
      `query(${listVariables}) { labels { nodes { tasks(${listArguments}) { totalCount } } } }`,
      `query($where: TaskFilter) { projects(where: { tasks: { ${this.#random.pick(['some', 'none'])}: $where } }) { nodes { _id } } }`,
      `query${this.#aggregate('groupCount groups { ...G }')}`,
      `{ viewer { subject } task(id: "${this.#id()}") { ...T } } fragment T on Task { ${node} }`,
      `{ nodes(ids: ["${this.#id(1)}", "junk"]) { __typename id ... on Task { ${node} } ... on Project { name } } }`,
    ]);
    return operation(text, variables);
  }

  subscription(): TestOperation {
    const node = `{ ${this.#selection()} }`;
    const edits = `inserted { index node ${node} } updated { index node ${node} } removed { index id _id } moved { _id from to }`;
    const list = `subscription(${listVariables}) { live: tasks(${listArguments}) { initial merged totalCount nodes ${node} ${edits} } }`;
    const one = `subscription { live: task(id: "${this.#id()}") { initial task ${node} } }`;
    const groups = `subscription${this.#aggregate('initial groups { ...G } changed { ...G } removed { ...G }')}`;
    return operation(this.#random.pick([list, list, one, groups]), this.#variables());
  }

  mutation(): TestOperation {
    const random = this.#random;
    const input = (share: number) => ({
      ...this.#some({ ...values, ...others }, share),
      ...this.#some(
        { ...guarded, title: ['x', 'no!', null], size: [9, null], place: [null], tags: [null], price: ['-1'] },
        0.03,
      ),
    });
    const changes = this.#some(
      {
        increment: [
          { votes: 2 },
          { votes: -0.5, place: { visits: 1 } },
          { stock: { x: 2, 'a."b': -1 } },
          { stock: { constructor: 1, y: 0.5 } },
          { bins: { x: { items: 1 }, y: { sizes: { s: 2 } } } },
        ],
        add: [{ tags: ['c'] }, { labels: ['l0'] }],
        discard: [{ tags: ['a'] }, { scores: ['x'] }, { stock: ['x', 'constructor'] }, { extra: ['a'], bins: ['x'] }],
        removeKeys: [
          ['extra.a.b', 'extra.c.0'],
          ['place.city', 'place.visits'],
          ['place.floor'],
          ['bins.x.sizes.s', 'stock.x'],
        ],
        remove: [['size'], ['place', 'votes'], ['tags'], ['title'], ['editor']],
      },
      0.3,
    );
    const strategy = random.pick([
      'MERGE',
      'MERGE',
      'UPDATE_DIFFERENT',
      'INSERT_IF_ABSENT',
      'INSERT_DEFAULT_IF_ABSENT',
    ]);
    const task = { title: 'fresh', ...input(0.3), ...this.#some({ _id: tasks }, 0.6) };
    const declared =
      '$set: TaskInput, $increment: TaskIncrement, $add: TaskAdd, $discard: TaskDiscard, $remove: [TaskField!], $removeKeys: [String!]';
    const given =
      'set: $set, increment: $increment, add: $add, discard: $discard, remove: $remove, removeKeys: $removeKeys';
    const update = `updateTask(id: "${this.#id()}", ${given}, clientMutationId: "c") { clientMutationId task { ${ownFields} } }`;
    const upsert = `upsertTask(task: $task, strategy: ${strategy}) { task { ${ownFields} } }`;
    const remove = `removeTask(id: "${this.#id()}") { ids deletedIds }`;
    const rare = random.pick([
      `{ removeLabel(id: "${random.pick(labels)}") { ids } }`,
      `{ removeProject(id: "${random.pick(projects)}") { ids } }`,
      `{ updateProject(id: "${random.pick(projects)}", set: { name: "name ${random.pick([0, 1])}" }) { project { name } } }`,
      '($where: TaskFilter!) { removeTasks(where: { and: [$where], size: { eq: 5 } }) { ids } }',
    ]);
    const text = random.pick([
      `(${declared}) { ${update} }`,
      `(${declared}) { __typename ${remove} ${update} }`,
      `($task: TaskInput!) { ${upsert} }`,
      `($task: TaskInput!) { upsertTasks(documents: [{ title: "one" }, $task]) { tasks { ${ownFields} } } }`,
      `(${declared}, $where: TaskFilter!) { many: updateTasks(where: $where, ${given}) { tasks { ${ownFields} } } }`,
      rare,
    ]);
    return operation(`mutation${text}`, { task, set: input(0.12), ...changes, where: this.#where() });
  }

  /** Moves a task into a window, within it or out of it, and leaves who may read it. */
  move(id: string): TestOperation {
    const text = this.#random.pick([
      `mutation { removeTask(id: "${id}") { ids } }`,
      `mutation($task: TaskInput) { updateTask(id: "${id}", set: $task) { __typename } }`,
      'mutation($task: TaskInput!) { upsertTask(task: $task) { __typename } }',
    ]);
    return operation(text, { task: { title: 'fresh', ...this.#some(values, 0.6) } });
  }

  /** A page with the filter of a window or a narrower one, in its order or a related one. */
  pageOfWindow(): TestOperation {
    const random = this.#random;
    const { where, orderBy = [], first = 1 } = random.pick(this.scopes.filter((scope) => scope.first));
    const isOpposite = random.chance(0.3);
    const related = random.pick([orderBy, orderBy, orderBy, orderBy.slice(0, 1), [...orderBy, { _id: 'DESC' }]]);
    const opposite = JSON.stringify(related).replace(/ASC|DESC/g, (one) => (one === 'ASC' ? 'DESC' : 'ASC'));
    const info = random.pick(['', 'hasNextPage hasPreviousPage', 'hasNextPage hasPreviousPage']);
    const page = `{ ${random.chance(0.1) ? 'totalCount' : ''} pageInfo { ${info} endCursor } edges { cursor node { _id } } }`;
    const cut = 'last: $last, offset: $offset, after: $after, before: $before';
    const declared = `${listVariables}, $last: Int, $offset: Int, $after: String, $before: String`;
    return operation(`query(${declared}) { tasks(${listArguments}, ${cut}) ${page} }`, {
      where: random.chance(0.7) ? where : { and: [...(where ? [where] : []), this.#filter(0, false)] },
      orderBy: isOpposite ? JSON.parse(opposite) : related,
      [isOpposite ? 'last' : 'first']: random.pick([1, 2, first - 1, first, first + 1]),
    });
  }

  #window(): Pick<LoadedScope, 'orderBy' | 'first'> {
    const random = this.#random;
    const field = () => ({ [random.pick([...Object.keys(values), 'votes', '_id'])]: random.pick(['ASC', 'DESC']) });
    return { orderBy: Array.from({ length: random.pick([0, 1, 1, 2, 2]) }, field), first: random.pick([3, 8, 20, 40]) };
  }

  #aggregate(selection: string): string {
    const by = this.#random.pick(['', 'status', 'tags', 'price, isUrgent', 'project', 'size', 'pay', 'tags, labels']);
    const period = `period: ${this.#random.pick(['DAY', 'WEEK', 'YEAR'])}, timeZone: "${this.#random.pick(zones)}"`;
    const groups = this.#random.chance(0.3) ? `groupBy: [${by} at day], ${period}` : `groupBy: [${by}]`;
    return `($where: TaskFilter, $search: String, $first: Int) { live: tasksAggregate(where: $where, search: $search, first: $first, ${groups}) { ${selection} } }
      fragment G on TasksAggregateGroup { count key { status tags price isUrgent project size pay at day } weight { sum avg } price { sum } big { min max } votes { max } }`;
  }

  #id(globalShare = 0.2): string {
    const id = this.#random.pick(tasks);
    return this.#random.chance(globalShare) ? encodeGlobalId({ view: 'typed', collection: 'tasks', id }) : id;
  }

  #selection(): string {
    return this.#random.pick([
      ownFields,
      '_id __typename named: title ... @include(if: true) { size } document @skip(if: true) { value }',
      '_id votes project { name } labels { name }',
      '_id project { tasks(first: 1, orderBy: { weight: DESC }) { totalCount nodes { title } } }',
    ]);
  }

  #variables(): Variables {
    const direction = () => this.#random.pick(['ASC', 'DESC']);
    const orderBy = Object.keys(this.#some({ ...values, pay: [0], votes: [0] }, 0.1)).map((key) => ({
      [key]: direction(),
    }));
    return {
      where: this.#where(),
      orderBy,
      ...this.#some({ first: [1, 5, 20] }, 0.7),
      ...this.#some({ search: ['pump', 'arger ka', 'key'] }, 0.1),
    };
  }

  /** Mostly within a scope, as an app's filters are. */
  #where(): Variables {
    const { where } = this.#random.pick(this.scopes.filter(({ collection }) => collection === 'tasks'));
    return where && this.#random.chance(0.7) ? { and: [where, this.#filter(1)] } : this.#filter(2);
  }

  #filter(depth: number, mayBeRefused = true): Variables {
    const random = this.#random;
    const inner = () => this.#filter(depth - 1, mayBeRefused);
    if (depth > 0 && random.chance(0.5))
      return random.pick([{ and: [inner(), inner()] }, { or: [inner(), inner()] }, { not: inner() }]);
    if (random.chance(0.3))
      return random.pick([
        { tags: { contains: 'a' } },
        { labels: { contains: 'l1' } },
        { steps: { contains: 2 } },
        { stock: { key: 'x', [random.pick(['lt', 'gte'])]: 2 } },
        { scores: { key: 'constructor', exists: true } },
        { place: { city: { eq: 'Oslo' } } },
        { title: { startsWith: 'PU', mode: 'INSENSITIVE' } },
        { project: { is: { name: { eq: `name ${random.pick([0, 1])}` } } } },
      ]);
    const choices: Choices = {
      ...values,
      votes: [0, 2],
      projectId: projects,
      _id: tasks,
      ...(mayBeRefused && { pay: guarded.pay }),
    };
    const [field, operands] = random.pick(Object.entries(choices));
    const ranges = ['status', 'isUrgent', 'projectId', '_id'].includes(field) ? [] : ['gt', 'gte', 'lt', 'lte'];
    const test = random.pick(['eq', 'ne', 'exists', ...(field === 'isUrgent' ? [] : ['in']), ...ranges]);
    const operand = test === 'in' ? [random.pick(operands), random.pick(operands)] : random.pick(operands);
    return { [field]: { [test]: test === 'exists' ? random.chance(0.7) : operand } };
  }

  #some(choices: Choices, share: number): Variables {
    const chosen = Object.entries(choices).filter(() => this.#random.chance(share));
    return Object.fromEntries(chosen.map(([key, options]) => [key, this.#random.pick(options)]));
  }
}

const listVariables = '$where: TaskFilter, $orderBy: [TaskOrder!], $search: String, $first: Int';
const listArguments = 'where: $where, orderBy: $orderBy, search: $search, first: $first';

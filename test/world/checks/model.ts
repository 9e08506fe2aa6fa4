/** The hotel in plain maps, where one mutation runs after the other. It imports nothing from the product. */
import {
  type Call,
  type Changes,
  type Fields,
  generated,
  isIn,
  isOverbooked,
  type Query,
  type Row,
  shared,
  signed,
  slow,
  type Test,
  type Tools,
  type Where,
} from './mutations.ts';

/** The fields of each collection, with the values that they show until they are written. */
export const blankRows: Readonly<Record<string, Fields>> = {
  rooms: { wing: null, holder: null, note: null, isCleaned: null, beds: 0, towels: 0 },
  stays: { room: null, from: null, to: null, guest: null, price: null, kind: 'plain' },
  keys: { holder: null },
  memos: { owner: null },
  tickets: { room: null, code: null, number: null },
  visits: { day: null },
  receipts: { result: null, times: 0 },
};

export const rooms = ['blue', 'red', 'green'];

/** By `collection/id`. */
export type State = ReadonlyMap<string, Row>;

/** What a site begins with. */
export const firstRows: readonly (readonly [collection: string, row: Row])[] = rooms.flatMap((room, index) => [
  ['rooms', { _id: room, wing: index % 2 }],
  ['stays', { _id: `old${index}`, room, from: index, to: index + 2, guest: 'Eve' }],
  ['visits', { _id: room, day: index }],
]);

export const firstState: State = new Map(
  firstRows.map(([collection, row]) => [`${collection}/${row._id}`, { ...blankRows[collection], ...row }]),
);

/** Missing values come first. */
function compare(one: Row[string] = null, other: Row[string] = null): number {
  if (one === other) return 0;
  return one === null || (other !== null && one < other) ? -1 : 1;
}

/** One transaction of a user, over a copy of the state. */
export class Turn {
  readonly state: Map<string, Row>;
  /** The collections that it has queried, and the documents that it has read or written by id. */
  readonly footprint = new Set<string>();
  readonly #user: string;
  readonly #written = new Set<string>();
  readonly #tools: Tools = {
    get: (collection, id) => this.#get(collection, id),
    find: (collection, query) => this.#find(collection, query),
    count: (collection, query) => this.#find(collection, query).length,
    aggregate: (collection, query) => {
      const sum = this.#find(collection, query).reduce((sum, { price }) => sum + Number(price), 0);
      return { groups: [{ price: { sum } }] };
    },
    upsert: (collection, row) =>
      this.#put(collection, { ...(this.#get(collection, row._id) ?? this.#newRow(collection)), ...row }),
    update: (collection, id, changes) => this.#update(collection, id, changes),
    remove: (collection, id) => this.#get(collection, id) !== undefined && this.state.delete(`${collection}/${id}`),
  };

  constructor(state: State, user: string) {
    this.state = new Map(state);
    this.#user = user;
  }

  /** @returns the result of each call @throws {Error} the transaction is refused */
  run(calls: readonly Call[]): readonly string[] {
    const results = calls.map((call) => signed(this.#tools, call, this.#valueOf(call)));
    for (const name of this.#written) this.#validate(name);
    return results;
  }

  #valueOf(call: Call): unknown {
    const { name } = call;
    const tools = this.#tools;
    if (isIn(shared, name)) return shared[name](tools, call);
    if (isIn(generated, name)) return void generated[name].effect(tools, call);
    const { before, use, after } = slow[name];
    return [use(before(tools, call)), after(tools, call) ?? null];
  }

  #validate(name: string): void {
    const row = this.state.get(name);
    const { count } = this.#tools;
    if (Number(row?.towels) < 0) throw new Error('no towel is left');
    if (row && name.startsWith('visits/') && isOverbooked(count, row)) throw new Error('the day is taken');
    if (name.startsWith('tickets/') && count('tickets', { where: { code: { eq: row?.code } } }) > 1)
      throw new Error('the code is taken');
  }

  #newRow(collection: string): Fields {
    const row = { ...blankRows[collection] };
    if (collection === 'memos') row.owner = this.#user;
    if (collection === 'tickets') row.number = this.#find('tickets', {}).length + 1;
    return row;
  }

  #get(collection: string, id: string): Row | undefined {
    this.footprint.add(`${collection}/${id}`);
    return this.state.get(`${collection}/${id}`);
  }

  #put(collection: string, row: Row): Row {
    this.state.set(`${collection}/${row._id}`, row);
    this.#written.add(`${collection}/${row._id}`);
    return row;
  }

  #update(collection: string, id: string, { set, remove = [], increment = {} }: Changes): Row {
    const row = this.#get(collection, id);
    if (row === undefined) throw new Error(`${collection}/${id} is missing`);
    const removed = remove.map((key) => [key, null]);
    const raised = Object.entries(increment).map(([key, amount]) => [key, Number(row[key]) + amount]);
    return this.#put(collection, { ...row, ...set, ...Object.fromEntries([...removed, ...raised]) });
  }

  #find(collection: string, { where = {}, orderBy = [], offset = 0, first = Infinity }: Query): readonly Row[] {
    this.footprint.add(collection);
    const rows = [...this.state].flatMap(([name, row]) => (name.startsWith(`${collection}/`) ? [row] : []));
    const visible = rows.filter(({ owner }) => collection !== 'memos' || owner === this.#user);
    const matches = visible.filter((row) => this.#matches(row, where)).sort((a, b) => compare(a._id, b._id));
    for (const [key, direction] of orderBy.flatMap(Object.entries).reverse())
      matches.sort((a, b) => (direction === 'ASC' ? 1 : -1) * compare(a[key], b[key]));
    return matches.slice(offset, offset + first);
  }

  #matches(row: Row, where: Where): boolean {
    return Object.entries(where).every(([key, test]) => this.#passes(row[key === 'roomId' ? 'room' : key], test));
  }

  #passes(value: Row[string] | undefined, { eq, ne, lt = Infinity, gt = -Infinity, mode, is }: Test): boolean {
    if (is) return this.#find('rooms', { where: is }).some(({ _id }) => _id === value);
    if (mode) return String(value).toLowerCase() === String(eq).toLowerCase();
    if (eq !== undefined) return value === eq;
    if (ne !== undefined) return value !== ne;
    return typeof value === 'number' && value < lt && value > gt;
  }
}

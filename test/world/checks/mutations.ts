/**
 * The mutations of a hotel. Servers, devices and the judge run these same functions, each with its own tools. A result
 * repeats what its mutation has read, so that an outdated read shows even if it changes no decision.
 */
import { GraphQLError } from 'graphql';

export type Scalar = string | number | boolean | null;
export type Fields = Readonly<Record<string, Scalar>>;
export type Row = Fields & { readonly _id: string };

export interface Where {
  readonly [field: string]: Test;
}

export interface Test {
  readonly eq?: Scalar | undefined;
  readonly ne?: Scalar;
  readonly lt?: number;
  readonly gt?: number;
  readonly mode?: 'INSENSITIVE';
  /** Tests the room that a reference names. */
  readonly is?: Where;
}

export interface Query {
  readonly where?: Where;
  readonly orderBy?: readonly Readonly<Record<string, 'ASC' | 'DESC'>>[];
  readonly first?: number;
  readonly offset?: number;
}

export interface Changes {
  readonly set?: Fields;
  readonly remove?: readonly string[];
  readonly increment?: Readonly<Record<string, number>>;
}

export interface Tools {
  get(collection: string, id: string): Row | undefined;
  find(collection: string, query: Query): readonly Row[];
  count(collection: string, query: Query): number;
  aggregate(collection: string, query: Query): { readonly groups: readonly { price: { sum: number | null } }[] };
  upsert(collection: string, row: Row): Row;
  update(collection: string, id: string, changes: Changes): Row;
  remove(collection: string, id: string): boolean;
}

/** All mutations take the same arguments, and each uses some. */
export interface Input {
  /** Names the call, its receipt, and the document that it creates. */
  readonly id: string;
  readonly room: string;
  readonly from: number;
  readonly to: number;
  readonly guest: string;
}

type Mutation = (tools: Tools, input: Input) => unknown;

export const refusalCode = 'REFUSED';

function demand(condition: unknown): asserts condition {
  if (!condition) throw new GraphQLError('The hotel refuses this', { extensions: { code: refusalCode } });
}

const inRoom = (room: string): Where => ({ roomId: { eq: room } });
const overlapping = ({ room, from, to }: Input): Where => ({ ...inRoom(room), from: { lt: to }, to: { gt: from } });
const priceIsEven = ({ to }: Input) => to % 2 === 0;

/** Half of the stays have no price, and the others have one of three. */
function addStay({ upsert }: Tools, input: Input): void {
  const { id, room, from, to, guest } = input;
  upsert('stays', { _id: id, room, from, to, guest, ...(priceIsEven(input) && { price: from % 3 }) });
}

const addingUpTo =
  (most: number, read: (tools: Tools, input: Input) => number): Mutation =>
  (tools, input) => {
    const found = read(tools, input);
    demand(found <= most);
    addStay(tools, input);
    return found;
  };

const counting = (most: number, where: (input: Input) => Where): Mutation =>
  addingUpTo(most, ({ count }, input) => count('stays', { where: where(input) }));

function firstStay({ find }: Tools, where: Where): Row {
  const [stay] = find('stays', { where, first: 1 });
  demand(stay);
  return stay;
}

const book = counting(0, overlapping);

export const checked = {
  book,
  bookUpToCapacity: counting(5, ({ room }) => inRoom(room)),
  bookAsGuest: counting(4, ({ guest }) => ({ guest: { eq: guest, mode: 'INSENSITIVE' } })),
  bookInWing: counting(8, ({ from }) => ({ room: { is: { wing: { eq: from % 2 } } } })),
  bookIfFewPlain: counting(9, () => ({ kind: { eq: 'plain' } })),
  bookOnBudget: addingUpTo(5, ({ aggregate }, { room }) => {
    return aggregate('stays', { where: inRoom(room) }).groups[0]?.price.sum ?? 0;
  }),
  bookThenCount(tools, input) {
    addStay(tools, input);
    const stays = tools.count('stays', { where: overlapping(input) });
    demand(stays <= 2);
    return stays;
  },
  append(tools, input) {
    const [last] = tools.find('stays', { where: inRoom(input.room), orderBy: [{ to: 'DESC' }], first: 1 });
    const from = Number(last?.to ?? 0);
    addStay(tools, { ...input, from, to: from + 1 });
    return [last?._id ?? null, last?.guest ?? null];
  },
  reprice({ find, update }, input) {
    const orderBy = [{ price: priceIsEven(input) ? 'ASC' : 'DESC' } as const];
    const stays = find('stays', { where: inRoom(input.room), orderBy, first: 2, offset: input.from % 3 });
    const prices = stays.map(({ _id, price }) => [_id, price]);
    demand(stays[0]);
    update('stays', stays[0]._id, input.to % 3 === 0 ? { remove: ['price'] } : { set: { price: input.to % 4 } });
    return prices;
  },
  move(tools, input) {
    const { room, from, to, guest } = input;
    const { _id } = firstStay(tools, { guest: { eq: guest } });
    demand(tools.count('stays', { where: { ...overlapping(input), _id: { ne: _id } } }) === 0);
    return tools.update('stays', _id, { set: { room, from, to } })._id;
  },
  cancel(tools, input) {
    const stays = tools.find('stays', { where: overlapping(input) });
    demand(stays.length > 0);
    for (const { _id } of stays) tools.remove('stays', _id);
    return stays.map(({ _id }) => _id);
  },
  upgrade(tools, { room }) {
    const { _id } = firstStay(tools, { ...inRoom(room), kind: { eq: 'plain' } });
    return tools.update('stays', _id, { set: { kind: 'suite' } })._id;
  },
  changeWing({ get, update }, { room }) {
    const wing = 1 - Number(get('rooms', room)?.wing);
    return update('rooms', room, { set: { wing } }).wing;
  },
  holdOrRelease({ get, update }, { id, room }) {
    const holder = get('rooms', room)?.holder;
    update('rooms', room, holder ? { remove: ['holder'] } : { set: { holder: id } });
    return holder;
  },
  takeOrReturnKey({ get, upsert, remove }, { id, room }) {
    const holder = get('keys', room)?.holder ?? null;
    if (holder) remove('keys', room);
    else upsert('keys', { _id: room, holder: id });
    return holder;
  },
  /** Of the key, it reads only whether it exists. */
  knock({ get }, { room }) {
    const found = get('rooms', room);
    return [get('keys', room) !== undefined, found?.note, found?.isCleaned];
  },
  takeBed({ update }, { room }) {
    const { beds } = update('rooms', room, { increment: { beds: -1 } });
    demand(Number(beds) >= 0);
    return beds;
  },
  countTowels: ({ get }, { room }) => get('rooms', room)?.towels,
  countStockedRooms: ({ count }) => count('rooms', { where: { towels: { gt: 0 } } }),
  /** A rule hides the memos of other users. */
  addMemo({ count, upsert }, { id }) {
    const memos = count('memos', {});
    demand(memos < 3);
    upsert('memos', { _id: id });
    return memos;
  },
  dropMemo({ find, remove }) {
    const [memo] = find('memos', { first: 1 });
    demand(memo);
    remove('memos', memo._id);
    return memo._id;
  },
  /** A ticket's code is unique, and its number comes from a sequence. */
  issueTicket({ count, upsert }, { id, room, from }) {
    const tickets = count('tickets', { where: { room: { eq: room } } });
    upsert('tickets', { _id: id, room, code: `${room}${from}` });
    return tickets;
  },
} satisfies Record<string, Mutation>;

/** These read nothing, and their effects do not depend on the order in which concurrent ones merge. */
export const unchecked = {
  walkIn: (tools, input) => addStay(tools, input),
  addBed: ({ update }, { room }) => void update('rooms', room, { increment: { beds: 1 } }),
  addTowels: ({ update }, { room }) => void update('rooms', room, { increment: { towels: 2 } }),
  /** The counter has a minimum, so the log decides this one too. */
  takeTowel: ({ update }, { room }) => void update('rooms', room, { increment: { towels: -1 } }),
  clean: ({ update }, { room }) => void update('rooms', room, { set: { isCleaned: true } }),
  /** Only one device writes the note of a room. */
  note: ({ update }, { id, room }) => void update('rooms', room, { set: { note: id } }),
  sign: () => undefined,
} satisfies Record<string, Mutation>;

export const shared = { ...checked, ...unchecked };

/** A server's resolver calls a tool, awaits a payment, uses what it has found, and then calls `transaction`. */
interface SlowMutation {
  readonly tool: 'reader' | 'transaction';
  readonly before: Mutation;
  /** Runs outside of any transaction. */
  readonly use: (found: unknown) => unknown;
  readonly after: Mutation;
}

const fieldIn = (key: string) => (found: unknown) => [found].flat().map((row) => Object(row)[key] ?? null);

export const slow = {
  payThenBook: { tool: 'reader', before: () => 0, use: Number, after: book },
  countThenPay: {
    tool: 'reader',
    before: ({ count }, { room }) => count('stays', { where: inRoom(room) }),
    use: Number,
    after: unchecked.walkIn,
  },
  findThenPay: {
    tool: 'reader',
    before: ({ find }, input) => find('stays', { where: overlapping(input) }),
    use: fieldIn('price'),
    after: checked.holdOrRelease,
  },
  getThenPay: {
    tool: 'reader',
    before: ({ get }, { room }) => get('rooms', room),
    use: fieldIn('holder'),
    after: unchecked.addBed,
  },
  addBedThenPay: {
    tool: 'transaction',
    before: ({ update }, { room }) => update('rooms', room, { increment: { beds: 1 } }),
    use: fieldIn('beds'),
    after: unchecked.sign,
  },
} satisfies Record<string, SlowMutation>;

/** Generated mutations, which only a `beforeCommit` or a unique key restricts. */
export const generated = {
  createVisit: {
    field: 'createVisit(visit: { _id: $id, day: $from })',
    effect: ({ upsert }: Tools, { id, from }: Input) => upsert('visits', { _id: id, day: from }),
  },
  updateVisit: {
    field: 'updateVisit(id: $room, set: { day: $to })',
    effect: ({ update }: Tools, { room, to }: Input) => update('visits', room, { set: { day: to } }),
  },
  createTicket: {
    field: 'createTicket(ticket: { _id: $id, room: $room, code: $guest })',
    effect: ({ upsert }: Tools, { id, room, guest }: Input) => upsert('tickets', { _id: id, room, code: guest }),
  },
};

export const isOverbooked = (count: Tools['count'], visit: Row): boolean =>
  count('visits', { where: { day: { eq: visit.day } } }) > 1;

export interface Call extends Input {
  readonly name: keyof typeof shared | keyof typeof slow | keyof typeof generated;
}

export const isIn = <Table extends object>(table: Table, name: PropertyKey): name is keyof Table =>
  Object.hasOwn(table, name);

/** Stores a result as the call's receipt, whose counter shows how often the call is in effect. */
export function signed({ upsert, update }: Tools, { id }: Input, value: unknown): string {
  const result = JSON.stringify(value ?? null);
  upsert('receipts', { _id: id, result });
  update('receipts', id, { increment: { times: 1 } });
  return result;
}

export const parameters = '$id: ID!, $room: ID!, $from: Int!, $to: Int!, $guest: String!';

const input = '(id: $id, room: $room, from: $from, to: $to, guest: $guest)';

/** A generated mutation leaves no receipt, so `sign` follows it in the same transaction. */
const fieldsOf = ({ name }: Call, index: number): string =>
  isIn(generated, name)
    ? `generated${index}: ${generated[name].field} { __typename } result${index}: sign${input}`
    : `result${index}: ${name}${input}`;

/** The values are variables, so that operations repeat, and servers run them by a plan. */
export function operationOf(calls: readonly Call[]) {
  const numbered = (text: string, index: number) => text.replaceAll(/\$\w+/g, (variable) => variable + index);
  const declared = calls.map((_, index) => numbered(parameters, index));
  const fields = calls.map((call, index) => numbered(fieldsOf(call, index), index));
  const variables = calls.flatMap(({ name, ...values }, index) =>
    Object.entries(values).map(([key, value]) => [key + index, value]),
  );
  return { query: `mutation (${declared}) { ${fields} }`, variables: Object.fromEntries(variables) };
}

/** An edit, and a return to a screen, cost what has changed. The results are those of an engine that reuses nothing. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Engine } from '../../clients/device/engine.ts';
import type { LoadedScope, LocalAnswer, QueuedOperation, RowUpdate } from '../../clients/device/engine-types.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import { LocalReader } from '../../clients/device/reader.ts';
import { LocalWriter } from '../../clients/device/writer.ts';
import { leftWatchLimits } from '../../common/limits/devices.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import { idOf } from '../../uploads/records/attachments.ts';
import { scaled, seed } from '../seed.ts';
import { Random } from '../simulation/random.ts';
import { manifestFor, operation, resultOf, type TestOperation } from './device.ts';

const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn };

const collections = {
  people: t.collection('Person', { name: t.string(), photo: t.attachment() }, { access }),
  cards: t.collection(
    'Card',
    {
      title: t.string(),
      lane: t.int(),
      rank: t.int(),
      votes: t.counter(),
      owner: t.reference('people', { reverse: 'cards', onRemove: 'clear' }),
    },
    { access, search: ['title'] },
  ),
  notes: t.collection('Note', { text: t.string() }, { access }),
};

const resolvers = {
  Card: { byline: ({ title, owner }, _, { get }) => `${title} by ${get('people', owner)?.name}` },
  Person: { picture: ({ photo }, _, { fileUrl }) => fileUrl(photo) },
  Query: {
    titles: (_, __, { find }) => find('cards', { first: 9 }).flatMap(({ title }) => title ?? []),
    reds: (_, __, { find }) => find('cards', { first: 20 }).filter(({ title }) => title === 'red'),
  },
  Mutation: {
    vote: (_, { id }: { id: string }, { update }) => update('cards', id, { increment: { votes: 1 } }).votes,
  },
} satisfies t.Resolvers<typeof collections>;

const app = t.defineCollections(collections, {
  extend(builder, { shared }) {
    builder.objectField('Card', 'byline', (field) => field.string({ resolve: shared(resolvers.Card.byline) }));
    builder.objectField('Person', 'picture', (field) =>
      field.string({ nullable: true, resolve: shared(resolvers.Person.picture) }),
    );
    builder.queryFields((field) => ({
      titles: field.stringList({ resolve: shared(resolvers.Query.titles) }),
      reds: field.field({ type: ['Card'], resolve: shared(resolvers.Query.reds) }),
    }));
    builder.mutationField('vote', (field) =>
      field.int({ args: { id: field.arg.string({ required: true }) }, resolve: shared(resolvers.Mutation.vote) }),
    );
  },
});

const { manifest } = manifestFor(checkDefinitions(app), ['vote']);
const range = (length: number) => Array.from({ length }, (_, place) => place);
const whole = (collection: string): LoadedScope => ({ key: collection, collection });
const rowOf = (collection: string, _id: string, fields: SyncRow['value']): RowUpdate => [
  collection,
  _id,
  { value: { _id, ...fields } },
];
const card = (rank: number, fields: SyncRow['value'] = {}) =>
  rowOf('cards', `c${rank}`, { title: 'red', lane: rank % 2, rank, owner: `p${rank % 3}`, ...fields });
const person = (place: number, name = 'Ann') => rowOf('people', `p${place}`, { name });
const notes = (count: number, text: string) => range(count).map((place) => rowOf('notes', `n${place}`, { text }));

function engineWith(scopes: readonly LoadedScope[], rows: Iterable<RowUpdate>, operations: QueuedOperation[] = []) {
  const engine = new Engine(manifest, {}, resolvers).extend(engineExtension);
  engine.update({ scopes, rows, operations });
  return engine;
}

function open(engine: Engine, request: TestOperation) {
  const answers: LocalAnswer[] = [];
  return { request, answers, stop: engine.watch(request, (answer) => answers.push(answer)) };
}

function visit(engine: Engine, request: TestOperation) {
  const { answers, stop } = open(engine, request);
  stop();
  return answers.map(resultOf)[0]?.data;
}

afterEach(() => vi.restoreAllMocks());

describe('the work', () => {
  const scopes = [whole('cards'), whole('people')];
  const board = () =>
    engineWith(scopes, [...range(100).map((rank) => card(rank)), ...range(3).map((at) => person(at))]);
  const list = (first: number) =>
    operation('query($first: Int) { cards(orderBy: { rank: ASC }, first: $first) { nodes { title byline } } }', {
      first,
    });
  const byOwner = operation('{ people { nodes { name cards(first: 2) { nodes { title } } } } }');

  it('of a new title is one run of the mutation, and no page', () => {
    const engine = board();
    const watches = range(20).map((place) => open(engine, list(30 + place)));
    const pages = vi.spyOn(LocalReader.prototype, 'page');
    const writes = vi.spyOn(LocalWriter.prototype, 'update');
    const edit = operation('mutation { updateCard(id: "c0", set: { title: "new" }) { card { _id } } }');

    engine.update({ operations: [{ ...edit, rows: engine.attempt(edit).rows }] });
    engine.update({ operations: [], rows: [card(0, { title: 'new' })] });

    expect([pages.mock.calls.length, writes.mock.calls.length]).toEqual([0, 1]);
    for (const { answers } of watches) {
      const [before, after, ...more] = answers.map((answer) => Object(resultOf(answer).data).cards.nodes);
      expect([before[0].title, after[0], more]).toEqual(['red', { title: 'new', byline: 'new by Ann' }, []]);
      expect(after[1]).toBe(before[1]);
    }
  });

  it('of a change within one document is that of its own pages', () => {
    const engine = board();
    const { answers } = open(engine, byOwner);
    const pages = vi.spyOn(LocalReader.prototype, 'page');

    engine.update({ rows: [card(0, { title: 'new' })] });

    expect(pages.mock.calls.map(([{ collection }]) => collection)).toEqual(['cards']);
    expect(answers).toHaveLength(2);
    expect(answers.at(-1)).toEqual(engine.query(byOwner));
  });

  it('of a return is none, although other screens have loaded their scopes and many rows', () => {
    const engine = board();
    const first = visit(engine, byOwner);
    const pages = vi.spyOn(LocalReader.prototype, 'page');

    engine.update({ scopes: [...scopes, whole('notes')], rows: notes(1_500, 'loaded') });
    engine.update({ scopes: [...scopes, { key: 'lane', collection: 'cards', where: { lane: { eq: 1 } } }] });

    expect(visit(engine, { ...byOwner })).toBe(first);
    expect(pages).not.toHaveBeenCalled();
  });

  it.each([
    ['watches', leftWatchLimits.watches, () => 0],
    ['objects', leftWatchLimits.objects / 400, () => 400],
  ])('of a return is all of it after too many other %s', (_, count, sizeOf) => {
    const engine = engineWith([...scopes, whole('notes')], notes(400, ''));
    const others = (first: number, offset: number) =>
      operation(`{ n${offset}: notes(first: ${first}) { nodes { text } } }`);
    const [oldest, ...later] = range(count + 1).map((place) => visit(engine, others(place && sizeOf(), place)));

    expect(visit(engine, others(sizeOf(), count))).toBe(later.at(-1));
    expect(visit(engine, others(0, 0))).not.toBe(oldest);
  });
});

it('a change shows although it comes behind many rows of another collection', () => {
  const engine = engineWith([whole('cards')], [card(0)]);
  const { answers } = open(engine, operation('{ cards { nodes { title } } }'));

  engine.update({ rows: [...notes(600, ''), card(0, { title: 'late' })] });

  expect(answers.at(-1)).toMatchObject({ result: { data: { cards: { nodes: [{ title: 'late' }] } } } });
});

it('a mutation runs again if rows arrive together with it', () => {
  const engine = engineWith([whole('cards')], [card(0)]);
  const vote = operation('mutation { vote(id: "c0") }');

  engine.attempt(vote);
  engine.update({ rows: [card(0, { votes: 5 })], operations: [vote] });

  expect(visit(engine, operation('{ card(id: "c0") { votes } }'))).toEqual({ card: { votes: 6 } });
});

it.each(['{ cards { nodes { byline } } }', '{ titles }'])(
  'a return to %s runs the resolvers of the app again, which may have read the clock',
  (query) => {
    let day = 'Monday';
    const dated = { ...resolvers, Card: { byline: () => day }, Query: { ...resolvers.Query, titles: () => [day] } };
    const engine = new Engine(manifest, {}, dated).extend(engineExtension);
    engine.update({ scopes: [whole('cards')], rows: [card(0)], operations: [] });
    const request = operation(query);
    expect(JSON.stringify(visit(engine, request))).toContain('Monday');

    day = 'Tuesday';

    expect(JSON.stringify(visit(engine, request))).toContain('Tuesday');
  },
);

it('a return asks for the URL of a file again, as the former one may be revoked', () => {
  const content = { sha256: '0'.repeat(64), size: 1, filename: 'a.png', contentType: 'image/png' };
  const id = idOf({ ...content, metadata: {} });
  const file = rowOf(attachmentsCollection, id, { ...content, metadata: '{}' });
  const engine = engineWith([whole('people')], [file, rowOf('people', 'p0', { photo: { $attachment: id } })]);
  const request = operation('{ people { nodes { picture } } }');
  const urls = ['first', 'second'];
  engine.useFileUrls(() => urls.shift());

  const shown = [visit(engine, request), visit(engine, request)];

  expect(shown).toEqual(['first', 'second'].map((picture) => ({ people: { nodes: [{ picture }] } })));
});

const screens = [
  'cards(where: { lane: { eq: $n } }, orderBy: { rank: ASC }, first: 5) { nodes { _id title _pending } }',
  'cards(where: { lane: { eq: $n } }, orderBy: { rank: ASC }, first: 3) { nodes { title owner { name } } }',
  'cards(where: { lane: { eq: $n } }, orderBy: { title: DESC }, last: 4) { totalCount edges { cursor node { votes } } }',
  'cards(search: "red", first: 6, offset: $n) { pageInfo { endCursor hasNextPage } nodes { _id byline } }',
  'cards(where: { owner: { is: { name: { eq: "Ann" } } }, lane: { eq: $n } }, first: 9) { nodes { _id title } }',
  'cards(where: { title: { eq: "red" }, lane: { eq: $n } }) { totalCount }',
  'a: cards(first: 9) { nodes { title } again: nodes { title rank } } b: cards(last: $n) { nodes { byline } }',
  'people(offset: $n) { nodes { name cards(orderBy: { rank: DESC }, first: 2) { totalCount nodes { title } } } }',
  'card(id: "c1") { title owner { cards(first: $n) { nodes { votes } } } }',
  'cardsAggregate(where: { lane: { eq: $n } }, groupBy: [title]) { groups { count key { title } } }',
  'titles reds { rank } notes(first: $n) { nodes { text } }',
].flatMap((fields) => [0, 1].map((n) => operation(`query($n: Int) { ${fields} }`, { n })));

/** The rows of a server, and a device that has some of them. */
class Scene {
  readonly engine = engineWith([], []);
  readonly #random: Random;
  readonly #atServer = new Map<string, RowUpdate>();
  #rows = new Map<string, RowUpdate>();
  #scopes: readonly LoadedScope[] = [];
  #names = new Set(['people', 'notes', 'lane 0', 'lane 1', 'cards']);
  #outbox: QueuedOperation[] = [];

  constructor(random: Random) {
    this.#random = random;
    this.#sync([...range(80).map((rank) => card(rank)), ...range(3).map((place) => person(place))]);
  }

  get restarted(): Engine {
    return engineWith(this.#scopes, this.#rows.values(), this.#outbox);
  }

  step(): void {
    const random = this.#random;
    const kind = random.pick(['write', 'write', 'write', 'other', 'other', 'other', 'end', 'end', 'scope'] as const);
    if (kind === 'write') this.#write();
    else if (kind === 'other') this.#sync(this.#othersChanges());
    else if (kind === 'scope') this.#toggleScope();
    else this.#endOperation();
  }

  #write(): void {
    const random = this.#random;
    const id = `c${random.below(14)}`;
    const tried = operation(
      `mutation { ${random.pick([
        `updateCard(id: "${id}", set: { title: "${this.#title()}" }) { card { byline } }`,
        `updateCard(id: "${id}", set: { rank: ${random.below(14)}, lane: ${random.below(2)} }) { __typename }`,
        `upsertCard(card: { _id: "${id}", title: "red", lane: 0, rank: 1 }) { __typename }`,
        `updateCards(where: { rank: { lt: 4 } }, set: { title: "${this.#title()}" }) { __typename }`,
        `updatePerson(id: "p${random.below(3)}", set: { name: "${random.pick(['Ann', 'Bob'])}" }) { __typename }`,
        `removeCard(id: "${id}") { ids }`,
        `vote(id: "${id}")`,
      ])} }`,
    );
    const { matched, rows, result } = this.engine.attempt(tried);
    if (random.chance(0.2)) this.#sync(this.#othersChanges());
    if (random.chance(0.2)) this.#outbox = this.#outbox.slice(1);
    if (!result.errors) this.#outbox = [...this.#outbox, { ...tried, matched, rows }];
    this.engine.update({ operations: this.#outbox });
  }

  #title(): string {
    return this.#random.pick(['red', 'red red', 'blue', 'green']);
  }

  #othersChanges(): readonly RowUpdate[] {
    const random = this.#random;
    const rank = random.below(14);
    const flood = random.chance(0.04) ? notes(random.pick([300, 600]), this.#title()) : [];
    const change = random.pick<RowUpdate>([
      card(rank, { title: this.#title() }),
      card(rank, { title: this.#title(), votes: random.below(3) }),
      card(rank, { rank: random.below(14), owner: `p${random.below(3)}` }),
      ['cards', `c${rank}`, undefined],
      person(random.below(3), random.pick(['Ann', 'Bob'])),
    ]);
    return [...flood, change];
  }

  #endOperation(): void {
    const leaving = this.#random.chance(0.7) ? 0 : this.#random.below(3);
    this.#outbox = this.#outbox.filter((_, place) => place !== leaving);
    this.#sync(this.#random.chance(0.5) ? this.#othersChanges() : []);
  }

  #toggleScope(): void {
    const name = this.#random.pick(['people', 'notes', 'lane 0', 'lane 1', 'cards']);
    const isEvicted = this.#random.chance(0.5) && this.#names.delete(name);
    if (!isEvicted) this.#names.add(name);
    this.#sync([]);
  }

  #sync(changes: readonly RowUpdate[]): void {
    for (const change of changes) this.#atServer.set(change[1], change);
    const server = engineWith([whole('cards')], this.#atServer.values());
    const windows = [0, 1].filter((lane) => this.#names.has(`lane ${lane}`)).map((lane) => windowAt(server, lane));
    const wholes = Object.keys(collections).filter((name) => this.#names.has(name));
    const isHeld = ([collection, id, row]: RowUpdate) =>
      row !== undefined && (wholes.includes(collection) || windows.some(({ ids }) => ids.includes(id)));
    const former = this.#rows;
    this.#rows = new Map([...this.#atServer].filter(([, row]) => isHeld(row)));
    this.#scopes = [...wholes.map(whole), ...windows.map(({ scope }) => scope)];
    const gone = [...former.values()].filter(([, id]) => !this.#rows.has(id));
    const come = [...this.#rows.values()].filter((row) => former.get(row[1]) !== row);
    const rows = [...gone.map(([collection, id]): RowUpdate => [collection, id, undefined]), ...come];
    this.engine.update({ scopes: this.#scopes, rows, operations: this.#outbox });
  }
}

function windowAt(server: Engine, lane: number) {
  const text = `{ cards(where: { lane: { eq: ${lane} } }, orderBy: { rank: ASC }, first: 7) { edges { cursor node { _id } } } }`;
  const edges: { cursor: string; node: { _id: string } }[] = Object(visit(server, operation(text))).cards.edges;
  const where = { lane: { eq: lane } };
  const scope = { key: `lane ${lane}`, collection: 'cards', where, orderBy: [{ rank: 'ASC' }], first: 6 };
  return { scope: { ...scope, edge: edges[6]?.cursor }, ids: edges.slice(0, 6).map(({ node }) => node._id) };
}

/** An answer names the window that should grow by a scope object, whose edge may have moved since. */
const withoutEdges = (answer: unknown): unknown =>
  JSON.parse(JSON.stringify(answer), (key, value) => (key === 'edge' ? undefined : value));

it.each(range(scaled(3)))('open and returning watches show what a restarted engine does: %i', (round) => {
  const random = new Random(seed * 1_000 + round);
  const scene = new Scene(random);
  let watches: ReturnType<typeof open>[] = [];
  let answered = 0;

  for (let step = 0; step < 120; step++) {
    scene.step();
    const leaving = watches.filter(() => random.chance(0.25));
    for (const { stop } of leaving) stop();
    const coming = range(3).map(() => open(scene.engine, random.pick(screens)));
    watches = [...watches.filter((watch) => !leaving.includes(watch)), ...coming];

    const { restarted } = scene;
    for (const { request, answers } of watches) {
      const fresh = restarted.query(request);
      const about = `${request.text} ${request.variables.n} at step ${step}`;
      expect(withoutEdges(answers.at(-1)), about).toEqual(withoutEdges(fresh));
      expect(answers.at(-2)).not.toEqual(fresh);
      if (fresh.kind === 'answered' && !fresh.result.errors) answered += 1;
    }
  }

  expect(answered).toBeGreaterThan(300);
});

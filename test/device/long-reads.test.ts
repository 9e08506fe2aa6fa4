/** Searches and pages over more rows than the engine sorts or scans at once, beside a real server. */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { Engine } from '../../clients/device/engine.ts';
import type { LocalAnswer, RowUpdate } from '../../clients/device/engine-types.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import { Run } from '../../clients/device/run.ts';
import { WordIndex } from '../../clients/device/word-index.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import { textAt } from '../schema/api.ts';
import { scaled, seed } from '../seed.ts';
import { Random } from '../simulation/random.ts';
import { manifestFor, openSite, operation, resultOf, type TestOperation } from './device.ts';

const fields = { title: t.string(), tags: t.list(t.string()), team: t.string(), rank: t.int() };
const definitions = checkDefinitions({
  notes: t.collection('Note', fields, { search: ['title', 'tags'], access: { read: t.signedIn } }),
});
const { manifest } = manifestFor(definitions);
const site = await openSite(definitions);
afterAll(() => site[Symbol.asyncDispose]());

const words = 'pump pumps Pumpe valve Ärger Wi-Fi wifi C++ c ラーメン 학교에서 ทำงาน 42'.split(' ');
const searches = [...words, 'p', 'ラー', '학교', 'งาน', 'wi fi', 'none'];

function noteOf(random: Random, number: number) {
  const text = () => Array.from({ length: random.below(5) }, () => random.pick(words)).join(' ');
  const title = random.chance(0.005) ? `${text()} `.repeat(500) : text();
  return { _id: `n${number}`, title, tags: [text(), text()], team: random.pick([...'aab']), rank: random.below(300) };
}

type Note = ReturnType<typeof noteOf>;

const notesOf = (random: Random, length: number) => Array.from({ length }, (_, number) => noteOf(random, number));
const rowOf = (value: Note): RowUpdate => ['notes', value._id, { value }];

function engineWith(notes: Iterable<Note>): Engine {
  const engine = new Engine(manifest).extend(engineExtension);
  engine.update({ scopes: [{ collection: 'notes' }], rows: Array.from(notes, rowOf) });
  return engine;
}

const page = `query($search: String, $where: NoteFilter, $orderBy: [NoteOrder!], $first: Int, $last: Int,
    $after: String, $before: String, $offset: Int) {
  notes(search: $search, where: $where, orderBy: $orderBy, first: $first, last: $last,
      after: $after, before: $before, offset: $offset) {
    totalCount edges { cursor node { _id } } pageInfo { hasNextPage hasPreviousPage endCursor } } }`;

const endOf = (engine: Engine, request: TestOperation) =>
  JSON.stringify(engine.query(request)).match(/(?<="endCursor":")[^"]+/)?.[0];

async function expectAsServer(engine: Engine, request: TestOperation): Promise<void> {
  const expected = await site.send(request);
  expect(expected.errors).toBeUndefined();
  expect(resultOf(engine.query(request)), JSON.stringify(request.variables)).toEqual(expected);
}

it('gives the matches, ranks and cursors of the server, while rows change', async () => {
  const random = new Random(seed);
  const notes = notesOf(random, 1_500);
  const engine = engineWith(notes);
  const original = engineWith(notes);
  await site.store('notes', notes.slice(0, 750));
  await site.store('notes', notes.slice(750));

  for (let round = 0; round < scaled(12); round++) {
    const list = {
      search: random.pick([null, 'p', random.pick(searches), `${random.pick(words)} ${random.pick(searches)}`]),
      where: random.pick([null, { team: { eq: 'a' } }, { team: { in: ['a', 'b'] } }]),
      orderBy: random.pick([null, { rank: 'DESC' }]),
    };
    const cursor = () => endOf(original, operation(page, { ...list, first: 1, offset: random.below(2_000) }));
    for (let count = 0; count < 4; count++) {
      const size = { [random.pick(['first', 'last'])]: random.pick([0, 3, 20]) };
      const request = operation(page, { ...list, ...size, after: cursor(), before: cursor() });
      await expectAsServer(engine, request);
      const changed = notes.flatMap((_, number) => (random.chance(0.03) ? noteOf(random, number) : []));
      await site.store('notes', changed);
      engine.update({ rows: changed.map(rowOf) });
      await expectAsServer(engine, request);
    }
  }
  for (const search of searches) await expectAsServer(engine, operation(page, { search, first: 20 }));
});

it('indexes no text before the first search, and each text once', () => {
  const add = vi.spyOn(WordIndex.prototype, 'add');
  onTestFinished(() => add.mockRestore());
  const random = new Random(seed);
  const engine = engineWith(notesOf(random, 500));
  engine.query(operation(page, { first: 5 }));
  expect(add).toHaveBeenCalledTimes(0);

  for (const search of ['p', 'pu', 'pum']) {
    engine.query(operation(page, { search, first: 5 }));
    engine.update({ rows: notesOf(random, 100).map(rowOf) });
  }

  expect(add).toHaveBeenCalledTimes(800);
});

it('walks through all pages in a few scans, and needs none for the second page', () => {
  const scan = vi.spyOn(Run.prototype, 'filled');
  onTestFinished(() => scan.mockRestore());
  const engine = engineWith(notesOf(new Random(seed), 5_000));
  const scansByPage: number[] = [];
  let after: string | undefined;

  for (let count = 0; count < 100; count++) {
    after = textAt(resultOf(engine.query(operation(page, { first: 50, after }))).data, 'notes.pageInfo.endCursor');
    scansByPage.push(scan.mock.calls.length);
  }

  expect([scansByPage[1], scansByPage[99]]).toEqual([1, 4]);
});

it('answers each watch from one version, whatever changes between the steps of its scans', () => {
  const random = new Random(seed);
  const notes = new Map(notesOf(random, 6_000).map((note) => [note._id, note]));
  const engine = engineWith(notes.values());
  const requests = [
    operation(page, { search: 'p', first: 50 }),
    operation(page, { search: 'valve pu', last: 50 }),
    operation(page, { where: { team: { eq: 'a' } }, orderBy: { rank: 'ASC' }, first: 50 }),
    operation(page, { where: { team: { in: ['a', 'b'] } }, last: 50 }),
    operation('{ notesAggregate(groupBy: team) { groups { count } } }'),
    operation('subscription { notes(first: 50) { totalCount nodes { _id rank } } }'),
  ];
  const answers: LocalAnswer[] = [];
  const works = new Set<Steps<void>>();
  for (const [place, request] of requests.entries()) {
    const listener = (answer: LocalAnswer) => (answers[place] = answer);
    engine.watch(request, listener, (steps) => works.add(steps));
  }
  for (const work of works) work.next();
  expect(answers).toEqual([]);

  while (works.size > 0) {
    const work = random.pick([...works]);
    if (work.next().done) works.delete(work);
    const note = noteOf(random, random.below(7_000));
    const isRemoved = random.chance(0.3);
    if (isRemoved) notes.delete(note._id);
    else notes.set(note._id, note);
    engine.update({ rows: [isRemoved ? ['notes', note._id, undefined] : rowOf(note)] });
  }

  const fresh = engineWith(notes.values());
  expect(answers.map(({ kind }) => kind)).not.toContain('uncovered');
  expect(answers).toEqual(requests.map((request) => fresh.query(request)));
});

it('continues a subscription in the next engine, which has scanned before', () => {
  const notes = notesOf(new Random(seed), 500);
  const former = engineWith(notes);
  const next = engineWith(notes.slice(1));
  const events: unknown[] = [];
  const request = operation('subscription { notes(first: 2) { initial removed { _id } } }');
  former.watch(request, (answer) => events.push(resultOf(answer).data?.notes));
  atOnce(next.rehearse(former));
  const scan = vi.spyOn(Run.prototype, 'filled');
  onTestFinished(() => scan.mockRestore());

  next.succeed(former);

  expect(scan).not.toHaveBeenCalled();
  expect(events).toEqual([
    { initial: true, removed: [] },
    { initial: false, removed: [{ _id: 'n0' }] },
  ]);
});

it('guesses which rows belong to a scope that is not loaded', () => {
  const engine = engineWith([]);
  const rows = ['a', 'b'].map((team) => ({ value: { _id: team, team } }));
  const guess = (where: Record<string, unknown>) => rows.map(engine.matcherOf({ collection: 'notes', where }));

  expect(guess({})).toEqual([true, true]);
  expect(guess({ team: { eq: 'b' } })).toEqual([false, true]);
  expect(guess({ unknown: 1 })).toEqual([false, false]);
});

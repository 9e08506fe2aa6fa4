/** Live queries and indexes together: random histories of a site, compared with fresh queries after every turn. */
import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { IndexOption } from '../../../replica/query/indexes/index-shape.ts';
import * as boards from './boards.ts';
import { groupings } from './groups.ts';
import { assertHistories, historiesMilliseconds } from './histories.ts';
import { type Step, World } from './live-world.ts';
import { filters, orders } from './queries.ts';
import type { Question } from './questions.ts';
import { documentFields, paths, values, type Write } from './store.ts';
import * as texts from './text/texts.ts';

/** A few ids, so that writes often concern the same document. */
const ids = fc.constantFrom('d0', 'd1', 'd2', 'd3', '\u{1f600}');

const writes: fc.Arbitrary<Write> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('upsert'), id: ids, fields: documentFields }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('set'), id: ids, path: paths, value: values }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('count'), id: ids, by: fc.integer({ min: -2, max: 2 }) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('unset'), id: ids, path: paths }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constantFrom('remove', 'evict', 'evict', 'rewrite'), id: ids }) },
);

const questions: fc.Arbitrary<Question> = fc.record({
  grouping: groupings,
  definition: fc.record({
    collection: fc.constant('things'),
    filter: fc.option(filters, { nil: undefined }),
    order: orders,
    first: fc.option(fc.integer({ min: 0, max: 4 }), { nil: undefined }),
  }),
  size: fc.integer({ min: 0, max: 4 }),
  after: fc.integer({ min: -1, max: 5 }),
  isBackwards: fc.boolean(),
});

const stepsOf = (writes: fc.Arbitrary<Write>, questions: fc.Arbitrary<Question>): fc.Arbitrary<Step> =>
  fc.oneof(
    {
      weight: 8,
      arbitrary: fc.record({ kind: fc.constant('write'), writes: fc.array(writes, { minLength: 1, maxLength: 3 }) }),
    },
    { weight: 4, arbitrary: fc.constant<Step>({ kind: 'send' }) },
    { weight: 5, arbitrary: fc.record({ kind: fc.constant('follow'), entries: fc.integer({ min: 1, max: 3 }) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('cutOff', 'reach', 'refuse', 'load', 'close') }) },
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constant('replace'),
        steps: fc.constantFrom(1, 3, 100),
        ownSteps: fc.constantFrom(0, 2, 8),
      }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('keep'), isWritten: fc.boolean() }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('open', 'ask'), question: questions }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('prepare'), question: questions }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('view'), isStaging: fc.boolean() }) },
  );

const historiesOf = (writes: fc.Arbitrary<Write>, questions: fc.Arbitrary<Question>) =>
  fc.record({
    questions: fc.tuple(questions, questions),
    happenings: fc.array(fc.tuple(fc.nat(1), stepsOf(writes, questions)), { maxLength: 40, size: 'max' }),
  });

interface History {
  readonly questions: readonly [Question, Question];
  readonly happenings: readonly (readonly [replica: number, step: Step])[];
}

function live(world: World, { questions: [first, second], happenings }: History): void {
  for (const replica of [0, 1]) {
    world.step(replica, { kind: 'open', question: first });
    world.step(replica, { kind: 'open', question: second });
    world.step(replica, { kind: 'ask', question: second });
  }
  for (const [replica, step] of happenings) world.step(replica, step);
  world.settle();
}

const property = fc.property(historiesOf(writes, questions), (history) => live(new World(), history));

const on = ({ indexes, firstCards, writes, questions }: typeof boards | typeof texts) =>
  fc.property<[readonly IndexOption[], readonly Write[], History]>(
    indexes,
    firstCards,
    historiesOf(writes, questions),
    (indexes, cards, history) => {
      const world = new World(indexes);
      world.step(0, { kind: 'write', writes: cards });
      world.step(0, { kind: 'send' });
      for (const replica of [0, 1]) world.step(replica, { kind: 'follow', entries: 1 });
      live(world, history);
    },
  );

describe('live queries and indexes', () => {
  it('L65: a query that is read in steps finds the places of each alternative of its filter in the present index', () => {
    const world = new World();
    const alternatives: Filter = {
      kind: 'or',
      filters: [
        { kind: 'eq', path: ['_id'], value: [] },
        { kind: 'in', path: ['a'], values: ['x'] },
      ],
    };
    const order = [{ path: ['b'], direction: 'ASC' as const }];
    const prepare: Step = {
      kind: 'prepare',
      question: {
        definition: { collection: 'things', filter: alternatives, order, first: undefined },
        grouping: { groupBy: [], compute: [] },
        ...{ size: 0, after: 0, isBackwards: false },
      },
    };
    const write = (...written: Write[]) => world.step(0, { kind: 'write', writes: written });
    world.step(0, { kind: 'cutOff' });
    write({ kind: 'upsert', id: 'd0', fields: {} }, { kind: 'set', id: 'd0', path: ['a'], value: {} });
    world.step(0, prepare);
    write({ kind: 'upsert', id: 'd0', fields: { a: 'x' } });
    write({ kind: 'upsert', id: 'd3', fields: {} }, { kind: 'count', id: 'd0', by: 0 });
    world.step(0, prepare);
    world.settle();
  });

  it(
    'L1, L21: equal a fresh query after every turn, with one minimal event each',
    () => assertHistories(property),
    historiesMilliseconds,
  );

  it(
    'L21: equal a fresh query after every turn over compound indexes and indexes of members',
    () => assertHistories(on(boards), 1 / 5),
    historiesMilliseconds,
  );

  it(
    'L21: equal a fresh query after every turn if they search',
    () => assertHistories(on(texts), 1 / 10),
    historiesMilliseconds,
  );
});

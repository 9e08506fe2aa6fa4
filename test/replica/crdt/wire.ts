/** Random deltas, and the states that random operations leave. */
import * as fc from 'fast-check';
import type { Delta, RecordedResult, WireOperation } from '../../../replica/crdt/delta.ts';
import { applyOperations, applyVoid } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { distinctDots } from '../../../replica/crdt/observed.ts';
import type { Context, Earlier } from '../../../replica/crdt/version.ts';
import { paths, values } from './arbitraries.ts';

const writtenPaths = paths.filter(([key]) => key !== '_id');
const origins = fc.constantFrom('ann.a1b2c3d4', 'bob.A-b_c.D5', 'x');
const counts = fc.oneof(fc.maxSafeInteger().map(Math.abs), fc.double({ min: 0, noNaN: true, noDefaultInfinity: true }));
const totals = fc.record({ up: counts.map(positive), down: counts.map(positive) });
const numbers = fc.nat({ max: 5 });
const isDefault = fc.boolean();

/** Totals are never -0. */
function positive(count: number): number {
  return count === 0 ? 0 : count;
}

const floorsAt = (path: readonly string[]) =>
  fc.array(
    fc
      .record({ below: fc.array(fc.constantFrom('p', 'q'), { maxLength: 2 }), origin: origins, birth: numbers, totals })
      .map(({ below, origin, birth, totals: { up, down } }) => ({
        path: [...path, ...below],
        origin,
        birth,
        up,
        down,
      })),
    { maxLength: 2 },
  );

const effect: fc.Arbitrary<WireOperation> = writtenPaths.chain((path) =>
  fc.oneof<fc.Arbitrary<WireOperation>[]>(
    fc.record({
      kind: fc.constant('assign'),
      path: fc.constant(path),
      value: values,
      floors: floorsAt(path),
      isDefault,
    }),
    fc.record({ kind: fc.constant('makeMap'), path: fc.constantFrom(path, []), isDefault }),
    fc.record({
      kind: fc.constant('makeCounter'),
      path: fc.constant(path),
      base: fc.option(fc.double({ noNaN: true, noDefaultInfinity: true }), { nil: undefined }),
      isDefault,
    }),
    fc.record({
      kind: fc.constant('increment'),
      path: fc.constant(path),
      birth: numbers,
      before: totals,
      after: totals,
      isDefault,
    }),
    fc.record({ kind: fc.constant('remove'), path: fc.constant(path), floors: floorsAt(path) }),
  ),
);

const dots = fc.array(fc.record({ origin: origins, number: numbers }), { maxLength: 3 }).map(distinctDots);
const operation: fc.Arbitrary<WireOperation> = fc
  .tuple(effect, fc.option(dots, { nil: undefined, freq: 2 }))
  .map(([plain, observed]) => (observed ? { ...plain, observed } : plain));

/** Only a transaction that was made earlier names dots. */
const ordinary = (all: readonly WireOperation[]) => all.map(({ observed: _, ...plain }) => plain);

const gaps = fc.oneof(
  { weight: 4, arbitrary: fc.constant(1) },
  { weight: 1, arbitrary: fc.integer({ min: 1, max: 300 }) },
);
const operations = fc.uniqueArray(
  fc.record({
    collection: fc.constantFrom('cars', 'people'),
    id: fc.constantFrom('1', '2'),
    operations: fc.array(operation, { maxLength: 4 }),
  }),
  { maxLength: 3, selector: ({ collection, id }) => `${collection} ${id}` },
);

const context = fc.record({
  log: fc.constantFrom('log', 'other'),
  position: fc.oneof(numbers, fc.maxSafeNat()),
  others: fc.uniqueArray(fc.tuple(origins, numbers), { selector: ([origin]) => origin }).map((all) => new Map(all)),
});
const time = fc.oneof(numbers, fc.maxSafeNat());
const numbersByOrigin = fc.option(
  fc.uniqueArray(fc.tuple(origins, numbers), { selector: ([origin]) => origin }).map((all) => new Map(all)),
  { nil: undefined, freq: 2 },
);

const hex = (bytes: number) =>
  fc.uint8Array({ minLength: bytes, maxLength: bytes }).map((digits) => Buffer.from(digits).toString('hex'));
const ids = fc.constantFrom('1', '2', 'é');
const names = fc.record({ collection: fc.constantFrom('cars', 'people'), id: ids });
const results = fc.array(
  fc.oneof<fc.Arbitrary<RecordedResult>[]>(
    fc.record({ kind: fc.constant('DOCUMENT'), documents: fc.array(names, { minLength: 1, maxLength: 1 }) }),
    fc.record({ kind: fc.constant('DOCUMENTS'), documents: fc.array(names, { maxLength: 3 }) }),
    fc.record({ kind: fc.constant('IDS'), ids: fc.array(ids, { maxLength: 3 }) }),
  ),
  { maxLength: 3 },
);
const idempotency = fc.option(
  fc.record({ key: hex(16), fingerprint: hex(4), results: fc.option(results, { nil: undefined }) }),
  { nil: undefined, freq: 2 },
);

const author = fc.option(hex(8), { nil: undefined, freq: 2 });

const subject = fc.option(fc.constantFrom('ann', '', 'é|1'), { nil: undefined, freq: 2 });
const seen = fc.record({ origin: origins, number: fc.maxSafeNat(), entries: fc.integer({ min: 1, max: 1_000 }) });
const conditions = fc.option(
  fc.array(
    fc.record({ collection: fc.constantFrom('cars', '__unique'), id: ids, seen: fc.option(seen, { nil: undefined }) }),
    { maxLength: 3 },
  ),
  { nil: undefined, freq: 2 },
);

/** Mostly undefined. The time is how much earlier. */
const earlier = fc.oneof(
  { weight: 2, arbitrary: fc.constant(undefined) },
  { weight: 1, arbitrary: fc.record({ time, client: fc.constantFrom(undefined, 'a'.repeat(16), '0123456789abcdef') }) },
);

const earlierThan = (now: number, by: Earlier | undefined): Earlier | undefined =>
  by && now > 0 ? { ...by, time: Math.max(1, now - by.time) } : undefined;

function consistent<Parts extends Pick<Delta, 'time' | 'earlier' | 'operations'>>(delta: Parts): Parts {
  const made = earlierThan(delta.time, delta.earlier);
  if (made) return { ...delta, earlier: made };
  const plain = delta.operations.map((touched) => ({ ...touched, operations: ordinary(touched.operations) }));
  return { ...delta, earlier: undefined, operations: plain };
}

/** Any delta. */
export const deltas: fc.Arbitrary<Delta> = fc
  .record({
    origin: origins,
    number: fc.maxSafeNat(),
    gap: gaps,
    time,
    context,
    operations,
    observed: numbersByOrigin,
    idempotency,
    author,
    subject,
    conditions,
    earlier,
  })
  .map(consistent)
  .map(({ gap, number, ...delta }) => {
    const own = Math.max(number, gap);
    return { ...delta, number: own, context: seeing(delta.context, delta.origin, own - gap) };
  });

/** Deltas of one origin that are sent together. Each names the one before it. */
export const batches: fc.Arbitrary<readonly Delta[]> = fc
  .record({
    origin: origins,
    steps: fc.array(
      fc
        .record({
          gap: gaps,
          time,
          context,
          operations,
          observed: numbersByOrigin,
          idempotency,
          author,
          subject,
          conditions,
          earlier,
        })
        .map(consistent),
      {
        minLength: 1,
        maxLength: 5,
      },
    ),
  })
  .map(({ origin, steps }) => {
    let number = 0;
    return steps.map(({ gap, ...delta }) => {
      const seen = seeing(delta.context, origin, number);
      number += gap;
      return { ...delta, origin, number, context: seen };
    });
  });

function seeing(seen: Omit<Context, 'numberBefore'>, origin: string, numberBefore: number): Context {
  return { ...seen, numberBefore, others: new Map([...seen.others].filter(([other]) => other !== origin)) };
}

/** States after writes of several writers, who had seen more or less of each other. */
export const states: fc.Arbitrary<DocumentState> = fc
  .array(
    fc.record({
      operations: fc.array(operation, { minLength: 1, maxLength: 4 }),
      origin: origins,
      number: numbers,
      time: numbers,
      log: fc.constantFrom(undefined, 'log', 'other'),
      position: numbers,
      seen: fc.nat({ max: 3 }),
      isVoid: fc.boolean(),
      earlier,
    }),
    { minLength: 1, maxLength: 5 },
  )
  .map((writers) => {
    let state: DocumentState | undefined;
    for (const { seen, operations: written, position, isVoid, ...writer } of writers) {
      const covers = (dot: { number: number; origin: string }) =>
        dot.number < seen || (dot.origin === writer.origin && dot.number === writer.number);
      const apply = isVoid ? applyVoid : applyOperations;
      const made = earlierThan(writer.time, writer.earlier);
      const placed = { ...writer, earlier: made, position: writer.log ? position : 0, covers };
      state = apply(state, made ? written : ordinary(written), placed);
    }
    return state;
  })
  .filter((state) => state !== undefined);

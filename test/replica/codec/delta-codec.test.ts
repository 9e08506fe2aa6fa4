import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { decodeBatch, decodeDelta, type EntryFacts } from '../../../replica/codec/delta-codec.ts';
import type { Delta, WireOperation } from '../../../replica/crdt/delta.ts';
import { noOthers } from '../../../replica/crdt/version.ts';
import { levelsOf, type Value } from '../../../replica/values/value.ts';
import { scaled } from '../../seed.ts';
import { damaged, damages, outcomeOf } from '../crdt/damage.ts';
import { batches, deltas } from '../crdt/wire.ts';
import { encodeBatch, encodeDelta } from '../encoders.ts';

const ann = 'ann.a1b2c3d4';

const small: Delta = {
  origin: ann,
  number: 2,
  time: 1000,
  context: { log: 'log', position: 4, numberBefore: 1, others: noOthers },
  operations: [
    {
      collection: 'cars',
      id: 'vw',
      operations: [
        { kind: 'makeMap', path: [], isDefault: false },
        { kind: 'assign', path: ['a'], value: true, floors: [], isDefault: false },
      ],
    },
  ],
};

/** The next transaction of the same origin, which had seen more. */
const next: Delta = {
  origin: ann,
  number: 3,
  time: 1300,
  context: { log: 'log', position: 5, numberBefore: 2, others: noOthers },
  operations: [
    {
      collection: 'cars',
      id: 'vw',
      operations: [
        {
          kind: 'increment',
          path: ['b'],
          birth: 3,
          before: { up: 0, down: 0 },
          after: { up: 5, down: 0 },
          isDefault: false,
        },
      ],
    },
  ],
};

const withOperation = (operation: WireOperation): Delta => ({
  ...small,
  operations: [{ collection: 'cars', id: '1', operations: [operation] }],
});

const factsOf = (log: string, deltas: readonly Delta[]): EntryFacts => ({
  log,
  origin: deltas[0]?.origin ?? ann,
  firstNumber: deltas[0]?.number ?? 0,
  lastNumber: deltas.at(-1)?.number ?? 0,
  count: deltas.length,
});

/** The example bytes in docs/internals/formats.md under a heading. */
function documented(heading: string): Buffer {
  const text = readFileSync(new URL('../../../docs/internals/formats.md', import.meta.url), 'utf8');
  const lines = text.slice(text.indexOf(heading)).split('\n');
  const first = lines.indexOf('```');
  const spelled = lines.slice(first + 1, lines.indexOf('```', first + 1));
  return Buffer.from(spelled.map((line) => line.replace(/#.*| /g, '')).join(''), 'hex');
}

describe('deltas', () => {
  it('are equal after encoding and decoding, and encode to the same bytes again', async () => {
    await fc.assert(
      fc.property(deltas, (delta) => {
        const bytes = encodeDelta(delta);
        expect(decodeDelta(bytes)).toEqual(delta);
        expect(encodeDelta(decodeDelta(bytes))).toEqual(bytes);
      }),
      { numRuns: scaled(300) },
    );
  });

  it('are the bytes that docs/internals/formats.md spells out', () => {
    const bytes = documented('### A delta alone');
    expect(decodeDelta(bytes)).toEqual(small);
    expect(Buffer.from(encodeDelta(small))).toEqual(bytes);
  });

  it('have their origins in one order, whatever the order of the input', () => {
    const seeing = (...origins: [string, number][]): Delta => ({
      ...small,
      context: { ...small.context, others: new Map(origins) },
    });
    expect(encodeDelta(seeing(['a.1', 1], ['b.1', 2]))).toEqual(encodeDelta(seeing(['b.1', 2], ['a.1', 1])));
  });

  it('may have optional fields, which a reader skips', () => {
    const bytes = Buffer.from(encodeDelta(small));
    const frame = bytes.lastIndexOf(bytes.at(-1) ?? 0) + 1;
    const length = bytes.indexOf(Buffer.from('log')) + 3;
    const withFields = (...fields: number[]) => {
      const longer = Buffer.concat([bytes.subarray(0, frame), Buffer.from(fields)]);
      longer[length] = (longer[length] ?? 0) + fields.length;
      return longer;
    };
    expect(decodeDelta(withFields(7, 3, 1, 2, 3, 9, 0))).toEqual(small);
    expect(() => decodeDelta(withFields(9, 0, 7, 0))).toThrow(/out of order/);
    expect(() => decodeDelta(withFields(7, 3, 1))).toThrow(MalformedBytesError);
  });

  it('are refused if their format is unknown', () => {
    const bytes = encodeDelta(small);
    for (const format of [1, 5, 255]) {
      bytes[0] = format;
      expect(() => decodeDelta(bytes)).toThrow(UnknownFormatError);
    }
    expect(() => decodeDelta(new Uint8Array([0]))).toThrow(MalformedBytesError);
    expect(() => decodeDelta(new Uint8Array())).toThrow(MalformedBytesError);
  });

  it('that are too short or too long are refused', async () => {
    await fc.assert(
      fc.property(deltas, (delta) => {
        const bytes = encodeDelta(delta);
        for (let length = 0; length < bytes.length; length++) {
          expect(() => decodeDelta(bytes.subarray(0, length))).toThrow(MalformedBytesError);
        }
        expect(() => decodeDelta(Buffer.concat([bytes, Buffer.from([0])]))).toThrow(MalformedBytesError);
      }),
      { numRuns: scaled(20) },
    );
  });

  it.each<{ what: string; operation: WireOperation }>([
    { what: 'writes to _id', operation: { kind: 'assign', path: ['_id'], value: 1, floors: [], isDefault: false } },
    {
      what: 'writes below _id',
      operation: { kind: 'assign', path: ['_id', 'a', 'b', 'c'], value: 1, floors: [], isDefault: false },
    },
    {
      what: 'makes the root a register',
      operation: { kind: 'assign', path: [], value: 1, floors: [], isDefault: false },
    },
    {
      what: 'makes the root a counter',
      operation: { kind: 'makeCounter', path: [], base: undefined, isDefault: false },
    },
    { what: 'has __proto__ in a path', operation: { kind: 'makeMap', path: ['a', '__proto__'], isDefault: false } },
    { what: 'goes too deep', operation: { kind: 'makeMap', path: tooDeep(), isDefault: false } },
    {
      what: 'resets what is too deep',
      operation: { kind: 'remove', path: ['a'], floors: [{ path: tooDeep(), origin: ann, birth: 1, up: 1, down: 0 }] },
    },
    {
      what: 'holds what is too deep',
      operation: { kind: 'assign', path: ['a'], value: deepValue(), floors: [], isDefault: false },
    },
    {
      what: 'holds no finite number',
      operation: { kind: 'makeCounter', path: ['a'], base: Number.NaN, isDefault: false },
    },
    { what: 'has a small bigint', operation: { kind: 'assign', path: ['a'], value: 5n, floors: [], isDefault: false } },
    {
      what: 'has a negative total',
      operation: {
        kind: 'increment',
        path: ['a'],
        birth: 1,
        before: { up: 0, down: 0 },
        after: { up: -1, down: 0 },
        isDefault: false,
      },
    },
  ])('with an operation that $what are refused', ({ operation }) => {
    const delta = withOperation(operation);
    expect(() => decodeDelta(encodeDelta(delta))).toThrow(MalformedBytesError);
    const { shared, frames } = encodeBatch('log', [delta]);
    expect(() => decodeBatch(factsOf('log', [delta]), Buffer.concat([shared, ...frames]))).toThrow(MalformedBytesError);
  });

  it('that touch a document twice are refused', () => {
    const [touched] = small.operations;
    if (!touched) throw new Error('there is one');
    expect(() => decodeDelta(encodeDelta({ ...small, operations: [touched, touched] }))).toThrow(MalformedBytesError);
  });
});

describe('deltas in an entry', () => {
  it('are decoded from its body, whichever run of the batch it has', async () => {
    await fc.assert(
      fc.property(batches, fc.nat(), fc.nat(), (batch, from, length) => {
        const { shared, frames } = encodeBatch('log', batch);
        const first = from % batch.length;
        const run = batch.slice(first, first + 1 + (length % batch.length));
        const body = Buffer.concat([shared, ...frames.slice(first, first + run.length)]);
        expect(decodeBatch(factsOf('log', run), body)).toEqual(run);
      }),
      { numRuns: scaled(300) },
    );
  });

  it('are decoded if their batch had several origins', async () => {
    await fc.assert(
      fc.property(batches, batches, (one, other) => {
        const { shared, frames } = encodeBatch('log', [...one, ...other]);
        const body = Buffer.concat([shared, ...frames.slice(one.length)]);
        expect(decodeBatch(factsOf('log', other), body)).toEqual(other);
      }),
    );
  });

  it('share no table if many origins alternate, because each of their entries would have a copy of it', () => {
    const turns = Array.from({ length: 1000 }, (_, index): Delta => {
      const origin = `${index % 2 === 0 ? 'ann' : 'bob'}.a1b2c3d4`;
      const number = 1 + Math.floor(index / 2);
      const collection = `a long name that comes again and again: ${index % 10}`;
      const context = { log: 'log', position: 0, numberBefore: number - 1, others: noOthers };
      return { origin, number, time: 1, context, operations: [{ collection, id: 'x', operations: [] }] };
    });
    const { shared, frames } = encodeBatch('log', turns);
    expect(shared.length).toBeLessThan(10);
    for (const [index, frame] of frames.entries()) {
      const delta = turns.slice(index, index + 1);
      expect(decodeBatch(factsOf('log', delta), Buffer.concat([shared, frame]))).toEqual(delta);
    }
    const ofFew = turns.toSorted((a, b) => (a.origin < b.origin ? -1 : 1));
    expect(encodeBatch('log', ofFew).shared.length).toBeGreaterThan(400);
  });

  it('are the bytes that docs/internals/formats.md spells out', () => {
    const bytes = documented('### Two deltas in an entry');
    const { shared, frames } = encodeBatch('log', [small, next]);
    expect(Buffer.concat([shared, ...frames])).toEqual(bytes);
    expect(decodeBatch(factsOf('log', [small, next]), bytes)).toEqual([small, next]);
  });

  it('are refused if their format is unknown', () => {
    const { shared, frames } = encodeBatch('log', [small]);
    shared[0] = 5;
    expect(() => decodeBatch(factsOf('log', [small]), Buffer.concat([shared, ...frames]))).toThrow(UnknownFormatError);
  });

  it('may have optional fields, which a reader skips, together and each by itself', () => {
    const { shared, frames } = encodeBatch('log', [small, next]);
    const [first = new Uint8Array(), second = new Uint8Array()] = frames;
    const sharing = Buffer.concat([shared.subarray(0, -1), Buffer.from([1, 200, 1, 2, 0xff, 0xff])]);
    const longer = Buffer.concat([first, Buffer.from([3, 1, 0xff])]);
    longer[0] = (longer[0] ?? 0) + 3;
    expect(decodeBatch(factsOf('log', [small, next]), Buffer.concat([sharing, longer, second]))).toEqual([small, next]);
  });

  it.each<[string, Partial<EntryFacts>]>([
    ['more of them', { count: 3 }],
    ['fewer of them', { count: 1, lastNumber: 2 }],
    ['another first number', { firstNumber: 7 }],
    ['another last number', { lastNumber: 4 }],
  ])('are refused if the entry states %s', (_, facts) => {
    const { shared, frames } = encodeBatch('log', [small, next]);
    const body = Buffer.concat([shared, ...frames]);
    expect(() => decodeBatch({ ...factsOf('log', [small, next]), ...facts }, body)).toThrow(MalformedBytesError);
  });

  it('are refused if they refer to strings beyond the table', () => {
    const { shared, frames } = encodeBatch('log', [small, next]);
    const emptied = encodeBatch('log', [small]).shared;
    expect(emptied).not.toEqual(shared);
    expect(() => decodeBatch(factsOf('log', [small, next]), Buffer.concat([emptied, ...frames]))).toThrow(
      /not in the table/,
    );
  });
});

describe('any bytes', () => {
  it('decode to deltas, or to an error of ours', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), fc.nat({ max: 5 }), (bytes, count) => {
        const known = Uint8Array.of(2, ...bytes);
        const facts = { log: 'log', origin: ann, firstNumber: 1, lastNumber: count, count };
        for (const input of [bytes, known]) {
          outcomeOf(() => decodeDelta(input));
          outcomeOf(() => decodeBatch(facts, input));
        }
      }),
      { numRuns: scaled(1_000) },
    );
  });

  it('of damaged deltas do so, too, and the decoded deltas encode stably', async () => {
    await fc.assert(
      fc.property(deltas, batches, damages, (delta, batch, changes) => {
        const one = outcomeOf(() => decodeDelta(damaged(encodeDelta(delta), changes)));
        if ('value' in one) {
          const again = encodeDelta(one.value);
          expect(decodeDelta(again)).toEqual(one.value);
          expect(encodeDelta(decodeDelta(again))).toEqual(again);
        }
        const { shared, frames } = encodeBatch('log', batch);
        const body = damaged(Buffer.concat([shared, ...frames]), changes);
        const some = outcomeOf(() => decodeBatch(factsOf('log', batch), body));
        if ('value' in some) {
          const again = encodeBatch('log', some.value);
          const decoded = decodeBatch(factsOf('log', some.value), Buffer.concat([again.shared, ...again.frames]));
          expect(decoded).toEqual(some.value);
        }
      }),
      { numRuns: scaled(1_000) },
    );
  });

  it('with lengths beyond their end cause no work', () => {
    const many = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x0f];
    const facts = { log: 'log', origin: ann, firstNumber: 1, lastNumber: 1e15, count: 1e15 };
    for (const bytes of [
      [2, 0, 0, ...many],
      [2, 0, 0, 0, ...many],
      [2, 0, 0, 0, 0, ...many],
      [2, 0, 0, 0, 0, 20, 32, 0, ...many],
      [2, 0, 0, 0, 0, 20, 0, 0, 3, 0x61, 3, 0x61, ...many],
    ]) {
      expect(() => decodeBatch(facts, Uint8Array.from(bytes))).toThrow(MalformedBytesError);
      expect(() => decodeDelta(Uint8Array.from(bytes))).toThrow(MalformedBytesError);
    }
  });

  it('with text that is not valid UTF-8 are refused', () => {
    expect(() => decodeDelta(Uint8Array.of(2, 0, 0, 1, 1, 0xff))).toThrow(/not valid UTF-8/);
  });
});

function tooDeep(): readonly string[] {
  return Array.from({ length: documentLimits.documentDepth + 1 }, () => 'a');
}

function deepValue(): Value {
  let value: Value = [];
  while (levelsOf(value) < documentLimits.documentDepth) value = [value];
  return value;
}

describe('a large delta that was encoded in full', () => {
  it.each([
    ['log', 2],
    ['log', 3],
    ['another log', 2],
  ] as const)('has the same bytes as ever in a batch for %s in format %i', (log, format) => {
    const operations = Array.from({ length: 2_000 }, (_, at) =>
      small.operations.map((one) => ({ ...one, id: `car ${at}` })),
    );
    const large = { ...small, operations: operations.flat() };
    const expected = encodeBatch(log, [{ ...large }], format);

    expect(encodeDelta(large).length).toBeGreaterThan(16 * 1024);
    const { shared, frames } = encodeBatch(log, [large], format);

    expect([shared, ...frames].map(String)).toEqual([expected.shared, ...expected.frames].map(String));
  });
});

import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { type ChunkRecord, decodeChunk, encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { decodeDelta } from '../../../replica/codec/delta-codec.ts';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import type { WireOperation } from '../../../replica/crdt/delta.ts';
import { applyOperations, touchPosition } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { memoryOf } from '../../../replica/values/memory-costs.ts';
import type { Value, ValueObject } from '../../../replica/values/value.ts';
import { scaled } from '../../seed.ts';
import { damaged, damages, outcomeOf } from '../crdt/damage.ts';
import { factsOfState } from '../crdt/facts.ts';
import { states } from '../crdt/wire.ts';
import { encodeDelta } from '../encoders.ts';

// With a small heap, decoding has the least room.
vi.mock('../../../common/heap.ts', () => ({ heapBytes: 0 }));

const records: fc.Arbitrary<ChunkRecord[]> = fc.array(
  fc.record({ collection: fc.constantFrom('cars', 'people'), id: fc.string({ unit: 'grapheme' }), state: states }),
  { maxLength: 6 },
);

const factsOf = (state: DocumentState) => ({
  lastWriter: state.lastWriter,
  place: touchPosition(state, 'log'),
  facts: factsOfState(state),
});
const factsOfRecord = ({ collection, id, state }: ChunkRecord) => ({ collection, id, ...factsOf(state) });

const assign = (key: string, value: string | number = 1): WireOperation => ({
  kind: 'assign',
  path: [key],
  value,
  floors: [],
  isDefault: false,
});

function stateOf(number: number, operations: readonly WireOperation[], before?: DocumentState): DocumentState {
  const writer = { origin: 'x', number, time: 1000 + number, log: 'log', position: number, covers: () => true };
  const state = applyOperations(before, operations, writer);
  if (state === undefined) throw new Error('nothing is left');
  return state;
}

describe('documents', () => {
  it('are equal after encoding and decoding, and encode to the same bytes again', async () => {
    await fc.assert(
      fc.property(states, (state) => {
        const bytes = encodeDocument(state);
        expect(factsOf(decodeDocument(bytes))).toEqual(factsOf(state));
        expect(encodeDocument(decodeDocument(bytes))).toEqual(bytes);
      }),
      { numRuns: scaled(500) },
    );
  });

  it('keep the order of their keys', () => {
    const state = stateOf(1, [assign('z'), assign('a'), assign('m')]);
    const decoded = decodeDocument(encodeDocument(state));
    expect([...(decoded.root.map?.keys() ?? [])]).toEqual(['z', 'a', 'm']);
  });

  it('that end with the shortest possible cell are decoded', () => {
    const count: WireOperation = {
      kind: 'increment',
      path: ['a'],
      birth: 1,
      before: { up: 0, down: 0 },
      after: { up: 1, down: 0 },
      isDefault: false,
    };
    const state = stateOf(1, [count]);
    expect(factsOf(decodeDocument(encodeDocument(state)))).toEqual(factsOf(state));
  });

  it('of many writers are decoded, however many stamps they have', () => {
    let state = stateOf(1, [{ kind: 'makeMap', path: [], isDefault: false }]);
    for (let number = 2; number < 600; number++)
      state = stateOf(number, [assign(`key ${number % 300}`, number)], state);
    const bytes = encodeDocument(state);
    expect(factsOf(decodeDocument(bytes))).toEqual(factsOf(state));
    expect(encodeDocument(decodeDocument(bytes))).toEqual(bytes);
    state = stateOf(600, [{ kind: 'makeMap', path: [], isDefault: false }], state);
    expect(factsOf(decodeDocument(encodeDocument(state)))).toEqual(factsOf(state));
  });

  it('may have optional fields, which a reader skips', () => {
    const state = stateOf(1, [assign('a')]);
    const bytes = encodeDocument(state);
    expect(factsOf(decodeDocument(Buffer.concat([bytes, Buffer.from([3, 2, 0xff, 0xff, 9, 0])])))).toEqual(
      factsOf(state),
    );
    expect(() => decodeDocument(Buffer.concat([bytes, Buffer.from([9, 0, 3, 0])]))).toThrow(/out of order/);
  });

  it('keep their last writer, even if that write left nothing in them', () => {
    const removed = stateOf(2, [{ kind: 'remove', path: ['b'], floors: [] }], stateOf(1, [assign('a'), assign('b')]));
    const decoded = decodeDocument(encodeDocument(removed));
    expect(decoded.lastWriter).toEqual({ origin: 'x', number: 2 });
    expect(touchPosition(decoded, 'log')).toBe(2);
    expect(touchPosition(decoded, 'grown')).toBe(0);
  });

  it('of the former format are decoded: a last writer without a position gets that of the newest entry', () => {
    const bytes = encodeDocument(stateOf(1, [assign('a'), assign('b')]));
    const lastWriter = Buffer.concat([Buffer.of(0, 3), Buffer.from('y'), Buffer.of(7)]);
    const decoded = decodeDocument(Buffer.concat([Buffer.of(2), bytes.subarray(1, -1), lastWriter]));
    expect(decoded.lastWriter).toEqual({ origin: 'y', number: 7 });
    expect(touchPosition(decoded, 'log')).toBe(1);
  });

  it('of an unknown format are refused as such', () => {
    for (const format of [1, 7]) expect(() => decodeDocument(new Uint8Array([format, 0]))).toThrow(UnknownFormatError);
    expect(() => decodeDocument(new Uint8Array([0]))).toThrow(MalformedBytesError);
  });

  it('are refused if they are truncated', async () => {
    await fc.assert(
      fc.property(states, (state) => {
        const bytes = encodeDocument(state);
        for (let length = 0; length < bytes.length; length++) {
          expect(() => decodeDocument(bytes.subarray(0, length))).toThrow(MalformedBytesError);
        }
      }),
      { numRuns: scaled(30) },
    );
  });
});

describe('chunks', () => {
  it('are equal after encoding and decoding, and encode to the same bytes after the first decoding', async () => {
    await fc.assert(
      fc.property(records, (written) => {
        const bytes = encodeChunk(written);
        expect(decodeChunk(bytes).map(factsOfRecord)).toEqual(written.map(factsOfRecord));
        // Several stamps of one transaction may represent the last writer. The first decoding chooses one
        // of them for good.
        const settled = encodeChunk(decodeChunk(bytes));
        expect(decodeChunk(settled).map(factsOfRecord)).toEqual(written.map(factsOfRecord));
        expect(encodeChunk(decodeChunk(settled))).toEqual(settled);
      }),
      { numRuns: scaled(300) },
    );
  });

  it('store each stamp and string once for thousands of documents of many transactions', () => {
    const written = Array.from({ length: 3000 }, (_, index): ChunkRecord => {
      const number = 1 + (index % 1000);
      return { collection: 'cars', id: `${index}`, state: stateOf(number, [assign('make', `make ${index % 7}`)]) };
    });
    const bytes = encodeChunk(written);
    expect(decodeChunk(bytes).map(factsOfRecord)).toEqual(written.map(factsOfRecord));
    expect(bytes.length / written.length).toBeLessThan(20);
  });

  it('may have optional fields, which a reader skips', () => {
    const written = [{ collection: 'cars', id: 'vw', state: stateOf(1, [assign('a')]) }];
    const bytes = Buffer.concat([encodeChunk(written), Buffer.from([3, 1, 0xff])]);
    expect(decodeChunk(bytes).map(factsOfRecord)).toEqual(written.map(factsOfRecord));
  });

  it('of an unknown format are refused as such', () => {
    expect(() => decodeChunk(Uint8Array.of(99, 0))).toThrow(UnknownFormatError);
    expect(() => decodeChunk(new Uint8Array())).toThrow(MalformedBytesError);
  });

  it('are refused if they are truncated', async () => {
    await fc.assert(
      fc.property(records, fc.nat(), (written, at) => {
        const bytes = encodeChunk(written);
        expect(() => decodeChunk(bytes.subarray(0, at % bytes.length))).toThrow(MalformedBytesError);
      }),
    );
  });
});

describe('B1: a value that would take much more memory than any replica writes', () => {
  const empty: ValueObject = Object.create(null);
  const objects = (memoryBytes: number): WireOperation => ({
    kind: 'assign',
    path: ['a'],
    value: Array<Value>(Math.ceil(memoryBytes / (memoryOf.object + memoryOf.scalar))).fill(empty),
    floors: [],
    isDefault: false,
  });
  const deltaOf = (memoryBytes: number) => {
    const operations = [{ collection: 'c', id: 'd', operations: [objects(memoryBytes)] }];
    const context = { log: 'log', position: 0, numberBefore: 0, others: new Map<string, number>() };
    return encodeDelta({ origin: 'x', number: 1, time: 1, context, operations });
  };

  it('is refused as a document, and as a document in a chunk', () => {
    const state = stateOf(1, [objects(transactionLimits.mergedMemoryFactor * documentLimits.documentMemoryBytes)]);
    expect(() => decodeDocument(encodeDocument(state))).toThrow(MalformedBytesError);
    expect(() => decodeChunk(encodeChunk([{ collection: 'c', id: 'd', state }]))).toThrow(/more memory/);
  });

  it('is decoded by any process with a large heap, even by one that opens no store, as for a backup', async () => {
    vi.resetModules();
    vi.doMock('../../../common/heap.ts', () => ({ heapBytes: 2 ** 31 }));
    const codec = await import('../../../replica/codec/document-codec.ts');
    const state = stateOf(1, [objects(transactionLimits.mergedMemoryFactor * documentLimits.documentMemoryBytes)]);
    expect(codec.decodeDocument(encodeDocument(state)).lastWriter).toEqual({ origin: 'x', number: 1 });
  });

  it('is refused as a transaction', () => {
    expect(() => decodeDelta(deltaOf(transactionLimits.foreignTransactionMemoryBytes))).toThrow(MalformedBytesError);
  });

  it('is decoded if replicas that were cut off wrote it together, each up to the limit', () => {
    const state = stateOf(1, [objects(2 * documentLimits.documentMemoryBytes)]);
    const records = [1, 2, 3].map((id) => ({ collection: 'c', id: `${id}`, state }));
    expect(decodeChunk(encodeChunk(records))).toHaveLength(3);
  });

  it('is decoded up to the size that one replica may write', () => {
    expect(decodeDelta(deltaOf(documentLimits.documentMemoryBytes)).operations).toHaveLength(1);
  });
});

describe('arbitrary bytes', () => {
  it('are decoded, or refused with an error of ours', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        outcomeOf(() => decodeDocument(bytes));
        outcomeOf(() => decodeDocument(Uint8Array.of(2, ...bytes)));
        outcomeOf(() => decodeChunk(Uint8Array.of(1, ...bytes)));
      }),
      { numRuns: scaled(2_000) },
    );
  });

  it('that are documents with some changed bytes are, too, and a decoded document encodes stably', async () => {
    await fc.assert(
      fc.property(states, records, damages, (state, written, changes) => {
        const one = outcomeOf(() => decodeDocument(damaged(encodeDocument(state), changes)));
        if ('value' in one) {
          const again = encodeDocument(one.value);
          expect(factsOf(decodeDocument(again))).toEqual(factsOf(one.value));
          expect(encodeDocument(decodeDocument(again))).toEqual(again);
        }
        const some = outcomeOf(() => decodeChunk(damaged(encodeChunk(written), changes)));
        if ('value' in some)
          expect(decodeChunk(encodeChunk(some.value)).map(factsOfRecord)).toEqual(some.value.map(factsOfRecord));
      }),
      { numRuns: scaled(2_000) },
    );
  });

  it('that announce more than they have, or refer to strings and stamps that do not exist, are refused', () => {
    const many = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x0f];
    for (const bytes of [
      [2, 2, ...many],
      [2, 4, ...many],
      [2, 2, 1, 5], // a stamp that was not met
      [2, 4, 1, 6, 64], // a string that was not met
      [2, 2, 1, 0, 4, 1, 1], // the same origin as before, and there is none
      [2, 2, 1, 0, 10, 1, 3, 0x61, 1, 1], // the same log as before, and there is none
      [2, 2, 1, 0, 32, 3, 0x61, 1, 1, 1], // a number below 0
    ]) {
      expect(() => decodeDocument(Uint8Array.from(bytes))).toThrow(MalformedBytesError);
    }
    expect(() => decodeChunk(Uint8Array.from([1, ...many]))).toThrow(MalformedBytesError);
  });
});

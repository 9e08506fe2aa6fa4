import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { applyOperations, documentValue } from '../../../replica/crdt/document.ts';
import { type Chunk, decodeStoredChunk, encodeStoredChunk } from '../../../replica/log/chunk.ts';
import { chunkInFormat1 } from '../../../replica/log/chunk-format-1.ts';
import { markAtStart } from '../../../replica/log/entry.ts';

const label = { log: 'log', position: 42, mark: markAtStart('log') };
const generation = 'a'.repeat(32);

function document(id: string) {
  const writer = { origin: 'a.x', number: 7, time: 1_000, log: 'log', position: 3, covers: () => true };
  const state = applyOperations(
    undefined,
    [{ kind: 'assign', path: ['name'], value: id, isDefault: false, floors: [] }],
    writer,
  );
  if (!state) throw new Error('nothing was written');
  return { collection: 'cars', id, state };
}

const plain = (chunk: Chunk) => ({
  ...chunk,
  records: chunk.records.map(({ collection, id, state }) => ({ collection, id, value: documentValue(state) })),
});

describe('a chunk as bytes', () => {
  const removed = [{ collection: 'cars', id: 'opel', position: 41, time: 2_000_000 }];
  const end = { collection: 'cars', id: 'vw' };
  const records = [document('bmw'), document('vw')];
  const chunk: Chunk = { generation, index: 3, label, end, records, removed, keys: [] };

  it('is the same after encoding and decoding', () => {
    expect(plain(decodeStoredChunk(encodeStoredChunk(chunk)))).toEqual(plain(chunk));
    const empty: Chunk = { ...chunk, end: 'REST', records: [], removed: [] };
    expect(decodeStoredChunk(encodeStoredChunk(empty))).toEqual(empty);
    const keyed = { ...empty, keys: [3, 4].map((number) => ({ number, bytes: Buffer.from(`block ${number}`) })) };
    expect(decodeStoredChunk(encodeStoredChunk(keyed))).toEqual(keyed);
  });

  it('begins with lines that a script can read', () => {
    const [format, log, position, mark, ofGeneration, index] = encodeStoredChunk(chunk).toString('latin1').split('\n');
    expect([format, log, position, mark, ofGeneration, index]).toEqual([
      '1',
      'log',
      '42',
      createHash('sha1').update('log').digest('hex'),
      generation,
      '3',
    ]);
  });

  it('is refused if any byte is changed', async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const bytes = encodeStoredChunk(chunk);
        const index = at % bytes.length;
        bytes[index] = (bytes[index] ?? 0) ^ change;
        expect(() => decodeStoredChunk(bytes)).toThrow(/malformed|of format/);
      }),
    );
  });
});

describe('the chunk of a document in a site of format 1', () => {
  it('is by FNV-1a over collection, a zero and id, in code units', async () => {
    // An independent implementation, over the bytes of UTF-16LE.
    const byBytes = (text: string) => {
      let hash = 0x811c9dc5n;
      for (const byte of Buffer.from(text, 'utf16le')) hash = ((hash ^ BigInt(byte)) * 0x01000193n) & 0xffffffffn;
      return hash;
    };
    await fc.assert(
      fc.property(
        fc.string({ unit: 'binary' }),
        fc.string({ unit: 'binary' }),
        fc.integer({ min: 1, max: 5_000 }),
        (collection, id, chunks) => {
          expect(BigInt(chunkInFormat1(collection, id, chunks))).toBe(byBytes(`${collection}\0${id}`) % BigInt(chunks));
        },
      ),
    );
  });

  it('is each chunk about equally often', () => {
    const counts = new Array<number>(10).fill(0);
    for (let id = 0; id < 10_000; id++) {
      const chunk = chunkInFormat1('cars', `car-${id}`, 10);
      counts[chunk] = (counts[chunk] ?? 0) + 1;
    }
    expect(Math.min(...counts)).toBeGreaterThan(800);
    expect(Math.max(...counts)).toBeLessThan(1_200);
  });
});

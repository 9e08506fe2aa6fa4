/** The bytes of transactions that were made earlier, and of their stamps, when they are damaged. */
import { expect, it } from 'vitest';
import { decodeChunk, encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { decodeDelta } from '../../../replica/codec/delta-codec.ts';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import { encodeDelta } from '../encoders.ts';
import { earlierDelta, earlierState } from '../golden/earlier-values.ts';

/** @param from hex digits that the bytes have once */
function replaced(bytes: Uint8Array, from: string, to: string): Uint8Array {
  const parts = Buffer.from(bytes).toString('hex').split(from);
  expect(parts).toHaveLength(2);
  return Buffer.from(parts.join(to), 'hex');
}

const withFormat = (bytes: Uint8Array, format: number) => Buffer.concat([Buffer.of(format), bytes.subarray(1)]);
const client = 'c1'.repeat(8);
const clientText = Buffer.from(client).toString('hex');
const removal = (observed: readonly number[]) => ({
  collection: 'cars',
  id: 'vw',
  operations: [
    { kind: 'remove', path: [], floors: [], observed: observed.map((number) => ({ origin: 'x', number })) } as const,
  ],
});

it.each<[string, () => Uint8Array]>([
  ['names dots', () => withFormat(encodeDelta(earlierDelta), 3)],
  ['names dots', () => encodeDelta({ ...earlierDelta, earlier: undefined })],
  ['dots are out of order', () => encodeDelta({ ...earlierDelta, operations: [removal([2, 1])] })],
  ['dots are out of order', () => encodeDelta({ ...earlierDelta, operations: [removal([2, 2])] })],
  ['before all time', () => encodeDelta({ ...earlierDelta, earlier: { time: 0, client } })],
  ['several clients', () => replaced(encodeDelta(earlierDelta), `01${client}`, `02${client}`)],
])('M29: a delta is refused because of "%s"', (problem, bytes) => {
  expect(() => decodeDelta(bytes())).toThrow(problem);
});

it.each<[string, (bytes: Uint8Array) => Uint8Array]>([
  ['unknown flags', (bytes) => withFormat(bytes, 4)],
  ['unknown authorship 0', (bytes) => replaced(bytes, `0321${clientText}`, `0021${clientText}`)],
  ['unknown authorship 7', (bytes) => replaced(bytes, `0321${clientText}`, `0721${clientText}`)],
  ['a client is no hash', (bytes) => replaced(bytes, `21${clientText}`, '0361')],
])('M30: a document is refused because of "%s"', (problem, damaged) => {
  expect(() => decodeDocument(damaged(encodeDocument(earlierState)))).toThrow(problem);
});

it('M30: a chunk of a former format has no such stamps', () => {
  const bytes = encodeChunk([{ collection: 'cars', id: 'vw', state: earlierState }]);

  expect(() => decodeChunk(withFormat(bytes, 3))).toThrow('unknown flags');
});

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import { PartialDecoder } from '../../../replica/codec/partial-decoder.ts';
import type { WireOperation } from '../../../replica/crdt/delta.ts';
import { applyOperations, documentExists, documentValue } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { isUnsettled } from '../../../replica/crdt/unsettled.ts';
import type { Value } from '../../../replica/values/value.ts';
import { scaled } from '../../seed.ts';
import { damaged, damages, outcomeOf } from '../crdt/damage.ts';
import { states } from '../crdt/wire.ts';
import { golden } from '../golden/golden.ts';

const create: WireOperation = { kind: 'makeMap', path: [], isDefault: false };
const assign = (path: readonly string[], value: Value): WireOperation => ({
  kind: 'assign',
  path,
  value,
  floors: [],
  isDefault: false,
});
const increment = (key: string): WireOperation => ({
  kind: 'increment',
  path: [key],
  birth: 1,
  before: { up: 0, down: 0 },
  after: { up: 1, down: 0 },
  isDefault: false,
});

/** The state after a write that had seen no other. */
function written(state: DocumentState | undefined, number: number, ...operations: WireOperation[]): DocumentState {
  const writer = { origin: 'z', number, time: number, log: 'log', position: number, covers: () => false };
  return applyOperations(state, operations, writer) ?? expect.unreachable();
}

function decodePart(bytes: Uint8Array, fields: readonly string[]): DocumentState | undefined {
  const decoder = new PartialDecoder(fields);
  return decoder.find(bytes) ? decoder.document() : undefined;
}

function partOf(state: DocumentState, ...fields: string[]) {
  const part = decodePart(encodeDocument(state), fields);
  return part && { ...documentValue(part) };
}

/** @returns whether there is a partial document */
function expectSameFields(bytes: Uint8Array, fields: readonly string[]): boolean {
  const part = decodePart(bytes, fields);
  if (part === undefined) return false;
  const whole = decodeDocument(bytes);
  const expected = Object.entries(documentValue(whole)).filter(([key]) => fields.includes(key));
  expect(Object.entries(documentValue(part))).toEqual(expected);
  for (const state of [part, whole]) expect([documentExists(state), isUnsettled(state)]).toEqual([true, false]);
  return true;
}

/** States of any merge, most of them with a creator, and a last field behind all others; and some of their keys. */
const cases = fc
  .tuple(states, fc.nat(3))
  .map(([state, luck]) => written(state, 9, ...(luck > 0 ? [create] : []), assign(['last'], 'x')))
  .chain((state) => fc.tuple(fc.constant(state), fc.subarray([...(state.root.map?.keys() ?? []), 'absent'])));

describe('a partial document', () => {
  it('shows what the whole one shows in its fields, after any merge and in each format', async () => {
    let partial = 0;
    await fc.assert(
      fc.property(cases, ([state, fields]) => {
        const bytes = encodeDocument(state);
        if (expectSameFields(bytes, fields)) partial += 1;
        // Format 2 differs only in a last writer without a stamp.
        if (bytes[0] === 3) expectSameFields(Uint8Array.of(2, ...bytes.subarray(1)), fields);
      }),
      { numRuns: scaled(400) },
    );
    expect(partial).toBeGreaterThan(scaled(400) / 4);
  });

  it.each(['document 2', 'document 3', 'document 4, with voids'])('agrees with the released %s', (name) => {
    const bytes = Buffer.from(golden.formats[name] ?? expect.unreachable(), 'hex');
    const keys = Object.keys(documentValue(decodeDocument(bytes)));
    const partial = keys.filter((key) => expectSameFields(bytes, [key]));
    expect(partial.length > 0).toBe(bytes[0] !== 4);
  });

  it('is there despite counters and concurrent values in other fields, but not in its own', () => {
    const first = written(undefined, 1, create, increment('views'), assign(['title'], 'a'), assign(['size', 'x'], 2));
    const state = written(first, 2, assign(['title'], 'b'), assign(['a'], 'title'));

    expect(partOf(state, 'size', 'a')).toEqual({ size: { x: 2 }, a: 'title' });
    expect(partOf(state, 'title')).toBeUndefined();
    expect(partOf(state, 'views')).toBeUndefined();
  });

  it('is not there for a remnant, nor for a document with two creators', () => {
    const remnant = written(undefined, 1, assign(['a'], 1));
    const created = written(remnant, 2, create);
    expect([remnant, created, written(created, 3, create)].map((state) => partOf(state, 'a'))).toEqual([
      undefined,
      { a: 1 },
      undefined,
    ]);
  });

  it('has fields whose stamps came long before', () => {
    let state = written(undefined, 1, create);
    for (let number = 2; number < 300; number++) state = written(state, number, assign([`key ${number}`], number));
    state = written(state, 2, assign(['far'], 1), assign(['behind'], 2));
    expect(partOf(state, 'far')).toEqual({ far: 1 });
    expect(partOf(state, 'behind', 'key 299')).toEqual({ behind: 2, 'key 299': 299 });
  });

  it('of damaged bytes is decoded, or refused with an error of ours', async () => {
    await fc.assert(
      fc.property(cases, damages, ([state, fields], changes) => {
        const bytes = damaged(encodeDocument(state), changes);
        const outcome = outcomeOf(() => decodePart(bytes, fields));
        if ('value' in outcomeOf(() => decodeDocument(bytes))) {
          expect(outcome).toHaveProperty('value');
          expectSameFields(bytes, fields);
        }
      }),
      { numRuns: scaled(300) },
    );
  });
});

/**
 * docs/internals/formats.md is complete: a decoder written from it alone decodes everything that the product writes.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { encodeDocument } from '../../../replica/codec/document-codec.ts';
import type { Cell, Counter } from '../../../replica/crdt/counter.ts';
import type { Delta, Floor, Idempotency, WireOperation } from '../../../replica/crdt/delta.ts';
import type { DocumentNode, DocumentState } from '../../../replica/crdt/document-node.ts';
import type { Stamp as StampOfTree } from '../../../replica/crdt/stamp.ts';
import type { Totals } from '../../../replica/crdt/totals.ts';
import { AttachmentToken, isValueObject, type Value } from '../../../replica/values/value.ts';
import { scaled } from '../../seed.ts';
import { encodeBatch, encodeDelta } from '../encoders.ts';
import { Specified, type Stamp } from './specified.ts';
import { batches, deltas, states } from './wire.ts';

const plainValue = (value: Value): unknown => {
  if (Array.isArray(value)) return value.map(plainValue);
  if (value instanceof AttachmentToken) return { attachment: value.id };
  if (isValueObject(value)) return { object: Object.entries(value).map(([key, member]) => [key, plainValue(member)]) };
  return value;
};

const plainTotals = ({ up, down }: Totals) => [up, down];
const plainFloors = (floors: readonly Floor[]) =>
  floors.map(({ path, origin, birth, up, down }) => [path, origin, birth, up, down]);

function plainOperation(operation: WireOperation) {
  const observed = operation.observed?.map(({ origin, number }) => [origin, number]);
  return observed ? [...plainEffect(operation), observed] : plainEffect(operation);
}

function plainEffect(operation: WireOperation) {
  const { path } = operation;
  switch (operation.kind) {
    case 'assign':
      return ['assign', path, operation.isDefault, plainValue(operation.value), plainFloors(operation.floors)];
    case 'makeMap':
      return ['makeMap', path, operation.isDefault];
    case 'makeCounter':
      return ['makeCounter', path, operation.isDefault, operation.base];
    case 'increment': {
      const { isDefault, birth, before, after } = operation;
      return ['increment', path, isDefault, birth, plainTotals(before), plainTotals(after)];
    }
    case 'remove':
      return ['remove', path, plainFloors(operation.floors)];
  }
}

const plainIdempotency = ({ key, fingerprint, results }: Idempotency) => [
  key,
  fingerprint,
  results?.map((result) =>
    result.kind === 'IDS'
      ? [2, result.ids.map((id) => [id])]
      : [result.kind === 'DOCUMENT' ? 0 : 1, result.documents.map(({ collection, id }) => [collection, id])],
  ),
];

function formatOf({ idempotency, author, conditions, subject, earlier, observed }: Delta): number {
  if ((conditions ?? subject ?? earlier ?? observed) !== undefined) return 4;
  return idempotency !== undefined || author !== undefined ? 3 : 2;
}

const plainDelta = ({ origin, number, time, context, operations, idempotency, ...more }: Delta) => ({
  origin,
  number,
  time,
  context: { ...context, others: [...context.others].sort(([a], [b]) => (a < b ? -1 : 1)) },
  documents: operations.map((touched) => ({ ...touched, operations: touched.operations.map(plainOperation) })),
  idempotency: idempotency && plainIdempotency(idempotency),
  ...more,
});

const plainStamp = ({ log, position, origin, number, time, isDefault, isEarlier, client }: StampOfTree): Stamp => [
  log,
  position,
  origin,
  number,
  time,
  isDefault,
  isEarlier,
  client,
];

const some = <Item>(list: readonly Item[]) => (list.length === 0 ? undefined : list);

const noCounter: Counter = { presence: [], bases: [], cells: [] };

function plainNode({ registers, map, counter }: DocumentNode): unknown {
  const { presence, bases, cells } = counter ?? noCounter;
  return {
    registers: some(registers.map(({ stamp, value }) => [plainStamp(stamp), plainValue(value)])),
    presence: some((map?.presence ?? []).map(plainStamp)),
    children: some([...(map ?? [])].map(([key, child]) => [key, plainNode(child)])),
    counterPresence: some(presence.map(plainStamp)),
    bases: some(bases.map(({ stamp, value }) => [plainStamp(stamp), value])),
    cells: some(cells.map(plainCell)),
  };
}

function plainCell({ origin, birth, up, down, upFloor, downFloor, voided }: Cell): unknown {
  const plain = [origin, birth, up, down, upFloor, downFloor];
  if (voided === undefined) return plain;
  const counts = [voided.up, voided.down].map((list) => list.map(({ from, upTo, amount }) => [from, upTo, amount]));
  return [...plain, ...counts, voided.resets.map((reset) => [plainStamp(reset.stamp), ...plainTotals(reset)])];
}

const hasVoids = ({ map, counter }: DocumentNode): boolean =>
  (counter?.cells ?? []).some(({ voided }) => voided !== undefined) ||
  [...(map ?? [])].some(([, child]) => hasVoids(child));

function stampsIn({ registers, map, counter = noCounter }: DocumentNode): readonly StampOfTree[] {
  const entries = [...registers, ...counter.bases, ...counter.cells.flatMap(({ voided }) => voided?.resets ?? [])];
  const below = [...(map ?? [])].flatMap(([, child]) => stampsIn(child));
  return [...entries.map(({ stamp }) => stamp), ...(map?.presence ?? []), ...counter.presence, ...below];
}

const hasAuthorship = ({ root, lastStamp }: DocumentState): boolean =>
  [...stampsIn(root), lastStamp].some(({ isEarlier, client }) => isEarlier || client !== undefined);

const plainState = ({ root, lastStamp }: DocumentState) => ({
  root: plainNode(root),
  lastWriter: plainStamp(lastStamp).slice(0, 4),
});

it('a reader that was written from docs/internals/formats.md alone decodes deltas', async () => {
  await fc.assert(
    fc.property(deltas, (delta) => {
      const reader = new Specified(encodeDelta(delta), 'DELTAS');
      expect(reader.deltaAlone()).toEqual({ format: formatOf(delta), ...plainDelta(delta) });
      expect(reader.isAtEnd).toBe(true);
    }),
    { numRuns: scaled(300) },
  );
});

it('it decodes the bodies of log entries', async () => {
  await fc.assert(
    fc.property(batches, (batch) => {
      const [first] = batch;
      const { shared, frames } = encodeBatch('log', batch);
      const reader = new Specified(Buffer.concat([shared, ...frames]), 'DELTAS');
      const format = Math.max(...batch.map(formatOf));
      const head = { log: 'log', origin: first?.origin ?? '', firstNumber: first?.number ?? 0, count: batch.length };
      expect(reader.body(head)).toEqual({ format, deltas: batch.map(plainDelta) });
      expect(reader.isAtEnd).toBe(true);
    }),
    { numRuns: scaled(300) },
  );
});

it('it decodes documents', async () => {
  await fc.assert(
    fc.property(states, (state) => {
      const reader = new Specified(encodeDocument(state), 'DOCUMENTS');
      const format = (hasVoids(state.root) ? 4 : 3) + (hasAuthorship(state) ? 2 : 0);
      expect(reader.documentAlone()).toEqual({ format, ...plainState(state) });
      expect(reader.isAtEnd).toBe(true);
    }),
    { numRuns: scaled(300) },
  );
});

it('it decodes chunks', async () => {
  const records = fc.array(fc.record({ id: fc.string({ unit: 'grapheme' }), state: states }), { maxLength: 6 });
  await fc.assert(
    fc.property(records, (written) => {
      const chunk = written.map(({ id, state }) => ({ collection: 'cars', id, state }));
      const reader = new Specified(encodeChunk(chunk), 'DOCUMENTS');
      const expected = chunk.map(({ collection, id, state }) => ({ collection, id, ...plainState(state) }));
      const former = written.some(({ state }) => hasVoids(state.root)) ? 3 : 2;
      const format = written.some(({ state }) => hasAuthorship(state)) ? 4 : former;
      expect(reader.chunk()).toEqual({ format, records: expected });
      expect(reader.isAtEnd).toBe(true);
    }),
    { numRuns: scaled(100) },
  );
});

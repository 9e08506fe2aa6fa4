/** A transaction with each kind of backfill: what golden.json has as bytes. */
import type { Backfill } from '../../../replica/crdt/backfill.ts';
import type { Delta, WireOperation } from '../../../replica/crdt/delta.ts';
import { noOthers } from '../../../replica/crdt/version.ts';
import { log } from './values.ts';

const source = { origin: 'bob.bbbbbbbb', number: 300, path: ['old'] };
const fill: Backfill = { kind: 'fill', path: ['map'] };

const assigning = (backfill: Backfill, path = backfill.path): WireOperation => ({
  kind: 'assign',
  path,
  value: 'a',
  floors: [],
  isDefault: true,
  backfill,
});

const operations: readonly WireOperation[] = [
  { kind: 'makeMap', path: fill.path, isDefault: true, backfill: fill },
  assigning(fill, ['map', 'key']),
  assigning({ kind: 'copy', path: ['copied'], source }),
  assigning({ kind: 'move', path: ['moved'], source }),
  assigning({ kind: 'add', path: ['added'], source }),
  assigning({ kind: 'rewrite', path: source.path, source, former: 'a ' }),
  { kind: 'remove', path: source.path, floors: [] },
];

export const backfillDelta: Delta = {
  origin: 'ann.aaaaaaaa',
  number: 20,
  context: { log, position: 19, numberBefore: 19, others: noOthers },
  time: 1_764_547_300_000_000,
  operations: [{ collection: 'cars', id: 'vw', operations }],
};

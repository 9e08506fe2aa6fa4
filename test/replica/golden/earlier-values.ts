/** A transaction that was made earlier, and the documents that it leaves: what golden.json has as bytes. */
import type { Delta } from '../../../replica/crdt/delta.ts';
import { applyOperations } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { noOthers } from '../../../replica/crdt/version.ts';
import { DeltaWriter } from '../../../replica/crdt/writers.ts';
import { log, state, voidedState } from './values.ts';

const [ann, bob] = ['ann.aaaaaaaa', 'bob.bbbbbbbb'];
const observed = [
  { origin: ann, number: 1 },
  { origin: bob, number: 300 },
];

const operations = [
  { kind: 'assign', path: ['text'], value: 'offline', floors: [], isDefault: false, observed: [] },
  { kind: 'remove', path: ['address'], floors: [], observed },
  { kind: 'assign', path: ['updatedBy'], value: 'ann', floors: [], isDefault: false },
] as const;

export const earlierDelta: Delta = {
  origin: ann,
  number: 20,
  context: { log, position: 19, numberBefore: 19, others: noOthers },
  time: 1_764_547_300_000_000,
  operations: [{ collection: 'cars', id: 'vw', operations }],
  earlier: { time: 1_764_547_100_000_256, client: 'c1c1c1c1c1c1c1c1' },
};

function after(before: DocumentState): DocumentState {
  const written = applyOperations(before, operations, new DeltaWriter(earlierDelta, new Map(), { log, position: 20 }));
  if (written === undefined) throw new Error('the document has fields');
  return written;
}

export const earlierState = after(state);
export const earlierVoidedState = after(voidedState);

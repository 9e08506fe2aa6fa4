/** Values with one of every kind in them, written by hand: what golden.json has as bytes. */

import type { IndexRecord } from '../../../replica/codec/index-codec.ts';
import type { Delta, WireOperation } from '../../../replica/crdt/delta.ts';
import { applyOperations, applyVoid } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { type Dot, noOthers } from '../../../replica/crdt/version.ts';
import { makeEntry, markAtStart } from '../../../replica/log/entry.ts';
import type { Batch, LogEntry } from '../../../replica/log/log.ts';
import type { Generation, Manifest } from '../../../replica/log/snapshots.ts';
import type { Token } from '../../../replica/names/causality-token.ts';
import { tupleOf } from '../../../replica/query/indexes/index-shape.ts';
import { IdempotencyKeys } from '../../../replica/state/prefix/idempotency-keys.ts';
import { AttachmentToken, CollatedText } from '../../../replica/values/value.ts';
import { batchOf, encodeBatch } from '../encoders.ts';

export const log = '0123456789abcdef0123456789abcdef';
const mark = '0123456789abcdef0123456789abcdef01234567';
const ann = 'ann.aaaaaaaa';
const bob = 'bob.bbbbbbbb';

const writes: readonly WireOperation[] = [
  { kind: 'makeMap', path: [], isDefault: false },
  { kind: 'assign', path: ['text'], value: 'Grüße, 😀', floors: [], isDefault: false },
  { kind: 'assign', path: ['large'], value: 9_007_199_254_740_993n, floors: [], isDefault: false },
  { kind: 'assign', path: ['unsigned'], value: 18_446_744_073_709_551_615n, floors: [], isDefault: false },
  { kind: 'assign', path: ['float'], value: -0.333_389_667_818_595_47, floors: [], isDefault: false },
  { kind: 'assign', path: ['list'], value: [null, true, 1, 'x', { nested: [] }], floors: [], isDefault: true },
  { kind: 'assign', path: ['photo'], value: new AttachmentToken('attachment_1'), floors: [], isDefault: false },
  { kind: 'makeMap', path: ['address'], isDefault: false },
  { kind: 'assign', path: ['address', 'city'], value: 'Bern', floors: [], isDefault: false },
  { kind: 'makeCounter', path: ['likes'], base: 5, isDefault: false },
  {
    kind: 'increment',
    path: ['likes'],
    birth: 1,
    before: { up: 0, down: 0 },
    after: { up: 3, down: 0.5 },
    isDefault: false,
  },
];

const first: Delta = {
  origin: ann,
  number: 1,
  context: { log, position: 0, numberBefore: 0, others: noOthers },
  time: 1_764_547_200_000_000,
  operations: [{ collection: 'cars', id: 'vw', operations: writes }],
};

const second: Delta = {
  origin: ann,
  number: 3,
  context: { log, position: 1, numberBefore: 1, others: new Map([[bob, 7]]) },
  time: 1_764_547_201_000_000,
  operations: [
    {
      collection: 'cars',
      id: 'vw',
      operations: [
        {
          kind: 'remove',
          path: ['likes'],
          floors: [{ path: ['likes'], origin: ann, birth: 1, up: 3, down: 0.5 }],
        },
        { kind: 'assign', path: ['text'], value: '', floors: [], isDefault: false },
      ],
    },
    { collection: 'people', id: 'ann', operations: [{ kind: 'makeMap', path: [], isDefault: false }] },
  ],
};

export const deltas = [first, second] as const;

const idempotency = {
  key: '00112233445566778899aabbccddeeff',
  fingerprint: 'f00dfeed',
  results: [
    { kind: 'DOCUMENT', documents: [{ collection: 'cars', id: 'vw' }] },
    { kind: 'IDS', ids: ['bmw', 'vw'] },
    { kind: 'DOCUMENTS', documents: [] },
  ],
} as const;
export const keyedDelta: Delta = { ...first, idempotency };
export const authoredDelta: Delta = { ...keyedDelta, author: '0123456789abcdef' };
export const conditionalDelta: Delta = {
  ...authoredDelta,
  subject: 'ann@example.com',
  conditions: [
    { collection: '__unique', id: 'plate', seen: undefined },
    { collection: 'cars', id: 'vw', seen: { origin: ann, number: 300, entries: 7 } },
  ],
};
const keys = new IdempotencyKeys();
keys.add({ ...idempotency, origin: ann, number: 1 }, first.time);
const indexRecords: Readonly<Record<string, IndexRecord>> = {
  'a header': {
    collection: 'cars',
    path: ['address', 'city'],
    nextPage: 300,
    progress: { upTo: 'audi', documents: 300 },
  },
  'the header of a whole index': { collection: 'cars', path: ['_id'], nextPage: 2, progress: undefined },
  'a leaf': {
    ids: ['audi', 'vw', 'bmw', 'fiat', 'grüße'],
    keys: [undefined, undefined, 7, 7, 'Bern'],
    below: undefined,
  },
  'a branch on ids': {
    ids: ['audi', 'vw'],
    keys: undefined,
    below: { pages: [2, 300], counts: [64, 1], buffers: [[], []] },
  },
};

const bufferedBranch: IndexRecord = {
  ids: ['audi', 'vw'],
  keys: [undefined, 7],
  below: {
    pages: [2, 300],
    counts: [64, 2],
    buffers: [[{ key: undefined, id: 'bmw', isAdded: false }], [{ key: 'Bern', id: 'fiat', isAdded: true }]],
  },
};

export const newestIndexRecords: Readonly<Record<string, IndexRecord>> = {
  ...indexRecords,
  'a branch with buffers': bufferedBranch,
  'a leaf with tuples': {
    ids: ['0123456789abcdef', 'vw', 'vw golf'],
    keys: [tupleOf([undefined, 7]), tupleOf(['Bern', 7]), tupleOf(['Berne', null])],
    below: undefined,
  },
  'a leaf with collated texts': {
    ids: ['a', 'b', 'c'],
    keys: [null, new CollatedText('sv', 'Bern'), new CollatedText('sv', 'Berne')],
    below: undefined,
  },
};

export const keyBlock = Buffer.concat(keys.blocksFrom(0).map(({ bytes }) => bytes));

function stateAfter(before: DocumentState | undefined, operations: readonly WireOperation[], dot: Dot): DocumentState {
  const writer = {
    ...dot,
    time: 1_764_547_200_000_000 + dot.position,
    covers: ({ origin }: { readonly origin: string }) => origin === dot.origin,
  };
  const state = applyOperations(before, operations, writer);
  if (state === undefined) throw new Error('a document that was written exists');
  return state;
}

/** The document after the first delta. */
export const firstState = stateAfter(undefined, writes, { origin: ann, number: 1, position: 1, log });
/** The document after two writers that had not seen each other. */
export const state = stateAfter(
  firstState,
  [{ kind: 'assign', path: ['text'], value: 'other', floors: [], isDefault: false }],
  { origin: bob, number: 7, position: 2, log },
);

/** M26. After a void transaction that counted, and reset what was counted before it. */
function stateWithVoids(): DocumentState {
  const likes = { path: ['likes'], origin: ann, birth: 1, up: 3, down: 0.5 };
  const operations: readonly WireOperation[] = [
    { kind: 'remove', path: ['likes'], floors: [likes] },
    {
      kind: 'increment',
      path: ['likes'],
      birth: 1,
      before: { up: 3, down: 0.5 },
      after: { up: 5, down: 0.5 },
      isDefault: false,
    },
  ];
  const writer = { origin: ann, number: 2, position: 3, log, time: 1_764_547_200_000_003, covers: () => true };
  const after = applyVoid(state, operations, writer);
  if (after === undefined) throw new Error('a void transaction removes nothing');
  return after;
}
export const voidedState = stateWithVoids();

/** A batch of one delta, as a site of this format has it. */
export function batchIn(format: number, delta = first): Batch {
  const { shared, body } = encodeBatch(log, [delta], format === 1 ? 2 : format === 2 ? 3 : 4);
  const { transactions } = batchOf(log, [{ delta, isOverdue: false }]);
  return { format, shared, transactions: transactions.map((one) => ({ ...one, frame: body.subarray(shared.length) })) };
}

export function entryIn(format: number, delta = first): LogEntry {
  const batch = batchIn(format, delta);
  const [transaction] = batch.transactions;
  if (transaction === undefined) throw new Error('a batch of one has one');
  return makeEntry(log, 0, markAtStart(log), batch.shared, [transaction]);
}

const generation: Generation = {
  name: 'f'.repeat(32),
  begin: { log, position: 7, mark },
  chunks: 2,
  bytes: 1_000,
  origins: new Map([
    [ann, 3],
    [bob, 7],
  ]),
  skipped: [{ origin: bob, after: 3, upTo: 5 }],
};
export const manifest: Manifest = {
  generation,
  before: { ...generation, name: 'e'.repeat(32), skipped: [] },
  closedLogs: [
    { log: 'one', position: 3, marks: [{ position: 3, mark }] },
    { log: 'beside', position: 0, marks: [] },
  ],
};

export const storedChunk = {
  generation: 'f'.repeat(32),
  index: 1,
  label: { log, position: 9, mark },
  end: { collection: 'cars', id: 'vw' },
  records: [{ collection: 'cars', id: 'vw', state }],
  removed: [{ collection: 'cars', id: 'bmw', position: 8, time: 1_764_547_200_000_000 }],
  keys: [],
};

export const keyedChunk = { ...storedChunk, records: [], removed: [], keys: [{ number: 7, bytes: keyBlock }] };

export const heartbeat = {
  origin: ann,
  head: { log, position: 7, mark },
  closedLogs: 1,
  mayHeal: true,
  keptFrom: 3,
  unsent: 2,
  missingGeneration: 'f'.repeat(32),
  reads: [1, 1],
  leaving: false,
} as const;

export const plainToken: Token = {
  log,
  position: 7,
  mark: mark.slice(0, 8),
  journaled: new Map([[ann, 3]]),
  evicted: true,
  spoke: undefined,
  progress: undefined,
};
export const spokeToken: Token = {
  ...plainToken,
  journaled: new Map(),
  evicted: false,
  spoke: {
    name: 'east',
    atHub: { log: 'hub', position: 9, mark: '89abcdef', journaled: new Map([['east.spoke.a.aaaaaaaa', 3]]) },
  },
};
export const partToken: Token = {
  ...plainToken,
  journaled: new Map(),
  evicted: false,
  progress: {
    place: { position: 5, id: 'vw' },
    begun: 2,
    time: 1_764_547_200_000_000,
    evictions: 1,
    process: '0'.repeat(32),
  },
};

const sha256 = '0123456789abcdef'.repeat(4);
export const messages = [
  { kind: 'question', from: ann, contents: [sha256] },
  {
    kind: 'answer',
    from: ann,
    holdings: [
      { sha256, size: 5 },
      { sha256, size: undefined },
    ],
  },
  { kind: 'request', from: ann, sha256, offset: 65_536, length: 1_024 },
  { kind: 'chunk', from: ann, sha256, offset: 65_536, bytes: Buffer.from('bytes') },
] as const;

/** The messages between a spoke and its hub, and what a spoke keeps about its link. */

import { expect } from 'vitest';
import type { ChunkRecord } from '../../../replica/codec/chunk-codec.ts';
import { contextAfter } from '../../../replica/names/spoke-names.ts';
import { effectOfWrite } from '../../../replica/sites/effects.ts';
import type { Message } from '../../../replica/sites/messages.ts';
import { HubRecords, type Settings, withFields } from '../../../replica/sites/records.ts';
import { hubCollection } from '../../../replica/values/collections.ts';
import { observingDelta } from './sites-values.ts';
import { log, state } from './values.ts';

const { origin } = observingDelta;
const confirmed = new Map([[origin, 4]]);
const seen = new Map([['bob.bbbbbbbb', 7]]);
const cursor = { log, position: 300, mark: '01234567' };
const [vw, bmw] = [
  { collection: 'cars', id: 'vw' },
  { collection: 'cars', id: 'bmw' },
] as const;
const scope = { shared: ['cars', 'menu'], writable: ['cars'], filters: '[]' };
const file = { id: 'attachment_01', sha256: log + log, size: 300, contentType: 'text/plain', metadata: '{}' };

/** Each kind has one, with all of its optional fields. */
export const linkMessages: { readonly [Kind in Message['kind']]: Omit<Message<Kind>, 'kind'> & { kind: Kind } } = {
  hello: { kind: 'hello', format: 1 },
  ended: { kind: 'ended', problem: 'Grüße' },
  welcome: { kind: 'welcome', name: 'east', scope: 'abcd', ...scope, confirmed },
  check: { kind: 'check', cursor, seen },
  checked: { kind: 'checked', hasCursor: true, lower: seen, isRecalled: false },
  copies: {
    kind: 'copies',
    documents: [{ ...vw, listed: 'REMOVED' }],
    records: [{ ...file, filename: 'a.txt', receipt: 'r' }],
    known: seen,
  },
  returned: { kind: 'returned' },
  open: { kind: 'open', cursor, wantsMarks: undefined },
  opened: { kind: 'opened', continues: true },
  push: {
    ...{ kind: 'push', deltas: [Buffer.of(1, 2), Buffer.of(3)], refused: [1], isOverdue: true },
    records: [{ ...file, filename: 'a.txt', receipt: 'r' }],
  },
  pushed: { kind: 'pushed' },
  compare: {
    ...{ kind: 'compare', collection: 'cars', listsAll: true },
    ranges: [
      { after: 'audi', upTo: 'bmw', digest: 'd1' },
      { after: 'fiat', upTo: undefined, digest: '' },
    ],
  },
  listing: {
    ...{ kind: 'listing', collection: 'cars' },
    ranges: [{ after: 'audi', upTo: 'vw', digests: [{ id: 'bmw', digest: 'd2' }], rest: 'd3' }],
  },
  compared: { kind: 'compared' },
  want: { kind: 'want', documents: [vw, bmw] },
  follow: { kind: 'follow' },
  page: {
    kind: 'page',
    documents: [
      { ...bmw, listed: 'REMOVED' },
      { ...vw, listed: 'LEFT' },
    ],
    untouched: [bmw],
    atCursor: undefined,
    marks: undefined,
    end: { cursor, confirmed, answers: [{ question: 'q', isReached: true }] },
  },
  took: { kind: 'took', messages: 32 },
  probe: { kind: 'probe', clockAhead: -2 },
  probed: { kind: 'probed', state: 3, backlog: 2, backlogAge: 1_500, now: 1_700_000_000_000 },
  ask: { kind: 'ask', tokens: ['t1', 't2'] },
};

/** The optional fields of S19. */
export const messagesWithMarks: readonly Message[] = [
  { ...linkMessages.open, wantsMarks: { after: cursor } },
  { ...linkMessages.page, marks: { after: 298, continues: true, bytes: Buffer.of(0x01, 0x23, 0x45, 2) } },
];

export const pageWithDocument: Message<'page'> = {
  ...{ kind: 'page', untouched: [], end: undefined, atCursor: undefined, marks: undefined },
  documents: [{ ...vw, listed: state }],
};

const settings = {
  ...{ name: 'east', ...scope, answers: [['q', true]], adopting: ['menu'], cursor: [log, 300, '01234567', 'abcd'] },
  ...{ comparedAt: 5_000, differences: 1, stored: 2, placing: [0, 2], dropped: 0, confirmedAt: [[6_000, 1]] },
} as const satisfies Partial<Settings>;

const recordsIn = (all: readonly ChunkRecord[]) =>
  new HubRecords({
    state: (collection, id) => all.find((one) => one.collection === collection && one.id === id)?.state,
  });

/** Of a spoke that has had a refresh, and then made a write. */
export function spokeRecords(): readonly ChunkRecord[] {
  const refreshed = [
    { collection: hubCollection, id: 'confirmed', state: withFields(undefined, confirmed) },
    {
      collection: hubCollection,
      id: 'link',
      state: withFields(undefined, Object.entries({ ...settings, revision: 'r' })),
    },
    { collection: hubCollection, id: 'seen', state: withFields(undefined, seen) },
  ];
  const { records = [], backlog } = effectOfWrite(recordsIn(refreshed), observingDelta, true) ?? {};
  return [...refreshed, ...records, ...(backlog ? [backlog] : [])];
}

export function factsOfSpoke(all: readonly ChunkRecord[]) {
  const records = recordsIn(all);
  const { revision, settings, cursor, newest, settled, bytes, unsettledBytes, latest } = records;
  const { delta, wasVoid, bytesBefore, bytes: own } = records.record(1) ?? {};
  const numbers = (['confirmed', 'seen', 'previous'] as const).map((name) => records.numbers(name));
  const hasItsBytes = bytes === own?.length && unsettledBytes === bytes;
  return { revision, settings, cursor, newest, settled, hasItsBytes, latest, numbers, delta, wasVoid, bytesBefore };
}

export const spokeFacts = {
  ...{ revision: 'r', settings: expect.objectContaining(settings), cursor, newest: 1, settled: 0, hasItsBytes: true },
  ...{ latest: [origin], numbers: [confirmed, seen, new Map([[origin, 9]])], wasVoid: true, bytesBefore: 0 },
  delta: { ...observingDelta, context: contextAfter(0) },
};

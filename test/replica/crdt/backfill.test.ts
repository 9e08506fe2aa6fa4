/** Backfills beside concurrent transactions, in each order of the log. */
import { describe, expect, it } from 'vitest';
import { decodeDelta } from '../../../replica/codec/delta-codec.ts';
import type { Backfill } from '../../../replica/crdt/backfill.ts';
import type { Delta, WireOperation } from '../../../replica/crdt/delta.ts';
import { applyOperations, documentValue, listedConflicts } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { noOthers } from '../../../replica/crdt/version.ts';
import { DeltaWriter } from '../../../replica/crdt/writers.ts';
import type { Value } from '../../../replica/values/value.ts';
import { encodeDelta } from '../encoders.ts';

const pathOf = (keypath: string) => (keypath === '' ? [] : keypath.split('.'));
const assign = (keypath: string, value: Value) =>
  ({ kind: 'assign', path: pathOf(keypath), value, floors: [], isDefault: false }) as const;
const makeMap = (keypath: string) => ({ kind: 'makeMap', path: pathOf(keypath), isDefault: false }) as const;
const remove = (keypath: string) => ({ kind: 'remove', path: pathOf(keypath), floors: [] }) as const;
const within = (backfill: Backfill, ...operations: readonly WireOperation[]) =>
  operations.map((operation) => ({ backfill, ...operation }));

const deltaOf = (name: string, time: number, seen: number, operations: readonly WireOperation[]): Delta => ({
  origin: `${name}.aaaaaaaa`,
  number: 1,
  time,
  context: { log: 'log', position: seen, numberBefore: 0, others: noOthers },
  operations: [{ collection: 'jobs', id: 'j', operations }],
});

const creation = deltaOf('creator', 1, 0, [makeMap('')]);
const edit = deltaOf('bob', 20, 1, [assign('old', 'a ')]);
const source = { origin: edit.origin, number: 1, path: ['old'] };
const rewrite = { kind: 'rewrite', path: ['old'], source, former: 'a ' } as const;

const trimming = within(rewrite, assign('old', 'a'));
const splitting = within(rewrite, makeMap('old'), assign('old.a', true));
const copying = within({ kind: 'copy', path: ['new'], source }, assign('new', 'a'));
const moving = [...within({ kind: 'move', path: ['new'], source }, assign('new', 'a')), remove('old')];
const filling = within({ kind: 'fill', path: ['new'] }, makeMap('new'), assign('new.a', 1));

const migration = (operations: readonly WireOperation[]) => deltaOf('server', 90, 2, operations);
const seeing = (...operations: readonly WireOperation[]) => deltaOf('ann', 30, 2, operations);
const missing = (...operations: readonly WireOperation[]) => deltaOf('ann', 10, 1, operations);

/** The fields, and the values that lost. */
function merged(deltas: readonly Delta[]) {
  let state: DocumentState | undefined;
  for (const [index, sent] of [creation, edit, ...deltas].entries()) {
    const delta = decodeDelta(encodeDelta(sent));
    const writer = new DeltaWriter(delta, new Map(), { log: 'log', position: index + 1 });
    for (const { operations } of delta.operations) state = applyOperations(state, operations, writer);
  }
  if (state === undefined) return [];
  return [
    documentValue(state),
    ...listedConflicts(state).flatMap(({ retained }) => retained.map(({ value }) => value)),
  ];
}

describe.each(['first', 'last'])('M39: a backfill that arrives %s', (when) => {
  it.each([
    ['M39: goes with an edit that had seen its source', trimming, seeing(assign('old', 'b')), [{ old: 'b' }]],
    ['M39: wins over an older edit', trimming, missing(assign('old', 'b')), [{ old: 'a' }, 'b']],
    ['M39: wins in its new field', moving, missing(assign('new', 'b')), [{ new: 'a' }, 'b']],
    ['M39: outlives a removal that had not seen its source', moving, missing(remove('')), [{ new: 'a' }]],
    ['leaves no remnant', [...copying, ...trimming], seeing(remove('')), []],
    ['counts once', moving, seeing(...moving), [{ new: 'a' }]],
    ['brings back no replaced copy', copying, seeing(...copying, assign('new', 'b')), [{ old: 'a ', new: 'b' }]],
    ['brings back no discarded member', splitting, seeing(...splitting, remove('old.a')), [{ old: {} }]],
    [
      'takes back no later migration',
      trimming,
      seeing(...trimming, ...within({ ...rewrite, former: 'a' }, assign('old', 'A'))),
      [{ old: 'A' }],
    ],
    ['leaves no fill as a remnant', filling, seeing(remove('')), []],
    ['adds no fill to a new map', filling, seeing(makeMap('new'), assign('new.b', 2)), [{ old: 'a ', new: { b: 2 } }]],
  ])('%s', (_, operations, other, expected) => {
    const deltas = [migration(operations), other];

    expect(merged(when === 'first' ? deltas : deltas.reverse())).toEqual(expected);
  });
});

it.each([
  ['the root', within({ kind: 'fill', path: [] }, makeMap(''))],
  ['two nodes', within(rewrite, assign('old', 1), assign('new', 1))],
])('a backfill of %s does not decode', (_, operations) => {
  expect(() => decodeDelta(encodeDelta(migration(operations)))).toThrow('does not fit its backfill');
});

/** The judge of navigations notices each broken promise about writes, preloads and lists. */
import { expect, it } from 'vitest';
import type { Result } from '../../../clients/client/api/types.ts';
import { Judge } from './judge.ts';

const screen = '{ messages { nodes { _id } } }';
const listOf = (...ids: string[]) => ({ messages: { nodes: ids.map((_id) => ({ _id })) } });
const whole: Result = { data: listOf('m1'), extensions: { source: 'device' } };
const partial = (...ids: string[]): Result => ({
  data: listOf(...ids),
  extensions: { source: 'device', partial: true },
});
const notSynced: Result = {
  errors: [{ message: 'not on the device', extensions: { code: 'NOT_SYNCED' } }],
  extensions: { source: 'device' },
};

function faultsOf(act: (judge: Judge) => void): readonly string[] {
  const judge = new Judge();
  act(judge);
  return judge.faults.map(({ kind }) => kind);
}

it.each([
  ['accepted', [7], []],
  ['accepted', [], ['lost write']],
  ['accepted', [7, 7], ['repeated write']],
  ['failed', [], []],
  ['failed', [7], ['refused write counts']],
  ['unknown', [], []],
  ['unknown', [7], []],
  ['unknown', [7, 7], ['repeated write']],
] as const)('judges a write that is %s, with the receipts %j', (outcome, receipts, faults) => {
  expect(faultsOf((judge) => judge.checkWrites(new Map([[7, outcome]]), receipts))).toEqual(faults);
});

it.each([
  ['whole', whole, []],
  ['partial', partial('m1'), ['broken preload']],
  ['an error', notSynced, ['broken preload']],
])('judges a preloaded screen that is %s offline', (_, result, faults) => {
  expect(faultsOf((judge) => judge.expectPreloaded({ screen, result }))).toEqual(faults);
});

it.each([
  ['an error', { result: notSynced }, ['m1'], []],
  ['some rows', { result: partial('m1') }, ['m1', 'm2'], []],
  ['no row', { result: partial() }, ['m1'], ['falsely empty']],
  ['no row', { result: partial() }, [], []],
  ['no row, as the app allows', { result: partial(), allowsPartial: true }, ['m1'], []],
])('judges a list with %s', (_, answer, atServer, faults) => {
  const found = faultsOf((judge) => {
    judge.addAnswer({ screen, ...answer });
    judge.rest(new Map([[screen, listOf(...atServer)]]));
  });

  expect(found).toEqual(faults);
});

it.each([
  [true, []],
  [false, ['failed read']],
])('judges a read that fails for the storage, if it is %s that there is an outage', (isOutage, faults) => {
  const result = { ...notSynced, errors: [{ message: 'is full', extensions: { code: 'STORAGE_FAILED' } }] };

  expect(faultsOf((judge) => judge.addAnswer({ screen, result }, isOutage))).toEqual(faults);
});

it.each([
  ['device', []],
  ['server', ['storage stays away']],
] as const)('judges a screen at rest that the %s answers', (source, faults) => {
  const result = { ...whole, extensions: { source } };

  expect(faultsOf((judge) => judge.expectFromDevice({ screen, result }))).toEqual(faults);
});

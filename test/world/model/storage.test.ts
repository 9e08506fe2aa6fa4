/** The judge notices each broken promise about a failing storage. */
import { expect, it } from 'vitest';
import { judgeCurrency, judgeResult, judgeStatus, outcomeOnDevice } from './storage.ts';

const sound = { isBroken: false, hasFailed: false };
const failed = { isBroken: true, hasFailed: true };
const failedElsewhere = { isBroken: true, hasFailed: false };

it.each([
  ['ready', undefined, sound, []],
  ['unavailable', 'STORAGE_FAILED', sound, ['storage stays away']],
  ['opening', undefined, sound, ['storage stays away']],
  ['ready', 'STORAGE_FAILED', sound, ['storage stays away']],
  ['unavailable', 'STORAGE_FAILED', failed, []],
  ['ready', 'STORAGE_FAILED', failed, ['silent storage failure']],
  ['opening', undefined, failed, ['silent storage failure']],
  ['unavailable', undefined, failed, ['silent storage failure']],
  ['ready', undefined, failedElsewhere, []],
  ['unavailable', 'STORAGE_FAILED', failedElsewhere, []],
  ['unavailable', undefined, failedElsewhere, ['silent storage failure']],
])('judges the status %s with the error %s, for the storage %j', (storage, errorCode, truth, faults) => {
  expect([...judgeStatus('a tab', { storage, errorCode }, truth)].map(({ kind }) => kind)).toEqual(faults);
});

it.each([
  [[0, 1], []],
  [[0, 1, 2], []],
  [[0], ['outdated watch']],
  [undefined, ['outdated watch']],
])('judges a watch with the writes %j, when the server has 0 and 1', (shown, faults) => {
  expect([...judgeCurrency('a watch', shown && new Set(shown), new Set([0, 1]))].map(({ kind }) => kind)).toEqual(
    faults,
  );
});

it.each([
  [true, undefined, []],
  [false, [{ message: 'is refused' }], []],
  [true, [{ message: 'has no answer' }], ['queued write looks failed']],
])('judges a result, if it is %s that it is queued, with the errors %j', (isQueued, errors, faults) => {
  expect([...judgeResult('a write', isQueued, errors)].map(({ kind }) => kind)).toEqual(faults);
});

it.each([
  ['STORAGE_FAILED', 'the device cannot store data', 'failed'],
  ['STORAGE_FAILED', 'the mutation may have been committed', 'unknown'],
  ['OUTCOME_UNKNOWN', 'check whether the change shows', 'unknown'],
])('takes the error %s, "%s", to mean that the write is %s', (code, message, outcome) => {
  expect(outcomeOnDevice([{ message, extensions: { code } }])).toBe(outcome);
});

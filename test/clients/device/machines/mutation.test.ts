import { expect, test } from 'vitest';
import type { Result } from '../../../../clients/client/api/types.ts';
import { step } from '../../../../clients/client/machines/machine.ts';
import {
  blocksNextSend,
  blocksNextStart,
  cancelledResult,
  clearedResult,
  type MutationEffect,
  type MutationEvent,
  type MutationState,
  transition,
  vanishedResult,
  type Wait,
} from '../../../../clients/client/mutations/transitions.ts';
import { StorageError } from '../../../../clients/storage/storage.ts';
import { ignoring, type Samples, testEachPair } from './pairs.ts';

const errorsWith = (code: string) => [{ message: code, extensions: { code } }];

const guess: Result = { data: { vote: 'guessed' }, extensions: { source: 'device', pending: true } };
const answer: Result = { data: { vote: 'answered' }, extensions: { source: 'server' } };
const earlier: Result = { data: { vote: 'earlier' }, extensions: { source: 'server' } };
const failure: Result = { errors: errorsWith('BAD_USER_INPUT'), extensions: { source: 'device' } };
const refusal: Result = { data: null, errors: errorsWith('FORBIDDEN'), extensions: { source: 'server' } };
const mismatch: Result = { errors: errorsWith('IDEMPOTENCY_MISMATCH'), extensions: { source: 'server' } };

const wait: Wait = { guess, until: 'patience', listsRefusal: true };
const unlisted: Wait = { guess, until: 'verdict', listsRefusal: false };
const error = new StorageError('it is broken');

const states = {
  called: { kind: 'called' },
  preparing: { kind: 'preparing' },
  probing: { kind: 'probing' },
  uploading: { kind: 'uploading' },
  storing: { kind: 'storing', hasFreed: false },
  storingAgain: { kind: 'storing', hasFreed: true },
  freeing: { kind: 'freeing' },
  sendingDirect: { kind: 'sendingDirect' },
  sendingFromMemory: { kind: 'sendingFromMemory' },
  showing: { kind: 'showing', result: earlier, needsStorage: true },
  showingFromMemory: { kind: 'showing', result: earlier, needsStorage: false },
  awaiting: { kind: 'awaiting', progress: 'stored', wait },
  awaitingUnlisted: { kind: 'awaiting', progress: 'sent', wait: unlisted, answer: earlier },
  confirming: { kind: 'confirming', isCommitted: true, wait },
  confirmingAnswered: { kind: 'confirming', isCommitted: true, wait, answer: earlier },
  confirmingVanished: { kind: 'confirming', isCommitted: false, wait },
  repeating: { kind: 'repeating', isCommitted: true, wait },
  repeatingVanished: { kind: 'repeating', isCommitted: false, wait },
  dismissing: { kind: 'dismissing', result: refusal },
  queued: { kind: 'queued', progress: 'stored' },
  queuedDeferred: { kind: 'queued', progress: 'deferred' },
  queuedCommitted: { kind: 'queued', progress: 'committed' },
  done: { kind: 'done' },
} satisfies Samples<MutationState>;

const online = { kind: 'started', hasSession: true, isConnected: true } as const;
const offline = { ...online, isConnected: false };

const events = {
  started: { ...online, storage: { kind: 'ready' } },
  startedWithoutSession: { ...offline, hasSession: false, storage: { kind: 'opening', isLate: true } },
  startedHanging: { ...offline, storage: { kind: 'hanging', error, otherwise: { kind: 'ready' } } },
  startedFailing: { ...online, storage: { kind: 'failing', error } },
  startedFailingOffline: { ...offline, storage: { kind: 'failing', error } },
  startedResuming: { ...online, storage: { kind: 'resuming' } },
  tried: { kind: 'tried', route: 'queue' },
  triedWithoutRows: { kind: 'tried', route: 'queueIfOnline' },
  triedDirect: { kind: 'tried', route: 'direct' },
  triedWithFiles: { kind: 'tried', route: 'upload' },
  failed: { kind: 'failed', result: failure },
  finished: { kind: 'finished' },
  stored: { kind: 'stored', wait: { ...wait, until: 'stored' } },
  storedToWait: { kind: 'stored', wait },
  storedWithoutData: { kind: 'stored', wait: unlisted },
  notStored: { kind: 'notStored', isFull: false },
  full: { kind: 'notStored', isFull: true },
  storageHung: { kind: 'storageHung' },
  cleared: { kind: 'cleared' },
  answered: { kind: 'answered', result: answer },
  keyTaken: { kind: 'answered', result: mismatch },
  sent: { kind: 'sent' },
  deferred: { kind: 'deferred', errors: errorsWith('STORE_UNAVAILABLE') },
  committed: { kind: 'committed' },
  refused: { kind: 'refused', errors: refusal.errors },
  cancelled: { kind: 'cancelled' },
  removed: { kind: 'removed' },
} satisfies Samples<MutationEvent>;

const to = step<MutationState, MutationEffect>;
const done = (result: Result) => to(states.done, { kind: 'resolve', result });
const store = to(states.storing, { kind: 'store' });
const direct = to(states.sendingDirect, { kind: 'sendDirect' });
const fromMemory = to(states.sendingFromMemory, { kind: 'sendFromMemory' });
const withdraw = to(states.sendingFromMemory, { kind: 'withdraw' }, { kind: 'sendFromMemory' });
const show = (result: Result, needsStorage: boolean) =>
  to({ kind: 'showing', result, needsStorage }, { kind: 'serverRan' }, { kind: 'show', result, needsStorage });
const each = <const Name extends string, Outcome>(outcome: Outcome, ...names: Name[]) =>
  Object.fromEntries(names.map((name) => [name, outcome])) as Record<Name, Outcome>;

/** Each state ignores the groups of events that it does not name. A new event belongs to no group yet. */
const starts = ignoring(
  ...(['started', 'startedWithoutSession', 'startedHanging'] as const),
  ...(['startedFailing', 'startedFailingOffline', 'startedResuming'] as const),
);
const trials = ignoring('tried', 'triedWithoutRows', 'triedDirect', 'triedWithFiles');
const stores = ignoring('stored', 'storedToWait', 'storedWithoutData', 'notStored', 'full');
const ends = ignoring('failed', 'finished', 'storageHung');
const answers = ignoring('answered', 'keyTaken');
const records = ignoring('sent', 'deferred', 'committed', 'refused', 'cancelled', 'removed', 'cleared');
const none = { ...starts, ...trials, ...stores, ...ends, ...answers, ...records };

const beforeStore = { ...none, failed: done(failure), storageHung: fromMemory };

const duringStore = {
  ...none,
  failed: done(failure),
  stored: to(states.queued, { kind: 'resolve', result: guess }),
  storedToWait: to(states.awaiting, { kind: 'awaitVerdict', hasLimit: true }),
  storedWithoutData: to({ ...states.awaiting, wait: unlisted }, { kind: 'awaitVerdict', hasLimit: false }),
  ...each(withdraw, 'notStored', 'full', 'storageHung'),
};

const confirm = (isCommitted: boolean, waiting: { wait: Wait; answer?: Result }) =>
  to({ kind: 'confirming', isCommitted, ...waiting }, { kind: 'confirm', isCommitted });

const whileConfirming = (state: MutationState & { kind: 'confirming' }) => ({
  ...none,
  answered: to({ ...state, answer }),
  keyTaken: to({ ...state, answer: mismatch }),
  cancelled: done(cancelledResult),
});

const whileRepeating = { ...none, answered: done(answer), finished: done(guess), cancelled: done(cancelledResult) };

const afterResult = { ...none, ...each(to(states.done), 'refused', 'cancelled', 'removed', 'cleared') };

testEachPair<MutationState, MutationEvent, MutationEffect, typeof states, typeof events>({
  folder: 'mutations',
  transition,
  states,
  events,
  expected: {
    called: {
      ...none,
      ...each(to(states.preparing, { kind: 'prepare' }), 'started', 'startedFailingOffline'),
      ...each(fromMemory, 'startedWithoutSession', 'startedHanging', 'startedFailing', 'startedResuming'),
    },
    preparing: {
      ...beforeStore,
      ...each(fromMemory, 'notStored', 'full'),
      tried: store,
      triedWithoutRows: to(states.probing, { kind: 'probe' }),
      triedDirect: direct,
      triedWithFiles: to(states.uploading, { kind: 'upload' }),
    },
    probing: { ...beforeStore, finished: store },
    uploading: { ...beforeStore, finished: direct },
    storing: { ...duringStore, full: to(states.freeing, { kind: 'freeSpace' }) },
    storingAgain: duringStore,
    freeing: {
      ...none,
      finished: to(states.storingAgain, { kind: 'store' }),
      ...each(withdraw, 'notStored', 'full', 'storageHung'),
    },
    sendingDirect: { ...none, failed: done(failure), answered: show(answer, true), keyTaken: show(mismatch, true) },
    sendingFromMemory: {
      ...none,
      failed: done(failure),
      answered: show(answer, false),
      keyTaken: show(mismatch, false),
    },
    showing: { ...none, ...each(done(earlier), 'finished', 'failed', 'storageHung') },
    showingFromMemory: { ...none, ...each(done(earlier), 'finished', 'failed') },
    awaiting: {
      ...none,
      sent: to({ ...states.awaiting, progress: 'sent' }),
      deferred: to({ ...states.awaiting, progress: 'deferred' }),
      answered: to({ ...states.awaiting, answer }),
      keyTaken: to({ ...states.awaiting, answer: mismatch }),
      committed: confirm(true, { wait }),
      removed: confirm(false, { wait }),
      refused: done(refusal),
      cancelled: done(cancelledResult),
      cleared: done(clearedResult),
      ...each(to(states.queued, { kind: 'resolve', result: guess }), 'finished', 'failed', 'storageHung'),
    },
    awaitingUnlisted: {
      ...none,
      deferred: to({ ...states.awaitingUnlisted, progress: 'deferred' }),
      answered: to({ ...states.awaitingUnlisted, answer }),
      keyTaken: to({ ...states.awaitingUnlisted, answer: mismatch }),
      committed: confirm(true, { wait: unlisted, answer: earlier }),
      removed: confirm(false, { wait: unlisted, answer: earlier }),
      refused: to(states.dismissing, { kind: 'dismiss' }),
      cancelled: done(cancelledResult),
      cleared: done(clearedResult),
      ...each(
        to({ kind: 'queued', progress: 'sent' }, { kind: 'resolve', result: earlier }),
        ...(['finished', 'failed', 'storageHung'] as const),
      ),
    },
    confirming: {
      ...whileConfirming(states.confirming),
      finished: to(states.repeating, { kind: 'repeat' }),
      ...each(done(guess), 'failed', 'storageHung'),
    },
    confirmingAnswered: {
      ...whileConfirming(states.confirmingAnswered),
      ...each(done(earlier), 'finished', 'failed', 'storageHung'),
    },
    confirmingVanished: {
      ...whileConfirming(states.confirmingVanished),
      finished: to(states.repeatingVanished, { kind: 'repeat' }),
      ...each(done(vanishedResult), 'failed', 'storageHung'),
    },
    repeating: { ...whileRepeating, ...each(done(guess), 'keyTaken', 'failed') },
    repeatingVanished: { ...whileRepeating, ...each(done(vanishedResult), 'keyTaken', 'failed') },
    dismissing: { ...none, ...each(done(refusal), 'finished', 'failed', 'storageHung') },
    queued: {
      ...afterResult,
      sent: to({ kind: 'queued', progress: 'sent' }),
      deferred: to(states.queuedDeferred),
      committed: to(states.queuedCommitted),
    },
    queuedDeferred: {
      ...afterResult,
      sent: to({ kind: 'queued', progress: 'sent' }),
      committed: to(states.queuedCommitted),
    },
    queuedCommitted: afterResult,
    done: none,
  },
});

test('the results that the machine makes itself have their codes', () => {
  const codes = [cancelledResult, clearedResult, vanishedResult].map(({ errors }) => errors?.[0]?.extensions?.code);

  expect(codes).toEqual(['CANCELLED', 'OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN']);
});

test('only these states hold up the next mutation', () => {
  const kindsWhere = (holds: (state: MutationState) => boolean) => [
    ...new Set(Object.values<MutationState>(states).flatMap((state) => (holds(state) ? state.kind : []))),
  ];

  expect(kindsWhere(blocksNextStart)).toEqual(['called', 'preparing', 'probing']);
  expect(kindsWhere(blocksNextSend)).toEqual([
    ...kindsWhere(blocksNextStart),
    'storing',
    'freeing',
    'sendingFromMemory',
  ]);
});

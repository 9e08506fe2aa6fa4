import { step } from '../../../../clients/client/machines/machine.ts';
import { type StorageEvent, type StorageState, transition } from '../../../../clients/client/storage/transitions.ts';
import { StorageError } from '../../../../clients/storage/storage.ts';
import { ignoring, type Samples, testEachPair } from './pairs.ts';

const earlier = new StorageError('earlier');
const error = new StorageError('now');

const unlocking = { kind: 'unlocking', isLate: false } as const;
const lateUnlocking = { kind: 'unlocking', isLate: true } as const;
const locked = { kind: 'locked', error: earlier } as const;
const opening = { kind: 'opening', isLate: false } as const;
const lateOpening = { kind: 'opening', isLate: true } as const;
const ready = { kind: 'ready' } as const;
const failing = { kind: 'failing', error: earlier } as const;
const resuming = { kind: 'resuming' } as const;

type Responding = Exclude<StorageState, { kind: 'hanging' }>;
const hangingIn = (otherwise: Responding) => ({ kind: 'hanging', error: earlier, otherwise }) as const;

const states = {
  unlocking,
  lateUnlocking,
  locked,
  opening,
  lateOpening,
  ready,
  failing,
  resuming,
  hanging: hangingIn(ready),
  hangingUnlocking: hangingIn(unlocking),
  hangingLocked: hangingIn(locked),
  hangingOpening: hangingIn(opening),
  hangingFailing: hangingIn(failing),
  hangingResuming: hangingIn(resuming),
} satisfies Samples<StorageState>;

const events = {
  unlocked: { kind: 'unlocked' },
  keyRefused: { kind: 'keyRefused', error },
  sessionOpened: { kind: 'sessionOpened' },
  sessionReplaced: { kind: 'sessionReplaced' },
  failed: { kind: 'failed', error },
  recovered: { kind: 'recovered' },
  caughtUp: { kind: 'caughtUp' },
  stalled: { kind: 'stalled', error },
  answered: { kind: 'answered' },
} satisfies Samples<StorageEvent>;

const to = (state: StorageState) => step<StorageState, { kind: 'catchUp' }>(state);
const resumes = step<StorageState, { kind: 'catchUp' }>(resuming, { kind: 'catchUp' });
const stalls = (otherwise: Responding) => to({ kind: 'hanging', error, otherwise });
const nowLocked = { kind: 'locked', error } as const;
const nowFailing = { kind: 'failing', error } as const;
const ofSession = ignoring('sessionOpened', 'sessionReplaced', 'failed', 'recovered', 'caughtUp');
const ofKey = ignoring('unlocked', 'keyRefused');

testEachPair({
  folder: 'storage',
  transition,
  states,
  events,
  expected: {
    unlocking: {
      ...ofSession,
      unlocked: to(opening),
      keyRefused: to(nowLocked),
      stalled: stalls(unlocking),
      answered: 'ignored',
    },
    lateUnlocking: {
      ...ofSession,
      unlocked: to(lateOpening),
      keyRefused: to(nowLocked),
      stalled: stalls(lateUnlocking),
      answered: 'ignored',
    },
    locked: {
      ...ofSession,
      unlocked: to(opening),
      keyRefused: to(nowLocked),
      stalled: stalls(locked),
      answered: 'ignored',
    },
    opening: {
      ...ofKey,
      ...ignoring('sessionReplaced', 'recovered', 'caughtUp', 'answered'),
      sessionOpened: to(ready),
      failed: to(nowFailing),
      stalled: stalls(opening),
    },
    lateOpening: {
      ...ofKey,
      ...ignoring('sessionReplaced', 'recovered', 'caughtUp', 'answered'),
      sessionOpened: resumes,
      failed: to(nowFailing),
      stalled: stalls(lateOpening),
    },
    ready: {
      ...ofKey,
      ...ignoring('sessionOpened', 'recovered', 'caughtUp', 'answered'),
      sessionReplaced: to(opening),
      failed: to(nowFailing),
      stalled: stalls(ready),
    },
    failing: {
      ...ofKey,
      ...ignoring('sessionOpened', 'caughtUp', 'answered'),
      sessionReplaced: to(lateOpening),
      failed: to(nowFailing),
      recovered: resumes,
      stalled: stalls(failing),
    },
    resuming: {
      ...ofKey,
      ...ignoring('sessionOpened', 'recovered', 'answered'),
      sessionReplaced: to(lateOpening),
      failed: to(nowFailing),
      caughtUp: to(ready),
      stalled: stalls(resuming),
    },
    hanging: {
      ...ofKey,
      ...ignoring('sessionOpened', 'recovered', 'caughtUp', 'stalled'),
      sessionReplaced: to(hangingIn(opening)),
      failed: to(hangingIn(nowFailing)),
      answered: resumes,
    },
    hangingUnlocking: {
      ...ofSession,
      unlocked: to(hangingIn(opening)),
      keyRefused: to(hangingIn(nowLocked)),
      stalled: 'ignored',
      answered: to(lateUnlocking),
    },
    hangingLocked: {
      ...ofSession,
      unlocked: to(hangingIn(opening)),
      keyRefused: to(hangingIn(nowLocked)),
      stalled: 'ignored',
      answered: to(locked),
    },
    hangingOpening: {
      ...ofKey,
      ...ignoring('sessionReplaced', 'recovered', 'caughtUp', 'stalled'),
      sessionOpened: to(hangingIn(ready)),
      failed: to(hangingIn(nowFailing)),
      answered: to(lateOpening),
    },
    hangingFailing: {
      ...ofKey,
      ...ignoring('sessionOpened', 'caughtUp', 'stalled'),
      sessionReplaced: to(hangingIn(lateOpening)),
      failed: to(hangingIn(nowFailing)),
      recovered: to(hangingIn(resuming)),
      answered: to(failing),
    },
    hangingResuming: {
      ...ofKey,
      ...ignoring('sessionOpened', 'recovered', 'stalled'),
      sessionReplaced: to(hangingIn(lateOpening)),
      failed: to(hangingIn(nowFailing)),
      caughtUp: to(hangingIn(ready)),
      answered: resumes,
    },
  },
});

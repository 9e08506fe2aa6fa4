/** The states, events and effects of a watch. transitions.ts has the drawing, and README.md the table. */
import type { FormattedExecutionResult } from 'graphql';
import type { Growth, Uncovered } from '../../device/engine-types.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import type { Result } from '../api/types.ts';
import { type Step, step } from '../machines/machine.ts';
import type { Policy } from './policy.ts';

type Errors = Result['errors'];

/** The phases in which the server has been asked, and has not answered yet. */
type Unanswered = { readonly kind: 'askingServer' } | { readonly kind: 'serverUnreachable'; readonly refusal: Errors };

/** Who answers the watch. */
export type Phase =
  | { readonly kind: 'starting' | 'onDevice' | 'awaitingRows' | 'stopped' }
  | { readonly kind: 'growingWindows'; readonly wasOnDevice: boolean }
  | Unanswered
  | { readonly kind: 'checkingUser'; readonly before: Unanswered; readonly held: readonly ServerEvent[] }
  | { readonly kind: 'live' | 'liveBehindWrites' | 'reconnecting'; readonly answer: ServerAnswer };

/** The last result that the watch has chosen. The app has it if it is `shown`. A `held` one awaits a catch-up. */
export type Screen =
  | { readonly kind: 'empty' }
  | {
      readonly kind: 'held' | 'shown';
      readonly result: Result;
      /** The addresses of the result's holes. */
      readonly holes: readonly string[];
      /** The last answer of the server from which a result has taken data. */
      readonly answer: ServerAnswer | undefined;
    };

export interface Lack {
  readonly uncovered: Uncovered;
  /** The server's values with which the device has run the query. */
  readonly values: ServerValues | undefined;
}

/** The device's run of the operation. While the run `covers` the operation, the app gets each of its results. */
export type DeviceRunState = { readonly kind: 'off' | 'running' | 'covers' } | ({ readonly kind: 'lacks' } & Lack);

interface Shared {
  readonly screen: Screen;
  readonly device: DeviceRunState;
  /** `recovering`: the storage works again, but the device's rows may be older than what the server has shown. */
  readonly storage: 'usable' | 'bypassed' | 'recovering';
  /** Counts the growths of windows in a row. It is 0 while no window grows. */
  readonly growthRound: number;
  /** Whether the device has shown a write of the user that the server's answers may lack. */
  readonly areWritesAhead: boolean;
  /** Whether a result with a new hole is waiting for the server's value. */
  readonly holdsNewHole: boolean;
}

export type WatchState = Phase & Shared;

/**
 * Why the device's run has begun, which is also the cause of its first answer.
 * `handover`: the app has had all events up to the device's present version from the server.
 */
export type RunCause = 'start' | 'serverFailure' | 'handover';

export type Cause = RunCause | 'ownWrite' | 'sync';

export type ServerEvent =
  | {
      readonly kind: 'serverAnswered';
      readonly answer: ServerAnswer;
      /** False if the access token may name another user by now. */
      readonly isUserCertain: boolean;
      /** For a subscription: whether this first event describes the state that the device's events have led to. */
      readonly repeatsDevice: boolean;
    }
  | { readonly kind: 'serverInterrupted' }
  | { readonly kind: 'serverEnded' };

export type WatchEvent =
  | ServerEvent
  | { readonly kind: 'started' }
  /** Takes the place of `started` if the app has had this answer before the engine was there. */
  | { readonly kind: 'continued'; readonly answer: ServerAnswer }
  | { readonly kind: 'deviceAnswered'; readonly result: FormattedExecutionResult; readonly cause: Cause }
  | ({ readonly kind: 'deviceLacks'; readonly cause: Cause } & Lack)
  | { readonly kind: 'deviceScanning' }
  | { readonly kind: 'growthEnded'; readonly hasGrown: boolean }
  | { readonly kind: 'rowsOverdue' }
  | { readonly kind: 'serverFailed'; readonly refusal: Errors }
  | { readonly kind: 'userChecked' }
  | { readonly kind: 'writesArrived' }
  | { readonly kind: 'holdExpired' }
  | { readonly kind: 'catchUpEnded' }
  | { readonly kind: 'storageBypassed' }
  | { readonly kind: 'storageRestored' }
  /** `isExact`: the server has sent all its results up to the device's version, and no write is pending. */
  | { readonly kind: 'deviceCaughtUp'; readonly token: string; readonly isExact: boolean }
  | { readonly kind: 'userWrote' }
  | { readonly kind: 'stop' };

export type EventOf<Kind extends WatchEvent['kind']> = Extract<WatchEvent, { readonly kind: Kind }>;

/** Why the app does not get a result. README.md explains each. */
export type Reason =
  | 'unchanged'
  | 'noData'
  | 'serverFirst'
  | 'newHole'
  | 'mayBeOutdated'
  | 'lacksOwnWrites'
  | 'userUncertain'
  | 'storageBypassed';

export type WatchEffect =
  | { readonly kind: 'show'; readonly result: Result }
  /** Does nothing. It tells the reader of a trace why the app has got no result. */
  | { readonly kind: 'withhold'; readonly reason: Reason }
  | { readonly kind: 'runOnDevice'; readonly cause: RunCause }
  | { readonly kind: 'growWindows'; readonly growths: readonly Growth[] }
  | { readonly kind: 'noteSeen' | 'keepValues'; readonly answer: ServerAnswer }
  | { readonly kind: 'catchUpWithServer'; readonly token: string }
  | { readonly kind: 'awaitRows' | 'askServer' | 'checkUser' | 'awaitWrites' | 'startHold' | 'catchUp' | 'end' };

export type WatchStep = Step<WatchState, WatchEffect>;

/** Facts about the client that transitions need. They are passed in with each event, so that transitions stay pure. */
export interface Context {
  readonly policy: Policy;
  readonly isConnected: boolean;
  /** Whether the device shows writes that the sync has not confirmed. */
  readonly hasPendingWrites: boolean;
  /** Whether the rows were last up to date before this session began. */
  readonly isFirstCatchUpDue: boolean;
  /** The causality token of the device's rows. */
  readonly deviceVersion: string | undefined;
  /** Set while the storage fails or hangs. */
  readonly storageErrors: Errors;
  readonly isStorageHanging: boolean;
}

export const initialState = (isBypassed: boolean): WatchState => ({
  kind: 'starting',
  screen: { kind: 'empty' },
  device: { kind: 'off' },
  storage: isBypassed ? 'bypassed' : 'usable',
  growthRound: 0,
  areWritesAhead: false,
  holdsNewHole: false,
});

/** Unlike a spread, it drops the members of the former phase. */
export function enter(state: Shared, phase: Phase): WatchState {
  const { screen, device, storage, growthRound, areWritesAhead, holdsNewHole } = state;
  return { ...phase, screen, device, storage, growthRound, areWritesAhead, holdsNewHole };
}

/** Continues a step with a further one, and joins their effects. */
export function andThen(first: WatchStep, next: (state: WatchState) => WatchStep): WatchStep {
  const second = next(first.state);
  return step(second.state, ...first.effects, ...second.effects);
}

export const withhold = (state: WatchState, reason: Reason): WatchStep => step(state, { kind: 'withhold', reason });

export const runOnDevice = (state: WatchState, cause: RunCause): WatchStep =>
  step({ ...state, device: { kind: 'running' } }, { kind: 'runOnDevice', cause });

export const answerOf = (state: WatchState) => ('answer' in state ? state.answer : undefined);

export const isLive = ({ kind }: WatchState): boolean => kind === 'live' || kind === 'liveBehindWrites';

/** Whether the watch has a subscription at the server. */
export const isAtServer = (state: WatchState): boolean =>
  'answer' in state || ['askingServer', 'serverUnreachable', 'checkingUser'].includes(state.kind);

/** Set if the server has failed to give a first answer. That holds until its late answer may be shown. */
export function failureOf(state: WatchState): { readonly refusal: Errors } | undefined {
  const phase = state.kind === 'checkingUser' ? state.before : state;
  return phase.kind === 'serverUnreachable' ? phase : undefined;
}

export const resultOn = (screen: Screen): Result | undefined => (screen.kind === 'empty' ? undefined : screen.result);

/** The background work of a watch. An effect starts a task, which ends with the first state that does not need it. */
export const needsTask = {
  device: ({ device }) => device.kind !== 'off',
  server: isAtServer,
  growth: ({ growthRound }) => growthRound > 0,
  rows: ({ kind }) => kind === 'awaitingRows',
  user: ({ kind }) => kind === 'checkingUser',
  writes: ({ kind }) => kind === 'liveBehindWrites',
  hold: ({ holdsNewHole }) => holdsNewHole,
  catchUp: ({ screen }) => screen.kind === 'held',
  recovery: ({ storage }) => storage === 'recovering',
  firstWrite: ({ storage }) => storage === 'recovering',
} satisfies Record<string, (state: WatchState) => boolean>;

export type Task = keyof typeof needsTask;

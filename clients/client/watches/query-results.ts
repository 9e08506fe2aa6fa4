/**
 * Chooses the result of a watched query that the device cannot answer alone. There are two candidates: the server's
 * live answer, and the merged result, which is the device's rows with the server's last values in their holes.
 *
 * The server's answer is of one version, so it wins, unless it may lack the user's own writes.
 */
import { sameJson } from '../../device/results.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import { step } from '../machines/machine.ts';
import { offlineResult } from './offline-result.ts';
import { showIfChanged, withSeen } from './screen.ts';
import {
  andThen,
  answerOf,
  type Context,
  failureOf,
  isLive,
  type Lack,
  resultOn,
  type WatchState,
  type WatchStep,
  withhold,
} from './states.ts';

interface Merged extends Lack {
  readonly result: Result;
  readonly holes: readonly string[];
}

function mergedOf(state: WatchState): Merged | undefined {
  if (state.device.kind !== 'lacks') return undefined;
  const { uncovered, values } = state.device;
  const result = offlineResult(uncovered, values);
  return { uncovered, values, result, holes: uncovered.merged?.unfilled ?? [] };
}

/** A hole is no `null` of the server, although the two look the same in the data. */
const differsFrom = ({ result, holes }: Merged, answer: ServerAnswer | undefined): boolean =>
  Boolean(result.data) && (holes.length > 0 || !sameJson(result.data, answer?.result.data));

export function showServerAnswer(state: WatchState, answer: ServerAnswer, context: Context): WatchStep {
  const shown = showIfChanged(state, resultFrom('server', answer.result), context);
  return answer.result.data ? withSeen(shown, answer) : shown;
}

/** @param isUrgent whether the app should hear now, even of holes: the user has written, or the server has failed */
export function chooseResult(state: WatchState, context: Context, isUrgent = false): WatchStep {
  const answer = answerOf(state);
  const merged = mergedOf(state);
  const differs = merged !== undefined && differsFrom(merged, answer);
  const showsWrite = differs && context.hasPendingWrites && state.storage === 'usable';
  const next = showsWrite ? { ...state, areWritesAhead: true } : state;
  if (answer === undefined || !isLive(state)) return merged ? offer(next, merged, context, isUrgent) : step(next);
  if (!next.areWritesAhead) return showServerAnswer(next, answer, context);

  const waiting: WatchState = { ...next, kind: 'liveBehindWrites', answer };
  // Each further write starts the wait again.
  const isWaitCurrent = state.kind === 'liveBehindWrites' && !showsWrite;
  return andThen(isWaitCurrent ? step(waiting) : step(waiting, { kind: 'awaitWrites' }), () => {
    if (!answer.result.data || (merged && !differs)) return showServerAnswer(waiting, answer, context);
    return merged ? offer(waiting, merged, context, isUrgent) : withhold(waiting, 'lacksOwnWrites');
  });
}

/** Shows the merged result, unless the server is likely to give a better one soon. */
function offer(state: WatchState, merged: Merged, context: Context, isUrgent: boolean): WatchStep {
  if (!merged.result.data) return offerError(state, merged, context, isUrgent);
  const isFirstAwaited = state.screen.kind === 'empty' && !isLive(state) && !failureOf(state);
  if (isFirstAwaited && !mayStartWith(merged, context)) return withhold(state, 'serverFirst');
  if (!isFirstAwaited && !mayShowHoles(state, merged, context, isUrgent)) return holdForValues(state);
  const { result, holes, values } = merged;
  // Stored values need no note, because all their documents are rows of the device.
  return withSeen(showIfChanged(state, result, context, holes), values instanceof ServerAnswer ? values : undefined);
}

/** A page that the device has in part, and that says so, is as good a start as stored values. */
const mayStartWith = ({ holes, uncovered }: Merged, { policy }: Context): boolean =>
  holes.length === 0 && (policy.startsWith === 'rowsAndValues' || Boolean(uncovered.offline.data));

function mayShowHoles(state: WatchState, { holes }: Merged, context: Context, isUrgent: boolean): boolean {
  const { screen } = state;
  const isOffline = failureOf(state) !== undefined || !context.isConnected;
  const mayShowNewHoles = isOffline || !context.policy.awaitsValues;
  if (isUrgent && mayShowNewHoles) return true;
  if (screen.kind === 'empty') return mayShowNewHoles || holes.length === 0;
  const shownHoles = new Set(screen.holes);
  return holes.every((hole) => shownHoles.has(hole));
}

function holdForValues(state: WatchState): WatchStep {
  if (state.holdsNewHole) return withhold(state, 'newHole');
  return step({ ...state, holdsNewHole: true }, { kind: 'withhold', reason: 'newHole' }, { kind: 'startHold' });
}

/** The device has no data. That is an error only once the server has failed, too. */
function offerError(state: WatchState, merged: Merged, context: Context, isUrgent: boolean): WatchStep {
  const failure = failureOf(state);
  const hasShownData = Boolean(resultOn(state.screen)?.data);
  // A pending write must not turn a screen with data into an error.
  const isDue = hasShownData ? !context.hasPendingWrites : isUrgent;
  if (failure === undefined || !isDue) return withhold(state, 'noData');
  return showIfChanged(state, errorResult(merged.result, failure.refusal, context), context, merged.holes);
}

/** Names the first cause that applies: the server's refusal, the storage's failure, or what is not synced. */
export function errorResult(local: Result, refusal: Result['errors'], { storageErrors }: Context): Result {
  if (refusal) return resultFrom('server', { errors: refusal });
  return storageErrors ? resultFrom('device', { errors: storageErrors }) : local;
}

/** A write may wait for long, as behind an upload. The changes of other users must show meanwhile. */
export function endHold(holding: WatchState, context: Context): WatchStep {
  if (!holding.holdsNewHole) return step(holding);
  const { isConnected, hasPendingWrites, policy } = context;
  const state = { ...holding, holdsNewHole: false };
  const answer = isLive(state) ? answerOf(state) : undefined;
  const prefersServer = answer && isConnected && policy.awaitsValues;
  const first = prefersServer ? showServerAnswer(state, answer, context) : step<WatchState, never>(state);
  return andThen(first, (next) => chooseResult(next, context, !isConnected || hasPendingWrites));
}

/**
 * The transitions of a watch whose storage fails or hangs. The device's rows may then be outdated, so the server
 * answers while it can, and the device only offline.
 *
 *   usable ── storageBypassed ──▶ bypassed ── storageRestored ──▶ recovering ── deviceCaughtUp ──▶ usable
 */
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import { resultFrom, tokenIn } from '../api/results.ts';
import { step } from '../machines/machine.ts';
import { isBehind } from '../seen/token-order.ts';
import { showServerAnswer } from './query-results.ts';
import {
  answerOf,
  type Cause,
  type Context,
  type EventOf,
  enter,
  failureOf,
  isAtServer,
  isLive,
  type RunCause,
  resultOn,
  runOnDevice,
  type Screen,
  type WatchState,
  type WatchStep,
} from './states.ts';

/** Ends each wait for the session, which may be stuck, and turns to the server. */
export function bypass(former: WatchState, context: Context): WatchStep {
  const state: WatchState = {
    ...former,
    storage: 'bypassed',
    growthRound: 0,
    areWritesAhead: false,
    holdsNewHole: false,
    // The app has never had a held result, so the watch has yet to begin.
    ...(former.screen.kind === 'held' && { screen: { kind: 'empty' }, device: { kind: 'off' } }),
  };
  if (!isAtServer(state)) return step(enter(state, { kind: 'askingServer' }), { kind: 'askServer' });
  const answer = answerOf(state);
  if (answer === undefined || !isLive(state)) return fallBackOnDevice(state);
  const live = enter({ ...state, device: { kind: 'off' } }, { kind: 'live', answer });
  return context.policy.isSubscription ? step(live) : showServerAnswer(live, answer, context);
}

/** The app has this answer, which no subscription keeps up to date yet. The device's rows may be older. */
export function continueFrom(state: WatchState, answer: ServerAnswer): WatchStep {
  if (state.kind !== 'starting' || state.device.kind !== 'off') return step(state);
  const screen: Screen = { kind: 'shown', result: resultFrom('server', answer.result), holes: [], answer };
  return step(enter({ ...state, screen, storage: 'bypassed' }, { kind: 'reconnecting', answer }), {
    kind: 'askServer',
  });
}

/** Lets the device stand in if the server cannot answer. */
export function fallBackOnDevice(state: WatchState): WatchStep {
  if (state.device.kind === 'covers') return step(state);
  if (failureOf(state)) return runOnDevice(state, 'serverFailure');
  return state.kind === 'reconnecting' ? runOnDevice(state, 'start') : step(state);
}

function hasDeviceReached(state: WatchState, { deviceVersion }: Context): boolean {
  const answer = answerOf(state);
  return answer !== undefined && isBehind(deviceVersion, tokenIn(answer.result)) === false;
}

/** Whether the app may get a result of the device although the storage is not usable. */
export function mayDeviceStandIn(state: WatchState, context: Context): boolean {
  if (state.device.kind === 'covers' || failureOf(state)) return true;
  // Older rows would be a step back in time. Only the user's own writes are worth that, and a hanging storage takes no
  // new ones. It even keeps those pending that the server has committed.
  const mayHaveNewWrites = context.hasPendingWrites && !context.isStorageHanging;
  if (state.kind === 'reconnecting') return mayHaveNewWrites || hasDeviceReached(state, context);
  // A watch that the device has answered so far goes on like that until the server's first answer.
  return !isLive(state) && state.screen.kind === 'shown';
}

/**
 * Whether a query ignores a change of the rows, because the server is about to answer. Such a change takes a mutation
 * that the storage has refused off the device, perhaps before the sync has brought its effect.
 */
export function awaitsServer({ kind, storage }: WatchState, cause: Cause, { isConnected, policy }: Context): boolean {
  const isAsking = kind === 'askingServer' && isConnected;
  return isAsking && storage === 'bypassed' && cause === 'sync' && !policy.isSubscription;
}

/** The server goes on answering until the device has all that the server has shown. */
export function recover(state: WatchState): WatchStep {
  const answer = answerOf(state);
  const token = answer && tokenIn(answer.result);
  if (token === undefined) return resume(state, failureOf(state) ? 'serverFailure' : 'start');
  return step({ ...state, storage: 'recovering' }, { kind: 'catchUpWithServer', token });
}

export function finishRecovery(state: WatchState, event: EventOf<'deviceCaughtUp'>, context: Context): WatchStep {
  if (state.storage !== 'recovering') return step(state);
  const isLatest = tokenIn(answerOf(state)?.result ?? {}) === event.token;
  if (isLatest) return resume(state, event.isExact && isLive(state) ? 'handover' : 'start');
  // The server has shown a newer result during the catch-up.
  return hasDeviceReached(state, context) ? resume(state, 'start') : recover(state);
}

export function resume(bypassed: WatchState, cause: RunCause): WatchStep {
  const state: WatchState = { ...bypassed, storage: 'usable' };
  // A stand-in that equalled the server's result was not shown, so the app has yet to learn who answers.
  const isShown = state.device.kind === 'covers' && resultOn(state.screen)?.extensions.source === 'device';
  return isShown ? step(enter(state, { kind: 'onDevice' })) : runOnDevice(state, cause);
}

/**
 * Chooses the events of a subscription. An event is never merged: it comes whole from the device or from the server.
 *
 * Each source begins with an event that describes the whole state, and continues with differences. When the storage
 * makes a subscription change its source, that first event is dropped if the app is known to have this state.
 * Otherwise the app gets it, with `initial: true` as after a reconnect, and so misses nothing.
 */
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import { step } from '../machines/machine.ts';
import { withSchemaHint } from '../rows/shown-state.ts';
import { errorResult } from './query-results.ts';
import { hasSameContent, show, skip, withSeen } from './screen.ts';
import {
  type Cause,
  type Context,
  type EventOf,
  failureOf,
  isAtServer,
  type Lack,
  resultOn,
  type WatchState,
  type WatchStep,
  withhold,
} from './states.ts';

export const isFirstOfRun = (cause: Cause): boolean => cause !== 'ownWrite' && cause !== 'sync';

export function showDeviceEvent(state: WatchState, event: Result, cause: Cause, context: Context): WatchStep {
  const isKnown = cause === 'handover' || (isFirstOfRun(cause) && hasSameContent(event, resultOn(state.screen)));
  return isKnown ? skip(state, event) : show(state, event, context);
}

export function showServerEvent(state: WatchState, event: EventOf<'serverAnswered'>, context: Context): WatchStep {
  const result = resultFrom('server', event.answer.result);
  return withSeen(event.repeatsDevice ? skip(state, result) : show(state, result, context), event.answer);
}

/**
 * The device lacks rows, but may have the start of the page.
 * @param former the state before the device's answer
 */
export function showShortEvent(
  state: WatchState,
  former: WatchState,
  { uncovered, cause }: EventOf<'deviceLacks'>,
  context: Context,
): WatchStep {
  if (cause === 'serverFailure' && !uncovered.offline.data) return showFailure(state, { uncovered }, context);
  if (!uncovered.offline.data) return withhold(state, 'noData');
  const isServerDue = former.device.kind === 'lacks' || isAtServer(former);
  if (isServerDue && context.isConnected) return withhold(state, 'serverFirst');
  return showDeviceEvent(
    state,
    resultFrom('device', uncovered.offline),
    cause === 'handover' ? 'start' : cause,
    context,
  );
}

/** The server has failed to give a first event. */
export function showFailure(state: WatchState, { uncovered }: Pick<Lack, 'uncovered'>, context: Context): WatchStep {
  const refusal = failureOf(state)?.refusal;
  if (uncovered.offline.data && !refusal) return step(state);
  const local = resultFrom('device', withSchemaHint(uncovered.offline));
  return showDeviceEvent(state, errorResult(local, refusal, context), 'serverFailure', context);
}

/**
 * The state machine of a watched query or subscription. The device answers what its rows cover, and the server
 * answers the rest. README.md has the table of all transitions.
 *
 *   starting ── deviceAnswered ──▶ onDevice ◀── deviceAnswered, in any state
 *      │ deviceLacks                  │ deviceLacks
 *      ▼                              ▼
 *   growingWindows ────────────▶ awaitingRows     (each is left out if it can bring no rows)
 *      │ growthEnded                  │ rowsOverdue
 *      ▼                              │
 *   askingServer ◀────────────────────┘ ◀── storageBypassed, in any state above
 *      │      └── serverFailed ──▶ serverUnreachable
 *      │ serverAnswered               │ serverAnswered
 *      ▼                              │
 *   checkingUser ◀────────────────────┘           (left out if the user is certain)
 *      │ userChecked
 *      ▼      ── the user writes ──▶
 *    live     ◀── writesArrived ───  liveBehindWrites
 *    │  ▲ serverAnswered                 │
 *    ▼  │                                │ serverInterrupted
 *   reconnecting ◀───────────────────────┘
 *
 * This file decides who answers. query-results.ts and subscription-events.ts decide what the app gets, and bypass.ts
 * has the transitions for a storage that fails. All are pure.
 */
import { resultFrom } from '../api/results.ts';
import { step } from '../machines/machine.ts';
import {
  awaitsServer,
  bypass,
  continueFrom,
  fallBackOnDevice,
  finishRecovery,
  mayDeviceStandIn,
  recover,
  resume,
} from './bypass.ts';
import { chooseResult, endHold, showServerAnswer } from './query-results.ts';
import { releaseHeld, show, showIfChanged } from './screen.ts';
import {
  andThen,
  answerOf,
  type Context,
  type EventOf,
  enter,
  initialState,
  isAtServer,
  isLive,
  runOnDevice,
  type ServerEvent,
  type WatchEvent,
  type WatchState,
  type WatchStep,
  withhold,
} from './states.ts';
import { isFirstOfRun, showDeviceEvent, showFailure, showServerEvent, showShortEvent } from './subscription-events.ts';

/** Ties at a window's edge, or a distant cursor, may need any number of rows. The server then answers sooner. */
const mostGrowths = 4;

type DeviceEvent = EventOf<'deviceAnswered' | 'deviceLacks' | 'deviceScanning'>;

export function transition(state: WatchState, event: WatchEvent, context: Context): WatchStep {
  if (state.kind === 'stopped') return step(state);
  switch (event.kind) {
    case 'started':
      return start(state);
    case 'continued':
      return continueFrom(state, event.answer);
    case 'deviceAnswered':
    case 'deviceLacks':
    case 'deviceScanning':
      return deviceEvent(state, event, context);
    case 'growthEnded':
      return growthEnded(state, event, context);
    case 'rowsOverdue':
      return state.kind === 'awaitingRows' ? askServer(state) : step(state);
    case 'serverAnswered':
    case 'serverInterrupted':
    case 'serverEnded':
      return serverEvent(state, event, context);
    case 'serverFailed':
      return serverFailed(state, event, context);
    case 'userChecked':
      return step(state.kind === 'checkingUser' ? enter(state, state.before) : state);
    case 'writesArrived':
      return writesArrived(state, context);
    case 'holdExpired':
      return endHold(state, context);
    case 'catchUpEnded':
      return releaseHeld(state);
    case 'storageBypassed':
      return bypass(state, context);
    case 'storageRestored':
      return state.storage === 'bypassed' ? recover(state) : step(state);
    case 'deviceCaughtUp':
      return finishRecovery(state, event, context);
    case 'userWrote':
      return state.storage === 'recovering' ? resume(state, 'start') : step(state);
    case 'stop':
      return step(enter(initialState(false), { kind: 'stopped' }));
  }
}

function start(state: WatchState): WatchStep {
  if (state.kind !== 'starting' || state.device.kind !== 'off') return step(state);
  return state.storage === 'usable' ? runOnDevice(state, 'start') : askServer(state);
}

const askServer = (state: WatchState): WatchStep => step(enter(state, { kind: 'askingServer' }), { kind: 'askServer' });

function deviceEvent(state: WatchState, event: DeviceEvent, context: Context): WatchStep {
  if (state.device.kind === 'off') return step(state);
  if (event.kind === 'deviceScanning') return deviceScanning(state, context);
  if (awaitsServer(state, event.cause, context))
    return withhold({ ...state, device: { kind: 'running' } }, 'storageBypassed');
  return event.kind === 'deviceLacks' ? deviceLacks(state, event, context) : deviceAnswered(state, event, context);
}

const covers = { kind: 'covers' } as const;

function deviceAnswered(state: WatchState, event: EventOf<'deviceAnswered'>, context: Context): WatchStep {
  const result = resultFrom('device', event.result);
  // Nearly all events of a watch take this path.
  if (state.kind === 'onDevice') return show(state, result, context);
  const { isSubscription } = context.policy;
  if (state.storage === 'usable') {
    const next = enter({ ...state, device: covers, growthRound: 0 }, { kind: 'onDevice' });
    return isSubscription ? showDeviceEvent(next, result, event.cause, context) : show(next, result, context);
  }
  if (!mayDeviceStandIn(state, context)) return withhold({ ...state, device: { kind: 'running' } }, 'storageBypassed');
  if (!isSubscription) return showIfChanged({ ...state, device: covers }, result, context);
  // This event is the difference from one that was withheld, so the device must begin again with the whole state.
  if (state.device.kind === 'running' && !isFirstOfRun(event.cause)) return runOnDevice(state, 'start');
  return showDeviceEvent({ ...state, device: covers }, result, event.cause, context);
}

function deviceLacks(former: WatchState, event: EventOf<'deviceLacks'>, context: Context): WatchStep {
  const { uncovered, values, cause } = event;
  const isUsable = former.storage === 'usable';
  if (!isUsable && !mayDeviceStandIn(former, context)) return withhold(former, 'storageBypassed');
  const lacking: WatchState = { ...former, device: { kind: 'lacks', uncovered, values } };
  return andThen(isUsable ? seekRows(lacking, context) : step(lacking), (state) => {
    if (context.policy.isSubscription) return showShortEvent(state, former, event, context);
    const chosen = chooseResult(state, context, cause === 'ownWrite' || cause === 'serverFailure');
    const answer = isLive(state) ? answerOf(state) : undefined;
    return answer ? step(chosen.state, { kind: 'keepValues', answer }, ...chosen.effects) : chosen;
  });
}

/** Grows the windows that are too short. That is worth it at the server too, because the device can then take over. */
function seekRows(state: WatchState, context: Context): WatchStep {
  if (state.growthRound > 0 || state.kind === 'awaitingRows') return step(state);
  if (isAtServer(state)) return grow(state, context);
  return grow(enter(state, { kind: 'growingWindows', wasOnDevice: state.kind === 'onDevice' }), context);
}

function grow(state: WatchState, context: Context): WatchStep {
  const growths = state.device.kind === 'lacks' ? state.device.uncovered.growths : undefined;
  if (growths === undefined || state.growthRound === mostGrowths) return stopGrowing(state, context);
  return step({ ...state, growthRound: state.growthRound + 1 }, { kind: 'growWindows', growths });
}

function growthEnded(state: WatchState, { hasGrown }: EventOf<'growthEnded'>, context: Context): WatchStep {
  if (state.growthRound === 0) return step(state);
  return hasGrown ? grow(state, context) : stopGrowing(state, context);
}

function stopGrowing(growing: WatchState, { policy }: Context): WatchStep {
  const state = { ...growing, growthRound: 0 };
  if (state.kind !== 'growingWindows') return step(state);
  // `autoSync` is probably loading the missing rows, which spares the server a live query.
  const expectsRows = state.wasOnDevice && policy.hasAutoSync;
  return expectsRows ? step(enter(state, { kind: 'awaitingRows' }), { kind: 'awaitRows' }) : askServer(state);
}

/** A long scan on the device must not delay the server's answer, unless that answer may lack a write. */
function deviceScanning(state: WatchState, context: Context): WatchStep {
  const isAnswerWaiting = isLive(state) && !context.policy.isSubscription;
  return isAnswerWaiting && !context.hasPendingWrites ? chooseResult(state, context) : step(state);
}

function serverEvent(state: WatchState, event: ServerEvent, context: Context): WatchStep {
  if (!isAtServer(state)) return step(state);
  if (state.kind === 'checkingUser') return withhold({ ...state, held: [...state.held, event] }, 'userUncertain');
  if (event.kind === 'serverEnded') return step(state, { kind: 'end' });
  if (event.kind === 'serverAnswered') return serverAnswered(state, event, context);
  const answer = answerOf(state);
  if (answer === undefined || !isLive(state)) return step(state);
  const next = enter(state, { kind: 'reconnecting', answer });
  return state.storage === 'usable' ? step(next) : fallBackOnDevice(next);
}

function serverAnswered(state: WatchState, event: EventOf<'serverAnswered'>, context: Context): WatchStep {
  const { answer } = event;
  const before = unansweredPhase(state);
  // The app must not get the former user's data (V25):
  // 1. The watch asks the server as Ann.
  // 2. Bob signs in, and the client has not read the access token since.
  // 3. Ann's answer arrives.
  // So the first answer waits for a check of the token. If the user has changed, that check stops the watch.
  if (before && !event.isUserCertain) {
    const checking = withhold(enter(state, { kind: 'checkingUser', before, held: [event] }), 'userUncertain');
    return step(checking.state, ...checking.effects, { kind: 'checkUser' });
  }
  const isUsable = state.storage === 'usable';
  const kind = state.kind === 'liveBehindWrites' ? state.kind : 'live';
  const live = enter(isUsable ? state : { ...state, device: { kind: 'off' } }, { kind, answer });
  if (context.policy.isSubscription) return showServerEvent(live, event, context);
  // The device merges the new values with its rows, and its answer then leads to the choice of a result.
  return isUsable ? runOnDevice(live, 'start') : showServerAnswer(live, answer, context);
}

function unansweredPhase(state: WatchState) {
  if (state.kind === 'serverUnreachable') return { kind: state.kind, refusal: state.refusal };
  return state.kind === 'askingServer' ? { kind: state.kind } : undefined;
}

function serverFailed(former: WatchState, { refusal }: EventOf<'serverFailed'>, context: Context): WatchStep {
  if (former.kind !== 'askingServer') return step(former);
  const state = enter(former, { kind: 'serverUnreachable', refusal });
  const { device } = state;
  // A query runs again, because it may now be answered in part. A subscription would repeat its first event.
  if (context.policy.isSubscription && device.kind === 'lacks') return showFailure(state, device, context);
  return fallBackOnDevice(state);
}

function writesArrived(state: WatchState, context: Context): WatchStep {
  if (state.kind !== 'liveBehindWrites') return step(state);
  return chooseResult({ ...state, kind: 'live', areWritesAhead: false }, context);
}

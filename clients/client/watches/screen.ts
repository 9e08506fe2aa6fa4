/** The last step of a result on its way to the app. It drops repeats, and holds a first result that may be old. */
import { patchBetween, patched } from '../../../common/json-patch.ts';
import { sameJson } from '../../device/results.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import type { Result } from '../api/types.ts';
import { step } from '../machines/machine.ts';
import { type Context, resultOn, type WatchState, type WatchStep, withhold } from './states.ts';

/**
 * Whether a first result must wait until the sync has caught up with the server. That holds for a `fresh` query, and
 * for "not found" before the session's first catch-up, because the document may merely not have arrived yet.
 */
export function needsCatchUp(
  { data, extensions }: Result,
  { policy, isFirstCatchUpDue }: Pick<Context, 'policy' | 'isFirstCatchUpDue'>,
): boolean {
  if (policy.isSubscription || extensions.source !== 'device' || !data) return false;
  return policy.startsWith === 'caughtUpRows' || (isFirstCatchUpDue && Object.values(data).includes(null));
}

export const hasSameContent = (one: Result, other: Result | undefined): boolean =>
  sameJson(one.data, other?.data) && sameJson(one.errors, other?.errors);

const none: readonly string[] = [];

/** Makes a result the watch's last, without giving it to the app. */
function record(state: WatchState, kind: 'held' | 'shown', result: Result, holes = none): WatchState {
  const answer = state.screen.kind === 'empty' ? undefined : state.screen.answer;
  return { ...state, screen: { kind, result, holes, answer }, holdsNewHole: false };
}

/** Gives a result to the app, even if it equals the last one. */
export function show(state: WatchState, result: Result, context: Context, holes = none): WatchStep {
  const { screen, storage } = state;
  const mayWait = screen.kind !== 'shown' && storage === 'usable';
  if (!mayWait || !needsCatchUp(result, context))
    return step(record(state, 'shown', result, holes), { kind: 'show', result });
  const held = withhold(record(state, 'held', result, holes), 'mayBeOutdated');
  return screen.kind === 'held' ? held : step(held.state, ...held.effects, { kind: 'catchUp' });
}

/** For a result that tells the app nothing new. */
export function skip(state: WatchState, result: Result, holes = none): WatchStep {
  const kind = state.screen.kind === 'held' ? 'held' : 'shown';
  return withhold(record(state, kind, result, holes), 'unchanged');
}

/** Equal content shows again only if the server has taken over, `stale` has gone, or `partial` has changed. */
function isRepeat(result: Result, last: Result): boolean {
  const { source, stale, partial } = result.extensions;
  if (source === 'server' && last.extensions.source !== source) return false;
  if (partial !== last.extensions.partial) return false;
  if (last.extensions.stale && !stale) return false;
  return hasSameContent(result, last);
}

export function showIfChanged(state: WatchState, result: Result, context: Context, holes = none): WatchStep {
  const last = resultOn(state.screen);
  if (last && isRepeat(result, last)) return skip(state, last, holes);
  // The objects of unchanged documents stay the same, whoever answers, so that the app need not render them again.
  const data = last?.data && result.data && patched(last.data, patchBetween(last.data, result.data));
  return show(state, data ? { ...result, data } : result, context, holes);
}

/**
 * Adds to a step that its result has data from an answer of the server. A mutation tells the server what its user has
 * seen (W8), and the app may send one as soon as it gets the result. So the note comes before all other effects.
 */
export function withSeen({ state, effects }: WatchStep, answer: ServerAnswer | undefined): WatchStep {
  const { screen } = state;
  if (answer === undefined || screen.kind === 'empty' || screen.answer === answer) return { state, effects };
  return step({ ...state, screen: { ...screen, answer } }, { kind: 'noteSeen', answer }, ...effects);
}

export function releaseHeld(state: WatchState): WatchStep {
  const { screen } = state;
  if (screen.kind !== 'held') return step(state);
  return step({ ...state, screen: { ...screen, kind: 'shown' } }, { kind: 'show', result: screen.result });
}

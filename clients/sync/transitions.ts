/** The transitions of a device's sync. Pure: the reader starts and ends the requests that each state asks for. */
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import { type KeyedScope, nameOf, type ScopeName } from '../client/rows/scopes.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { HashedManifest } from './batch.ts';
import {
  isOpen,
  isVersionLost,
  type Phase,
  type SyncEvent,
  type SyncState,
  sideRunsOf,
  tracksOf,
  type Whole,
} from './state.ts';
import { bySummary, changed, interrupted, type Lane, shownTrack, type Track } from './track.ts';

/** A browser has six connections to a host. Further scopes share the next load. */
const mostSideRuns = 3;

export const initialState = (whole: Whole, manifest: HashedManifest | undefined): SyncState => ({
  phase: { kind: 'idle' },
  run: 0,
  lastRun: 0,
  tracks: whole.scopes.map((scope) => shownTrack(scope, whole.token)),
  left: [],
  whole,
  manifest,
  timesBehind: 0,
});

/** Takes over the loads that an earlier leader has stored. Call it while the sync is idle. */
export function restored(state: SyncState, stored: readonly Track[]): SyncState {
  const storedAs = ({ scope }: Track) => stored.find((track) => track.isShown && track.scope.key === scope.key);
  const shown = state.tracks.map((track) => storedAs(track) ?? track);
  const names = new Set(shown.map(({ scope }) => nameOf(scope)));
  return {
    ...state,
    tracks: [...shown, ...stored.filter(({ isShown, scope }) => !isShown && !names.has(nameOf(scope)))],
  };
}

/** @param scopes all that are wanted. Their keys count only for the scopes that are new. */
export function wanted(state: SyncState, scopes: readonly KeyedScope[]): SyncState {
  const { kind } = state.phase;
  const byName = new Map(scopes.map((scope) => [nameOf(scope), scope]));
  const tracks: Track[] = [];
  const left = [...state.left];
  /** The lanes whose requests ask for other scopes than are wanted now. */
  const outdated = new Set<Lane>();
  for (const track of state.tracks) {
    const { scope, lane, isShown } = track;
    const asked = byName.get(nameOf(scope));
    byName.delete(nameOf(scope));
    if (asked === undefined) {
      if (isShown || lane === 'dormant') tracks.push({ ...track, lane: 'dormant' });
      if (isOpen(state) && (lane === 'main' || lane === 'joining')) left.push(scope.key);
      else outdated.add(lane);
    } else if (lane === 'dormant' || asked.size !== scope.size) {
      const woken = isShown ? 'main' : 'waiting';
      const next = lane === 'dormant' ? woken : lane;
      tracks.push({ ...track, lane: next, scope: { ...scope, size: asked.size } });
      outdated.add(next);
    } else tracks.push(track);
  }
  for (const scope of byName.values())
    tracks.push({ scope, lane: 'waiting', isShown: false, resume: { kind: 'unseeded' }, received: 0 });
  const next = moved(
    { ...state, tracks, left },
    ({ lane }) => typeof lane === 'number' && outdated.has(lane),
    'waiting',
  );
  if (kind === 'idle') return reopened(moved(next, (track) => isFirstShown(track, next), 'main'));
  const isAdded = next.tracks.some(({ lane }) => lane === 'waiting');
  const mustReopen = outdated.has('main') || outdated.has('joining') || (kind === 'refused' && isAdded);
  return mustReopen ? reopened(next) : scheduled(next);
}

/** The scopes of a new device show together. A scope that replaces another shows when the other goes. */
function isFirstShown({ lane, scope }: Track, { tracks, whole }: SyncState): boolean {
  const isReplaced = (other: Track) => other.lane === 'dormant' && other.scope.collection === scope.collection;
  return lane === 'waiting' && (whole.scopes.length === 0 || tracks.some(isReplaced));
}

/** A scope is refused, and with it the request that had it. Loads beside the main subscription begin again, too. */
export function without(state: SyncState, key: unknown): SyncState {
  const others = state.tracks.filter(({ scope, lane }) => scope.key !== key && lane !== 'dormant');
  const next = wanted(
    state,
    others.map(({ scope }) => scope),
  );
  return reopened(moved(next, ({ lane }) => typeof lane === 'number', 'waiting'));
}

/** The device drops the rows of a scope that is no longer wanted, so that scope cannot wake. */
export function evicted(state: SyncState, name: ScopeName): SyncState {
  const scopes = state.whole.scopes.filter((scope) => nameOf(scope) !== name);
  const tracks = state.tracks.filter(({ scope }) => nameOf(scope) !== name);
  return { ...state, tracks, whole: { ...state.whole, scopes } };
}

/** Begins the main subscription again. */
export function reopened(state: SyncState, phase = firstPhaseOf(state)): SyncState {
  const run = state.lastRun + 1;
  return scheduled({ ...state, phase, run, lastRun: run });
}

function firstPhaseOf(state: SyncState): Phase {
  const { phase, manifest } = state;
  const isAtToken = ({ resume, pieces }: Track) => resume.kind === 'token' && pieces === undefined;
  const needsLoad = manifest === undefined || phase.kind === 'loading' || !tracksOf(state, state.run).every(isAtToken);
  return { kind: needsLoad ? 'loading' : 'opening', loads: loadsIn(phase) };
}

const loadsIn = (phase: Phase) => ('loads' in phase ? phase.loads : 0);

/** The main subscription is about to ask for its scopes, so it needs no amendment. */
export const asking = (state: SyncState): SyncState =>
  moved({ ...state, left: [] }, ({ lane }) => lane === 'loaded' || lane === 'joining', 'main');

/** The transition in which the open subscription is told of the scopes that have loaded or left. */
export const amending = (state: SyncState): SyncState =>
  moved({ ...state, left: [] }, ({ lane }) => lane === 'loaded', 'joining');

/**
 * Starts a new scope from the rows of other scopes.
 * @param seeds the rows that may belong to this scope; none to load it from the start
 */
export function seeded(state: SyncState, key: string, seeds: readonly ScopeChange[]): SyncState {
  const seed = (track: Track): Track =>
    seeds.length === 0 ? { ...track, resume: { kind: 'start' } } : { ...seeds.reduce(changed, track), received: 0 };
  return { ...state, tracks: state.tracks.map((track) => (track.scope.key === key ? seed(track) : track)) };
}

/** Adds the changes of an event to their scopes. Call `advanced` next. */
export function received(state: SyncState, run: number, event: SyncEvent): SyncState {
  const lane = run === state.run ? 'main' : run;
  const byKey = new Map(state.tracks.map((track) => [track.scope.key, track]));
  for (const change of event.changes) {
    const track = byKey.get(change.scope);
    if (track?.lane === (change.joined ? 'joining' : lane)) byKey.set(change.scope, changed(track, change));
  }
  const next = { ...state, tracks: [...byKey.values()] };
  return lane === 'main' ? { ...next, manifest: event.manifest ?? state.manifest, timesBehind: 0 } : next;
}

/**
 * The transition for an event. After a complete version (V1) of the main subscription, the caller has handed its pieces
 * over.
 */
export function advanced(state: SyncState, run: number, { hasMore, isLast, token, version }: SyncEvent): SyncState {
  if (run !== state.run) {
    return isLast ? scheduled(moved(state, ({ lane }) => lane === run, hasMore ? 'waiting' : 'loaded')) : state;
  }
  const loads = loadsIn(state.phase);
  if (hasMore && isLast) return reopened(state, { kind: 'loading', loads });
  if (hasMore) return state.phase.kind === 'loading' ? state : { ...state, phase: { kind: 'receiving' } };
  const whole = { scopes: tracksOf(state, run).map(({ scope }) => scope), token, version };
  const awake = state.tracks.filter(({ lane }) => lane !== 'dormant');
  const tracks = awake.map((track) => (track.lane === 'main' ? shownTrack(track.scope, token) : track));
  const next: SyncState = { ...state, phase: { kind: 'live' }, whole, tracks };
  return isLast ? reopened(next, { kind: 'opening', loads: loads + 1 }) : next;
}

/** An attempt has ended early. The next attempt may reach another replica. */
export function lost(state: SyncState, run: number, refusal: RequestError | undefined): SyncState {
  const own = tracksOf(state, run);
  const timesBehind = state.timesBehind + Number(refusal?.code === 'REPLICA_BEHIND');
  const tracks = state.tracks.map((track) => (own.includes(track) ? interrupted(track) : track));
  const next = { ...state, tracks, timesBehind };
  if (isVersionLost(next) && !isVersionLost(state)) return reopened(withoutTokens(next));
  if (run !== state.run) return next;
  const phase = firstPhaseOf(next);
  return phase.kind === 'loading' && state.phase.kind !== 'loading' ? reopened(next) : { ...next, phase };
}

function withoutTokens(state: SyncState): SyncState {
  const tracks = state.tracks.map((track) =>
    track.resume.kind === 'token' ? { ...track, resume: bySummary() } : track,
  );
  const { scopes, token, lostToken = token } = state.whole;
  const next = { ...state, tracks, whole: { scopes, token: undefined, lostToken } };
  return moved(next, ({ lane }) => lane !== 'main' && lane !== 'dormant', 'waiting');
}

/** The server has given a final error that is no scope's own. */
export const refused = (state: SyncState, error: RequestError): SyncState =>
  reopened(state, { kind: 'refused', error });

/** Gives the waiting scopes a load, if there is room for it. */
function scheduled(state: SyncState): SyncState {
  const waits = ({ lane }: Track) => lane === 'waiting';
  if (!state.tracks.some(waits) || sideRunsOf(state).size >= mostSideRuns) return state;
  const run = state.lastRun + 1;
  return moved({ ...state, lastRun: run }, waits, run);
}

const moved = (state: SyncState, isMoved: (track: Track) => boolean, lane: Lane): SyncState => ({
  ...state,
  tracks: state.tracks.map((track) => (isMoved(track) ? { ...track, lane } : track)),
});

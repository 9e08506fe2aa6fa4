/**
 * Which address of a list a tab uses. Pure. An address is named by its place in the list.
 *
 *   starting ──▶ using ◀──────────────▶ searching
 *                 │  ▲   fails / one answers
 *                 └──┘
 *       a better address has passed its trial
 */
import { addressLimits } from '../../../common/limits/addresses.ts';

export type Health =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'down'; readonly since: number }
  | { readonly kind: 'up'; readonly trialEnds: number };

export interface Candidate {
  readonly health: Health;
  /** How often in a row the client has left the address after a failure. */
  readonly departures: number;
}

/** What the tabs of a device share. Times are those of `performance.now`. */
export interface Choice {
  readonly place: number;
  readonly arrivedAt: number;
  readonly candidates: readonly Candidate[];
}

export interface AddressState extends Choice {
  /** While it is `searching`, requests still go to the failed address, as no other is known to work. */
  readonly kind: 'starting' | 'using' | 'searching';
  /** The addresses whose site lacks data that the device needs now. They rank after all others. */
  readonly lacking: readonly number[];
}

export type AddressEvent =
  | { readonly kind: 'answered' | 'failed'; readonly place: number; readonly now: number }
  | { readonly kind: 'graceEnded'; readonly now: number }
  | { readonly kind: 'needsChanged'; readonly lacking: readonly number[] }
  | { readonly kind: 'tabMoved'; readonly choice: Choice };

export interface AddressEffect {
  /** `reconnect` ends what is under way at the former address. */
  readonly kind: 'reconnect' | 'tellTabs' | 'probeOthers';
}

interface Step {
  readonly state: AddressState;
  readonly effects: readonly AddressEffect[];
}

const step = (state: AddressState, ...kinds: readonly AddressEffect['kind'][]): Step => ({
  state,
  effects: kinds.map((kind) => ({ kind })),
});

export const initialState = (count: number): AddressState => ({
  kind: 'starting',
  place: 0,
  arrivedAt: 0,
  candidates: Array.from({ length: count }, () => ({ health: { kind: 'unknown' }, departures: 0 })),
  lacking: [],
});

export function transition(state: AddressState, event: AddressEvent): Step {
  switch (event.kind) {
    case 'answered':
      return answered(withAnswer(state, event.place, event.now), event.place, event.now);
    case 'failed':
      return failed(withFailure(state, event.place, event.now), event.place, event.now);
    case 'graceEnded':
      return state.kind === 'starting' ? start(state, 'up', event.now) : step(state);
    case 'needsChanged':
      return step(withLacking(state, event.lacking), 'probeOthers');
    case 'tabMoved': {
      const next: AddressState = { ...state, ...event.choice, kind: 'using' };
      return next.place === state.place ? step(next) : step(next, 'reconnect');
    }
  }
}

/** The places of the addresses that the client would rather use than the present one. */
export function betterPlaces(state: AddressState): readonly number[] {
  const ranked = rankingOf(state);
  return ranked.slice(0, ranked.indexOf(state.place));
}

function rankingOf({ candidates, lacking }: AddressState): readonly number[] {
  const places = candidates.map((_, place) => place);
  const lacks = (place: number) => lacking.includes(place);
  return [...places.filter((place) => !lacks(place)), ...places.filter(lacks)];
}

function answered(state: AddressState, place: number, now: number): Step {
  if (state.kind === 'starting') return start(state, 'unknown or up', now);
  if (state.kind === 'searching')
    return place === state.place ? step({ ...state, kind: 'using' }) : move(withDeparture(state, now), place, now);
  const health = state.candidates[place]?.health;
  const hasPassed = health?.kind === 'up' && health.trialEnds <= now;
  return hasPassed && betterPlaces(state).includes(place) ? move(state, place, now) : step(state);
}

function failed(state: AddressState, place: number, now: number): Step {
  if (state.kind === 'starting') return start(state, 'unknown or up', now);
  const isInUse = state.kind === 'using' && place === state.place;
  // An earlier answer of another address proves nothing: the device's own network may have failed.
  return isInUse ? step({ ...state, kind: 'searching' }, 'probeOthers') : step(state);
}

/** @param eligible `unknown or up` waits for an address that has not answered yet */
function start(state: AddressState, eligible: 'up' | 'unknown or up', now: number): Step {
  const kindAt = (place: number) => state.candidates[place]?.health.kind;
  const place = rankingOf(state).find((one) => (eligible === 'up' ? kindAt(one) === 'up' : kindAt(one) !== 'down'));
  if (place === undefined) return step({ ...state, kind: 'searching' });
  if (kindAt(place) === 'unknown') return step(state);
  return place === state.place ? step({ ...state, kind: 'using', arrivedAt: now }) : move(state, place, now);
}

const move = (state: AddressState, place: number, now: number): Step =>
  step({ ...state, kind: 'using', place, arrivedAt: now }, 'reconnect', 'tellTabs');

/** Nobody has probed the addresses that ranked behind the present one, so their health is outdated. */
function withLacking(state: AddressState, lacking: readonly number[]): AddressState {
  const probed = [...betterPlaces(state), state.place];
  const isOutdated = (place: number) => state.kind === 'using' && !probed.includes(place);
  const candidates = state.candidates.map(
    (candidate, place): Candidate => (isOutdated(place) ? { ...candidate, health: { kind: 'unknown' } } : candidate),
  );
  return { ...state, lacking, candidates };
}

/** Whether the client lacks data at its address, and a better one has neither failed nor is on trial. */
export function mayMoveSoon(state: AddressState, now: number): boolean {
  const isCandidate = (place: number) => {
    const health = state.candidates[place]?.health;
    return health?.kind === 'unknown' || (health?.kind === 'up' && health.trialEnds <= now);
  };
  const supplying = betterPlaces(state).filter((place) => !state.lacking.includes(place));
  return state.lacking.includes(state.place) && supplying.some(isCandidate);
}

function withAnswer(state: AddressState, place: number, now: number): AddressState {
  const candidate = state.candidates[place];
  if (candidate === undefined || candidate.health.kind === 'up') return state;
  const { trialMilliseconds, longestTrialMilliseconds } = addressLimits;
  const grown = trialMilliseconds * 2 ** Math.max(0, candidate.departures - 1);
  // An address that was only slow to give its first answer needs no trial.
  const trial = candidate.health.kind === 'unknown' ? 0 : Math.min(grown, longestTrialMilliseconds);
  return changed(state, place, { health: { kind: 'up', trialEnds: now + trial } });
}

function withFailure(state: AddressState, place: number, now: number): AddressState {
  if (state.candidates[place]?.health.kind === 'down') return state;
  return changed(state, place, { health: { kind: 'down', since: now } });
}

function withDeparture(state: AddressState, now: number): AddressState {
  const isForgiven = now - state.arrivedAt >= addressLimits.forgivenMilliseconds;
  const former = isForgiven ? 0 : (state.candidates[state.place]?.departures ?? 0);
  return changed(state, state.place, { departures: former + 1 });
}

const changed = (state: AddressState, place: number, change: Partial<Candidate>): AddressState => ({
  ...state,
  candidates: state.candidates.map((candidate, at) => (at === place ? { ...candidate, ...change } : candidate)),
});

/** Each tab has its own origin of time. */
export function shifted({ place, arrivedAt, candidates }: Choice, milliseconds: number): Choice {
  const shift = (health: Health): Health => {
    if (health.kind === 'up') return { kind: 'up', trialEnds: health.trialEnds + milliseconds };
    return health.kind === 'down' ? { kind: 'down', since: health.since + milliseconds } : health;
  };
  return {
    place,
    arrivedAt: arrivedAt + milliseconds,
    candidates: candidates.map(({ health, departures }) => ({ health: shift(health), departures })),
  };
}

/**
 * Whether the client can rely on its storage. README.md has the table of all transitions.
 *
 *   unlocking ──▶ opening ──▶ ready ──▶ failing ──▶ resuming ──▶ ready
 *       │            ▲  └──────────────────▲           ▲
 *       └─▶ locked ──┘                                 │
 *                                                      │
 *   any state ──stalled──▶ hanging ──answered──────────┘ (or back, if the session has not opened or cannot store)
 */
import type { RequestError } from '../../connection/request-error.ts';
import { type Step, step } from '../machines/machine.ts';

type RespondingState =
  /** The client is checking whether the store is encrypted, and may be waiting for the app's key. */
  | { readonly kind: 'unlocking'; readonly isLate: boolean }
  | { readonly kind: 'locked'; readonly error: RequestError }
  /** `isLate`: the server has answered meanwhile, so the stored rows may be older than what the user has seen. */
  | { readonly kind: 'opening'; readonly isLate: boolean }
  | { readonly kind: 'ready' }
  | { readonly kind: 'failing'; readonly error: RequestError }
  /** The storage works again, and the device's rows have yet to catch up with the server. */
  | { readonly kind: 'resuming' };

export type StorageState =
  | RespondingState
  /** `otherwise` is the state without the hang. Events go on changing it. */
  | { readonly kind: 'hanging'; readonly error: RequestError; readonly otherwise: RespondingState };

export type StorageEvent =
  | { readonly kind: 'unlocked' | 'sessionReplaced' | 'sessionOpened' | 'recovered' | 'caughtUp' | 'answered' }
  | { readonly kind: 'keyRefused' | 'failed' | 'stalled'; readonly error: RequestError };

export interface StorageEffect {
  readonly kind: 'catchUp';
}

type StorageStep<State = StorageState> = Step<State, StorageEffect>;

export const unlocking: StorageState = { kind: 'unlocking', isLate: false };

const resume = (): StorageStep<RespondingState> => step({ kind: 'resuming' }, { kind: 'catchUp' });

export function transition(state: StorageState, event: StorageEvent): StorageStep {
  if (state.kind !== 'hanging') {
    const isStalled = event.kind === 'stalled';
    return isStalled ? step({ kind: 'hanging', error: event.error, otherwise: state }) : respond(state, event);
  }
  if (event.kind === 'answered') return afterHang(state.otherwise);
  // The effects are dropped, because `afterHang` starts the catch-up.
  const otherwise = respond(state.otherwise, event).state;
  return step(otherwise === state.otherwise ? state : { ...state, otherwise });
}

function respond(state: RespondingState, event: StorageEvent): StorageStep<RespondingState> {
  if (state.kind !== 'unlocking' && state.kind !== 'locked') return afterUnlock(state, event);
  if (event.kind === 'keyRefused') return step({ kind: 'locked', error: event.error });
  const isLate = state.kind === 'unlocking' && state.isLate;
  return step(event.kind === 'unlocked' ? { kind: 'opening', isLate } : state);
}

function afterUnlock(state: RespondingState, event: StorageEvent): StorageStep<RespondingState> {
  switch (event.kind) {
    case 'failed':
      return step({ kind: 'failing', error: event.error });
    case 'sessionReplaced':
      return step(state.kind === 'opening' ? state : { kind: 'opening', isLate: state.kind !== 'ready' });
    case 'sessionOpened':
      if (state.kind !== 'opening') return step(state);
      return state.isLate ? resume() : step({ kind: 'ready' });
    case 'recovered':
      return state.kind === 'failing' ? resume() : step(state);
    case 'caughtUp':
      return step(state.kind === 'resuming' ? { kind: 'ready' } : state);
    default:
      return step(state);
  }
}

function afterHang(state: RespondingState): StorageStep {
  if (state.kind === 'ready' || state.kind === 'resuming') return resume();
  return step('isLate' in state ? { ...state, isLate: true } : state);
}

/** Whether the device's rows may be outdated, so that the server answers while it can be reached. */
export const isBypassed = ({ kind }: StorageState): boolean =>
  kind === 'failing' || kind === 'hanging' || kind === 'resuming';

/** Why the storage is unavailable, if it is. */
export const errorOf = (state: StorageState): RequestError | undefined => ('error' in state ? state.error : undefined);

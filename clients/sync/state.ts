/**
 * The state of a device's sync. The phase is that of the main subscription, which brings the versions that show.
 *
 *   idle ──▶ opening ──▶ live ◀──▶ receiving         A lost line leads from live and receiving to opening.
 *     │       │   ▲                    │             A final error leads from any phase to refused.
 *     │       ▼   │ whole version      │
 *     └─────▶ loading ◀────────────────┘ much is due
 */
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import type { KeyedScope } from '../client/rows/scopes.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { SyncStatus } from '../connection/status.ts';
import type { HashedManifest } from './batch.ts';
import type { Track } from './track.ts';

export type Phase =
  /** The scopes are not known yet. */
  | { readonly kind: 'idle' }
  /** `loads` counts the loads that have ended since the sync was last live. */
  | { readonly kind: 'loading' | 'opening'; readonly loads: number }
  | { readonly kind: 'live' }
  /** A version comes in several events. */
  | { readonly kind: 'receiving' }
  | { readonly kind: 'refused'; readonly error: RequestError };

/** The last whole version. */
export interface Whole {
  readonly scopes: readonly KeyedScope[];
  /** Undefined if there is none, or if the site has lost that version. */
  readonly token: string | undefined;
  /** The causality token; undefined until this reader has had a whole version. */
  readonly version?: string;
  /** The token that the device has given up as lost, after replicas kept lacking its version (V9). */
  readonly lostToken?: string | undefined;
}

export interface SyncState {
  readonly phase: Phase;
  /** Numbers the attempts of the main subscription that ask for the same. Events of a former run do not count. */
  readonly run: number;
  /** The last number of any run, also that of a load beside the main subscription. */
  readonly lastRun: number;
  readonly tracks: readonly Track[];
  /** The keys of the scopes that the server still follows, and the device no longer wants. */
  readonly left: readonly string[];
  readonly whole: Whole;
  readonly manifest: HashedManifest | undefined;
  /** V9. How often in a row a replica has lacked the device's version. */
  readonly timesBehind: number;
}

export interface SyncEvent {
  readonly changes: readonly ScopeChange[];
  readonly hasMore: boolean;
  readonly isLast?: boolean;
  readonly token: string;
  readonly version: string;
  readonly included: readonly string[] | null;
  readonly expired: readonly string[] | null;
  readonly unreachable?: readonly string[] | null;
  readonly keySalt: string | null;
  readonly manifest?: HashedManifest | null;
}

/** So often, over about three minutes, a replica may lack the device's version. That version is then taken for lost. */
const mostTimesBehind = 20;

/** A load over HTTP may reach another replica than the socket, with other definitions or other journaled writes. */
const mostLoadsOverHttp = 2;

export const isVersionLost = ({ timesBehind }: SyncState): boolean => timesBehind >= mostTimesBehind;

export const isOpen = ({ phase }: SyncState): boolean => phase.kind === 'live' || phase.kind === 'receiving';

export const isLoad = (state: SyncState, run: number): boolean => run !== state.run || state.phase.kind === 'loading';

export const needsSocket = ({ phase, run: main }: SyncState, run: number): boolean =>
  run === main && (phase.kind !== 'loading' || phase.loads >= mostLoadsOverHttp);

export const tracksOf = (state: SyncState, run: number): readonly Track[] =>
  state.tracks.filter(({ lane }) => lane === (run === state.run ? 'main' : run));

/**
 * Marks the scopes as restored, so that their rows are saved before they change. The server cannot, because it does not
 * get a token that the device has given up.
 */
export function lossMarksOf({ whole }: SyncState): readonly ScopeChange[] {
  const [lostToken] = whole.lostToken?.split('~') ?? [];
  return lostToken ? whole.scopes.map(({ key }) => ({ scope: key, lostToken })) : [];
}

export const sideRunsOf = ({ tracks }: SyncState): ReadonlySet<number> =>
  new Set(tracks.map(({ lane }) => lane).filter((lane) => typeof lane === 'number'));

/** The runs that should be under way. */
export function runsOf(state: SyncState): readonly number[] {
  if (state.phase.kind === 'idle') return [];
  return state.phase.kind === 'refused' ? [state.run] : [state.run, ...sideRunsOf(state)];
}

/** Whether the last whole version has just the scopes that are wanted. */
export const hasAllScopes = ({ tracks }: SyncState): boolean =>
  tracks.every(({ isShown, lane }) => isShown && lane === 'main');

export function loadingOf(state: SyncState): SyncStatus['loading'] {
  const { phase, whole } = state;
  // The server answers while a derived scope loads, so the user waits for nothing.
  const tracks = state.tracks.filter(({ lane, scope, isShown }) => lane !== 'dormant' && (isShown || !scope.isDerived));
  const isQuiet = phase.kind === 'live' || (phase.kind === 'opening' && whole.version !== undefined);
  if (phase.kind === 'refused' || (isQuiet && tracks.every(({ isShown, pieces }) => isShown && !pieces)))
    return undefined;
  const loaded = tracks.reduce((sum, { received }) => sum + received, 0);
  const counted = tracks.filter(({ isShown, total }) => !isShown || total !== undefined);
  if (counted.length === 0 || counted.some(({ total }) => total === undefined)) return { loaded };
  return { loaded, total: tracks.reduce((sum, { received, total = 0 }) => sum + Math.max(received, total), 0) };
}

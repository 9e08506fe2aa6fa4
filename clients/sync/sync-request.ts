/** The request that a state of the sync asks for. Pure. */
import type { SyncMode } from '../../resolvers/sync/rows.ts';
import type { Summary } from '../../resolvers/sync/summary.ts';
import { isLoad, isVersionLost, type SyncState, tracksOf } from './state.ts';
import type { Summarised } from './summaries.ts';
import { sizeOf, type Track } from './track.ts';

export type Way = 'http' | 'socket';

export interface Attempt {
  readonly run: number;
  readonly way: Way;
  /** For amendments. */
  readonly name: string;
  /** By the key of their scope. */
  readonly summaries: ReadonlyMap<string, Summarised>;
}

/** @param ofOperations the arguments about the device's mutations, for the main subscription */
export function variablesOf(state: SyncState, attempt: Attempt, ofOperations: object | undefined): object {
  const { run, name, summaries } = attempt;
  const tracks = tracksOf(state, run);
  const after = state.whole.token;
  const shown = {
    manifest: state.manifest?.hash,
    ...ofOperations,
    ...(isVersionLost(state) && { atLeast: undefined, answered: undefined }),
  };
  const scopes = tracks.map((track) => inputOf(track, after, summaries.get(track.scope.key)?.summary));
  const rest = run === state.run ? { ...shown, name } : { isShown: false };
  return { mode: modeOf(state, attempt), scopes, after, ...rest };
}

function modeOf(state: SyncState, { run, way }: Attempt): SyncMode {
  if (!isLoad(state, run)) return 'LIVE';
  return run === state.run && way === 'socket' ? 'LOAD_LIVE' : 'LOAD';
}

/** @param after the token of the request, which a scope need not repeat */
export function inputOf(track: Track, after?: string, summary?: Summary): object {
  const { resume } = track;
  const input = scopeInputOf(track);
  if (resume.kind === 'token') return resume.token === after ? input : { ...input, after: resume.token };
  return summary ? { ...input, summary } : { ...input, anew: true };
}

/** A window that has grown since its token names its former size. */
function scopeInputOf({ scope, resume }: Track): object {
  const { key, collection, where, orderBy } = scope;
  const first = sizeOf(scope);
  const hasGrown = resume.kind === 'token' && resume.size !== first;
  return { key, collection, where, orderBy, first, ...(hasGrown && { formerFirst: resume.size }) };
}

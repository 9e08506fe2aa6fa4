/** The errors that cost a device one scope, while the others go on. */
import { syncLimits } from '../../common/limits/devices.ts';
import type { ScopeName } from '../client/rows/scopes.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import type { Track } from './track.ts';

/** Of a refused scope, in its error's message. `extensions.scope` has the whole. */
const shownCharacters = 200;

/** Other errors may pass, and must not cost the device a scope. */
const scopeFaults: ReadonlySet<string> = new Set(['BAD_USER_INPUT', 'PAYLOAD_TOO_LARGE', 'UNTRUSTED_DOCUMENT']);

/** The key of the scope that is at fault, if any is. */
export const faultyKeyIn = ({ code, errors }: RequestError): unknown =>
  scopeFaults.has(code) ? errors[0]?.extensions?.scope : undefined;

/** The app can pass `extensions.scope` to `client.sync`, to evict a scope that it no longer knows. */
export function scopeRefusal(name: ScopeName, { errors }: RequestError): RequestError {
  const start = name.length > shownCharacters ? `${name.slice(0, shownCharacters)}…` : name;
  const named = errors.map(({ message, extensions }) => ({
    message: `the scope ${start}: ${message}`,
    extensions: { ...extensions, scope: JSON.parse(name) },
  }));
  return new RequestError(named);
}

/**
 * Names a scope if the device would hold too many rows: the largest that is derived, or else loading, or else of all.
 * @param mostDerivedRows of one derived scope that is loading
 */
export function excessOf(
  all: readonly Track[],
  shownRows: (key: string) => number,
  mostDerivedRows = 0,
): RequestError | undefined {
  const tracks = all.filter(({ lane }) => lane !== 'dormant');
  const rowsOf = ({ scope, rows, total = 0, received }: Track) =>
    rows === undefined ? shownRows(scope.key) : rows + Math.max(0, total - received);
  const derived = tracks.filter(({ scope }) => scope.isDerived);
  const oversized = derived.filter((track) => !track.isShown && rowsOf(track) > mostDerivedRows);
  const sumOf = (some: readonly Track[]) => some.reduce((sum, track) => sum + rowsOf(track), 0);
  if (oversized.length === 0 && sumOf(tracks) <= syncLimits.rows) return undefined;
  const yielding = sumOf(tracks) - sumOf(derived) <= syncLimits.rows ? derived : [];
  const loading = tracks.filter(({ rows }) => rows !== undefined);
  const suspects = [oversized, yielding, loading].find(({ length }) => length > 0) ?? tracks;
  const [largest] = suspects.sort((one, other) => rowsOf(other) - rowsOf(one));
  const problem = `a device may hold ${syncLimits.rows} rows: narrow this scope with where, or evict another`;
  const errors = finalErrors('PAYLOAD_TOO_LARGE', problem);
  return new RequestError(
    errors.map((one) => ({ ...one, extensions: { ...one.extensions, scope: largest?.scope.key } })),
  );
}

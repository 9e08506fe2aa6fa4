/** The errors that cost a device one scope, while the others go on. */
import { syncLimits } from '../../common/limits/devices.ts';
import type { ScopeName } from '../client/scopes.ts';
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

/** Names the largest scope that is loading, or else the largest of all, if the device would hold too many rows. */
export function excessOf(all: readonly Track[], shownRows: (key: string) => number): RequestError | undefined {
  const tracks = all.filter(({ lane }) => lane !== 'dormant');
  const rowsOf = ({ scope, rows, total = 0, received }: Track) =>
    rows === undefined ? shownRows(scope.key) : rows + Math.max(0, total - received);
  if (tracks.reduce((sum, track) => sum + rowsOf(track), 0) <= syncLimits.rows) return undefined;
  const loading = tracks.filter(({ rows }) => rows !== undefined);
  const [largest] = (loading.length > 0 ? loading : tracks).sort((one, other) => rowsOf(other) - rowsOf(one));
  const problem = `a device may hold ${syncLimits.rows} rows: narrow this scope with where, or evict another`;
  const errors = finalErrors('PAYLOAD_TOO_LARGE', problem);
  return new RequestError(
    errors.map((one) => ({ ...one, extensions: { ...one.extensions, scope: largest?.scope.key } })),
  );
}

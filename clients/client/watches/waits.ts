/** What a read may wait for. Each function only waits, and its caller decides what to show afterwards. */
import { syncLimits } from '../../../common/limits/devices.ts';
import { memoized } from '../../../common/memoized.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { Growth } from '../../device/engine-types.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { isHeardSoon, patienceMilliseconds, whileOnline } from '../link/server-operations.ts';
import { type KeyedScope, nameOf, type WindowSizes } from '../rows/scopes.ts';
import type { ReadSession } from './device.ts';
import type { Policy } from './policy.ts';

/** Most catch-ups end sooner, and so cost no probe. */
const betweenProbesMilliseconds = 500;

/** A window grows by so many more rows than a watch lacks, so that a removal or a new row seldom makes it wait. */
const spareRows = 10;

/**
 * How long a watch that the device has been answering waits for `autoSync` to load missing rows, before it asks the
 * server.
 */
const loadMilliseconds = 1_500;

async function untilSilent(link: OnlineLink, signal: AbortSignal): Promise<void> {
  const rest = () => sleep(performance.now() + betweenProbesMilliseconds, signal);
  if (link.connection.status.get().isConnected) await rest();
  while (!signal.aborted && (await isHeardSoon(link))) await rest();
}

async function catchUpWhileHeard({ link, catchUps, shown }: ReadSession): Promise<void> {
  const ended = new AbortController();
  const signal = anySignal([ended.signal, timeoutSignal(patienceMilliseconds)]);
  void untilSilent(link, signal).then(() => ended.abort());
  // With a token, the catch-up does not wait for scopes that are still loading.
  await catchUps.run(link.token ?? shown.basedOn, signal);
  ended.abort();
}

const firstCatchUp = memoized(catchUpWhileHeard);

/** A `fresh` query needs a catch-up that begins now. All other queries share the session's first. */
export const catchUp = (session: ReadSession, { startsWith }: Policy): Promise<void> =>
  startsWith === 'caughtUpRows' ? catchUpWhileHeard(session) : firstCatchUp(session);

/** Enlarges windows, and waits for the rows beyond their edges. @returns false if these rows do not arrive */
export async function growWindows(
  session: ReadSession,
  growths: readonly Growth[],
  signal: AbortSignal,
): Promise<boolean> {
  const most = syncLimits.windowRows;
  const sizes: WindowSizes = growths.map(({ scope, size }) => [nameOf(scope), Math.min(size + spareRows, most)]);
  const isShort = (scope: KeyedScope) =>
    sizes.some(([name, size]) => (scope.size ?? 0) < size && name === nameOf(scope));
  const hasGrown = () => !session.shown.scopes.some(isShort);
  session.grow(sizes);
  await whileOnline(session.link, () => signal.aborted || hasGrown() || session.refusal !== undefined);
  return hasGrown();
}

export async function awaitRows({ link, autoSync }: ReadSession, request: ClientRequest): Promise<void> {
  const isLoading = () => link.connection.status.get().isConnected && autoSync?.verdictOn(request) === 'loading';
  // The engine is still in the update that has uncovered the query, and can tell the query's needs only afterwards.
  await undefined;
  await link.until(() => !isLoading(), timeoutSignal(loadMilliseconds));
}

/**
 * Waits until the server's live answers include the user's writes:
 * 1. The sync confirms all of them.
 * 2. A probe's event arrives, which the server sends behind all patches up to the sync's version.
 * @returns false if the wait has ended early
 */
export async function awaitWrites(session: ReadSession, signal: AbortSignal): Promise<boolean> {
  const { link, shown, store, catchUps } = session;
  if (!(await link.until(() => shown.operationCount === 0, signal))) return false;
  await catchUps.flush(store.copy.basedOn, signal);
  return true;
}

/**
 * Brings the device's rows up to a result of the server, and then the server's results up to the device's rows.
 * @returns whether the device shows just the version that both have reached
 */
export async function catchUpWithServer(session: ReadSession, token: string, signal: AbortSignal): Promise<boolean> {
  const { shown, store, catchUps } = session;
  await catchUps.run(token, signal);
  const version = store.copy.basedOn;
  await catchUps.flush(version, signal);
  return shown.basedOn === version && shown.operationCount === 0;
}

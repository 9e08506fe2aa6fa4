/**
 * V93. Stored rows may be older than the server's. So two kinds of first answer wait for a catch-up while the server
 * is heard: that of a `fresh` query, and "not found" before the session's first catch-up.
 */
import { memoized } from '../../../common/memoized.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import { isHeardSoon, patienceMilliseconds } from '../link/server-operations.ts';
import type { Session } from '../session/session.ts';
import { type ReadContext, runQuery, runWatch, type Watch } from './reads.ts';

/** Most catch-ups end sooner, and so cost no probe. */
const betweenProbesMilliseconds = 500;

async function untilSilent(session: Session, signal: AbortSignal): Promise<void> {
  const rest = () => sleep(performance.now() + betweenProbesMilliseconds, signal);
  if (session.connection.status.get().isConnected) await rest();
  while (!signal.aborted && (await isHeardSoon(session.link))) await rest();
}

async function catchUp(session: Session): Promise<void> {
  const ended = new AbortController();
  const signal = anySignal([ended.signal, timeoutSignal(patienceMilliseconds)]);
  void untilSilent(session, signal).then(() => ended.abort());
  // With a token, the catch-up does not wait for scopes that are still loading.
  await session.catchUps.run(session.queue.outbox.token ?? session.shown.basedOn, signal);
  ended.abort();
}

const firstCatchUp = memoized(catchUp);

function mustWait(session: Session, request: ClientRequest, { data, extensions }: Result): boolean {
  if (request.kind !== 'query' || extensions.source !== 'device' || !data) return false;
  return request.isFresh || (session.catchUps.isFirstDue && Object.values(data).includes(null));
}

const waitOf = (session: Session, { isFresh }: ClientRequest) => (isFresh ? catchUp(session) : firstCatchUp(session));

export async function runFreshQuery(context: ReadContext, request: ClientRequest): Promise<Result> {
  const { session } = context;
  const result = await runQuery(context, request);
  if (!mustWait(session, request, result)) return result;
  await waitOf(session, request);
  return session.signal.aborted ? result : await runQuery(context, request);
}

export function runFreshWatch(context: ReadContext, watch: Watch, signal: AbortSignal): void {
  const { session } = context;
  const { request } = watch;
  let hasAnswered = false;
  let held: Result | undefined;
  const pass = (result: Result) => {
    hasAnswered = true;
    held = undefined;
    watch.next(result);
  };
  const passLater = async () => {
    await waitOf(session, request);
    // V25. The user may have changed meanwhile, which ends this run of the watch.
    if (session.connection.glance() !== 'same') await session.connection.presentUser();
    if (held && !signal.aborted) pass(held);
  };
  const next = (result: Result) => {
    if (hasAnswered || !mustWait(session, request, result)) return pass(result);
    if (held === undefined) void passLater();
    held = result;
  };
  runWatch(context, { ...watch, next }, signal);
}

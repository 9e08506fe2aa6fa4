/** V8. The device answers a read that its scopes cover. The server answers any other, or nobody does. */
import { syncLimits } from '../../../common/limits/devices.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import type { Growth, LocalAnswer, Uncovered } from '../../device/engine-types.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, identifying, resultFrom } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import { askServer, whileOnline } from '../link/server-operations.ts';
import { type ServerListener, ServerWatch } from '../link/server-watch.ts';
import { type KeyedScope, nameOf, type WindowSizes } from '../rows/scopes.ts';
import type { Session } from '../session/session.ts';
import type { KeptValues } from '../values/kept-values.ts';
import { copier } from './copies.ts';
import { offlineResult, partialOffline } from './offline-result.ts';
import { QueryView } from './query-view.ts';
import { subscriptionView, type View } from './view.ts';
import type { Warnings } from './warnings.ts';

export interface ReadContext {
  readonly session: Session;
  /** Undefined without `autoSync`. */
  readonly kept: KeptValues | undefined;
  readonly warnings: Warnings;
}

export async function runQuery(context: ReadContext, request: ClientRequest): Promise<Result> {
  const { session, kept, warnings } = context;
  const answer = await session.shown.query(request);
  if (answer.kind === 'answered') return resultFrom('device', answer.result);
  warnings.serverAsked(request);
  const hasWrites = await whileOnline(session.link, session.link.earlierWrites());
  const { body, headers } = identifying(request);
  const result = hasWrites ? await askServer(session.link, body, headers) : undefined;
  if (result === undefined) return await runOffline(context, request);
  const served = new ServerAnswer(result, request);
  kept?.take(request, served);
  session.seen.noteShown(served);
  return copier()(resultFrom('server', served.result));
}

/** A chunk that fails to load counts as an attempt to sync. */
const awaitsChunk = ({ shown, hasTried }: Session): boolean => shown.engine?.isExtended === false && !hasTried;

async function runOffline({ session, kept }: ReadContext, request: ClientRequest): Promise<Result> {
  const values = kept?.of(request);
  const partial = partialOffline(session, request);
  let answer = await session.shown.query({ ...request, values, partial });
  if (answer.kind === 'uncovered' && awaitsChunk(session)) {
    // V98. The device may lack only code, which is on its way from the browser's cache.
    await session.until(() => !awaitsChunk(session), timeoutSignal(lineLimits.offlineMilliseconds));
    answer = await session.shown.query({ ...request, values, partial });
  }
  if (answer.kind === 'answered') return resultFrom('device', answer.result);
  const result = offlineResult(answer, values, request.takesHoles === true);
  if (result.data && values instanceof ServerAnswer) session.seen.noteShown(values);
  return copier()(result);
}

export interface Watch {
  readonly request: ClientRequest;
  next(result: Result): void;
  ended(): void;
}

/** A window grows by so many more rows than a watch lacks, so that a removal or a new row seldom makes it wait. */
const spareRows = 10;

/** Ties at the edge, or a distant cursor, may need any number of further rows. The server then answers sooner. */
const mostGrowths = 4;

/** V87. For so long, a watch that the device has answered waits for the rows that `autoSync` loads. */
const loadMilliseconds = 1_500;

/** Moves between the device and the server as scopes and rows come and go. */
export function runWatch({ session, kept, warnings }: ReadContext, watch: Watch, signal: AbortSignal): void {
  const { request } = watch;
  let atServer: ServerWatch | undefined;
  /** Undefined while the device answers. */
  let uncovered: Uncovered | undefined;
  let hasAnswered = false;
  let isSeeking = false;
  const isOver = () => uncovered === undefined || signal.aborted;
  const expectsRows = () =>
    !isOver() && session.connection.status.get().isConnected && session.autoSync?.verdictOn(request) === 'loading';
  const seek = async () => {
    isSeeking = true;
    for (let round = 0; round < mostGrowths && uncovered?.growths && !signal.aborted; round += 1)
      if (!(await grow(session, uncovered.growths, isOver))) break;
    if (kept && hasAnswered && !atServer) {
      // The engine must finish its update before it can survey the query.
      await undefined;
      await session.until(() => !expectsRows(), timeoutSignal(loadMilliseconds));
    }
    isSeeking = false;
    if (isOver() || atServer) return;
    warnings.serverAsked(request);
    atServer = new ServerWatch(session.link, identifying(request), forPresentUser(session, view, watch.ended, isOver));
  };
  const answered = (answer: LocalAnswer) => {
    uncovered = answer.kind === 'uncovered' ? answer : undefined;
    if (answer.kind === 'answered') {
      hasAnswered = true;
      atServer?.stop();
      atServer = undefined;
    } else if (!isSeeking) void seek();
  };
  const copyOf = copier();
  const options = { session, request, signal, answered, next: (result: Result) => watch.next(copyOf(result)) };
  const view = request.kind === 'query' ? new QueryView(options, kept) : subscriptionView(options);
  signal.addEventListener('abort', () => atServer?.stop());
  view.open();
}

/** V25. Holds the server's first result back until the token is seen to be still that of the session's user. */
function forPresentUser({ connection }: Session, view: View, ended: () => void, isOver: () => boolean): ServerListener {
  let isFirst = true;
  let held: (() => void)[] | undefined;
  const pass = (call: () => void) => (held ? void held.push(call) : call());
  const hold = async () => {
    held = [];
    await connection.presentUser();
    for (const call of held) if (!isOver()) call();
    held = undefined;
  };
  return {
    next(result) {
      if (isFirst && connection.glance() !== 'same') void hold();
      isFirst = false;
      pass(() => view.next(result));
    },
    offline: (refusal) => view.offline(refusal),
    interrupted: () => pass(() => view.interrupted?.()),
    ended: () => pass(ended),
  };
}

/** V19. Has the sync bring the rows that a watch lacks. @returns false if they do not come */
async function grow(session: Session, growths: readonly Growth[], isOver: () => boolean): Promise<boolean> {
  const most = syncLimits.windowRows;
  const sizes: WindowSizes = growths.map(({ scope, size }) => [nameOf(scope), Math.min(size + spareRows, most)]);
  const isShort = (scope: KeyedScope) =>
    sizes.some(([name, size]) => (scope.size ?? 0) < size && name === nameOf(scope));
  const isDone = () => isOver() || !session.shown.scopes.some(isShort);
  session.grow(sizes);
  await whileOnline(session.link, () => isDone() || session.refusal !== undefined);
  return isDone();
}

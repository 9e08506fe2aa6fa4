/** V8. The device answers a read that its scopes cover. The server answers any other, or nobody does. */
import { syncLimits } from '../../common/limits/devices.ts';
import type { Growth, LocalAnswer, Uncovered } from '../../device/engine-types.ts';
import { type ClientRequest, resultFrom } from './requests.ts';
import { type KeyedScope, nameOf, type WindowSizes } from './scopes.ts';
import { askServer, haveArrived, whileOnline } from './server-operations.ts';
import { type ServerListener, ServerWatch } from './server-watch.ts';
import type { Session } from './session.ts';
import { withSchemaHint } from './shown-state.ts';
import type { Result } from './types.ts';

export async function runQuery(session: Session, request: ClientRequest): Promise<Result> {
  const answer = await session.shown.query(request);
  if (answer.kind === 'answered') return resultFrom('device', answer.result);
  const hasWrites = await whileOnline(session, haveArrived(session));
  return (
    (hasWrites ? await askServer(session, request.body) : undefined) ??
    resultFrom('device', withSchemaHint(answer.offline))
  );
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

/** Moves between the device and the server as scopes and rows come and go. */
export function runWatch(session: Session, { request, next, ended }: Watch, signal: AbortSignal): void {
  let atServer: ServerWatch | undefined;
  /** Undefined while the device answers. */
  let uncovered: Uncovered | undefined;
  let isGrowing = false;
  const isOver = () => uncovered === undefined || signal.aborted;
  const offline = () =>
    uncovered && !uncovered.offline.data && next(resultFrom('device', withSchemaHint(uncovered.offline)));
  const seek = async () => {
    isGrowing = true;
    for (let round = 0; round < mostGrowths && uncovered?.growths && !signal.aborted; round += 1)
      if (!(await grow(session, uncovered.growths, isOver))) break;
    isGrowing = false;
    if (!isOver())
      atServer ??= new ServerWatch(session, request, forPresentUser(session, { next, offline, ended }, isOver));
  };
  const take = (answer: LocalAnswer) => {
    uncovered = answer.kind === 'uncovered' ? answer : undefined;
    if (answer.kind === 'answered') {
      atServer?.stop();
      atServer = undefined;
      next(resultFrom('device', answer.result));
      return;
    }
    // V17. A short page shows the user's own writes at once, unless the server is answering.
    const isServed = atServer !== undefined && session.connection.status.get().isConnected;
    if (answer.offline.data && !isServed) next(resultFrom('device', answer.offline));
    if (!isGrowing) void seek();
  };
  signal.addEventListener('abort', () => atServer?.stop());
  session.shown.watch(request, take, signal);
}

/** V25. Holds the server's first result back until the token is seen to be still that of the session's user. */
function forPresentUser({ connection }: Session, listener: ServerListener, isOver: () => boolean): ServerListener {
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
      pass(() => listener.next(result));
    },
    offline: listener.offline,
    ended: () => pass(listener.ended),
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
  await whileOnline(session, () => isDone() || session.refusal !== undefined);
  return isDone();
}

/** V8. The device answers a read that its scopes cover. The server answers any other, or nobody does. */
import type { Uncovered } from '../../device/engine-types.ts';
import { type ClientRequest, resultFrom } from './requests.ts';
import { askServer, haveArrived, whileOnline } from './server-operations.ts';
import { ServerWatch } from './server-watch.ts';
import type { Session } from './session.ts';
import { neverSynced } from './shown-state.ts';
import type { Result } from './types.ts';

export async function runQuery(session: Session, request: ClientRequest): Promise<Result> {
  const answer = session.shown.engine?.query(request) ?? neverSynced;
  if (answer.kind === 'answered') return resultFrom('device', answer.result);
  const hasWrites = await whileOnline(session, haveArrived(session));
  return (hasWrites ? await askServer(session, request.body) : undefined) ?? resultFrom('device', answer.offline);
}

export interface Watch {
  readonly request: ClientRequest;
  next(result: Result): void;
  ended(): void;
}

/** Moves between the device and the server as scopes and rows come and go. */
export function runWatch(session: Session, { request, next, ended }: Watch, signal: AbortSignal): void {
  let atServer: ServerWatch | undefined;
  let uncovered: Uncovered = neverSynced;
  signal.addEventListener('abort', () => atServer?.stop());
  session.shown.watch(
    request,
    (answer) => {
      if (answer.kind === 'answered') {
        atServer?.stop();
        atServer = undefined;
        return next(resultFrom('device', answer.result));
      }
      uncovered = answer;
      const offline = () => next(resultFrom('device', uncovered.offline));
      atServer ??= new ServerWatch(session, request, { next, offline, ended });
    },
    signal,
  );
}

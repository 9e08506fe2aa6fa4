/** A view makes a watch's results of the device's answers and the server's. */
import type { LocalAnswer, Uncovered } from '../../device/engine-types.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, resultFrom } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { ServerListener } from '../link/server-watch.ts';
import { withSchemaHint } from '../rows/shown-state.ts';
import type { Session } from '../session/session.ts';

export interface ViewOptions {
  readonly session: Session;
  readonly request: ClientRequest;
  readonly signal: AbortSignal;
  /** Gets each answer of the engine, before its result shows. */
  answered(answer: LocalAnswer): void;
  next(result: Result): void;
}

export interface View extends Omit<ServerListener, 'ended'> {
  open(): void;
}

/** An event is whole, from the device or from the server. */
export function subscriptionView({ session, request, signal, answered, next }: ViewOptions): View {
  let uncovered: Uncovered | undefined;
  const take = (answer: LocalAnswer) => {
    const isServed = uncovered !== undefined && session.connection.status.get().isConnected;
    uncovered = answer.kind === 'uncovered' ? answer : undefined;
    answered(answer);
    if (answer.kind === 'answered') next(resultFrom('device', answer.result));
    else if (answer.offline.data && !isServed) next(resultFrom('device', answer.offline));
  };
  return {
    open: () => session.shown.watch(request, take, signal),
    next(result) {
      session.seen.noteShown(new ServerAnswer(result, request));
      next(result);
    },
    offline(refusal) {
      if (refusal) next(resultFrom('server', { errors: refusal.errors }));
      else if (uncovered && !uncovered.offline.data) next(resultFrom('device', withSchemaHint(uncovered.offline)));
    },
  };
}

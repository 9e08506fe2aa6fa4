/** What a transport knows of plugins. Their code is in server/plugins/, which only a server with plugins loads. */
import type { OperationRequest, Prepared } from '../operation/request.ts';
import type { Answer, Result } from '../operation/result.ts';
import type { Relay, Subscription } from '../subscriptions/subscription.ts';

/** The means of a transport to execute an operation that the plugins have let pass. */
export interface Transport {
  run(prepared: Prepared): Promise<Answer>;
  subscribe(prepared: Prepared, relay: Relay): Promise<Result | Subscription>;
  /** Whether it keeps queries with `extensions.live` up to date. */
  readonly watches?: boolean;
}

export interface InterceptedAnswer extends Answer {
  /** True if the operation has failed before its execution. */
  readonly isInvalid?: boolean;
}

/** The credentials of a WebSocket. */
export interface SocketClient {
  readonly authorization: string | undefined;
  readonly connectionParams: unknown;
}

/** Takes an operation of one WebSocket through the plugins. Never rejects. */
export type Intercept = (
  request: OperationRequest,
  transport: Transport,
  client: SocketClient,
) => Promise<InterceptedAnswer | Subscription>;

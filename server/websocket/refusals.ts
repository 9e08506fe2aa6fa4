/** What a session refuses before an operation has begun. */
import type { GraphQLError } from 'graphql';
import { CloseCode } from 'graphql-ws';
import type { Principal } from '../../access/principal.ts';
import { httpLimits } from '../../common/limits/http.ts';
import type { Logger } from '../../common/logger.ts';
import { jsonProblem } from '../../replica/values/json-text.ts';
import { isStackOverflow, publicError, requestError } from '../operation/graphql-errors.ts';
import { costOfText } from '../operation/operation-cost.ts';
import type { Sender } from '../traffic/clients.ts';
import { isOfServers } from './messages.ts';
import type { WebSocketOutlet } from './outlet.ts';
import type { SessionOptions } from './session-options.ts';

/** Why a message is not parsed. */
export function refusalOf(
  message: string,
  { principal, client }: Pick<Sender, 'principal' | 'client'>,
  { costs, logger, audit, address }: SessionOptions,
): GraphQLError | undefined {
  if (message.length > httpLimits.smallBodyBytes) {
    try {
      costs.spend(client, costOfText(message.length));
    } catch (error) {
      audit?.refused({ principal, address }, 'RATE_LIMITED');
      return publicError(error, logger);
    }
  }
  const problem = jsonProblem(message);
  return problem === undefined ? undefined : requestError(problem, 'BAD_REQUEST');
}

/** Closes a connection after the handling of a message has thrown. */
export function closeAfter(err: unknown, message: string, outlet: WebSocketOutlet, logger: Logger): void {
  if (isStackOverflow(err)) outlet.close(CloseCode.BadRequest, 'the message is nested too deeply');
  else if (isOfServers(message)) outlet.close(CloseCode.BadRequest, 'only a server may send this message');
  else {
    logger.error({ err }, 'a message over a WebSocket failed unexpectedly');
    outlet.close(CloseCode.InternalServerError, 'Internal server error');
  }
}

export const noteFailure = ({ failures, address }: SessionOptions, principal: Principal, code: unknown): void =>
  failures.request({ principal, address }, 'WebSocket', String(code));

/** Counts and lists a client that has its share of the sockets. */
export function noteTooMany(options: SessionOptions, principal: Principal): void {
  options.limited();
  options.audit?.refused({ principal, address: options.address }, 'RATE_LIMITED');
  noteFailure(options, principal, 'RATE_LIMITED');
}

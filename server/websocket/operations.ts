/** The request in a message, and the messages of its answer. */
import type { GraphQLError } from 'graphql';
import { MessageType, type SubscribePayload } from 'graphql-ws';
import { socketLimits } from '../../common/limits/sockets.ts';
import { checkIntegers, keepDigits } from '../../replica/values/json-text.ts';
import type { InterceptedAnswer } from '../execution/interceptor.ts';
import { protocolRefusal } from '../operation/client-protocol.ts';
import { publicError, requestError } from '../operation/graphql-errors.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { WebSocketOutlet } from './outlet.ts';
import { noteFailure } from './refusals.ts';
import type { SessionOptions } from './session-options.ts';

interface Received {
  readonly payload: SubscribePayload;
  /** As `connection_init` names it. A page cannot read why a handshake failed, so each operation is refused instead. */
  readonly protocol: unknown;
  /** The message, if JSON.parse may round a number in it. */
  readonly withManyDigits: string | undefined;
  /** The number of other operations on the socket. */
  readonly running: number;
}

/** The request, or why it is refused. */
export function requestIn(
  { payload, protocol, withManyDigits = '', running }: Received,
  { principal, client, visitor }: Pick<OperationRequest, 'principal' | 'client' | 'visitor'>,
  options: SessionOptions,
): OperationRequest | readonly GraphQLError[] {
  const { logger, address, isClosing } = options;
  if (isClosing()) return [requestError('this server is shutting down', 'STORE_UNAVAILABLE')];
  try {
    const refusal = protocolRefusal(protocol);
    if (refusal !== undefined) throw refusal;
    if (running >= socketLimits.subscriptionsPerSocket) {
      const problem = `a connection may run ${socketLimits.subscriptionsPerSocket} operations at once: open another, or complete some`;
      throw requestError(problem, 'BAD_REQUEST');
    }
    checkIntegers(withManyDigits, '', ['payload', 'variables']);
  } catch (thrown) {
    const error = publicError(thrown, logger);
    noteFailure(options, principal, error.extensions.code);
    return [error];
  }
  const { query, operationName } = payload;
  const { variables, extensions } = keepDigits({ payload }, withManyDigits).payload;
  const documentId = 'documentId' in payload ? payload.documentId : undefined;
  return {
    principal,
    query,
    documentId,
    operationName,
    variables,
    extensions,
    address,
    client,
    mayWrite: true,
    visitor,
  };
}

/** Sends what graphql-ws sends for an operation that it runs itself. */
export function sendAnswer(outlet: WebSocketOutlet, id: string, answer: InterceptedAnswer): void {
  const { result, compressUnless, isInvalid } = answer;
  if (isInvalid) outlet.send(JSON.stringify({ id, type: MessageType.Error, payload: result.errors }));
  else {
    outlet.send(JSON.stringify({ id, type: MessageType.Next, payload: result }), compressUnless);
    outlet.send(JSON.stringify({ id, type: MessageType.Complete }));
  }
}

/**
 * The request by which a device loads its rows. It needs nothing of Yoga, whose import would stall the first
 * device after each start of a server, and all requests beside it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { bulkType } from '../../common/bulk-format.ts';
import { errorCodes } from '../../common/http/answers.ts';
import { type OperationRequest, Prepared } from '../operation/request.ts';
import type { Answer } from '../operation/result.ts';
import { acceptedTypes } from './accept.ts';
import { streamEvents } from './event-stream.ts';
import type { GraphQLHandlerOptions } from './graphql-http.ts';

export const asksForBulk = ({ headers }: IncomingMessage): boolean => acceptedTypes(headers.accept).includes(bulkType);

/**
 * Streams the events of a subscription, and runs any other operation as usual.
 * @param streams has the response while the subscription runs
 * @returns what is left to send as JSON; undefined once the stream has ended
 */
export async function runBulkPost(
  options: GraphQLHandlerOptions,
  request: OperationRequest,
  response: ServerResponse,
  streams: Set<ServerResponse>,
): Promise<Answer | undefined> {
  const { execution } = options;
  const prepared = execution.prepare(request);
  if (!(prepared instanceof Prepared)) return { result: { errors: prepared }, token: undefined };
  if (prepared.operation.definition.operation !== 'subscription') return await execution.run(prepared);
  if (response.destroyed) return undefined;
  streams.add(response);
  response.once('close', () => streams.delete(response));
  const refusal = await streamEvents(prepared, response, options);
  if (refusal === undefined || response.headersSent) return undefined;
  errorCodes.set(response, refusal.errors?.[0]?.extensions.code);
  return { result: refusal, token: undefined };
}

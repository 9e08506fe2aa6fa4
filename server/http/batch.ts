/** Batches: several operations in one POST request, as a JSON array, as Apollo's batching link sends them. */
import type { GraphQLParams } from 'graphql-yoga';
import { syncLimits } from '../../common/limits/devices.ts';
import { httpLimits } from '../../common/limits/http.ts';
import type { Execution } from '../execution/execution.ts';
import { isFromDevice } from '../operation/device.ts';
import { requestError } from '../operation/graphql-errors.ts';
import type { MutationChain, OperationRequest } from '../operation/request.ts';
import type { Answer } from '../operation/result.ts';
import { runJsonPost } from './json-post.ts';

/** @throws {GraphQLError} with code BAD_REQUEST if the batch is empty or too large */
export function checkBatch(operations: readonly unknown[]): void {
  const isQueued = operations.length > 0 && operations.every(isFromDevice);
  const most = isQueued ? syncLimits.batchedOperations : httpLimits.batchedOperations;
  if (operations.length > 0 && operations.length <= most) return;
  const problem = `a batch must have 1 to ${most} operations, not ${operations.length}`;
  throw requestError(problem, 'BAD_REQUEST');
}

/**
 * Starts each mutation of a batch in a later millisecond. With equal values of `now`, a list would sort a device's
 * writes by their random ids (V5).
 */
async function nextMillisecond(): Promise<void> {
  const present = Date.now();
  // A timer may fire early, but two do not.
  for (let timers = 0; timers < 2 && Date.now() === present; timers += 1)
    await new Promise((resolve) => setTimeout(resolve, 1));
}

/** Runs the operations one after the other, so that each sees the mutations before it. Never rejects. */
export async function runBatch(
  execution: Execution,
  batch: readonly GraphQLParams[],
  requestOf: (parameters: GraphQLParams, place: number) => OperationRequest,
  run = (request: OperationRequest, parameters: GraphQLParams) => runJsonPost(execution, request, parameters),
): Promise<readonly Answer[]> {
  const chain: MutationChain | undefined = batch.every(isFromDevice)
    ? { withdrawn: undefined, staged() {} }
    : undefined;
  const answers: Promise<Answer>[] = [];
  for (const [place, parameters] of batch.entries()) {
    if (chain && place > 0) await nextMillisecond();
    if (chain) await execution.pause();
    const staged = new Promise<void>((resolve) => chain && Object.assign(chain, { staged: resolve }));
    const running = run({ chain, ...requestOf(parameters, place) }, parameters);
    const answered = Promise.resolve(running ?? { result: { errors: [notBatched] }, token: undefined });
    answers.push(answered);
    const answer = await Promise.race([answered, staged]);
    // V5. A device's later operations may build on this one.
    if (chain && answer && !answer.hasWritten) break;
  }
  return await Promise.all(answers);
}

export const notBatched = requestError(
  'an operation of a batch must be a query or a mutation: a string `query`, and objects for variables and extensions; send a subscription by itself',
  'BAD_REQUEST',
);

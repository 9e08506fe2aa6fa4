/**
 * A client without a causality token still sees its own writes, at whichever replica it made them: this replica reads
 * the log to its end for it. A mutation rarely needs that, since the log itself tests what a check has read.
 */
import { operationLimits } from '../../common/limits/operations.ts';
import type { Replica } from '../../replica/replica.ts';
import { idempotencyKeyOf } from '../operation/idempotency.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import type { LogEnd } from './log-end.ts';
import { isTemporary } from './repeated-refusals.ts';

interface Site {
  readonly replica: Pick<Replica, 'token'>;
  readonly logEnd: LogEnd;
}

export function runAfterOwnWrites(
  { replica, logEnd }: Site,
  operation: Operation,
  request: OperationRequest,
  run: () => Promise<Result>,
): Promise<Result> {
  const catchUp = () => logEnd.reach(operationLimits.ownWritesMilliseconds);
  // A resolver of the server may charge a card, so it gets no second chance.
  if (operation.definition.operation !== 'mutation' || operation.runsServerCode) return catchUp().then(run);
  const { token } = replica;
  const runAgain = async (first: Result) => {
    await catchUp();
    if (replica.token === token) return first;
    request.touched?.clear();
    return run();
  };
  return run().then((result) => (isUntested(result, operation, request) ? runAgain(result) : result));
}

/** Whether a mutation has ended by what it found here, and has sent nothing that the log could have tested. */
function isUntested({ errors, extensions }: Result, operation: Operation, request: OperationRequest): boolean {
  if (errors) return extensions?.causality === undefined && !errors.some(isTemporary);
  const hasWritten = extensions?.causality?.write !== undefined;
  return operation.runsCustomResolvers && !hasWritten && idempotencyKeyOf(request) === undefined;
}

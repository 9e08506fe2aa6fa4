/** Refills the block of sequence numbers that a device has reserved for its offline creations. */
import { reservableKeys } from '../access/reserving.ts';
import { BadUserInputError, ForbiddenError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { operationLimits } from '../common/limits/operations.ts';
import { done } from '../replica/environment/turns.ts';
import { fillBlock } from './constraints/constrained-writer.ts';
import { sequenceName } from './constraints/reserved-numbers.ts';
import { partsOf } from './constraints/sequences.ts';
import type { Context } from './context.ts';

/** @throws {BadUserInputError} */
export function checkHolder(holder: unknown, argument: string): string {
  const most = operationLimits.clientNameCharacters;
  if (typeof holder === 'string' && holder !== '' && holder.length <= most) return holder;
  throw new BadUserInputError(argument, `must be a string of 1 to ${most} characters`);
}

interface ReserveArguments {
  readonly sequence: string;
  readonly holder: string;
}

/** @throws {ForbiddenError} also if there is no such sequence, as its collection may be hidden from the principal */
export async function reserveNumbers(_: unknown, args: ReserveArguments, context: Context): Promise<number[]> {
  const { definitions, principal, replica, transaction, turns } = context;
  const { subject } = principal;
  invariant(transaction !== undefined, 'a mutation has a transaction');
  const holder = checkHolder(args.holder, 'holder');
  const key = definitions.collections
    .flatMap((definition) => reservableKeys(definition, principal, replica.rights))
    .find((one) => sequenceName(one.collection, partsOf(one).path) === args.sequence);
  if (key === undefined || subject === undefined)
    throw new ForbiddenError(
      'you may not reserve numbers of this sequence: it needs reserve, and a signed-in user who may create its documents',
    );
  const request = transaction.requestUnjudged((writer) =>
    done(fillBlock(writer, key, { subject, holder }).map(String)),
  );
  return (await turns.runNow(request)).map(Number);
}

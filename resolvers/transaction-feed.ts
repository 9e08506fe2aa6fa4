/** Resolver of the `transactions` subscription: whole transactions, in the order in which this replica applies them. */
import { BadUserInputError, HistoryUnavailableError, TokenUnreachableError } from '../common/errors.ts';
import { inspectionLimits } from '../common/limits/inspection.ts';
import { operationLimits } from '../common/limits/operations.ts';
import { decodeToken } from '../replica/names/causality-token.ts';
import type { LoggedTransaction } from '../replica/replica.ts';
import { isSystemCollection } from '../replica/values/collections.ts';
import type { Context } from './context.ts';
import { type Inspection, inspectionFor } from './inspection.ts';
import { isOpenTo, openCollection } from './open-collections.ts';
import { Source } from './streams.ts';

export interface TransactionsArguments {
  readonly collections?: readonly string[] | null | undefined;
  readonly after?: string | null | undefined;
  readonly perSecond?: number | null | undefined;
}

/**
 * @throws {BadUserInputError} @throws {ForbiddenError}
 * @throws {ReplicaBehindError} @throws {HistoryUnavailableError}
 */
export async function transactions(
  _: unknown,
  args: TransactionsArguments,
  context: Context,
): Promise<Source<LoggedTransaction>> {
  const { replica, definitions, principal } = context;
  const sampling = samplingOf(args, context);
  const asker = { definitions, principal };
  const named = args.collections?.map((name, index) => openCollection(asker, name, `collections.${index}`)) ?? [];
  const { after } = args;
  if (after !== undefined && after !== null) {
    decodeToken(after, 'after');
    await replica.waitFor(after, operationLimits.tokenWaitMilliseconds).catch((error: unknown) => {
      if (error instanceof TokenUnreachableError) throw new HistoryUnavailableError('the token is of another history');
      throw error;
    });
  }
  const wanted = new Set(named);
  const shows = (collection: string) =>
    wanted.size > 0 ? wanted.has(collection) : !isSystemCollection(collection) && isOpenTo(asker, collection);
  return new Source(after, ({ next, ended }) => {
    const sample = sampling && sampled(sampling, next);
    const stream = replica.transactions(undefined, shows, { next: sample?.offer ?? next, ended });
    return {
      first: () => undefined,
      merging: undefined,
      tooSlow: ({ token }) =>
        new HistoryUnavailableError('the client was too slow for the stream of transactions', token),
      catchUp: (token, { next: nextMissed, joined, ended: failed }) =>
        replica.transactions(token, shows, { next: nextMissed, caughtUp: joined, ended: failed }),
      [Symbol.dispose]() {
        stream[Symbol.dispose]();
        sample?.seconds[Symbol.dispose]();
      },
    };
  });
}

interface Sampling {
  readonly perSecond: number;
  readonly inspection: Inspection;
}

/** @throws {BadUserInputError} @throws {ForbiddenError} */
function samplingOf({ perSecond, after }: TransactionsArguments, context: Context): Sampling | undefined {
  if (perSecond === undefined || perSecond === null) return undefined;
  const inspection = inspectionFor(context, 'perSecond');
  const most = inspectionLimits.transactionsPerSecond;
  if (perSecond < 1 || perSecond > most) throw new BadUserInputError('perSecond', `must be from 1 to ${most}`);
  if (typeof after === 'string')
    throw new BadUserInputError('perSecond', 'leaves gaps, so it cannot resume: leave it out, or leave out after');
  return { perSecond, inspection };
}

/** Passes transactions on at once while a second has room. Of the others, the newest come in the next second. */
function sampled({ perSecond, inspection }: Sampling, next: (transaction: LoggedTransaction) => void) {
  const held: LoggedTransaction[] = [];
  let room = perSecond;
  const offer = (transaction: LoggedTransaction) => {
    if (room > 0) {
      room -= 1;
      next(transaction);
    } else if (held.push(transaction) > perSecond) held.shift();
  };
  const seconds = inspection.watch(() => {
    room = perSecond;
    for (const transaction of held.splice(0)) offer(transaction);
  });
  return { offer, seconds };
}

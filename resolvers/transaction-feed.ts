/** Resolver of the `transactions` subscription: whole transactions, in the order in which this replica applies them. */
import { HistoryUnavailableError, TokenUnreachableError } from '../common/errors.ts';
import { limits } from '../common/limits.ts';
import type { LoggedTransaction } from '../replica/replica.ts';
import { decodeToken } from '../replica/token.ts';
import { isSystemCollection } from '../replica/values/collections.ts';
import type { Context } from './context.ts';
import { isOpenTo, openCollection } from './open-collections.ts';
import { Source } from './streams.ts';

export interface TransactionsArguments {
  readonly collections?: readonly string[] | null | undefined;
  readonly after?: string | null | undefined;
}

/** @throws {BadUserInputError} @throws {ReplicaBehindError} @throws {HistoryUnavailableError} */
export async function transactions(
  _: unknown,
  args: TransactionsArguments,
  { replica, definitions, principal }: Context,
): Promise<Source<LoggedTransaction>> {
  const asker = { definitions, principal };
  const named = args.collections?.map((name, index) => openCollection(asker, name, `collections.${index}`)) ?? [];
  const { after } = args;
  if (after !== undefined && after !== null) {
    decodeToken(after, 'after');
    await replica.waitFor(after, limits.tokenWaitMilliseconds).catch((error: unknown) => {
      if (error instanceof TokenUnreachableError) throw new HistoryUnavailableError('the token is of another history');
      throw error;
    });
  }
  const wanted = new Set(named);
  const shows = (collection: string) =>
    wanted.size > 0 ? wanted.has(collection) : !isSystemCollection(collection) && isOpenTo(asker, collection);
  return new Source(after, ({ next, ended }) => {
    const stream = replica.transactions(undefined, shows, { next, ended });
    return {
      first: () => undefined,
      merging: undefined,
      tooSlow: ({ token }) =>
        new HistoryUnavailableError('the client was too slow for the stream of transactions', token),
      catchUp: (token, { next: nextMissed, joined, ended: failed }) =>
        replica.transactions(token, shows, { next: nextMissed, caughtUp: joined, ended: failed }),
      [Symbol.dispose]: () => stream[Symbol.dispose](),
    };
  });
}

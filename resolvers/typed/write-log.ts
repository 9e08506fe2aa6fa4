/** Notes which collections a custom mutation writes with its user's rights, for `doctor`. No rule depends on this. */
import type { GuardedTransaction } from '../../access/guarded-transaction.ts';
import type { Context } from '../context.ts';
import type { writerIn } from './resolver-writer.ts';

type WriteTools = Pick<ReturnType<typeof writerIn>, 'upsert' | 'update' | 'remove'>;

/** `asAdmin` has another transaction, so its writes are not noted. */
const logs = new WeakMap<GuardedTransaction, Set<string>>();

/** A custom mutation begins. @param collections gets the names of those that it writes */
export function logWrites({ transaction }: Context, collections: Set<string>): void {
  if (transaction) logs.set(transaction, collections);
}

/** Call it when a request is made, because another mutation has begun by the time that the request runs again. */
export function writeLogger({ transaction }: Context): <Tools extends WriteTools>(tools: Tools) => Tools {
  const collections = transaction && logs.get(transaction);
  const logged =
    <Rest extends readonly unknown[], Result>(write: (collection: string, ...rest: Rest) => Result) =>
    (collection: string, ...rest: Rest): Result => {
      const result = write(collection, ...rest);
      // The write has succeeded, so the collection is a defined one, and the set stays small.
      collections?.add(collection);
      return result;
    };
  return (tools) => ({
    ...tools,
    upsert: logged(tools.upsert),
    update: logged(tools.update),
    remove: logged(tools.remove),
  });
}

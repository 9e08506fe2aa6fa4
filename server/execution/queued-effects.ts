/** Checks the effects of a queued mutation, and adds the resolver's result to a refusal (V140). */
import { TidelineError } from '../../common/errors.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { Context } from '../../resolvers/context.ts';
import { effectCheckOf } from '../../resolvers/effect-check.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { Result } from '../operation/result.ts';

const resultsByRefusal = new WeakMap<TidelineError, Pick<Result, 'data'>>();

/** Adds a last request, which refuses or marks a mutation that lacks its effect. @param first the result so far */
export function checkEffects(context: Context, operation: Operation, first: Result): MaybePromise<unknown> {
  const { device, transaction, turns } = context;
  const effects = effectCheckOf(device);
  if (effects === undefined || transaction === undefined) return undefined;
  // A client can provoke the refusal. It must not learn a secret result at no cost, as of a guess that is counted.
  let told = operation.runsServerCode && effects.hasActed ? undefined : { data: first.data };
  const checked = transaction.requestInSteps(function* (writer) {
    try {
      return yield* effects.check(writer);
    } catch (error) {
      if (told && error instanceof TidelineError) resultsByRefusal.set(error, told);
      throw error;
    } finally {
      // The commit may run the resolvers again, and then with another result.
      told = undefined;
    }
  });
  return turns.runNow(checked);
}

/** @param failed the answer for the error */
export function withRefusedResult(failed: Result, error: unknown): Result {
  const result = error instanceof TidelineError ? resultsByRefusal.get(error) : undefined;
  const [first] = failed.errors ?? [];
  // The result may quote the input, which a device must not keep for an erased document.
  if (result && first && !first.extensions.erased) first.extensions.result = result;
  return failed;
}

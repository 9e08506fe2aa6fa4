/** Keeps a lease while a bucket takes longer for one request than the lease lasts. */
import type { Timers } from '../../environment/timers.ts';

/** The reason why a replica abandons work that it will begin again. */
export class GivenUp extends Error {}

/** So many times within a lease, the holder looks whether it has to renew it, or to stop. */
const looksPerLease = 10;

/**
 * @param renew if it throws, so does this function at once, and the work at its next step
 * @param work calls `step` before each of its steps
 */
export async function whileRenewing<Result>(
  { timers, leaseMilliseconds }: { readonly timers: Timers; readonly leaseMilliseconds: number },
  renew: () => Promise<void>,
  work: (step: () => Promise<void>) => Promise<Result>,
): Promise<Result> {
  const failed = new AbortController();
  const working = work(async () => {
    failed.signal.throwIfAborted();
    await renew();
    failed.signal.throwIfAborted();
  });
  const endsSoon = () =>
    new Promise<boolean>((resolve) => {
      const timer = timers.after(leaseMilliseconds / looksPerLease, () => resolve(false));
      const ended = () => {
        timer[Symbol.dispose]();
        resolve(true);
      };
      working.then(ended, ended);
    });
  try {
    while (!(await endsSoon())) await renew();
  } catch (error) {
    failed.abort(error);
    throw error;
  }
  return working;
}

/**
 * The time between the request to shut down and the close, in which a server hands its work to the other replicas.
 * 1. At once, it is not ready, releases its leases, and lets each response close its connection.
 * 2. Once load balancers have had time to notice, it takes no new WebSockets, and dismisses the open ones and the
 *    streams of events at an even rate.
 * It answers requests all the while.
 */
import { drainLimits } from '../common/limits/shutdown.ts';
import type { Timers } from '../replica/environment/timers.ts';
import { wait } from './jobs/waiting.ts';
import type { Dismissals } from './traffic/dismissals.ts';

export interface DrainOptions {
  readonly milliseconds: number;
  readonly router: { drain(): void; declineSockets(): void };
  readonly dismissals: Dismissals;
  /** Stops the work that needs a lease. Never rejects. */
  readonly handOver: () => Promise<unknown>;
  readonly timers: Timers;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/** Resolves after the given time, or as soon as the signal aborts. */
export async function drain(options: DrainOptions, signal: AbortSignal): Promise<void> {
  const { milliseconds, router, dismissals, handOver, timers, elapsed } = options;
  const { noticeShare, stepMilliseconds } = drainLimits;
  const end = elapsed() + milliseconds;
  router.drain();
  // The close waits for it.
  void handOver();
  if (!(await wait(timers, milliseconds * noticeShare, signal))) return;
  router.declineSockets();
  let left = end - elapsed();
  do {
    if (!(await wait(timers, stepMilliseconds, signal))) return;
    const before = left;
    left = end - elapsed();
    dismissals.dismiss(left > 0 ? 1 - left / before : 1);
  } while (left > 0);
}

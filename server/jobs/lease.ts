/**
 * Runs work at one replica of a site: the one that holds the work's lease.
 *
 * A holder stops its work when it has not renewed the lease in time, which is before another replica can take it (O30).
 * A holder that stops releases the lease.
 */
import { jobLimits } from '../../common/limits/jobs.ts';
import type { Logger } from '../../common/logger.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Leases } from '../../replica/log/leases.ts';
import { withinTime } from '../traffic/within-time.ts';
import { isPassing } from './tools.ts';
import { untilAborted, wait } from './waiting.ts';

export interface LeaseOptions {
  /** Undefined if the site has no other replicas. */
  readonly leases: Leases | undefined;
  /** Different for each process. */
  readonly token: string;
  /** Whether this replica takes part in its site. One that does not leaves the work to others. */
  readonly isAble: () => boolean;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Runs until its signal aborts. If it ends or fails before that, it is started again, here or at another replica. */
export type Work = (signal: AbortSignal) => Promise<void>;

/** Resolves soon after `stop` aborts, even if the work or Redis hangs. Never rejects. */
export async function whileLeased(options: LeaseOptions, name: string, work: Work, stop: AbortSignal): Promise<void> {
  const { leases, token, isAble, timers } = options;
  while (!stop.aborted) {
    if (isAble()) {
      using tenure = new Tenure(options, name);
      if (await untilAborted(tenure.take(), stop).catch(() => false)) await hold(options, name, work, tenure, stop);
      // After a stop, the answer to the attempt to take it may still be on its way.
      if (leases !== undefined && (tenure.wasTaken || stop.aborted))
        await withinTime(
          leases.releaseLease(name, token).catch(() => undefined),
          jobLimits.jobStopMilliseconds,
        );
    }
    await wait(timers, jobLimits.jobLeaseLookMilliseconds, stop);
  }
}

async function hold({ logger }: LeaseOptions, name: string, work: Work, tenure: Tenure, stop: AbortSignal) {
  const end = () => tenure.end();
  stop.addEventListener('abort', end);
  if (stop.aborted) end();
  const { signal } = tenure;
  const working = (async () => (signal.aborted ? undefined : await work(signal)))().catch((err: unknown) => {
    // An outage or a lost race is no fault of the server: the next attempt takes up the same work.
    if (!signal.aborted)
      logger[isPassing(err) ? 'warn' : 'error']({ err, job: name }, 'a job has failed, and starts again');
  });
  await untilAborted(working, signal).catch(() => withinTime(working, jobLimits.jobStopMilliseconds));
  stop.removeEventListener('abort', end);
  end();
}

/** The time for which this replica holds a lease. */
class Tenure implements Disposable {
  readonly #options: LeaseOptions;
  readonly #name: string;
  readonly #ended = new AbortController();
  #expiry: Disposable | undefined;
  wasTaken = false;

  constructor(options: LeaseOptions, name: string) {
    this.#options = options;
    this.#name = name;
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  async take(): Promise<boolean> {
    const { leases } = this.#options;
    this.wasTaken = leases === undefined || (await this.#ask(leases, 'takeLease'));
    if (this.wasTaken && leases !== undefined) void this.#keep(leases);
    return this.wasTaken;
  }

  end(): void {
    this.#expiry?.[Symbol.dispose]();
    this.#ended.abort();
  }

  [Symbol.dispose](): void {
    this.end();
  }

  async #keep(leases: Leases): Promise<void> {
    const { timers, isAble } = this.#options;
    while (await wait(timers, jobLimits.jobLeaseLookMilliseconds, this.signal)) {
      // Without an answer, the lease lasts until it expires.
      const isKept = !isAble() || (await this.#ask(leases, 'renewLease').catch(() => true));
      if (!isKept) this.end();
    }
  }

  /** The lease's time counts from the question, since Redis starts it later. */
  async #ask(leases: Leases, method: 'takeLease' | 'renewLease'): Promise<boolean> {
    const { timers, token } = this.#options;
    const expiry = timers.after(jobLimits.jobLeaseMilliseconds, () => this.end());
    let isHeld = false;
    try {
      isHeld = await leases[method](this.#name, token, jobLimits.jobLeaseMilliseconds);
    } finally {
      (isHeld ? this.#expiry : expiry)?.[Symbol.dispose]();
    }
    if (isHeld) this.#expiry = expiry;
    return isHeld;
  }
}

import type { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import type { Trace } from '../simulation/trace.ts';
import type { Network } from './network/network.ts';

/** What servers and devices need of their world. */
export interface Surroundings {
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly trace: Trace;
  /** Set if tabs load the client in chunks, with seeded delays and failures. It counts what comes of that. */
  readonly lateChunks: { earlyAnswers: number } | undefined;
  /** Each part draws numbers of its own, so a story without one of its steps changes little elsewhere. */
  randomOf(name: string): Random;
  /** Notes an error that a server or a page has logged. */
  report(who: string, error: string): void;
  /** Notes that work goes on, so the world has not settled. */
  stir(who: string, what: () => string): void;
  outside<Result>(work: () => Promise<Result>): Promise<Result>;
}

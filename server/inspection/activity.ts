/** The last minutes of a replica's work, so that a chart has a past when somebody opens it. */

import { inspectionLimits } from '../../common/limits/inspection.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { ActivitySample } from '../../resolvers/inspection.ts';

/** Counts since the start. */
export type Totals = Pick<ActivitySample, 'commits' | 'transactions' | 'liveEvents' | 'sinkEvents'>;

/** Durations are counted in buckets that grow by a fifth: from 10 µs to a quarter of an hour. */
const growth = 1.2;
const shortestMilliseconds = 0.01;
const buckets = 100;

export interface ActivityOptions {
  readonly timers: Timers;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  readonly totals: () => Totals;
}

export class Activity implements Disposable {
  readonly #options: ActivityOptions;
  readonly #samples: ActivitySample[] = [];
  readonly #watchers = new Set<() => void>();
  readonly #durations = new Uint32Array(buckets);
  #before: Totals = { commits: 0, transactions: 0, liveEvents: 0, sinkEvents: 0 };
  #begun = 0;
  #timer: Disposable | undefined;

  constructor(options: ActivityOptions) {
    this.#options = options;
    this.#begin(this.#before);
  }

  /** The oldest first. */
  get samples(): readonly ActivitySample[] {
    return this.#samples;
  }

  answered(milliseconds: number): void {
    const place = Math.round(Math.log(milliseconds / shortestMilliseconds) / Math.log(growth));
    const bucket = Math.min(Math.max(place, 0), buckets - 1);
    this.#durations[bucket] = (this.#durations[bucket] ?? 0) + 1;
  }

  watch(sampled: () => void): Disposable {
    this.#watchers.add(sampled);
    return { [Symbol.dispose]: () => this.#watchers.delete(sampled) };
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
  }

  #begin(totals: Totals): void {
    this.#before = totals;
    this.#begun = this.#options.elapsed();
    this.#durations.fill(0);
    this.#timer = this.#options.timers.after(liveLimits.statusMilliseconds, () => this.#sample());
  }

  #sample(): void {
    const totals = this.#options.totals();
    // A busy process calls its timers late.
    const seconds = Math.max(this.#options.elapsed() - this.#begun, liveLimits.statusMilliseconds) / 1_000;
    const rate = (count: number) => Math.round((10 * count) / seconds) / 10;
    const rateOf = (name: keyof Totals) => rate(totals[name] - this.#before[name]);
    const operations = this.#durations.reduce((sum, count) => sum + count, 0);
    this.#samples.push({
      atMilliseconds: this.#options.timers.now(),
      commits: rateOf('commits'),
      transactions: rateOf('transactions'),
      liveEvents: rateOf('liveEvents'),
      sinkEvents: rateOf('sinkEvents'),
      operations: rate(operations),
      medianMilliseconds: this.#durationAt(operations * 0.5),
      p99Milliseconds: this.#durationAt(operations * 0.99),
    });
    if (this.#samples.length > inspectionLimits.samples) this.#samples.shift();
    this.#begin(totals);
    for (const watcher of [...this.#watchers]) watcher();
  }

  /** @param rank among the durations, from the shortest on */
  #durationAt(rank: number): number | undefined {
    if (rank === 0) return undefined;
    let passed = 0;
    const bucket = this.#durations.findIndex((count) => {
      passed += count;
      return passed >= rank;
    });
    return Number((shortestMilliseconds * growth ** bucket).toPrecision(3));
  }
}

/** Sends small requests until the line passes one. All silent requests of a connection share these probes. */
import { lineLimits } from '../../common/limits/lines.ts';
import { longestRetryAfter, retryAfterIn, sleep } from './retry-after.ts';
import { anySignal, timeoutSignal, unlessAborted } from './signals.ts';

export type Probe = (signal: AbortSignal) => Promise<Response>;

/** What an answered probe shows. */
export interface Finding {
  readonly sentAt: number;
  /** How many probes before it have vanished. */
  readonly lost: number;
  /** Whether the server is down or busy. */
  readonly isRefused: boolean;
}

const { queueMilliseconds, restMilliseconds, searchMilliseconds } = lineLimits;

/** One probe at a time outlasts a full queue. The others end soon, as a browser has only six connections. */
const lifetimeOf = (place: number): number =>
  place % (queueMilliseconds / searchMilliseconds) === 0 ? queueMilliseconds : 2 * searchMilliseconds;

/**
 * Milliseconds after the first probes. Three come in a burst, as each may get an idle connection that has died too.
 * The wait after them lets the browser free those connections.
 */
const firstWaits = [searchMilliseconds, 750, 750, 3_200];

/** A line that has only paused delivers all probes at about the same time. */
const overtakingMilliseconds = 200;

export class Prober {
  readonly #probe: Probe;
  #restsUntil = 0;
  #measured = { roundTrip: 0, at: 0 };
  #search: { readonly found: Promise<Finding | undefined>; readonly ended: AbortController } | undefined;
  #askers = 0;

  constructor(probe: Probe) {
    this.#probe = probe;
  }

  /** In milliseconds; 0 unless a probe was answered lately, as the line may have changed. */
  get roundTrip(): number {
    const { roundTrip, at } = this.#measured;
    return performance.now() - at < restMilliseconds + searchMilliseconds ? roundTrip : 0;
  }

  /** @returns undefined if the signal ends first */
  async find(signal: AbortSignal): Promise<Finding | undefined> {
    await sleep(this.#restsUntil, signal);
    if (signal.aborted) return undefined;
    if (this.#search?.ended.signal.aborted !== false) {
      const ended = new AbortController();
      this.#search = { ended, found: this.#run(ended.signal).finally(() => ended.abort()) };
    }
    const { found, ended } = this.#search;
    this.#askers += 1;
    const finding = await unlessAborted(found, signal).catch(() => undefined);
    this.#askers -= 1;
    if (this.#askers === 0) ended.abort();
    return finding;
  }

  async #run(ended: AbortSignal): Promise<Finding | undefined> {
    const answered = new AbortController();
    const findings: Finding[] = [];
    const take = (finding: Finding) => {
      findings.push(finding);
      answered.abort();
    };
    for (let place = 0; findings.length === 0 && !ended.aborted; place += 1) {
      void this.#send(place, ended).then(take, () => undefined);
      const wait = Math.max(firstWaits[place] ?? searchMilliseconds, place === 0 ? 2 * this.roundTrip : 0);
      await sleep(performance.now() + wait, ended, answered.signal);
    }
    if (findings[0]?.lost !== 0) await sleep(performance.now() + overtakingMilliseconds, ended);
    return findings.sort((one, other) => one.lost - other.lost)[0];
  }

  async #send(place: number, ended: AbortSignal): Promise<Finding> {
    const sentAt = performance.now();
    const { status, headers } = await this.#probe(anySignal([ended, timeoutSignal(lifetimeOf(place))]));
    const at = performance.now();
    // A later probe may have waited for a free connection.
    if (place === 0) this.#measured = { roundTrip: Math.min(at - sentAt, queueMilliseconds), at };
    const isRefused = status === 429 || status >= 500;
    if (isRefused) {
      const seconds = Math.min(retryAfterIn(headers) ?? 0, longestRetryAfter);
      this.#restsUntil = performance.now() + Math.max(restMilliseconds, 1_000 * seconds);
    }
    return { sentAt, lost: place, isRefused };
  }
}

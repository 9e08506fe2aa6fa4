/** Probes one address of a list, and tells a slow network from a failed one. */
import { addressLimits } from '../../../common/limits/addresses.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import type { SiteReport } from '../../../resolvers/sync/held-part.ts';
import { probes } from '../../connection/documents.ts';
import { type Fetch, parsed } from '../../connection/http.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal, unlessAborted } from '../../connection/signals.ts';
import type { Watchdog } from '../../connection/watchdog.ts';
import type { SiteKind } from './site-needs.ts';

export interface MonitorOptions {
  readonly href: string;
  readonly fetch: Fetch;
  /** Knows when the address in use last sent bytes, and what is being uploaded to it. */
  readonly watchdog: Watchdog;
  readonly signal: AbortSignal;
  isInUse(): boolean;
  /** Milliseconds until the next probe; undefined if the client has no reason to probe this address now. */
  interval(): number | undefined;
  report(outcome: 'answered' | 'failed'): void;
}

const { shortestSilenceMilliseconds, longestSilenceMilliseconds, probeMilliseconds } = addressLimits;

/** A probe has about 500 bytes. Behind a message of the sync, it takes so many times as long. */
const queuedRoundTrips = 20;

/** On a network with a longer round trip, an upload may keep a probe waiting. */
const slowMilliseconds = 100;

/** The first attempt may have met an idle connection that had died. */
const secondAttemptMilliseconds = 250;

/** @param question `held` also asks a spoke which documents it has */
export const probeUrl = (href: string, question: 'ready' | 'held'): string =>
  `${href}${href.includes('?') ? '&' : '?'}query=${encodeURIComponent(probes.typename)}&site=${question}`;

export class AddressMonitor {
  readonly #options: MonitorOptions;
  /** The last two round trips. The shorter counts, as a busy page delays single answers. */
  #roundTrips: readonly number[] = [];
  /** Set while a probe is under way. */
  #probing: AbortController | undefined;
  #resting = new AbortController();
  /** Undefined until the server has answered. */
  site: SiteKind | undefined;

  constructor(options: MonitorOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    while (!this.#options.signal.aborted) {
      const resting = new AbortController();
      this.#resting = resting;
      await this.#probe();
      await this.#rest(resting.signal);
    }
  }

  /** Probes now, unless a probe is under way. */
  check(): void {
    if (this.#probing === undefined) this.#resting.abort();
  }

  /** Probes now. A probe that is under way may be lost in an outage that has ended, so it is given up. */
  restart(): void {
    this.#probing?.abort();
    this.#resting.abort();
  }

  async #rest(woken: AbortSignal): Promise<void> {
    const { signal, interval, isInUse, watchdog } = this.#options;
    const begun = performance.now();
    while (!woken.aborted && !signal.aborted) {
      // The address in use needs no probe while its bytes arrive.
      const since = isInUse() ? Math.max(begun, watchdog.aliveAt) : begun;
      const dueAt = since + (interval() ?? Number.POSITIVE_INFINITY);
      if (dueAt <= performance.now()) return;
      await sleep(Math.min(dueAt, performance.now() + probeMilliseconds), woken, signal);
    }
  }

  async #probe(): Promise<void> {
    const { signal, report } = this.#options;
    const probing = new AbortController();
    this.#probing = probing;
    const ended = anySignal([signal, probing.signal]);
    const works = await Promise.race([this.#askTwice(ended), this.#timeOut(ended)]);
    const isGivenUp = ended.aborted;
    probing.abort();
    this.#probing = undefined;
    if (!isGivenUp) report(works ? 'answered' : 'failed');
  }

  /** Reports a silence of the address in use early, and still waits for a late answer, which may prevent a move. */
  async #timeOut(ended: AbortSignal): Promise<false> {
    const { isInUse, watchdog, report } = this.#options;
    const begun = performance.now();
    const uploadEnds = begun + this.#uploadMilliseconds();
    const silentAt = () => Math.max(uploadEnds, watchdog.aliveAt) + this.#patience;
    while (isInUse() && !ended.aborted && silentAt() > performance.now()) await sleep(silentAt(), ended);
    if (isInUse() && !ended.aborted) report('failed');
    await sleep(begun + longestSilenceMilliseconds, ended);
    return false;
  }

  get #roundTrip(): number {
    return Math.min(...this.#roundTrips, longestSilenceMilliseconds);
  }

  get #patience(): number {
    return Math.min(shortestSilenceMilliseconds + queuedRoundTrips * this.#roundTrip, longestSilenceMilliseconds);
  }

  #uploadMilliseconds(): number {
    if (this.#roundTrip < slowMilliseconds) return 0;
    return Math.min(this.#options.watchdog.uploadMilliseconds, lineLimits.queueMilliseconds);
  }

  async #askTwice(ended: AbortSignal): Promise<boolean> {
    const first = this.#ask(ended);
    const works = await Promise.race([first, sleep(performance.now() + this.#patience / 2, ended)]);
    if (works) return true;
    await sleep(performance.now() + secondAttemptMilliseconds, ended);
    const second = this.#ask(ended);
    return (await Promise.race([first, second])) || (await first) || (await second);
  }

  /** A GET without a token needs no preflight, and works while the user's token is expired. */
  async #ask(signal: AbortSignal): Promise<boolean> {
    const { href, fetch } = this.#options;
    if (signal.aborted) return false;
    const sentAt = performance.now();
    try {
      // The probe names no protocol, as an outdated client would take every address for dead, and never learn why.
      const response = await fetch(probeUrl(href, 'ready'), {
        headers: { accept: 'application/json' },
        cache: 'no-store',
        signal,
      });
      const body = parsed<{ site?: SiteReport }>(await unlessAborted(response.text(), signal));
      this.#roundTrips = [...this.#roundTrips.slice(-1), performance.now() - sentAt];
      if (response.ok && body?.data) this.site = body.site?.isSpoke ? 'spoke' : 'hub';
      // A gateway may demand a token, and visitors may have used up their budget. A captive portal sends no data.
      return response.ok ? Boolean(body?.data) : response.status === 401 || response.status === 429;
    } catch {
      return false;
    }
  }
}

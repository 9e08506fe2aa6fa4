/**
 * Tells a slow request from a dead one. `fetch` reports no progress of an upload, so both are silent.
 *
 * The timeout measures silence: each byte of a response restarts it. It grows with the request's body, and after each
 * stall. While a request is silent, probes are sent beside it. If probes get lost and a later one passes, the network
 * has dropped traffic for a while, so the request is aborted at once.
 */
import { lineLimits } from '../../common/limits/lines.ts';
import { type Probe, Prober } from './prober.ts';
import { sleep } from './retry-after.ts';
import { WritableStore } from './store.ts';

const { answerMilliseconds, offlineMilliseconds, queueMilliseconds, quietMilliseconds, restMilliseconds } = lineLimits;

export interface Expectation {
  /** The size of the body, and of an answer whose progress the caller cannot see. */
  readonly bytes?: number | undefined;
  /** How many earlier attempts ended with `hasStalled`. */
  readonly stalls?: number | undefined;
  /** Whether the server answers at once, and a repetition costs it little. */
  readonly isPrompt?: boolean | undefined;
  /** Caps the deadline, for a caller that sends less after a stall. */
  readonly mostMilliseconds?: number | undefined;
}

const spareProbeMilliseconds = 500;

const transferMilliseconds = (bytes: number): number => (1_000 * bytes) / lineLimits.slowestBytesPerSecond;

/** One attempt at a request. */
export class WatchedRequest {
  /** Whether the request was cut although the line passes probes. Send it again without a pause. */
  hasStalled = false;
  hasAnswer = false;
  heardAt = performance.now();
  /** When the slowest line has taken the body. */
  readonly sentBy: number;
  readonly #ended = new AbortController();
  /** Pass it to `fetch`. */
  readonly signal = this.#ended.signal;
  readonly #heard: () => void;

  constructor(bytes: number, heard: () => void) {
    this.sentBy = this.heardAt + transferMilliseconds(bytes);
    this.#heard = heard;
  }

  /** Call it for the headers, and for each piece of the answer. */
  heard(): void {
    this.hasAnswer = true;
    this.heardAt = performance.now();
    this.#heard();
  }

  /** Call it once the answer is read, or the request has failed. */
  end(): void {
    this.#ended.abort();
  }
}

export class Watchdog {
  /** When a request or a probe last got bytes. */
  heardAt = Number.NEGATIVE_INFINITY;
  /** The same, with the bytes of WebSockets. */
  aliveAt = Number.NEGATIVE_INFINITY;
  /** Counts the stalled requests and waits. Other connections may have died with them. */
  readonly stalls = new WritableStore(0);
  readonly #prober: Prober;
  readonly #lost: () => void;
  readonly #requests = new Set<WatchedRequest>();
  #hasStreams = true;

  /** @param lost is called if the whole line is silent */
  constructor(probe: Probe, lost: () => void) {
    this.#lost = lost;
    this.#prober = new Prober(async (signal) => {
      const response = await probe(signal);
      this.#heard();
      this.#hasStreams = response.body !== undefined;
      // A connection with an unread answer cannot serve the next probe.
      await response.text();
      return response;
    });
  }

  /** Bytes have come in another way, such as over a WebSocket. */
  alive(): void {
    this.aliveAt = performance.now();
  }

  /** For how much longer the slowest line would be busy with the bodies that are on their way. */
  get uploadMilliseconds(): number {
    const now = performance.now();
    let longest = 0;
    for (const { hasAnswer, sentBy } of this.#requests) if (!hasAnswer) longest = Math.max(longest, sentBy - now);
    return longest;
  }

  watch(expectation: Expectation = {}): WatchedRequest {
    const request = new WatchedRequest(expectation.bytes ?? 0, () => this.#heard());
    this.#requests.add(request);
    void this.#guard(request, expectation).finally(() => {
      this.#requests.delete(request);
      request.end();
      if (request.hasStalled) this.stalls.set(this.stalls.get() + 1);
    });
    return request;
  }

  /**
   * Call this while waiting for a message on a socket, until the signal ends. Silence on an otherwise idle network then
   * counts as a stall.
   */
  async expectMessage(signal: AbortSignal): Promise<void> {
    const since = performance.now();
    await sleep(since + quietMilliseconds, signal);
    const isSilent = this.aliveAt <= since && this.#requests.size === 0;
    if (isSilent && !signal.aborted) this.stalls.set(this.stalls.get() + 1);
  }

  /** Waits until no byte has come for longer than a busy line explains. @returns false if the signal ends first */
  async fallsSilent(signal: AbortSignal): Promise<boolean> {
    let since = performance.now();
    do {
      since = Math.max(since, this.aliveAt);
      const queued = Math.min(this.uploadMilliseconds + 2 * this.#prober.roundTrip, queueMilliseconds);
      await sleep(since + Math.max(offlineMilliseconds, queued), signal);
    } while (this.aliveAt > since && !signal.aborted);
    return !signal.aborted;
  }

  #heard(): void {
    this.heardAt = performance.now();
    this.alive();
  }

  /** Resolves once the request has ended, or must end. */
  async #guard(request: WatchedRequest, expectation: Expectation): Promise<void> {
    const { stalls = 0 } = expectation;
    const deadline = () => request.heardAt + this.#silenceAllowed(expectation);
    while (!request.signal.aborted) {
      const { heardAt } = request;
      const now = performance.now();
      const rest = Math.min(Math.max(quietMilliseconds, (now - heardAt) / 4), restMilliseconds);
      await sleep(Math.min(now + rest, deadline()), request.signal);
      if (request.heardAt !== heardAt || request.signal.aborted) continue;
      const latest = Math.max(deadline() + restMilliseconds, heardAt + answerMilliseconds);
      const finding = await this.#probeBeside(request, latest);
      if (request.heardAt !== heardAt) continue;
      if (finding === undefined) return;
      // A line that keeps losing single probes must not keep a long upload from its end.
      const hadDeadSpot = finding.lost > stalls;
      request.hasStalled = hadDeadSpot || (!finding.isRefused && finding.sentAt >= deadline());
      if (!request.hasStalled) continue;
      // A round robin over two replicas, one of which hangs, would give that replica each attempt after a good probe.
      if (stalls % 2 === 1) await this.#probeBeside(request, performance.now() + spareProbeMilliseconds);
      return;
    }
  }

  /** @returns undefined if no probe is answered until then */
  async #probeBeside({ signal }: WatchedRequest, until: number) {
    const over = new AbortController();
    void sleep(until, signal, over.signal).then(() => over.abort());
    void this.fallsSilent(over.signal).then((isSilent) => isSilent && this.#lost());
    return await this.#prober.find(over.signal).finally(() => over.abort());
  }

  #silenceAllowed({ bytes = 0, stalls = 0, isPrompt, mostMilliseconds = Infinity }: Expectation): number {
    const unseenBytes = isPrompt || this.#hasStreams ? 0 : lineLimits.unseenAnswerBytes;
    const forServer = (isPrompt ? quietMilliseconds : answerMilliseconds) * (1 + 2 * stalls);
    const forLine = transferMilliseconds(bytes + unseenBytes) * (stalls === 0 ? 1 : 2);
    return Math.min(forServer + forLine, mostMilliseconds);
  }
}

/**
 * Finds out whether the network blocks one request and passes others, as a firewall may. Small harmless requests, the
 * controls, are sent beside its attempts.
 *
 * Counting failures would not do: a flaky network or a bad replica sooner or later fails any request many times in a
 * row. But it fails controls just as often. So a request is blocked only if chance cannot explain why all of its
 * attempts are among the failures. This is Fisher's exact test.
 */
import { lineLimits } from '../../common/limits/lines.ts';
import { BlockedError, finalErrors, RequestError, temporaryErrors } from './request-error.ts';
import { sleep } from './retry-after.ts';

/** Needs 5 to 7 attempts if all controls pass. */
const leastChance = 1e-6;

/** A long attempt gets more controls, so that fewer attempts decide. */
const controlsPerAttempt = { least: 3, most: 12 };
const controlMilliseconds = 1_000;

/** The controls of an attempt may outlast it. */
const mostRounds = 2;

/** The share of rounds that is skipped after a failed control. A proxy that says 429 has asked for fewer requests. */
const skippedShares = { usual: 0.6, limited: 0.97 };

export interface Controls {
  /** One attempt at a small request that takes the same way. It rejects unless it passes. */
  control(): Promise<unknown>;
  /** Gets a temporary error whenever a control passes beside a repeated attempt. */
  suspected(error: RequestError): void;
  /** Ends with the request. */
  readonly signal: AbortSignal;
}

interface Evidence {
  readonly since: number;
  attempts: number;
  controls: number;
  failedControls: number;
}

/** The probability that all attempts fail, if the failures fall on attempts and controls at random. */
function chanceOf({ attempts, controls, failedControls }: Evidence): number {
  let chance = 1;
  for (let count = 1; count <= attempts; count += 1) chance *= (failedControls + count) / (controls + count);
  return chance;
}

/** Whether Tideline has not got to read the request. */
function isOfTheWay(error: unknown): boolean {
  if (!(error instanceof RequestError) || error instanceof BlockedError) return true;
  // A proxy that names no wait may mean this request, and not a rate. Only Tideline's errors have an answer.
  if (error.code === 'RATE_LIMITED') return (error.answer ?? error.retryAfterSeconds) === undefined;
  return error.code === 'REQUEST_TOO_SLOW';
}

/** Call `verdict` and `sending` before each attempt, and `failed` after it. */
export class Blockage {
  /** Whether the last controls have passed. */
  isSuspected = false;
  readonly #subject: () => string;
  /** Of the last failure on the way. */
  #cause: string | undefined;
  #evidence: Evidence | undefined;
  #attempt: AbortController | undefined;
  #rounds = 0;
  #hasFailedControl = false;
  #skippedShare = skippedShares.usual;

  /** @param subject for the error, such as `the mutation (9000 bytes)` */
  constructor(subject: () => string) {
    this.#subject = subject;
  }

  /** Whether no control has failed since the last round began. */
  get mayFailAlone(): boolean {
    return this.isSuspected || !this.#hasFailedControl;
  }

  /** @returns a final error if the request is blocked */
  verdict(): RequestError | undefined {
    const evidence = this.#evidence;
    if (evidence === undefined || chanceOf(evidence) > leastChance) return undefined;
    if (performance.now() - evidence.since < lineLimits.blockedMilliseconds) return undefined;
    const remedy = 'make it smaller, retry on another network, or let the firewall or proxy pass it';
    return new RequestError(finalErrors('REQUEST_BLOCKED', `${this.#problem}: ${remedy}`));
  }

  sending(controls: Controls): void {
    if (this.#cause === undefined || this.#rounds === mostRounds) return;
    // Skipped rounds spare a server that is down, and keep a round robin from giving each attempt the bad replica.
    if (this.#hasFailedControl && Math.random() < this.#skippedShare) return;
    this.#attempt = new AbortController();
    this.#rounds += 1;
    void this.#runRound(controls, this.#attempt.signal).finally(() => {
      this.#rounds -= 1;
    });
  }

  failed(error: unknown): void {
    // The rest of a message is a remedy for a wrong address.
    const [problem] = (error instanceof Error ? error.message : String(error)).split(': ');
    this.#cause = isOfTheWay(error) ? problem : undefined;
    const isLimited = error instanceof RequestError && error.code === 'RATE_LIMITED';
    this.#skippedShare = isLimited ? skippedShares.limited : skippedShares.usual;
    this.#attempt?.abort();
    if (this.#cause !== undefined) return;
    this.isSuspected = false;
    this.#evidence = undefined;
  }

  get #problem(): string {
    return `${this.#subject()} fails while other requests pass (${this.#cause})`;
  }

  /** The attempt counts as failed at once: if it passes, nobody asks for a verdict. */
  async #runRound(controls: Controls, attempt: AbortSignal): Promise<void> {
    // The first control only rules out an outage. To count it would favour the controls.
    const isUp = await this.#passes(controls, attempt);
    if (isUp === undefined) return;
    this.isSuspected = isUp;
    this.#hasFailedControl = !isUp;
    if (!isUp) return;
    this.#evidence ??= { since: performance.now(), attempts: 0, controls: 0, failedControls: 0 };
    const evidence = this.#evidence;
    evidence.attempts += 1;
    controls.suspected(
      new RequestError(temporaryErrors('REQUEST_BLOCKED', `${this.#problem}: the client tries again`)),
    );
    // A fixed number could fall into step with a round robin.
    const least = controlsPerAttempt.least + (evidence.attempts % 2);
    for (let count = 0; count < (attempt.aborted ? least : controlsPerAttempt.most); count += 1) {
      const hasPassed = await this.#passes(controls, attempt);
      if (hasPassed === undefined) return;
      evidence.controls += 1;
      if (!hasPassed) evidence.failedControls += 1;
      this.#hasFailedControl ||= !hasPassed;
    }
  }

  /** @returns undefined if the request has ended, or has reached Tideline */
  async #passes({ control, signal }: Controls, attempt: AbortSignal): Promise<boolean | undefined> {
    const isOver = () => signal.aborted || this.#cause === undefined;
    await sleep(performance.now() + controlMilliseconds, attempt, signal);
    if (isOver()) return undefined;
    const hasPassed = await control().then(
      () => true,
      () => false,
    );
    return isOver() ? undefined : hasPassed;
  }
}

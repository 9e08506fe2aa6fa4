/** Asks a spoke how it is, for the hub's operator. No rule of the protocol depends on the answers. */
import { linkStatusLimits, siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Timers } from '../../environment/timers.ts';
import type { SpokeReport } from '../../sites.ts';
import type { Wire } from '../connection/wire.ts';
import { bridgeStates, type Message } from '../messages.ts';

export class Probes {
  readonly #wire: Wire;
  readonly #timers: Timers;
  #askedAt = 0;
  #isAsking = false;
  #report: SpokeReport | undefined;

  constructor(wire: Wire, timers: Timers) {
    this.#wire = wire;
    this.#timers = timers;
  }

  /** Undefined before the first answer. A question waits behind the pages, so an open one shows a slow line. */
  get report(): SpokeReport | undefined {
    const report = this.#report;
    const waited = this.#isAsking ? this.#timers.now() - this.#askedAt : 0;
    return report && { ...report, lagMilliseconds: Math.max(report.lagMilliseconds, waited) };
  }

  /** An idle spoke is asked less often: its line may be paid by the byte. */
  ask(): void {
    const now = this.#timers.now();
    const isRecent = Math.abs(now - this.#askedAt) < linkStatusLimits.figuresMilliseconds;
    const isIdle = this.#report?.state === 'FOLLOWING' && this.#report.backlog === 0;
    if (this.#isAsking || (isRecent && isIdle)) return;
    [this.#askedAt, this.#isAsking] = [now, true];
    const clockAhead = this.#report?.clockAheadSeconds ?? 0;
    void this.#wire.run(() => void this.#wire.send({ kind: 'probe', clockAhead }));
  }

  answered(answer: Message<'probed'>): void {
    if (!this.#isAsking) this.#wire.fail('the spoke sent a message out of its turn');
    this.#note(answer);
  }

  #note({ state, backlog, backlogAge, now: theirs }: Message<'probed'>): void {
    this.#isAsking = false;
    const now = this.#timers.now();
    // The spoke read its clock between the question and the answer, so only what lies outside is certain.
    const ahead = theirs - Math.min(Math.max(theirs, this.#askedAt), now);
    this.#report = {
      state: bridgeStates[state] ?? 'CONNECTING',
      backlog: Math.min(backlog, 2 * siteLimits.backlogTransactions),
      lagMilliseconds: Math.max(backlogAge, now - this.#askedAt),
      clockAheadSeconds: Math.round(ahead / 1_000) || 0,
    };
  }
}

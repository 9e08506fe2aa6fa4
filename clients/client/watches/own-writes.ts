/** V86. Tells whether the server's live answer to a query may lack writes that the device has shown. */
import type { Session } from '../session/session.ts';

export class OwnWrites {
  areAhead = false;
  readonly #session: Session;
  readonly #signal: AbortSignal;
  readonly #caughtUp: () => void;
  /** Ends the present wait for the server. */
  #waiting: AbortController | undefined;

  constructor(session: Session, signal: AbortSignal, caughtUp: () => void) {
    this.#session = session;
    this.#signal = signal;
    this.#caughtUp = caughtUp;
    signal.addEventListener('abort', () => this.interrupt());
  }

  /** The device's answer differs from the server's while writes are unconfirmed. */
  note(): void {
    this.areAhead = true;
    this.interrupt();
  }

  interrupt(): void {
    this.#waiting?.abort();
    this.#waiting = undefined;
  }

  /** L85. A probe's event comes behind the patches of its socket. Call it only while the server's answer is live. */
  async awaitServer(): Promise<void> {
    if (!this.areAhead || this.#waiting || this.#signal.aborted) return;
    const session = this.#session;
    this.#waiting = new AbortController();
    const { signal } = this.#waiting;
    if (!(await session.until(() => session.shown.operationCount === 0, signal))) return;
    await session.catchUps.flush(session.store.copy.basedOn, signal);
    if (signal.aborted) return;
    this.#waiting = undefined;
    this.areAhead = false;
    this.#caughtUp();
  }
}

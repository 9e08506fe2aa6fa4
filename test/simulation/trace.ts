/**
 * The trace of a run, a line for each event. It is kept as text for a reader, and as a hash that two equal runs share.
 */
import { createHash } from 'node:crypto';

export class Trace {
  readonly lines: string[] = [];
  readonly #isKept: boolean;
  readonly #now: () => number;

  /** @param isKept if false, no line is made, so that the trace costs nothing */
  constructor(isKept: boolean, now: () => number) {
    this.#isKept = isKept;
    this.#now = now;
  }

  /** @param who a replica, `redis`, or `schedule` */
  add(who: string, what: () => string): void {
    if (this.#isKept) this.lines.push(`${this.#now().toFixed(1).padStart(9)}  ${who.padEnd(9)} ${what()}`);
  }

  get hash(): string {
    return createHash('sha1').update(this.lines.join('\n')).digest('hex');
  }
}

/** Limits the lines of the log that clients can cause: one for each shape in a window of time, and few in all. */
export class OncePerShape {
  readonly #elapsed: () => number;
  readonly #lines: number;
  readonly #windowMilliseconds: number;
  readonly #shapes = new Set<string>();
  #begun = 0;

  /** @param elapsed a monotonic clock, in milliseconds @param lines the most in a window */
  constructor(elapsed: () => number, lines: number, windowMilliseconds: number) {
    this.#elapsed = elapsed;
    this.#lines = lines;
    this.#windowMilliseconds = windowMilliseconds;
  }

  /** Whether a line is to be written now. */
  admits(shape: string): boolean {
    const now = this.#elapsed();
    if (now - this.#begun >= this.#windowMilliseconds) this.#shapes.clear();
    if (this.#shapes.size === 0) this.#begun = now;
    if (this.#shapes.has(shape) || this.#shapes.size === this.#lines) return false;
    this.#shapes.add(shape);
    return true;
  }
}

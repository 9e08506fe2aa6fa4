/** The callers that wait for a condition on the client's state. */
export class Waiters {
  readonly #ended: AbortSignal;
  readonly #checks = new Set<() => void>();

  /** @param ended call `check` once it is aborted */
  constructor(ended: AbortSignal) {
    this.#ended = ended;
  }

  /** @returns false if `ended` or the signal ends before the condition holds */
  until(holds: () => boolean, signal?: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const check = () => {
        const isMet = holds();
        if (!isMet && !this.#ended.aborted && !signal?.aborted) return;
        this.#checks.delete(check);
        signal?.removeEventListener('abort', check);
        resolve(isMet);
      };
      this.#checks.add(check);
      signal?.addEventListener('abort', check);
      check();
    });
  }

  check(): void {
    for (const check of this.#checks) check();
  }
}

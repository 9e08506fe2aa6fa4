/**
 * Bounds the work that has begun and waits for later turns, because it takes memory meanwhile. Work that does not
 * fit waits before it begins; smaller work that fits passes it.
 */

interface Waiting {
  readonly size: number;
  readonly admit: () => void;
}

export class Backlog {
  readonly #maximum: number;
  readonly #later: () => Promise<void>;
  /** Oldest first. */
  readonly #waiting = new Set<Waiting>();
  #size = 0;
  #isAdmitting = false;

  /** @param later resolves in a later turn */
  constructor(maximum: number, later: () => Promise<void>) {
    this.#maximum = maximum;
    this.#later = later;
  }

  /** Undefined if the work fits now. Otherwise resolves in the turn in which it may begin. */
  admission(size: number): Promise<void> | undefined {
    return this.#fits(size) ? undefined : new Promise((admit) => this.#waiting.add({ size, admit }));
  }

  /** Counts work until it has ended. @param ended never rejects */
  add(size: number, ended: Promise<void>): void {
    this.#size += size;
    void ended.then(() => {
      this.#size -= size;
      return this.#admit();
    });
  }

  #fits(size: number): boolean {
    return this.#size === 0 || this.#size + size <= this.#maximum;
  }

  /** One in each turn, so that it is counted before the next one is considered. */
  async #admit(): Promise<void> {
    if (this.#isAdmitting) return;
    this.#isAdmitting = true;
    for (const waiting of this.#waiting) {
      await this.#later();
      if (!this.#fits(waiting.size)) break;
      this.#waiting.delete(waiting);
      waiting.admit();
    }
    this.#isAdmitting = false;
  }
}

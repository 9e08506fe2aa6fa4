/** What the client needs of a connection's outbox, also before the outbox's code has loaded. */
import { memoized } from '../../common/memoized.ts';

class OutboxPort {
  /** The outbox sets it when it is created. */
  outbox: { readonly token: string | undefined; wake(): void } | undefined;
  readonly #holds = new Set<{ readonly time: number }>();

  /** Holds back the writes from this time on, until the result is called. By default, it holds back all. */
  hold(time = Number.NEGATIVE_INFINITY): () => void {
    const hold = { time };
    this.#holds.add(hold);
    return () => void (this.#holds.delete(hold) && this.outbox?.wake());
  }

  /** Whether a write that was made at this time is held back. */
  holds(madeAt: number): boolean {
    for (const { time } of this.#holds) if (time <= madeAt) return true;
    return false;
  }
}

export const outboxPortOf = memoized((_connection: object) => new OutboxPort());

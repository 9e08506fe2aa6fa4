/**
 * The newest visible transactions with their authors, so that a live event can list its user's own writes. A client
 * then knows when a result contains a write that it shows optimistically.
 */
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { Delta } from '../crdt/delta.ts';
import type { WriteRange } from '../replica.ts';

type Write = Pick<Delta, 'origin' | 'number' | 'author'>;

export class RecentWrites {
  /** The write with number n is at n modulo the limit. */
  readonly #writes: Write[] = [];
  /** The number of writes since the start. */
  count = 0;

  add({ origin, number, author }: Write): void {
    this.count += 1;
    this.#writes[this.count % liveLimits.recentWrites] = { origin, number, author };
  }

  /** The names of an author's writes in a range, as `origin:number`, oldest first; only the newest are known. */
  by(author: string | undefined, { after, upTo }: WriteRange): readonly string[] {
    const names: string[] = [];
    for (let at = Math.max(after, this.count - liveLimits.recentWrites) + 1; at <= upTo; at += 1) {
      const write = this.#writes[at % liveLimits.recentWrites];
      if (write?.author === author && write) names.push(`${write.origin}:${write.number}`);
    }
    return names;
  }
}

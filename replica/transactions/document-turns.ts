/**
 * Replicas take turns at a document on which their conditions compete. A busy replica builds each transaction on
 * its last one, so a peer would never find the document as it read it. But all replicas see the peer's void transaction
 * in the log: it puts its origin in line, and the others hold back until that origin has had its turn.
 *
 * Only throughput depends on this. An origin may never try again, so its place expires; if it comes too late, it gets
 * twice the time.
 */
import { transactionLimits } from '../../common/limits/transactions.ts';
import { isCounterCondition } from '../crdt/counter-conditions.ts';
import type { Condition, Delta } from '../crdt/delta.ts';
import { isQueryCondition } from '../crdt/query-conditions.ts';
import type { Origin } from '../crdt/version.ts';
import type { Timers } from '../environment/timers.ts';

interface Place {
  readonly milliseconds: number;
  readonly until: number;
}

interface Line {
  /** In the order of the log. */
  readonly places: Map<Origin, Place>;
  waiting: { readonly moved: Promise<void>; readonly move: () => void } | undefined;
}

/** Rivals may have different queries, so all conditions on the queries of a collection share one line. */
const nameOf = (condition: Condition): string =>
  `${condition.collection.length} ${condition.collection}${isQueryCondition(condition) ? '' : ` ${condition.id}`}`;

/**
 * A counter at its minimum would be no higher after a turn. The usual loser of a check is refused in its next run, and
 * never takes its turn, so it gets in line only once it has lost twice.
 */
const needsTurn = (condition: Condition): boolean =>
  isQueryCondition(condition) ? condition.isRepeated : !isCounterCondition(condition);

export class DocumentTurns {
  readonly #timers: Timers;
  /** The oldest first. */
  readonly #lines = new Map<string, Line>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Takes each conditional transaction of the log. */
  applied({ origin, conditions = [] }: Delta, isVoid: boolean): void {
    if (isVoid) {
      const contested = conditions.filter(needsTurn);
      for (const condition of contested.slice(0, transactionLimits.documentTurns.ofOne)) this.#queue(condition, origin);
    } else if (this.#lines.size > 0) for (const condition of conditions) this.#leave(condition, origin);
  }

  /** @returns undefined if no other origin is ahead at any of the documents; otherwise settles when the line moves */
  wait(conditions: readonly Condition[], origin: Origin): Promise<void> | undefined {
    if (this.#lines.size === 0) return undefined;
    const now = this.#timers.now();
    for (const condition of conditions) {
      const line = this.#lines.get(nameOf(condition));
      // A place that lasts longer than it was given for is from a clock that was ahead.
      const holds = ({ until, milliseconds }: Place) => until > now && until <= now + milliseconds;
      const [first, place] = [...(line?.places ?? [])].find(([, one]) => holds(one)) ?? [];
      if (line && place && first !== origin) return this.#moved(line, place.until - now);
    }
    return undefined;
  }

  #queue(condition: Condition, origin: Origin): void {
    const { milliseconds: range, documents } = transactionLimits.documentTurns;
    const name = nameOf(condition);
    const line = this.#lines.getOrInsertComputed(name, () => ({
      places: new Map<Origin, Place>(),
      waiting: undefined,
    }));
    const now = this.#timers.now();
    for (const [other, { until }] of line.places) if (until + range[1] < now) line.places.delete(other);
    const former = line.places.get(origin);
    const milliseconds = former ? Math.min(former.milliseconds * (former.until > now ? 1 : 2), range[1]) : range[0];
    line.places.set(origin, { milliseconds, until: now + milliseconds });
    if (this.#lines.size <= documents) return;
    const [oldest = name] = this.#lines.keys();
    this.#lines.delete(oldest);
  }

  #leave(condition: Condition, origin: Origin): void {
    const name = nameOf(condition);
    const line = this.#lines.get(name);
    if (!line?.places.delete(origin)) return;
    if (line.places.size === 0) this.#lines.delete(name);
    line.waiting?.move();
  }

  #moved(line: Line, milliseconds: number): Promise<void> {
    if (line.waiting) return line.waiting.moved;
    let move = () => {};
    const moved = new Promise<void>((resolve) => {
      const timer = this.#timers.after(milliseconds, () => move());
      move = () => {
        timer[Symbol.dispose]();
        line.waiting = undefined;
        resolve();
      };
    });
    line.waiting = { moved, move };
    return moved;
  }
}

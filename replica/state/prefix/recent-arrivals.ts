/**
 * D50. A member that moves at its arrival leaves no trace in its map. The next write of the same queue mostly follows
 * within seconds, so memory serves. docs/internals/migrations.md
 */
import { migrationLimits } from '../../../common/limits/migrations.ts';
import { type Delta, type DocumentName, type DocumentOperations, keyOf } from '../../crdt/delta.ts';
import type { Arrival } from '../../crdt/sight.ts';
import { isClearing, pathsMovedAtArrival } from '../../migration/moving-writes.ts';

export class RecentArrivals {
  /** The documents with the oldest arrivals come first. */
  readonly #byDocument = new Map<string, readonly Arrival[]>();
  #count = 0;

  of(document: DocumentName): readonly Arrival[] {
    return (this.#count > 0 && this.#byDocument.get(keyOf(document))) || [];
  }

  learnFrom({ origin, number, earlier }: Delta, touched: DocumentOperations): void {
    const { operations } = touched;
    if (earlier?.client === undefined || !operations.some((one) => one.path.length > 1 && isClearing(one))) return;
    const members = pathsMovedAtArrival(operations).filter((path) => path.length > 1);
    if (members.length === 0) return;
    const all = [...this.of(touched), ...members.map((path) => ({ path, origin, number }))];
    const arrivals = all.slice(-migrationLimits.migrateTrials);
    this.#forget(keyOf(touched));
    this.#byDocument.set(keyOf(touched), arrivals);
    this.#count += arrivals.length;
    for (const key of this.#byDocument.keys()) {
      if (this.#count <= migrationLimits.recentArrivals) return;
      this.#forget(key);
    }
  }

  #forget(key: string): void {
    this.#count -= this.#byDocument.get(key)?.length ?? 0;
    this.#byDocument.delete(key);
  }
}

/** The slowest operations of a server, for its admin. Clients choose their shapes, so only the slowest are kept. */
import { inspectionLimits } from '../../common/limits/inspection.ts';
import type { OperationText, SlowOperation } from '../../resolvers/inspection.ts';
import type { Explanation } from '../../resolvers/profile.ts';
import { keyOf } from '../operation/operation-text.ts';

export interface SlowRun {
  readonly operation: OperationText;
  /** Equal for runs whose fields use the same indexes. */
  readonly plans: string;
  readonly explain: readonly Explanation[];
  readonly milliseconds: number;
}

export class SlowOperations {
  readonly #now: () => number;
  readonly #byKey = new Map<string, SlowOperation>();

  /** @param now milliseconds since 1970 */
  constructor(now: () => number) {
    this.#now = now;
  }

  add({ operation, plans, explain, milliseconds }: SlowRun): void {
    const key = plans === '' ? operation.key : keyOf(operation.key + plans);
    const known = this.#byKey.get(key);
    const longest = known && known.longestMilliseconds >= milliseconds ? known : undefined;
    this.#byKey.set(key, {
      ...operation,
      key,
      count: (known?.count ?? 0) + 1,
      totalMilliseconds: (known?.totalMilliseconds ?? 0) + milliseconds,
      longestMilliseconds: longest?.longestMilliseconds ?? milliseconds,
      lastAtMilliseconds: this.#now(),
      explain: longest?.explain ?? explain,
    });
    if (this.#byKey.size <= inspectionLimits.operations) return;
    for (const fastest of this.list().slice(inspectionLimits.operations)) this.#byKey.delete(fastest.key);
  }

  /** The slowest first. */
  list(): readonly SlowOperation[] {
    const oldest = this.#now() - inspectionLimits.operationKeptMilliseconds;
    for (const { key, lastAtMilliseconds } of this.#byKey.values())
      if (lastAtMilliseconds < oldest) this.#byKey.delete(key);
    return [...this.#byKey.values()].sort((a, b) => b.longestMilliseconds - a.longestMilliseconds);
  }
}

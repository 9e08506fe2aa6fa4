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

type Tally = { -readonly [Member in keyof SlowOperation]: SlowOperation[Member] };

const unused = { count: 0, totalMilliseconds: 0, longestMilliseconds: 0, lastAtMilliseconds: 0, explain: [] };

export class SlowOperations {
  readonly #now: () => number;
  readonly #byKey = new Map<string, Tally>();

  /** @param now milliseconds since 1970 */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Under load, every write waits long enough to come here. So a known operation is only counted. */
  add({ operation, plans, explain, milliseconds }: SlowRun): void {
    const key = plans === '' ? operation.key : keyOf(operation.key + plans);
    const known = this.#byKey.get(key);
    const tally: Tally = known ?? { ...operation, key, ...unused };
    tally.count += 1;
    tally.totalMilliseconds += milliseconds;
    tally.lastAtMilliseconds = this.#now();
    if (known === undefined || milliseconds > tally.longestMilliseconds) {
      tally.longestMilliseconds = milliseconds;
      tally.explain = explain;
    }
    if (known !== undefined) return;
    this.#byKey.set(key, tally);
    if (this.#byKey.size <= inspectionLimits.operations) return;
    for (const fastest of this.list().slice(inspectionLimits.operations)) this.#byKey.delete(fastest.key);
  }

  /** The slowest first. */
  list(): readonly SlowOperation[] {
    const oldest = this.#now() - inspectionLimits.operationKeptMilliseconds;
    for (const { key, lastAtMilliseconds } of this.#byKey.values())
      if (lastAtMilliseconds < oldest) this.#byKey.delete(key);
    const copies = Array.from(this.#byKey.values(), (tally) => ({ ...tally }));
    return copies.sort((a, b) => b.longestMilliseconds - a.longestMilliseconds);
  }
}

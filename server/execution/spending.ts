/** Charges clients for their operations: an estimate before an operation runs, and its time if it runs for long. */
import { OperationTooCostlyError } from '../../common/errors.ts';
import type { Meter } from '../../replica/environment/turns.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { costOfTime } from '../operation/operation-cost.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';

export interface SpendingOptions {
  readonly budget: ClientBudget;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** The processor time of this process, in milliseconds. */
  readonly processorTime: () => number;
}

/** The greatest age of the mark: reading the processor time takes as long as a small query. */
const markMilliseconds = 10;

/**
 * The time of each minute that costs a client nothing. Ordinary operations take some milliseconds each, too, while
 * their code is cold, or if a garbage collection meets them.
 */
const freeTime = costOfTime(500);

export class Spending {
  readonly #options: SpendingOptions;
  /** The processor time shortly before the present turn. */
  #mark = { at: Number.NEGATIVE_INFINITY, processorTime: 0 };

  constructor(options: SpendingOptions) {
    this.#options = options;
  }

  /** Must be called before an operation runs. @throws {RateLimitedError} @throws {OperationTooCostlyError} */
  admit({ cost }: Operation, { client, variables }: OperationRequest): void {
    if (client === undefined) return;
    const { budget } = this.#options;
    const estimate = cost.of(variables);
    if (estimate > budget.maximum) throw new OperationTooCostlyError(estimate, budget.maximum);
    budget.spend(client, estimate);
  }

  /**
   * Measures the turns of an operation, and charges its client for them. A client does not pay for time in which the
   * process waited for a processor, as on a busy machine or in a container with a limit.
   * @returns undefined for a client without limits
   */
  meter({ client }: Pick<OperationRequest, 'client'>): Meter | undefined {
    return client === undefined
      ? undefined
      : { begin: () => this.#begin(), took: (begun) => this.#took(begun, client) };
  }

  #begin(): number {
    const { elapsed, processorTime } = this.#options;
    const now = elapsed();
    if (now - this.#mark.at >= markMilliseconds) this.#mark = { at: now, processorTime: processorTime() };
    return now;
  }

  #took(begun: number, client: string): void {
    const { budget, elapsed, processorTime } = this.#options;
    const milliseconds = elapsed() - begun;
    if (milliseconds < 1) return;
    const computed = processorTime() - this.#mark.processorTime;
    budget.chargeBeyond(freeTime, client, costOfTime(Math.min(milliseconds, computed)));
  }
}

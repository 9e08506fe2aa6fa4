/** Charges clients for their operations: an estimated cost before an operation runs, and the time of its turns. */
import { OperationTooCostlyError } from '../../common/errors.ts';
import type { Meter } from '../../replica/environment/turns.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';
import type { ClientTime } from '../traffic/client-time.ts';

export interface SpendingOptions {
  readonly budget: ClientBudget;
  readonly time: ClientTime;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** The processor time of this process, in milliseconds. */
  readonly processorTime: () => number;
}

/** The greatest age of the mark: reading the processor time takes as long as a small query. */
const markMilliseconds = 10;

export class Spending {
  readonly #options: SpendingOptions;
  /** The processor time shortly before the present turn. */
  #mark = { at: Number.NEGATIVE_INFINITY, processorTime: 0 };

  constructor(options: SpendingOptions) {
    this.#options = options;
  }

  /** Must be called before an operation is parsed, as that takes time, too. @throws {RateLimitedError} */
  checkTime({ client }: Pick<OperationRequest, 'client'>): void {
    if (client === undefined) return;
    const { budget, time } = this.#options;
    const milliseconds = time.untilAdmitted(client);
    if (milliseconds > 0) throw budget.refusal(client, time.rule, milliseconds);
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
    if (client === undefined) return undefined;
    const meter: Meter = {
      begin: () => this.#begin(),
      took: (begun) => this.#took(begun, client),
      pause: () => this.#options.time.pause(client, meter),
    };
    return meter;
  }

  #begin(): number {
    const { elapsed, processorTime } = this.#options;
    const now = elapsed();
    if (now - this.#mark.at >= markMilliseconds) this.#mark = { at: now, processorTime: processorTime() };
    return now;
  }

  #took(begun: number, client: string): void {
    const { time, elapsed, processorTime } = this.#options;
    const passed = elapsed() - begun;
    time.charge(client, passed < 1 ? passed : Math.min(passed, processorTime() - this.#mark.processorTime));
  }
}

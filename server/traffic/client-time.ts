/**
 * The processor time that each client may use at this replica: a token bucket, which holds a reserve and refills at a
 * steady rate. Nobody knows the time of an operation in advance, so the client pays after each turn.
 *
 * A client without time left is slowed down, not locked out: its long work waits between turns until the bucket has
 * refilled, and its short operations run at once. Only one that keeps adding to its debt is refused.
 */
import { rateLimits } from '../../common/limits/rates.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { Queue } from '../../replica/values/queue.ts';

export interface ClientTimeOptions {
  /** The milliseconds that a client gains in each millisecond. */
  readonly share: number;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  readonly timers: Pick<Timers, 'after'>;
}

const { clientReserveMilliseconds: reserve, clientDebtMilliseconds: allowedDebt } = rateLimits;
/** Work that cannot wait may take any time, and its client must not be refused for minutes because of it. */
const greatestDebt = 2 * allowedDebt;

interface Account {
  /** The bucket had this balance at this time of the monotonic clock. */
  balance: number;
  at: number;
  /** Each call lets some work go on. */
  readonly waiting: Queue<() => void>;
  /** How often each operation is in `waiting`: its fields wait separately. */
  readonly operations: Map<object, number>;
  hasTimer: boolean;
}

export class ClientTime {
  readonly #options: ClientTimeOptions;
  /** A client without an account has its whole reserve. */
  readonly #accounts = new Map<string, Account>();
  #sweptAt = Number.NEGATIVE_INFINITY;

  constructor(options: ClientTimeOptions) {
    this.#options = options;
  }

  /** The rule as errors state it. */
  get rule(): string {
    return `one client may use ${Number((100 * this.#options.share).toFixed(1))} % of this server's time`;
  }

  /** Takes time that the client has used already. */
  charge(client: string, milliseconds: number): void {
    const account = this.#refilled(client) ?? this.#open(client);
    account.balance = Math.max(-greatestDebt, account.balance - milliseconds);
    this.#goOn(client, account);
  }

  /** The milliseconds until the client may begin another operation; 0 or less if it may do so now. */
  untilAdmitted(client: string): number {
    const account = this.#refilled(client);
    if (account === undefined) return 0;
    const untilPaid = (-account.balance - allowedDebt) / this.#options.share;
    return account.operations.size < rateLimits.clientWaitingOperations ? untilPaid : Math.max(untilPaid, 1_000);
  }

  /**
   * What long work must wait for before its next turn; undefined if it may go on. Work that has waited must ask again,
   * and `charge` for its turn: that lets the next go on.
   */
  pause(client: string, operation: object): Promise<void> | undefined {
    const account = this.#refilled(client);
    if (account === undefined || account.balance >= 0) return undefined;
    const { waiting, operations } = account;
    operations.set(operation, (operations.get(operation) ?? 0) + 1);
    return new Promise((resolve) => {
      waiting.add(() => {
        const left = (operations.get(operation) ?? 1) - 1;
        if (left === 0) operations.delete(operation);
        else operations.set(operation, left);
        resolve();
      });
      this.#goOn(client, account);
    });
  }

  /** Lets the first waiting work go on, now or once the debt is paid. */
  #goOn(client: string, account: Account): void {
    if (account.operations.size === 0 || account.hasTimer) return;
    if (account.balance >= 0) {
      account.waiting.removeOldest()?.();
      return;
    }
    account.hasTimer = true;
    this.#options.timers.after(Math.ceil(-account.balance / this.#options.share), () => {
      account.hasTimer = false;
      this.#refilled(client);
      this.#goOn(client, account);
    });
  }

  #refilled(client: string): Account | undefined {
    const account = this.#accounts.get(client);
    if (account === undefined) return undefined;
    const now = this.#options.elapsed();
    account.balance = Math.min(reserve, account.balance + (now - account.at) * this.#options.share);
    account.at = now;
    return account;
  }

  #open(client: string): Account {
    const at = this.#options.elapsed();
    if (at - this.#sweptAt >= 60_000) {
      this.#sweptAt = at;
      for (const [other, { operations }] of this.#accounts)
        if (operations.size === 0 && this.#refilled(other)?.balance === reserve) this.#accounts.delete(other);
    }
    const account: Account = { balance: reserve, at, waiting: new Queue(), operations: new Map(), hasTimer: false };
    this.#accounts.set(client, account);
    return account;
  }
}

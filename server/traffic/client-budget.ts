/**
 * The budgets of clients: the amount that each may use in a period, at all replicas of the site together. No request
 * waits for Redis: each replica counts by itself, and reports to the site whenever a client has used another fiftieth
 * of its budget there. The site answers with the sum of all replicas. So ordinary clients cause no Redis command, and a
 * client that uses all replicas at once gets at most a fiftieth more from each. While Redis is away, each replica
 * counts alone.
 */
import { RateLimitedError } from '../../common/errors.ts';

/** What all replicas have counted for a client. */
export interface SiteCount {
  readonly total: number;
  /** The time until the period ends. */
  readonly milliseconds: number;
}

export interface ClientBudgetOptions {
  /** The rule as errors state it: `one client may … a minute`. */
  readonly rule: string;
  /** Of a period. */
  readonly maximum: number;
  /** What a client may use at once. The rest of the maximum becomes available evenly during the period. */
  readonly burst: number;
  readonly seconds: number;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** Adds to what the site has counted for a client. Undefined if there are no other replicas. */
  readonly report: ((client: string, amount: number) => Promise<SiteCount>) | undefined;
  /** Called for each refusal. */
  readonly refused: () => void;
}

/** The budget of one client in one period. */
interface Account {
  /** By the monotonic clock. */
  endsAt: number;
  /** The amount used at all replicas, as far as this replica knows. */
  used: number;
  /** The part of `used` that was not reported yet. */
  unreported: number;
  /** Only one report is sent at a time, so its answer includes all but the unreported part. */
  isReporting: boolean;
  /** By the monotonic clock. */
  refusedAt: number;
}

const reportedShare = 1 / 50;

export class ClientBudget {
  readonly #options: ClientBudgetOptions;
  readonly #leastReport: number;
  /** In the order in which their periods began. */
  readonly #accounts = new Map<string, Account>();

  constructor(options: ClientBudgetOptions) {
    this.#options = options;
    this.#leastReport = options.report === undefined ? Number.POSITIVE_INFINITY : options.maximum * reportedShare;
  }

  get maximum(): number {
    return this.#options.maximum;
  }

  /**
   * Takes an amount from the budget of a client, or nothing if less is available. An amount above the burst needs as
   * much as a burst to be available, so that it is possible at all.
   * @param client its name from `clientOf`; undefined for a client without limits
   * @throws {RateLimitedError}
   */
  spend(client: string | undefined, amount: number): void {
    if (client === undefined) return;
    const account = this.#accountOf(client);
    const milliseconds = this.#untilAvailable(account, amount);
    if (milliseconds > 0) throw this.refusal(client, this.#options.rule, milliseconds);
    this.#add(client, account, amount);
  }

  /** Takes an amount that the client has used already, even if less is left. */
  charge(client: string | undefined, amount: number): void {
    if (client !== undefined && amount > 0) this.#add(client, this.#accountOf(client), amount);
  }

  /** Counts a refusal, and returns its error. @param milliseconds until the client may try again */
  refusal(client: string, rule: string, milliseconds: number): RateLimitedError {
    this.#accountOf(client).refusedAt = this.#options.elapsed();
    this.#options.refused();
    return new RateLimitedError(rule, Math.ceil(milliseconds / 1_000));
  }

  /** The time since this replica refused the client; infinite if it did not in this period. */
  secondsSinceRefusal(client: string): number {
    const refusedAt = this.#accounts.get(client)?.refusedAt ?? Number.NEGATIVE_INFINITY;
    return (this.#options.elapsed() - refusedAt) / 1_000;
  }

  /** The time until a client may take an amount, in milliseconds; 0 or less if it may do so now. */
  #untilAvailable({ used, endsAt }: Account, amount: number): number {
    const { maximum, burst, seconds, elapsed } = this.#options;
    const left = endsAt - elapsed();
    if (used + amount > maximum) return left;
    const needed = used + Math.min(amount, burst);
    return needed <= burst ? 0 : left - seconds * 1_000 * ((maximum - needed) / (maximum - burst));
  }

  #accountOf(client: string): Account {
    const { seconds, elapsed } = this.#options;
    const now = elapsed();
    const known = this.#accounts.get(client);
    if (known !== undefined && now < known.endsAt) return known;
    for (const [other, { endsAt }] of this.#accounts) {
      if (now < endsAt) break;
      this.#accounts.delete(other);
    }
    const account = {
      endsAt: now + seconds * 1_000,
      used: 0,
      unreported: 0,
      isReporting: false,
      refusedAt: Number.NEGATIVE_INFINITY,
    };
    this.#accounts.set(client, account);
    return account;
  }

  #add(client: string, account: Account, amount: number): void {
    account.used += amount;
    account.unreported += amount;
    if (!account.isReporting && account.unreported >= this.#leastReport) void this.#report(client, account);
  }

  async #report(client: string, account: Account): Promise<void> {
    account.isReporting = true;
    while (account.unreported >= this.#leastReport) {
      const { unreported } = account;
      account.unreported = 0;
      const counted = await this.#options.report?.(client, unreported).catch(() => undefined);
      if (counted === undefined) {
        account.unreported += unreported;
        break;
      }
      account.used = counted.total + account.unreported;
      account.endsAt = this.#options.elapsed() + counted.milliseconds;
    }
    account.isReporting = false;
  }
}

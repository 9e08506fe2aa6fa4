/** Named leases, by which the replicas of a site agree who does a piece of work. */

/**
 * One token holds a lease at a time, until it expires. A holder may be paused for longer than that, so what it does
 * must be safe to do twice. Each method rejects with a LogUnavailableError if its outcome is unknown.
 */
export interface Leases {
  /** False if the lease is held, even with this token. */
  takeLease(name: string, token: string, milliseconds: number): Promise<boolean>;
  /** False if the lease is not held with this token. */
  renewLease(name: string, token: string, milliseconds: number): Promise<boolean>;
  /** Does nothing unless the lease is held with this token. */
  releaseLease(name: string, token: string): Promise<void>;
}

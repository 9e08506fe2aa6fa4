/** What a connection knows of the time at its site. A device's own clock may be wrong by years. */
import type { Connection, RequestOptions } from './connection.ts';
import { probes } from './documents.ts';
import { BlockedError, RequestError } from './request-error.ts';
import type { User } from './users.ts';

/** For how many milliseconds an answer shows that the next request will arrive, unless another one fails. */
const longestStamp = 60_000;

/** The `Date` header has whole seconds, and servers cache it for one more. */
const precision = 2_000;

/** How far a device's clock may be ahead of the site's, if a stamp must be made from it. */
const margin = 3_600_000;

/** The stamp of a write that was stored without one, and may have been sent at any time since it was made. */
export const stampFrom = (madeAt = 0): string => String(Math.max(0, Math.floor(madeAt - margin)));

interface Reading {
  readonly stamp: string | undefined;
  readonly user: User | undefined;
  /** By both clocks: one may be set back, and the other stands still while the device sleeps. */
  readonly at: readonly [date: number, performance: number];
}

export class SiteClock {
  readonly #connection: Connection;
  #reading: Reading | undefined;
  #offset = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
    connection.status.subscribe(() => {
      if (!connection.status.get().isConnected) this.doubt();
    });
  }

  /** W12. The site's time at a time of this device. A clock that is as good as the measurement stays as it is. */
  corrected(time: number): number {
    return Math.round(time + this.#offset);
  }

  /** A request has failed, so the next one may not arrive either. */
  doubt(): void {
    this.#reading = undefined;
  }

  /**
   * Waits until the server is known to answer this user.
   * @returns an idempotency stamp; undefined if the server gives none @throws what `waiting` throws
   */
  async read({ user, signal, waiting }: RequestOptions): Promise<string | undefined> {
    const known = this.#reading;
    if (known !== undefined && known.user === user && isFresh(known)) return known.stamp;
    let sentAt = 0;
    const ready = async () => {
      sentAt = Date.now();
      return undefined;
    };
    let stamp: string | undefined;
    try {
      type Data = { readonly viewer: { readonly idempotencyStamp: string } | null };
      const { data, date } = await this.#connection.request<Data>(probes.stamp, {}, { user, signal, waiting, ready });
      stamp = data.viewer?.idempotencyStamp;
      if (date !== undefined) this.#offset = offsetOf(date, sentAt, Date.now());
    } catch (error) {
      // A server of a former release has no stamps. That is no verdict on a write.
      if (!(error instanceof RequestError) || error instanceof BlockedError) throw error;
    }
    this.#reading = { stamp, user, at: [Date.now(), performance.now()] };
    return stamp;
  }
}

const isFresh = ({ at }: Reading): boolean =>
  Math.abs(Date.now() - at[0]) < longestStamp && performance.now() - at[1] < longestStamp;

function offsetOf(date: number, sentAt: number, answeredAt: number): number {
  const isRight = date > sentAt - precision && date < answeredAt + precision;
  return isRight ? 0 : date + 500 - (sentAt + answeredAt) / 2;
}

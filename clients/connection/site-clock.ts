/** What a connection knows of the time at its site. A device's own clock may be wrong by years. */

import type { Connection, RequestOptions } from './connection.ts';
import { clockOf, type DeviceClock } from './device-clock.ts';
import { probes } from './documents.ts';
import { type EditMoment, isSteady, type Measurement, type Moment, siteTimeOf } from './moments.ts';
import { BlockedError, RequestError } from './request-error.ts';
import type { User } from './users.ts';

export { stampFrom } from './stamp-from.ts';

/** For how many milliseconds an answer shows that the next request will arrive, unless another one fails. */
const longestStamp = 60_000;

interface Reading {
  readonly stamp: string | undefined;
  readonly user: User | undefined;
  readonly at: Moment;
  /** Of the server that takes the writes. The WebSocket may lead to another. */
  readonly measured: Measurement | undefined;
}

export class SiteClock {
  readonly #connection: Connection;
  #reading: Reading | undefined;
  readonly #device: DeviceClock;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#device = clockOf(connection);
    connection.status.subscribe(() => {
      if (!connection.status.get().isConnected) this.doubt();
    });
  }

  /**
   * Converts a time of this device to the server's clock.
   * @param moment the clock readings at that time; missing in the writes that early releases stored
   */
  corrected(time: number, moment?: EditMoment): number {
    const measured = this.#reading?.measured ?? this.#device.measured.get();
    const now = this.#device.now();
    // Another tab may have made the edit after this tab's measurement.
    const latest = measured && isSteady(measured, now) ? { ...now, offset: measured.offset } : measured;
    return Math.round(moment ? siteTimeOf(moment, latest) : time + (latest?.offset ?? 0));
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
    if (known !== undefined && known.user === user && isFresh(known, this.#device.now())) return known.stamp;
    let sent = this.#device.now();
    const ready = async () => {
      sent = this.#device.now();
      return undefined;
    };
    let stamp: string | undefined;
    let measured: Measurement | undefined;
    try {
      type Data = { readonly viewer: { readonly idempotencyStamp: string } | null };
      const options = { user, signal, waiting, ready, isPrompt: true };
      const { data, date } = await this.#connection.request<Data>(probes.stamp, {}, options);
      stamp = data.viewer?.idempotencyStamp;
      // The header leaves out the fraction of its second.
      if (date !== undefined) measured = this.#device.measure(date + 500, sent);
    } catch (error) {
      // A plugin may refuse the probe. That is no verdict on a write.
      if (!(error instanceof RequestError) || error instanceof BlockedError) throw error;
    }
    this.#reading = { stamp, user, at: this.#device.now(), measured };
    return stamp;
  }
}

const isFresh = ({ at }: Reading, now: Moment): boolean => isSteady(at, now) && now.elapsed - at.elapsed < longestStamp;

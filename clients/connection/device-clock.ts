/** W41. The clocks of a device, and how far they were from the site's at the last contact. */
import { memoized } from '../../common/memoized.ts';
import { type Measurement, type Moment, offsetOf } from './moments.ts';
import { newKey } from './random.ts';
import { WritableStore } from './store.ts';

export class DeviceClock {
  /** The last measurement of this page. */
  readonly measured = new WritableStore<Measurement | undefined>(undefined);
  /** Is drawn at its first use, because Next.js refuses random numbers while it prerenders a page. */
  #page: string | undefined;

  now(): Moment {
    this.#page ??= newKey().slice(0, 8);
    return { date: Date.now(), elapsed: performance.now(), page: this.#page };
  }

  /** @param time the site's, in the answer that has just come to a request */
  measure(time: number, sent: Moment): Measurement {
    const now = this.now();
    // The clock may have been set while the request was on its way.
    const sentAt = now.date - (now.elapsed - sent.elapsed);
    const measurement = { ...now, offset: offsetOf(time, sentAt, now.date) };
    this.measured.set(measurement);
    return measurement;
  }
}

/** The clock of a connection, which is no part of its public type. */
export const clockOf = /* @__PURE__ */ memoized((_: object) => new DeviceClock());

/**
 * W41. Finds the site's time of an edit, although the device's clock may have been set before or after it. Pure.
 *
 * A page's monotonic clock is never set, but may stand still while the device sleeps. So if both clocks have moved
 * alike between two moments, one offset holds for both. Otherwise the monotonic clock gives the least time that passed.
 */

/** The `Date` header has whole seconds, and servers cache it for one more. */
export const precision = 2_000;

/** Both clocks of a device, in milliseconds. */
export interface Moment {
  readonly date: number;
  /** By the monotonic clock, which compares only within one `page`. */
  readonly elapsed: number;
  readonly page: string;
}

export interface Measurement extends Moment {
  /** How far the site's clock was ahead of the device's. */
  readonly offset: number;
}

export interface EditMoment extends Moment {
  /** The last measurement before the edit. */
  readonly measured?: Measurement | undefined;
}

/** Whether the clock was certainly not set between two moments. */
export const isSteady = (one: Moment, other: Moment): boolean =>
  one.page === other.page && Math.abs(one.date - other.date - (one.elapsed - other.elapsed)) < precision;

/** @param latest the measurement when the edit is sent */
export function siteTimeOf(edit: EditMoment, latest: Measurement | undefined): number {
  const { date, measured } = edit;
  if (latest && isSteady(edit, latest)) return date + latest.offset;
  if (measured && isSteady(edit, measured)) return date + measured.offset;
  const notBefore = measured ? boundOf(edit, measured) : Number.NEGATIVE_INFINITY;
  const notAfter = latest ? boundOf(edit, latest) : Number.POSITIVE_INFINITY;
  // The former offset comes first, as devices set their clocks when they find a network.
  const candidates = [measured, latest].flatMap((measurement) => (measurement ? [date + measurement.offset] : []));
  const possible = candidates.find((time) => time > notBefore - precision && time < notAfter + precision);
  if (possible !== undefined) return possible;
  // The clock was wrong only between the measurements.
  if (latest?.page === edit.page) return notAfter;
  return measured?.page === edit.page ? notBefore : Math.max(notBefore, Math.min(date, notAfter));
}

/** The site's time of the edit, if no more time lay between it and a measurement than the page has counted. */
const boundOf = (edit: Moment, { date, offset, elapsed, page }: Measurement): number =>
  date + offset + (page === edit.page ? edit.elapsed - elapsed : 0);

/** A clock that is as good as the measurement stays as it is. @param time the site's, between the other two */
export function offsetOf(time: number, sentAt: number, answeredAt: number): number {
  const isRight = time > sentAt - precision && time < answeredAt + precision;
  return isRight ? 0 : time - (sentAt + answeredAt) / 2;
}

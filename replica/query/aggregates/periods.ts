/** Groups by time: a day stands for the first day of its period, and an instant for the first instant of it. */
import { invariant } from '../../../common/invariant.ts';
import type { Form } from '../../values/forms.ts';
import { dayMilliseconds, timeZoneNamed } from '../../values/time-zones.ts';
import { dayFrom, instantFrom } from '../../values/times.ts';
import type { Value } from '../../values/value.ts';

export interface Period {
  readonly unit: 'DAY' | 'WEEK' | 'MONTH' | 'YEAR';
  /** Its clocks decide on which day an instant is. */
  readonly timeZone: string;
}

/** No earlier time has a year of four digits. */
const earliest = /* @__PURE__ */ Date.parse('0000-01-01T00:00:00Z');

const textOf = (instant: number): string => new Date(Math.max(instant, earliest)).toISOString();

/** Both times are as a clock shows them. A week begins on Monday (ISO 8601). */
function beginningOf(unit: Period['unit'], onClock: number): number {
  const day = new Date(Math.floor(onClock / dayMilliseconds) * dayMilliseconds);
  if (unit === 'WEEK') return day.getTime() - ((day.getUTCDay() + 6) % 7) * dayMilliseconds;
  if (unit === 'MONTH') return day.setUTCDate(1);
  return unit === 'YEAR' ? day.setUTCMonth(0, 1) : day.getTime();
}

/**
 * Returns what gives the beginning of a value's period; for a list, those of its items.
 * @param form of the field, whose other values count as null. Without one, each value is what its spelling says, and
 * what is no time stays as it is.
 */
export function compilePeriod({ unit, timeZone }: Period, form: Form | undefined): (value: Value) => Value {
  const zone = timeZoneNamed(timeZone);
  invariant(zone !== undefined, 'the time zone of a period has been checked');
  const ofText = (text: string): string | undefined => {
    const instant = form === 'day' ? undefined : instantFrom(text);
    if (instant !== undefined) {
      const time = Date.parse(instant);
      return textOf(zone.firstInstantAt(beginningOf(unit, time + zone.offsetAt(time))));
    }
    const day = form === 'instant' ? undefined : dayFrom(text);
    if (day === undefined || (form === undefined && day !== text)) return undefined;
    return textOf(beginningOf(unit, Date.parse(day))).slice(0, day.length);
  };
  const ofValue = (value: Value): Value => {
    if (Array.isArray(value)) return value.map(ofValue);
    return (typeof value === 'string' ? ofText(value) : undefined) ?? (form === undefined ? value : null);
  };
  return ofValue;
}

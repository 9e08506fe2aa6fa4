/** Days and instants as texts. */

/** Filters read these for each document: most need no calendar to be checked. */
const usualDay = /^\d{4}-(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30))$/;
const usualInstant = new RegExp(usualDay.source.replace('$', 'T(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d\\.\\d{3}Z$'));

/** A day of the calendar, such as 2026-02-28: `full-date` of RFC 3339. */
const isDate = (text: string): boolean =>
  usualDay.test(text) ||
  // JavaScript reads February 30 as March 2.
  (/^\d{4}-\d\d-\d\d$/.test(text) && (isoText(Date.parse(`${text}T00:00:00Z`))?.startsWith(text) ?? false));

/** A day and a time as ISO 8601 and SQL databases spell them. The hyphens, the colons and the seconds are optional. */
const timeText =
  /^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d+))?)?(?: ?(Z|UTC|[+-]\d\d(?::?\d\d)?))?$/i;

interface Time {
  /** As a clock in its zone shows it, in the form of an instant. */
  readonly shown: string;
  /** Such as `+02:00`; undefined if the text names no zone. */
  readonly offset: string | undefined;
}

function timeFrom(text: string): Time | undefined {
  const [, year, month, day, hour, minute, second = '00', fraction = '', zone] = timeText.exec(text) ?? [];
  const date = `${year}-${month}-${day}`;
  if (!isDate(date)) return undefined;
  const shown = isoText(Date.parse(`${date}T${hour}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}Z`));
  return shown === undefined ? undefined : { shown, offset: zone && offsetOf(zone) };
}

const offsetOf = (zone: string): string =>
  /^[+-]/.test(zone) ? `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}` : '+00:00';

/** An instant as it is stored: in UTC with milliseconds, so texts sort by time. Undefined if the text is no instant. */
export function instantFrom(text: string): string | undefined {
  if (usualInstant.test(text)) return text;
  const time = timeFrom(text);
  return time?.offset === undefined ? undefined : isoText(Date.parse(time.shown.replace('Z', time.offset)));
}

/** Whether a text would be an instant if it named its zone. */
export function lacksZone(text: string): boolean {
  const time = timeFrom(text);
  return time !== undefined && time.offset === undefined;
}

/** A day, also as databases without days spell it: as its midnight, in UTC or without a zone. */
export function dayFrom(text: string): string | undefined {
  if (isDate(text)) return text;
  const { shown = '', offset = '+00:00' } = timeFrom(text) ?? {};
  return shown.endsWith('T00:00:00.000Z') && offset.endsWith('00:00') ? shown.slice(0, shown.indexOf('T')) : undefined;
}

/** Undefined if the time is not a number, or its year does not have four digits. */
function isoText(milliseconds: number): string | undefined {
  const text = Number.isNaN(milliseconds) ? '' : new Date(milliseconds).toISOString();
  return text.length === 'YYYY-MM-DDTHH:mm:ss.sssZ'.length ? text : undefined;
}

/** The formats of texts that definitions can ask for. */

const dateText = /^\d{4}-\d\d-\d\d$/;

/** A day of the calendar, such as 2026-02-28: `full-date` of RFC 3339. */
export const isDate = (text: string): boolean =>
  // JavaScript reads February 30 as March 2.
  dateText.test(text) && (isoText(Date.parse(`${text}T00:00:00Z`))?.startsWith(text) ?? false);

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

/**
 * An instant in the form in which it is stored: in UTC, with milliseconds. Texts of this form sort by time. Undefined if
 * the text is no instant.
 */
export function instantFrom(text: string): string | undefined {
  const time = timeFrom(text);
  return time?.offset === undefined ? undefined : isoText(Date.parse(time.shown.replace('Z', time.offset)));
}

/** Whether a text would be an instant if it named its zone. */
export function lacksZone(text: string): boolean {
  const time = timeFrom(text);
  return time !== undefined && time.offset === undefined;
}

/** A day, also as databases without days spell it: as its midnight, in UTC or without a zone. */
export function dateFrom(text: string): string | undefined {
  if (isDate(text)) return text;
  const { shown = '', offset = '+00:00' } = timeFrom(text) ?? {};
  return shown.endsWith('T00:00:00.000Z') && offset.endsWith('00:00') ? shown.slice(0, shown.indexOf('T')) : undefined;
}

/** Undefined if the time is not a number, or its year does not have four digits. */
function isoText(milliseconds: number): string | undefined {
  const text = Number.isNaN(milliseconds) ? '' : new Date(milliseconds).toISOString();
  return text.length === 'YYYY-MM-DDTHH:mm:ss.sssZ'.length ? text : undefined;
}

/** An address as `<input type="email">` accepts it: https://html.spec.whatwg.org/#valid-e-mail-address */
const emailText =
  /^[a-zA-Z0-9.!#$%&'*+/=?^_`{|}~-]+@[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$/;

export const isEmail = (text: string): boolean => emailText.test(text);

/** An address of the web. Others, such as `javascript:`, are dangerous as links. */
export const isUrl = (text: string): boolean => /^https?:\/\//i.test(text) && URL.canParse(text);

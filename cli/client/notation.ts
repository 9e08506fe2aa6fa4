/** How a file spells its values, and what an import says if the file leaves that open. */
import { printable } from '../../common/printable.ts';
import type { Field } from './fields.ts';

export const decimalMarks = ['point', 'comma'] as const;
export type DecimalMark = (typeof decimalMarks)[number];

export const dateOrders = ['dmy', 'mdy', 'ymd'] as const;
export type DateOrder = (typeof dateOrders)[number];

export const epochUnits = ['seconds', 'milliseconds'] as const;

export const percentReadings = ['fraction', 'number'] as const;

export const clockChangeReadings = ['earlier', 'later'] as const;

/** A member that a flag sets is named after it. */
export interface Notation {
  readonly decimal?: DecimalMark | undefined;
  readonly dates?: DateOrder | undefined;
  /** The first of the hundred years for which two digits stand. */
  readonly firstYear?: number | undefined;
  /** For times that name no zone: `Europe/Berlin`, `+02:00`. */
  readonly timeZone?: string | undefined;
  /** Which instant a time means that the clocks of its zone skip or repeat. */
  readonly clockChange?: (typeof clockChangeReadings)[number] | undefined;
  /** What a number counts since 1970, where an instant is expected. */
  readonly epoch?: (typeof epochUnits)[number] | undefined;
  /** Whether `9%` is 0.09 or 9. */
  readonly percent?: (typeof percentReadings)[number] | undefined;
  /** The signs that amounts may have. Without them, a field takes only the currency of its first amount. */
  readonly currencies?: readonly string[] | undefined;
  /** The reader fills it with the currency of each field's first amount. */
  readonly firstCurrencies?: Map<Field, string> | undefined;
  /** More cells that stand for a missing value, like `n/a`. */
  readonly null?: readonly string[] | undefined;
  /** What stands between the items of a list in one cell. */
  readonly items?: string | undefined;
  /** For `tideline infer`: a number without a definition comes as `{"$number": "1.50"}` if its spelling matters. */
  readonly marksNumbers?: boolean | undefined;
  /** Hears of a reading that a user should check. Only the first message on a topic is printed. */
  readonly warn?: ((topic: string, message: string) => void) | undefined;
}

/** Stands for a value that has several meanings. It is no Error, because a file may have one in each line. */
export class Doubt {
  /** The flag that settles it. */
  readonly flag: string;
  readonly message: string;
  constructor(flag: string, message: string) {
    this.flag = flag;
    this.message = message;
  }
}

/** Users' text in a message. */
export const shown = (text: string): string =>
  printable(JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text));

const namesListed = 20;

/** Users' names in a message. */
export const listed = (names: readonly string[]): string =>
  `${names.slice(0, namesListed).map(shown).join(', ')}${names.length > namesListed ? ` and ${names.length - namesListed} more` : ''}`;

/** Windows' `cmd` would take single quotes for a part of such a path. */
const plainWindowsPath = /^(?:[A-Za-z]:|\.\.?)\\[\w.\\~-]*$/;

/** An argument in the form in which one types it in a shell. */
export const quoted = (text: string): string =>
  /^[\w./:@-]+$/.test(text) || plainWindowsPath.test(text) ? text : `'${printable(text).replaceAll("'", "'\\''")}'`;

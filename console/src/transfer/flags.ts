/** The flags of `tideline import` as the fields of a form. */
import {
  clockChangeReadings,
  dateOrders,
  decimalMarks,
  epochUnits,
  percentReadings,
} from '../../../cli/client/notation.ts';
import {
  characterOf,
  emptyReadings,
  listPathOf,
  mergedReadings,
  type Reading,
  renamingsOf,
} from '../../../cli/client/reading.ts';
import { isEncoding } from '../../../cli/formats/decoding.ts';
import { isTimeZone } from '../../../cli/formats/spelled-times.ts';

export type Flags = Partial<Omit<Reading, 'definition' | 'stopped' | 'warn'>> & { readonly keepCounters?: boolean };

export interface Flag {
  readonly name: string;
  readonly label: string;
  readonly choices?: readonly string[];
  readonly example?: string;
  /** @returns undefined if the text does not fit */
  read(text: string): Flags | undefined;
}

const choice = <const Choice extends string>(choices: readonly Choice[], flags: (chosen: Choice) => Flags) => ({
  choices,
  read: (text: string) => choices.filter((each) => each === text).map(flags)[0],
});

const text = (example: string, fits: (text: string) => boolean, flags: (text: string) => Flags) => ({
  example,
  read: (text: string) => (fits(text) ? flags(text) : undefined),
});

const always = () => true;
const isLine = (text: string) => /^[1-9]\d{0,14}$/.test(text);
const isYear = (text: string) => /^[12]\d{3}$/.test(text);
const isRenaming = (text: string) => renamingsOf(text) !== undefined;
const isCharacter = (text: string) => !text.includes('"');

export const flags: readonly Flag[] = [
  { name: '--id', label: 'Field of the _id', ...text('email', always, (idField) => ({ idField })) },
  { name: '--match', label: 'Match by fields', ...text('email', always, (names) => ({ match: names.split(',') })) },
  {
    name: '--merge-repeats',
    label: 'Merge repeated ids',
    ...choice(['yes', 'no'], (it) => ({ mergeRepeats: it === 'yes' })),
  },
  {
    name: '--rename',
    label: 'Rename columns',
    ...text('E-Mail=email', isRenaming, (it) => ({ rename: renamingsOf(it) })),
  },
  { name: '--sheet', label: 'Sheet', ...text('Sheet2', always, (sheet) => ({ sheet })) },
  { name: '--merged', label: 'Rows of merged cells', ...choice(mergedReadings, (merged) => ({ merged })) },
  { name: '--text', label: 'Text columns', ...text('a,b', always, (names) => ({ text: names.split(',') })) },
  { name: '--values', label: 'Columns of values', ...text('a,b', always, (names) => ({ values: names.split(',') })) },
  { name: '--dates', label: 'Order of dates', ...choice(dateOrders, (dates) => ({ dates })) },
  { name: '--first-year', label: 'Earliest year', ...text('1950', isYear, (year) => ({ firstYear: Number(year) })) },
  { name: '--decimal', label: 'Decimal mark', ...choice(decimalMarks, (decimal) => ({ decimal })) },
  { name: '--time-zone', label: 'Time zone', ...text('Europe/Berlin', isTimeZone, (timeZone) => ({ timeZone })) },
  {
    name: '--clock-change',
    label: 'At a clock change',
    ...choice(clockChangeReadings, (clockChange) => ({ clockChange })),
  },
  { name: '--epoch', label: 'Time since 1970', ...choice(epochUnits, (epoch) => ({ epoch })) },
  { name: '--percent', label: 'Percentages', ...choice(percentReadings, (percent) => ({ percent })) },
  { name: '--currencies', label: 'Currencies', ...text('$,€', always, (signs) => ({ currencies: signs.split(',') })) },
  { name: '--short-rows', label: 'Allow short rows', ...choice(['yes', 'no'], (it) => ({ shortRows: it === 'yes' })) },
  { name: '--null', label: 'Missing values', ...text('-,?', always, (cells) => ({ null: cells.split(',') })) },
  { name: '--empty', label: 'Empty quotes', ...choice(emptyReadings, (empty) => ({ empty })) },
  { name: '--encoding', label: 'Encoding', ...text('windows-1251', isEncoding, (encoding) => ({ encoding })) },
  { name: '--format', label: 'Format', ...choice(['csv', 'json', 'dynamodb'], (format) => ({ format })) },
  { name: '--owners', label: 'Owners in DynamoDB', ...text('owner', always, (it) => ({ owners: it.split(',') })) },
  {
    name: '--separator',
    label: 'Between cells',
    ...text('tab', isCharacter, (it) => ({ separator: characterOf(it) })),
  },
  { name: '--items', label: 'Between list items', ...text('|', isCharacter, (it) => ({ items: characterOf(it) })) },
  { name: '--escapes', label: 'Escapes', ...choice(['quotes', 'backslash', 'none'], (escapes) => ({ escapes })) },
  { name: '--header', label: 'Line of the header', ...text('3', isLine, (line) => ({ header: Number(line) })) },
  { name: '--columns', label: 'Column names', ...text('a,b,c', always, (names) => ({ columns: names.split(',') })) },
  { name: '--to', label: 'Last line', ...text('100', isLine, (line) => ({ to: Number(line) })) },
  { name: '--list', label: 'Keypath of the list', ...text('data.items', always, (it) => ({ list: listPathOf(it) })) },
  { name: '--single', label: 'One document', ...choice(['yes', 'no'], (it) => ({ single: it === 'yes' })) },
  {
    name: '--keep-counters',
    label: 'Keep counters',
    ...choice(['yes', 'no'], (it) => ({ keepCounters: it === 'yes' })),
  },
];

/** Users' text, which stands in double quotes, or a flag with the word behind it. */
const mention = /"(?:[^"\\]|\\.)*"|(\bgive )?(?<![\w-])(--[a-z-]+)(?: ('[^']*'|a,b,c|[\w./@-]+))?/g;

/** The console knows its server, so advice on the address does not apply. */
const addressAdvice = /[:,] [^:,"]* with --url(?: or PORT)?/;

/** The readers' messages name flags. This names the fields of the form instead. */
export const withControls = (message: string): string =>
  message.replace(addressAdvice, '').replace(mention, (all, give?: string, name?: string, word?: string) => {
    const flag = flags.find((each) => each.name === name);
    if (flag === undefined) return all;
    const control = `${give ? 'set ' : ''}“${flag.label}”`;
    if (word === undefined || word === 'a,b,c') return control;
    const isValue =
      flag.choices?.includes(word) ?? (name === '--list' || name === '--null' || /^(?:\d+|'.*'|newline)$/.test(word));
    return isValue ? `${control} ${give ? 'to' : 'set to'} ${word}` : `${control} ${word}`;
  });

/** What is typed, by the name of the flag. */
export type Typed = Readonly<Record<string, string>>;

/** @throws {Error} names the field that does not fit */
export function flagsOf(typed: Typed): Flags {
  const all = flags.map(({ name, label, example, read }) => {
    const value = typed[name] ? read(typed[name]) : {};
    if (value === undefined) throw new Error(`“${label}” cannot be ${JSON.stringify(typed[name])}: try ${example}`);
    return value;
  });
  return Object.assign({}, ...all);
}

/** The flags that say how to read a file, which `tideline import` and `tideline infer` share. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { wholeNumber } from '../client/command-line.ts';
import { clockChangeReadings, dateOrders, decimalMarks, epochUnits, percentReadings } from '../client/notation.ts';
import {
  characterOf,
  emptyReadings,
  fileFormats,
  listPathOf,
  mergedReadings,
  type Renaming,
  renamingsOf,
} from '../client/reading.ts';
import { isEncoding } from '../formats/decoding.ts';
import { isTimeZone } from '../formats/spelled-times.ts';

const checked = (holds: (text: string) => boolean, need: string) => (text: string) => {
  if (!holds(text)) throw new InvalidArgumentError(`It must be ${need}.`);
  return text;
};

const separator = (text: string) =>
  checked((each) => /^[^"]+$/.test(each), 'a character, tab or newline')(characterOf(text));
export const names = (text: string): readonly string[] => text.split(',');
export const line = wholeNumber(1, Number.MAX_SAFE_INTEGER);

function moreRenamings(text: string, earlier: readonly Renaming[] = []): readonly Renaming[] {
  const renamings = renamingsOf(text);
  if (renamings === undefined) throw new InvalidArgumentError('It must be pairs such as E-Mail=email,Who=name.');
  return [...earlier, ...renamings];
}

/** @param otherFormats those that only this command reads */
export const withReadingOptions = (command: Command, ...otherFormats: readonly string[]): Command =>
  command
    .optionsGroup('If the file leaves it open:')
    .addOption(new Option('--format <format>', 'csv also stands for TSV').choices([...fileFormats, ...otherFormats]))
    .option(
      '--encoding <name>',
      'such as windows-1251',
      checked(isEncoding, 'an encoding such as utf-8 or windows-1252'),
    )
    .addOption(new Option('--decimal <mark>', 'whether 1.5 or 1,5 is one and a half').choices(decimalMarks))
    .addOption(new Option('--dates <order>', 'the order of day, month and year in 01/02/2024').choices(dateOrders))
    .option(
      '--first-year <year>',
      'the earliest year for which two digits stand, such as 1950',
      wholeNumber(1000, 9900),
    )
    .option(
      '--time-zone <zone>',
      'the zone of times that name none',
      checked(isTimeZone, 'UTC, a zone such as Europe/Berlin, or an offset such as +02:00'),
    )
    .addOption(
      new Option('--clock-change <instant>', 'for a time that the clocks skip or repeat').choices(clockChangeReadings),
    )
    .addOption(new Option('--epoch <unit>', 'what a number counts since 1970 in a dateTime field').choices(epochUnits))
    .addOption(new Option('--percent <reading>', 'whether 9% is 0.09 or 9 in a number field').choices(percentReadings))
    .option('--currencies <signs>', 'the signs that amounts may have, such as $,€; only the numbers are stored', names)
    .option(
      '--list <keypath>',
      'JSON: where the documents are in the object that wraps them; . for its own members',
      listPathOf,
    )
    .addOption(new Option('--single', 'JSON: the only object is a document, whatever it holds').conflicts('list'))
    .option('--owners <names>', 'DynamoDB: the attributes whose sub::username becomes the sub, such as owner', names)
    .option('--separator <character>', 'CSV: what stands between cells, such as ; or tab', separator)
    .option('--header <line>', 'tables: the line with the names of the columns', line)
    .option('--columns <names>', 'tables: the names of the columns, such as a,b,c, if no line has them', names)
    .option('--rename <pairs>', 'tables: new names for some columns, such as E-Mail=email,Who=name', moreRenamings)
    .option('--short-rows', 'CSV: a row with too few cells lacks only its last ones')
    .option('--text <names>', 'tables: the columns without a definition that hold text, such as a,b', names)
    .option('--values <names>', 'tables: the columns without a definition that hold numbers or booleans', names)
    .option('--null <cells>', 'tables: what stands for a missing number, date or boolean, such as -,?', names)
    .addOption(
      new Option('--empty <reading>', 'CSV: whether "" writes an empty text or nothing').choices(emptyReadings),
    )
    .option('--sheet <name>', '.xlsx: the sheet to read, instead of the first visible one')
    .addOption(
      new Option('--merged <rows>', '.xlsx: which rows get the value of a merged cell').choices(mergedReadings),
    )
    .option('--items <character>', 'tables: what stands between the items of a list in one cell', separator)
    .addOption(
      new Option('--escapes <kind>', 'CSV: how a cell holds a separator').choices(['quotes', 'backslash', 'none']),
    );

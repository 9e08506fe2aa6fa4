/** `tideline import`: docs/guide/import-export.md, section "Import". */
import { Command, InvalidArgumentError, Option } from 'commander';
import { limits } from '../../common/limits.ts';
import { bearerIn, stopOnInterrupt, urlOption, userTokenIn, wholeNumber } from '../client/command-line.ts';
import { dateOrders, decimalMarks, epochUnits, quoted } from '../client/notation.ts';
import { characterOf, type FileOptions, listPathOf } from '../client/reading.ts';
import { isEncoding } from '../formats/decoding.ts';
import { isTimeZone } from '../formats/spelled-times.ts';
import { importFile } from '../import/import-file.ts';

interface Options extends FileOptions {
  readonly id?: string;
  readonly url: string;
  readonly batch: number;
  readonly from: number;
  readonly fromId?: string;
  readonly verbose?: true;
  readonly keepCounters?: true;
}

const checked = (holds: (text: string) => boolean, need: string) => (text: string) => {
  if (!holds(text)) throw new InvalidArgumentError(`It must be ${need}.`);
  return text;
};

const separator = (text: string) =>
  checked((each) => /^[^"]+$/.test(each), 'a character, tab or newline')(characterOf(text));
const names = (text: string) => text.split(',');
const line = wholeNumber(1, Number.MAX_SAFE_INTEGER);

export const command = new Command('import')
  .description('Upserts the documents of a file into a collection of a running server.')
  .argument('<collection>')
  .argument('<file>', 'JSON, JSON Lines, CSV, TSV or .xlsx, optionally gzipped; - reads standard input')
  .option('--id <field>', "the field whose value becomes the document's _id")
  .addOption(urlOption())
  .option(
    '--batch <documents>',
    'documents per transaction',
    wholeNumber(1, limits.transactionDocuments),
    limits.importDocuments,
  )
  .option('--from <line>', 'the first line (or element) to import', line, 1)
  .option('--to <line>', 'the last one', line)
  .option('--from-id <id>', 'leaves out documents with a lesser _id, to continue a large import')
  .option('--keep-counters', 'documents that exist keep their counters; new ones get those of the file')
  .option('--verbose', 'lists each rejected document, also if many have the same cause')
  .optionsGroup('If the file leaves it open:')
  .addOption(new Option('--format <format>', 'csv also stands for TSV').choices(['json', 'csv']))
  .option('--encoding <name>', 'such as windows-1251', checked(isEncoding, 'an encoding such as utf-8 or windows-1252'))
  .addOption(new Option('--decimal <mark>', 'whether 1.5 or 1,5 is one and a half').choices(decimalMarks))
  .addOption(new Option('--dates <order>', 'the order of day, month and year in 01/02/2024').choices(dateOrders))
  .option(
    '--time-zone <zone>',
    'the zone of times that name none',
    checked(isTimeZone, 'UTC, a zone such as Europe/Berlin, or an offset such as +02:00'),
  )
  .addOption(new Option('--epoch <unit>', 'what a number counts since 1970 in a dateTime field').choices(epochUnits))
  .option(
    '--list <keypath>',
    'JSON: where the documents are in the object that wraps them; . for its own members',
    listPathOf,
  )
  .addOption(new Option('--single', 'JSON: the only object is a document, whatever it holds').conflicts('list'))
  .option('--separator <character>', 'CSV: what stands between cells, such as ; or tab', separator)
  .option('--header <line>', 'tables: the line with the names of the columns', line)
  .option('--columns <names>', 'tables: the names of the columns, such as a,b,c, if no line has them', names)
  .option('--text <names>', 'tables: the columns without a definition that hold text, such as a,b', names)
  .option('--sheet <name>', '.xlsx: the sheet to read, instead of the first')
  .option('--items <character>', 'tables: what stands between the items of a list in one cell', separator)
  .addOption(
    new Option('--escapes <kind>', 'CSV: how a cell holds a separator').choices(['quotes', 'backslash', 'none']),
  )
  .action(async (collection: string, path: string, { id, batch, ...options }: Options) => {
    process.exitCode = await importFile({
      ...options,
      collection,
      path,
      bearer: bearerIn(process.env),
      keepOrder: userTokenIn(process.env) !== undefined,
      idField: id,
      batchDocuments: batch,
      stopped: stopOnInterrupt(),
      commandFrom: (next, nextId) => commandFrom(process.argv.slice(2), options.url, next, nextId),
    });
  });

/** The command as it was typed, with another place to begin at, and with the address, which may have come from PORT. */
function commandFrom(typed: readonly string[], url: string, next: number, nextId = ''): string {
  const isReplaced = (word: string, index: number) =>
    /^--(?:from|from-id|url)(?:=|$)/.test(word) || /^--(?:from|from-id|url)$/.test(typed[index - 1] ?? '');
  const kept = typed.filter((word, index) => !isReplaced(word, index));
  // Only what can be printed and typed again. The beginning of an id is less than the id, so nothing is left out.
  const [id = ''] = /^[\p{L}\p{N}\p{P}\p{S} ]*/u.exec(nextId) ?? [];
  return `npx tideline ${[...kept, '--url', url, ...(id === '' ? [] : ['--from-id', id])].map(quoted).join(' ')} --from ${next}`;
}

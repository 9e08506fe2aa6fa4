/** `tideline import`: docs/guide/import-export.md, section "Import". */
import { Command } from 'commander';
import { commandLimits } from '../../common/limits/commands.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { bearerIn, stopOnInterrupt, urlOption, userTokenIn, wholeNumber } from '../client/command-line.ts';
import { quoted } from '../client/notation.ts';
import type { FileOptions } from '../client/reading.ts';
import { importFile } from '../import/import-file.ts';
import { line, names, withReadingOptions } from '../import/reading-options.ts';

interface Options extends FileOptions {
  readonly id?: string;
  readonly url: string;
  readonly batch: number;
  readonly from: number;
  readonly fromId?: string;
  readonly verbose?: true;
  readonly keepCounters?: true;
}

export const command = new Command('import')
  .description('Upserts the documents of a file into a collection of a running server.')
  .argument('<collection>')
  .argument('<file>', 'JSON, JSON Lines, CSV, TSV or .xlsx, optionally gzipped; - reads standard input')
  .option('--id <field>', "the field whose value becomes the document's _id")
  .option('--match <fields>', 'updates the stored document that has the same values in these fields', names)
  .option('--merge-repeats', 'writes rows with the same id into one document, instead of rejecting the later ones')
  .addOption(urlOption())
  .option(
    '--batch <documents>',
    'documents per transaction',
    wholeNumber(1, documentLimits.transactionDocuments),
    commandLimits.importDocuments,
  )
  .option('--from <line>', 'the first line (or element) to import', line, 1)
  .option('--to <line>', 'the last one', line)
  .option('--from-id <id>', 'leaves out documents with a lesser _id, to continue a large import')
  .option('--omit <names>', 'the fields to leave out, such as passwordHash,salt', names)
  .option('--keep-counters', 'documents that exist keep their counters; new ones get those of the file')
  .option('--verbose', 'lists each rejected document, also if many have the same cause');

withReadingOptions(command).action(async (collection: string, path: string, { id, batch, ...options }: Options) => {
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

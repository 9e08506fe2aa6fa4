/** `tideline export`: writes files that `tideline import` reads. docs/guide/import-export.md, section "Export". */

import { createWriteStream } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { Command, Option } from 'commander';
import { privateFile, privateFolder } from '../../common/files/private.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { printable } from '../../common/printable.ts';
import { isSecretCollection } from '../../replica/values/collections.ts';
import { bearerIn, interruptedExitCode, stopOnInterrupt, urlOption } from '../client/command-line.ts';
import { definitionOf } from '../client/definition.ts';
import { quoted } from '../client/notation.ts';
import { count, reportProgress } from '../client/progress.ts';
import { Server } from '../client/server.ts';
import { collectionsOf, counted, countOf, type Exported } from '../export/export-collection.ts';
import { fileNameOf } from '../export/file-names.ts';
import { Copy, Snapshot } from '../export/snapshot.ts';
import { asCsv } from '../export/spooled-csv.ts';

interface Options {
  readonly url: string;
  readonly output: string;
  readonly format: 'ndjson' | 'csv';
  readonly stored?: boolean | undefined;
}

/** What one run of the command works with. */
interface Work extends Pick<Options, 'format'> {
  readonly server: Server;
  readonly stopped: AbortSignal;
}

export const command = new Command('export')
  .description(
    'Writes collections of a running server at one version, as JSON Lines or CSV, one file each. Attachments are referenced, not included.',
  )
  .argument('[collections...]', 'by default all but the secret ones, such as those of sessions')
  .addOption(urlOption())
  .option('--output <folder>', 'the folder for <collection>.<format>; - writes one collection to stdout', 'export')
  .addOption(new Option('--format <format>', 'the kind of files').choices(['ndjson', 'csv']).default('ndjson'))
  .option('--stored', 'leave out the defaults that stand in for missing values; needs ADMIN_SECRET')
  .action(async (named: readonly string[], { url, output, format, stored }: Options) => {
    const stopped = stopOnInterrupt();
    const server = new Server({ url, bearer: bearerIn(process.env), stopped });
    try {
      const work = { server, stopped, format };
      const collections = named.length > 0 ? named : withoutSecrets(await collectionsOf(server));
      if (output !== '-') await mkdir(output, { ...privateFolder, recursive: true });
      else if (collections.length !== 1) throw new Error('stdout takes one collection: name one');
      await using snapshot = new Snapshot({ server, stopped, isAsStored: stored === true });
      await copyCollections(work, snapshot, collections);
      if (named.length === 0 && output !== '-') await copyNewCollections(work, snapshot);
      for (const copy of snapshot.copies)
        await (output === '-' ? write(work, copy, process.stdout) : toFolder(work, copy, output));
    } catch (error) {
      if (!stopped.aborted) throw error;
      process.exitCode = interruptedExitCode;
      console.error('interrupted: the export is incomplete');
    }
  });

async function copyCollections(work: Work, snapshot: Snapshot, collections: readonly string[]): Promise<void> {
  for (const collection of new Set(collections)) await copyCollection(work, snapshot, collection);
  await snapshot.settle();
}

/** A collection may get its first document meanwhile, so the list is read again. */
async function copyNewCollections(work: Work, snapshot: Snapshot): Promise<void> {
  for (;;) {
    const all = await collectionsOf(work.server);
    const isCopied = (name: string) => snapshot.copies.some(({ collection }) => collection === name);
    const missing = all.filter((name) => !isSecretCollection(name) && !isCopied(name));
    if (missing.length === 0) return;
    await copyCollections(work, snapshot, missing);
  }
}

/** Exports get passed around, and a secret collection can let its reader take over accounts. */
function withoutSecrets(collections: readonly string[]): readonly string[] {
  const secret = collections.filter(isSecretCollection).map((name) => printable(name));
  if (secret.length > 0) console.error(`left out the secret collections ${secret.join(', ')}: to export one, name it`);
  return collections.filter((name) => !isSecretCollection(name));
}

async function copyCollection({ server, format }: Work, snapshot: Snapshot, collection: string): Promise<void> {
  if (isSecretCollection(collection))
    console.error(
      `warning: ${printable(collection)} has secrets that may let a reader sign in: keep its export private`,
    );
  using report = reportProgress(1);
  // JSON needs no definition: an import reads a set as it is stored, too.
  const warn = (message: string) => format === 'csv' && report.say(`warning: ${message}`);
  const definition = await definitionOf(server, collection, warn);
  const total = await countOf(server, collection);
  await snapshot.add(new Copy(collection, definition), (documents) =>
    report.update(documents < total ? documents / total : 1, documents),
  );
}

async function toFolder(work: Work, copy: Copy, folder: string): Promise<void> {
  const { collection } = copy;
  const path = join(folder, fileNameOf(collection, work.format, await readdir(folder)));
  const partial = `${path}.partial`;
  try {
    // A mode applies only to a new file, and a killed export may have left one.
    await rm(partial, { force: true });
    const file = createWriteStream(partial, { ...privateFile, flags: 'wx' });
    const { documents, attachments } = await write(work, copy, file);
    await renameWithRetries(partial, path);
    const named = attachments === 0 ? '' : `; ${count(attachments)} attachments are referenced, not included`;
    console.log(`${count(documents)} documents of ${printable(collection)} in ${quoted(path)}${named}`);
  } finally {
    await rm(partial, { force: true });
  }
}

async function write({ stopped, format }: Work, copy: Copy, target: NodeJS.WritableStream): Promise<Exported> {
  let exported: Exported = { documents: 0, attachments: 0 };
  async function* pages(): AsyncGenerator<string> {
    for await (const documents of copy.documents()) {
      stopped.throwIfAborted();
      const text = documents.map((json) => `${json}\n`).join('');
      exported = counted(exported, documents.length, text);
      yield text;
    }
  }
  await pipeline(format === 'csv' ? asCsv(pages(), copy.definition) : pages(), target);
  return exported;
}

/** `tideline infer`: docs/guide/from-a-file.md. */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { Command } from 'commander';
import { printable } from '../../common/printable.ts';
import { bearerIn, urlOption } from '../client/command-line.ts';
import { listed, quoted, shown } from '../client/notation.ts';
import type { FileOptions } from '../client/reading.ts';
import { Server } from '../client/server.ts';
import { pageReaderOf } from '../export/export-collection.ts';
import { openSource } from '../import/document-source.ts';
import { line, withReadingOptions } from '../import/reading-options.ts';
import { collectionFor } from '../infer/names.ts';
import { proposalOfFile, proposalOfStored } from '../infer/proposals.ts';
import { proposalOfSchema } from '../infer/sdl/proposal.ts';
import { isSchemaFile, readSchemaFile } from '../infer/sdl/schema-files.ts';
import { definitionsSource } from '../infer/source.ts';

interface Options extends FileOptions {
  readonly collection?: string;
  readonly id?: string;
  readonly url: string;
  readonly output?: string;
}

type Flags = Omit<Options, 'format'> & { readonly format?: Options['format'] | 'graphql' };

/** It writes nothing before its end, so Ctrl-C may end it at once. */
const stopped = new AbortController().signal;

const topics = new Set<string>();
function warn(topic: string, message: string): void {
  if (!topics.has(topic)) console.error(`warning: ${printable(message)}`);
  topics.add(topic);
}

export const command = new Command('infer')
  .description('Prints a definitions file for the data of a file, for a GraphQL schema, or for a stored collection.')
  .argument('[file...]', 'a file that tideline import reads, or the files of a GraphQL schema; - is standard input')
  .option('--collection <name>', "by default the file's name; without a file, the collection of a running server")
  .option('--id <field>', "the field whose value is to become the document's _id")
  .option('--output <file>', 'a new file for the definitions, in place of standard output')
  .addOption(urlOption())
  .option('--to <line>', 'the last line (or element) to read', line);

withReadingOptions(command, 'graphql').action(async (paths: readonly string[], flags: Flags) => {
  const { output } = flags;
  if (output !== undefined && existsSync(output))
    throw new Error(`${quoted(output)} exists: name a new file, or leave out --output and copy what you need`);
  const definitions = await definitionsFor(paths, flags);
  if (output === undefined) process.stdout.write(definitions);
  else await writeFile(output, definitions, { flag: 'wx' });
});

/** The comments of the definitions say what to do next, but only a terminal shows them. */
const areShown = (output: string | undefined): boolean => output === undefined && process.stdout.isTTY;

async function definitionsFor(paths: readonly string[], { format, ...others }: Flags): Promise<string> {
  const [path, second] = paths;
  if (path === undefined) return ofStored(others);
  if (format === 'graphql') return ofSchema(paths, others);
  const mayBeSchema = format === undefined && others.list === undefined;
  const areSchemas = await Promise.all(paths.map((one) => mayBeSchema && isSchemaFile(one, others.encoding)));
  if (areSchemas.every(Boolean)) return ofSchema(paths, others);
  if (second !== undefined) throw new Error('name one file of data, or only the .graphql files of a schema');
  return ofFile(path, { ...others, format });
}

async function ofSchema(paths: readonly string[], { collection, id, encoding, output }: Options): Promise<string> {
  if (collection !== undefined || id !== undefined)
    throw new Error('a schema names its own collections and ids: leave out --collection and --id');
  const sources = [];
  for (const path of paths) sources.push(await readSchemaFile(path, encoding));
  const { definitions, notes } = proposalOfSchema(sources);
  if (!areShown(output)) console.error(notes.join('\n'));
  return definitions;
}

async function ofStored({ collection, url }: Options): Promise<string> {
  if (collection === undefined) throw new Error('name a file, or a stored collection with --collection');
  const server = new Server({ url, bearer: bearerIn(process.env), stopped });
  const { fields } = await proposalOfStored(pageReaderOf(server, collection), stopped, warn);
  return definitionsSource(collection, fields);
}

async function ofFile(path: string, options: Options): Promise<string> {
  const { collection = collectionFor(basename(path), options.list), id } = options;
  await using source = await openSource(path);
  const proposal = await proposalOfFile(source, { ...options, idField: id, stopped, warn });
  const { fields, idField, offeredId, convertedKeys } = proposal;
  if (convertedKeys.length > 0) {
    const remedy = `if the file is imported already, run npx tideline infer --collection ${quoted(collection)}`;
    warn('converted', `add the definition before the import, which converts ${listed(convertedKeys)}: ${remedy}`);
  }
  // The same flags give the same values.
  const typed = process.argv.slice(process.argv.indexOf('infer') + 1);
  const isOwn = (word: string, at: number) =>
    /^--(?:collection|output)(?:=|$)/.test(word) || /^--(?:collection|output)$/.test(typed[at - 1] ?? '');
  const words = [collection, ...typed.filter((word, at) => !isOwn(word, at))];
  if (id === undefined && idField !== undefined) words.push('--id', idField);
  const next = `npx tideline import ${words.map(quoted).join(' ')}`;
  const definitions = definitionsSource(collection, fields, [`Import the data with: ${next}`]);
  if (!areShown(options.output)) console.error(`Start a server with these definitions, then run\n  ${next}`);
  if (idField === undefined && offeredId !== undefined)
    console.error(`Each row has another ${shown(offeredId)}: with --id ${quoted(offeredId)} an import can be repeated`);
  return definitions;
}

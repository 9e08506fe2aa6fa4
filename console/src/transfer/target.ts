/** Chooses the collection that an import offers for a file. */
import type { Document } from '../../../cli/client/reading.ts';
import { readKeys } from '../../../cli/import/read-documents.ts';
import { collectionFor, collectionNameOf } from '../../../cli/infer/names.ts';
import type { Api } from '../api/client.ts';
import { operation } from '../api/operation.ts';
import { fieldsOf } from './fields.ts';
import { findingOf, fits } from './fit.ts';
import type { Typed } from './flags.ts';
import { type FileImport, newReport, previewOf } from './import-file.ts';
import { sourceOf } from './source.ts';

const namesQuery = operation<{ collections: readonly { name: string }[] }>(
  'query ConsoleImportNames { collections(includeEmpty: true) { name } }',
);

const sampleQuery = operation<{ documents: { nodes: readonly { value: Document }[] } }, { collection: string }>(
  'query ConsoleImportSample($collection: String!) { documents(collection: $collection, first: 20) { nodes { value } } }',
);

export interface Target {
  readonly collection: string;
  /** The collections that have documents or a definition. */
  readonly existing: ReadonlySet<string>;
  /** The option by which the rows find their stored documents, so that a second import adds none twice. */
  readonly finding: Typed;
}

/** The names may agree while the kinds do not. A question about the file is no rejection: the user can answer it. */
async function rejectsAll(work: FileImport, signal: AbortSignal): Promise<boolean> {
  const report = newReport();
  const documents = await previewOf(work, report, signal).catch(() => undefined);
  return documents?.length === 0 && report.rejections.some(({ flag }) => flag === undefined);
}

/** The open collection if the file fits it, else one with the file's name. */
export async function targetOf(api: Api, file: File, open: string | undefined, signal: AbortSignal): Promise<Target> {
  const content = sourceOf(file, () => signal.throwIfAborted());
  const [{ collections }, keys] = await Promise.all([
    api.request(namesQuery, {}, { signal }),
    // The preview says what is wrong with the file.
    readKeys(content, signal).catch(() => new Set<string>()),
  ]);
  const existing = new Set(collections.map(({ name }) => name));
  // A new collection gets a name that a definition can have.
  const own = existing.has(collectionNameOf(file.name)) ? collectionNameOf(file.name) : collectionFor(file.name);
  let finding: Typed = {};
  const targetAt = (collection: string): Target => ({ collection, existing, finding });
  const takesFile = async (collection: string) => {
    finding = {};
    if (!existing.has(collection)) return true;
    const [definition, { documents }] = await Promise.all([
      fieldsOf(api, collection, signal),
      api.request(sampleQuery, { collection }, { signal }),
    ]);
    const stored = documents.nodes.map(({ value }) => value);
    finding = findingOf(keys, stored, definition);
    const storedKeys = stored.flatMap((one) => Object.keys(one));
    if (!fits(keys, { definition, storedKeys }, collection.toLowerCase() === own.toLowerCase())) return false;
    return definition === undefined || !(await rejectsAll({ api, file, collection, typed: { '--to': '50' } }, signal));
  };
  if (open !== undefined && (await takesFile(open))) return targetAt(open);
  let collection = own;
  for (let number = 2; !(await takesFile(collection)); number += 1) collection = `${own}_${number}`;
  return targetAt(collection);
}

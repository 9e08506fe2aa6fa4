/** Proposes the fields for a file, or for stored documents. The command and the console both use it. */
import type { Reading } from '../client/reading.ts';
import { exportPages, type PageReader } from '../export/export-collection.ts';
import { type Content, readDocuments } from '../import/read-documents.ts';
import { type Proposal, Survey } from './survey.ts';

type Warn = NonNullable<Reading['warn']>;

/**
 * Reads the file as an import without a definition does, so the fields also fit documents that are imported already.
 * @throws {Error} the file cannot be read, or has nothing to define
 */
export async function proposalOfFile(
  source: Content,
  options: Omit<Reading, 'definition' | 'from'> & { readonly warn: Warn },
): Promise<Proposal> {
  const file = await readDocuments(source, { ...options, definition: undefined, from: 1, marksNumbers: true });
  const survey = new Survey(options.warn, file.headings);
  for await (const { number, content } of file.items) {
    options.stopped.throwIfAborted();
    if ('document' in content) survey.see(content.document);
    else options.warn('rejected', `${file.unit} ${number} is left out, as by an import: ${content.problem}`);
  }
  const proposal = survey.proposal();
  return { ...proposal, idField: options.idField ?? proposal.idField };
}

/** @throws {Error} the server refuses, or has nothing to define */
export async function proposalOfStored(read: PageReader, stopped: AbortSignal, warn: Warn): Promise<Proposal> {
  const survey = new Survey(warn);
  for await (const lines of exportPages(read, stopped, () => {}))
    for (const line of lines.split('\n')) if (line !== '') survey.see(JSON.parse(line));
  return survey.proposal();
}

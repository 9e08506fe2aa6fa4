/** Proposes the fields for a file, or for stored documents. The command and the console both use it. */
import { formatKeypath } from '../../replica/values/keypath.ts';
import type { Field } from '../client/fields.ts';
import type { PageReader } from '../client/fitting-page.ts';
import type { DocumentFile, Reading } from '../client/reading.ts';
import { exportPages } from '../export/export-collection.ts';
import { type Content, readDocuments } from '../import/read-documents.ts';
import { type Proposal, type ProposedField, Survey, type Warn } from './survey.ts';

/**
 * An import with the same options reads the file into the proposed fields. These also fit documents that were imported
 * without a definition, except for `convertedKeys`.
 * @throws {Error} the file cannot be read, or has nothing to define
 */
export async function proposalOfFile(
  source: Content,
  options: Omit<Reading, 'definition' | 'from'> & { readonly warn: Warn },
): Promise<Proposal> {
  const reading = { ...options, definition: undefined, from: 1, marksNumbers: true, keepsDottedNames: true };
  const file = await readDocuments(source, reading);
  const survey = new Survey(options.warn, options, file.headings);
  for await (const { number, content } of file.items) {
    options.stopped.throwIfAborted();
    if ('document' in content) survey.see(content.document, `${file.unit} ${number}`);
    else options.warn('rejected', `${file.unit} ${number} is left out, as by an import: ${content.problem}`);
  }
  await dropAmbiguousConversions(survey, file);
  const proposal = survey.proposal();
  return { ...proposal, idField: options.idField ?? proposal.idField };
}

/** The columns of a table settle each other's notation, so only a trial shows which of them an import can convert. */
async function dropAmbiguousConversions(survey: Survey, file: DocumentFile): Promise<void> {
  const conversions = survey.conversions();
  if (file.questionsWith === undefined || conversions.length === 0) return;
  const byKeypath = new Map(conversions.map((each) => [formatKeypath(each.path), each]));
  const amounts = conversions.filter(({ spellings }) => spellings.kind === 'decimal' || spellings.kind === 'float');
  const questions = await file.questionsWith(fieldOf({ kind: 'map', fields: survey.fields() }));
  for (const { line, column, doubt } of questions) {
    const own = byKeypath.get(formatKeypath(column.path));
    // The decimal mark of amounts can put a column of plain numbers in doubt.
    const causes = own === undefined ? amounts : [own];
    for (const { spellings } of causes) spellings.block(doubt.flag, `line ${line}: ${doubt.message}`);
  }
  // A column that stays text is no evidence for the others.
  if (survey.conversions().length < conversions.length) await dropAmbiguousConversions(survey, file);
}

/** A proposed field as a server would tell it to an import. */
export function fieldOf(field: ProposedField): Field {
  if (field.kind === 'list') return { kind: 'list', of: fieldOf(field.of) };
  if (field.kind !== 'map') return field;
  return { kind: 'map', fields: Object.fromEntries(field.fields.map(([key, member]) => [key, fieldOf(member)])) };
}

/** @throws {Error} the server refuses, or has nothing to define */
export async function proposalOfStored(read: PageReader, stopped: AbortSignal, warn: Warn): Promise<Proposal> {
  const survey = new Survey(warn);
  for await (const lines of exportPages(read, stopped, () => {}))
    for (const line of lines.split('\n')) if (line !== '') survey.see(JSON.parse(line));
  return survey.proposal();
}

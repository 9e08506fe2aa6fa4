/**
 * Keeps the integer ids of imported rows. A sequence with `reserve` stands in for such ids, and the server would
 * otherwise number the rows anew, so that each old link showed another row.
 */
import type { DocumentFile, Item, Reading } from '../client/reading.ts';

export function withIdsAsNumbers(file: DocumentFile, { definition }: Reading): DocumentFile {
  const { idField, items, choices = [] } = file;
  const sequences = Object.entries(definition?.fields ?? {}).filter(([, field]) => field.reserves);
  const [key, other] = sequences.map(([name]) => name);
  if (idField === undefined || key === undefined || other !== undefined) return file;
  const choice = `${key}: the value of ${idField}, if that is a whole number and the file has no ${key}`;
  return { ...file, items: numbered(items, idField, key), choices: [...choices, choice] };
}

async function* numbered(items: AsyncIterable<Item>, idField: string, key: string): AsyncGenerator<Item> {
  for await (const item of items) {
    const document = 'document' in item.content ? item.content.document : {};
    const number = document[key] == null ? numberOf(document[idField]) : undefined;
    yield number === undefined ? item : { ...item, content: { document: { ...document, [key]: number } } };
  }
}

/** A table, or a GraphQL `ID`, has the digits as a text. */
function numberOf(id: unknown): number | undefined {
  const isScalar = typeof id === 'number' || typeof id === 'string';
  return isScalar && /^[1-9]\d*$/.test(String(id)) ? Number(id) : undefined;
}

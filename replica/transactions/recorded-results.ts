/** The results of a transaction with an idempotency key, as far as it records them. */
import { transactionLimits } from '../../common/limits/transactions.ts';
import type { DocumentName, RecordedResult } from '../crdt/delta.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { skipMark } from '../skip-mark.ts';
import type { RequestResult } from '../transaction.ts';

/** @returns undefined, or only the mark of a skip, if the results are too large to be recorded */
export function recorded(results: readonly RequestResult[]): readonly RecordedResult[] | undefined {
  let bytes = 0;
  const all: RecordedResult[] = [];
  for (const result of results) {
    const one = recordedOf(result);
    const names = one.kind === 'IDS' ? one.ids : one.documents.flatMap(({ collection, id }) => [collection, id]);
    for (const name of names) bytes += 1 + Buffer.byteLength(name);
    if (bytes > transactionLimits.recordedResultBytes)
      return results.at(-1) === skipMark ? [recordedOf(skipMark)] : undefined;
    all.push(one);
  }
  return all;
}

function recordedOf(result: RequestResult): RecordedResult {
  if (isDocument(result)) return { kind: 'DOCUMENT', documents: [nameOf(result)] };
  // A program without types may return anything, and no replica could decode a record of that.
  if (!Array.isArray(result)) return { kind: 'IDS', ids: [] };
  const documents = result.filter(isDocument);
  // No document and no id look the same, also to the client.
  return documents.length > 0
    ? { kind: 'DOCUMENTS', documents: documents.map(nameOf) }
    : { kind: 'IDS', ids: result.filter((id) => typeof id === 'string') };
}

const isDocument = (result: RequestResult | string | StoredDocument): result is StoredDocument =>
  typeof result === 'object' && result !== null && 'state' in result;

const nameOf = ({ collection, id }: StoredDocument): DocumentName => ({ collection, id });

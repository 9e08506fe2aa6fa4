/** The transaction of a mutation that was carried out, and that its client sent again with the same key. */
import { DocumentNotFoundError, ResultNotKeptError } from '../common/errors.ts';
import type { RecordedResult } from '../replica/crdt/delta.ts';
import type { Replay } from '../replica/replica.ts';
import { withoutSkipMark } from '../replica/skip-mark.ts';
import type { RequestResult, Transaction } from '../replica/transaction.ts';
import { RecordedTransaction } from '../replica/transactions/recorded-transaction.ts';
import type { GuardedReader } from './guarded-reader.ts';

/** Its requests return the documents that they returned then, as far as the principal sees them now. */
export function replayedTransaction({ view, results }: Replay, reader: GuardedReader): Transaction {
  const kept = withoutSkipMark(results);
  let returned = 0;
  const nextResult = () => shownNow(kept[returned++], reader);
  return new RecordedTransaction(view, nextResult, () => view.close());
}

/** @throws {ResultNotKeptError} @throws {DocumentNotFoundError} the document is not there any more, or hidden */
function shownNow(result: RecordedResult | undefined, reader: GuardedReader): RequestResult {
  if (result === undefined) throw new ResultNotKeptError();
  if (result.kind === 'IDS') return result.ids;
  const documents = result.documents.flatMap(({ collection, id }) => reader.get(collection, id) ?? []);
  if (result.kind === 'DOCUMENTS') return documents;
  const [document] = documents;
  if (document) return document;
  const [{ collection, id } = { collection: '', id: '' }] = result.documents;
  throw new DocumentNotFoundError(collection, id, 'this request counted when it was sent first; it was removed since');
}

/** The transaction of a mutation that was carried out before, and whose client sent it again with its idempotency key. */
import { DocumentNotFoundError, ResultNotKeptError } from '../common/errors.ts';
import type { RecordedResult } from '../replica/crdt/delta.ts';
import { atOnce, done, type Steps } from '../replica/environment/turns.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Request, RequestInSteps, RequestResult, Requests } from '../replica/transaction.ts';
import type { GuardedReader } from './guarded-reader.ts';

/** Runs no requests: they return the documents that they returned then, as far as the principal sees them now. */
export class ReplayedTransaction implements Requests {
  readonly #reader: GuardedReader;
  readonly #results: readonly RecordedResult[] | undefined;
  #returned = 0;

  /** @param results those of all requests, in order; undefined if they are not known */
  constructor(reader: GuardedReader, results: readonly RecordedResult[] | undefined) {
    this.#reader = reader;
    this.#results = results;
  }

  /** @throws {ResultNotKeptError} @throws {DocumentNotFoundError} the document is not there any more, or hidden */
  request<Result extends RequestResult>(_: Request<Result>): Result {
    const result = this.#results?.[this.#returned++];
    if (result === undefined) throw new ResultNotKeptError();
    // The same request returned this result, so it has the same type.
    return this.#resultOf(result) as Result;
  }

  requestInSteps<Result extends RequestResult>(run: RequestInSteps<Result>): Steps<Result> {
    return done(this.request((writer, newId) => atOnce(run(writer, newId))));
  }

  requestMany<Item extends StoredDocument | string>(): Steps<readonly Item[]> {
    return done(this.request((): readonly Item[] => []));
  }

  #resultOf(result: RecordedResult): RequestResult {
    if (result.kind === 'IDS') return result.ids;
    const documents = result.documents.flatMap(({ collection, id }) => this.#reader.get(collection, id) ?? []);
    if (result.kind === 'DOCUMENTS') return documents;
    const [document] = documents;
    if (document) return document;
    const [{ collection, id } = { collection: '', id: '' }] = result.documents;
    throw new DocumentNotFoundError(
      collection,
      id,
      'this request counted when it was sent first; it was removed since',
    );
  }
}

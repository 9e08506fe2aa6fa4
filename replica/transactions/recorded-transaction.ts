/** The transaction of an operation whose requests have run already: at its commit, or when the client first sent it. */
import { done, type Steps } from '../environment/turns.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { RequestResult, Transaction } from '../transaction.ts';

/** Runs no request: each returns the next recorded result. */
export class RecordedTransaction implements Transaction {
  readonly reader: DocumentReader;
  readonly checks = undefined;
  readonly #nextResult: () => RequestResult;
  readonly close: () => void;

  constructor(reader: DocumentReader, nextResult: () => RequestResult, close: () => void) {
    this.reader = reader;
    this.#nextResult = nextResult;
    this.close = close;
  }

  request<Result extends RequestResult>(): Result {
    // The same request made this result before, so it has the same type.
    return this.#nextResult() as Result;
  }

  requestInSteps<Result extends RequestResult>(): Steps<Result> {
    return done(this.request());
  }

  requestMany<Item extends StoredDocument | string>(): Steps<readonly Item[]> {
    return done(this.request());
  }

  verify(): void {}

  refresh(): void {}

  isFailureInDoubt(): boolean {
    return false;
  }
}

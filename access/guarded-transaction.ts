/** Gives each request of a mutation a writer that holds it to the rules. */
import type { Checks } from '../replica/checks.ts';
import { atOnce, done, type Steps } from '../replica/environment/turns.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter, FilterOfMany, RequestOfMany, RequestResult, Requests } from '../replica/transaction.ts';
import type { GuardedReader } from './guarded-reader.ts';
import { GuardedWriter, type RuleObserver, type Touched } from './guarded-writer.ts';
import type { Holdings } from './holdings.ts';
import type { Rights } from './rights.ts';

/** Must only read and write through the writer, as it runs again at commit. */
export type GuardedRequest<Result extends RequestResult> = (writer: GuardedWriter, newId: () => string) => Result;

/** With which rights a transaction reads. */
export interface Grant {
  readonly rights: Rights;
  readonly subject: string | undefined;
  readonly holdings: Holdings | undefined;
}

/** The requests of a mutation, each judged by the rules. */
export class GuardedTransaction {
  readonly #transaction: Requests;
  readonly #rights: Rights;
  readonly #subject: string | undefined;
  readonly #touched: Touched | undefined;
  readonly #observer: RuleObserver | undefined;
  readonly #holdings: Holdings | undefined;
  #mutation: string | undefined;
  /** Whether a custom resolver has taken the rights of the admin. @see Delta.asAdmin */
  isRaised = false;

  /** @param subject that of the principal */
  constructor(
    transaction: Requests,
    rights: Rights,
    subject: string | undefined,
    touched?: Touched,
    observer?: RuleObserver,
    holdings?: Holdings,
  ) {
    this.#holdings = holdings;
    this.#transaction = transaction;
    this.#rights = rights;
    this.#subject = subject;
    this.#touched = touched;
    this.#observer = observer;
  }

  /**
   * The same transaction, for the requests of one custom mutation. The name is part of the object and never
   * changes, because a request runs again at the commit, and a resolver may still write while the next field runs.
   */
  through(mutation: string): GuardedTransaction {
    const named = new GuardedTransaction(
      this.#transaction,
      this.#rights,
      this.#subject,
      this.#touched,
      this.#observer,
      this.#holdings,
    );
    named.#mutation = mutation;
    return named;
  }

  get grant(): Grant {
    return { rights: this.#rights, subject: this.#subject, holdings: this.#holdings };
  }

  /** @see Transaction.checks */
  get checks(): Checks | undefined {
    return this.#transaction.checks;
  }

  /** @see Transaction.verify */
  verify(verify: (writer: GuardedWriter) => Steps<void>): void {
    this.#transaction.verify((writer) => verify(this.#guarded(writer)));
  }

  /** @see Transaction.refresh */
  refresh(): void {
    this.#transaction.refresh();
  }

  /** @see Transaction.request */
  request<Result extends RequestResult>(run: GuardedRequest<Result>): Result {
    return atOnce(this.#transaction.requestInSteps((writer, newId) => done(run(this.#guarded(writer), newId))));
  }

  /** @see Transaction.requestInSteps */
  requestInSteps<Result extends RequestResult>(
    run: (writer: GuardedWriter, newId: () => string) => Steps<Result>,
  ): Steps<Result> {
    return this.#transaction.requestInSteps((writer, newId) => run(this.#guarded(writer), newId));
  }

  /** @see Transaction.requestMany @throws {BadUserInputError} the filter names a hidden field */
  requestMany<Item extends StoredDocument | string>(
    collection: string,
    filterIn: FilterOfMany<GuardedReader>,
    run: RequestOfMany<Item, GuardedWriter>,
  ): Steps<readonly Item[]> {
    const visibleFilterIn: FilterOfMany<GuardedReader> = function* (reader, changedIds) {
      return yield* reader.visibleFilter(collection, yield* filterIn(reader, changedIds));
    };
    return this.#transaction.requestMany(
      collection,
      (writer, changedIds) => visibleFilterIn(this.#guarded(writer), changedIds),
      (writer, ids) => run(this.#guarded(writer), ids),
    );
  }

  /** For a request that asks the rules itself. Unique keys still hold. */
  requestUnjudged<Result extends RequestResult>(
    run: (writer: DocumentWriter, touched: Touched | undefined) => Steps<Result>,
  ): Steps<Result> {
    return this.#transaction.requestInSteps((writer) => run(writer, this.#touched));
  }

  #guarded(writer: DocumentWriter): GuardedWriter {
    if (this.isRaised) writer.noteAdmin();
    const guarded = new GuardedWriter(
      writer,
      this.#rights,
      this.#subject,
      this.#touched,
      this.#observer,
      this.#mutation,
    );
    guarded.holdings = this.#holdings;
    return guarded;
  }
}

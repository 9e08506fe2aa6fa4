/**
 * The requests of a transaction. They run over a private view, and perhaps once more at the commit. A filter's matches
 * are found in steps. Other commits wait for the second run, so that tests only these matches, and what has changed
 * since.
 */
import { StoreUnavailableError, TidelineError, TransactionConflictError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { Checks } from '../checks.ts';
import { showsSame } from '../crdt/document.ts';
import type { Time } from '../crdt/version.ts';
import { atOnce, done, each, type Steps } from '../environment/turns.ts';
import { compileFilter, type Filter } from '../query/filters/filter.ts';
import { sameFilter } from '../query/filters/spelling.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import { matching } from '../query/plans/matching.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { OpenView } from '../state/views.ts';
import {
  checkDocumentCount,
  type DocumentWriter,
  type EarlierWrite,
  type FilterOfMany,
  type Request,
  type RequestInSteps,
  type RequestOfMany,
  type RequestResult,
  type Transaction,
} from '../transaction.ts';
import { sorted } from '../values/merge-sort.ts';
import { compareStrings } from '../values/value.ts';
import type { Claim } from './idempotent-requests.ts';
import type { PrivateView } from './private-view.ts';
import { RecordedTransaction } from './recorded-transaction.ts';

/** Documents that are only read and compared in one step. */
const comparedAtOnce = 256;

interface RunRequest {
  readonly run: (view: PrivateView, newId: () => string) => Steps<RequestResult>;
  /** Ids of new documents, in the order of the calls. The first run makes them, and the second run uses them again. */
  readonly ids: string[];
  result: RequestResult;
}

/** A view for the first run of the requests. */
export interface FirstRun {
  readonly view: PrivateView;
  /** Whether a run that began now would find the same. */
  isCurrent(): boolean;
  /** @see Transaction.isFailureInDoubt */
  isFailureInDoubt(): boolean;
  close(): void;
}

export interface RequestOptions {
  /** @param former the view that this one replaces */
  open(former?: PrivateView): FirstRun;
  makeId(): string;
  /** Undefined for a request without an idempotency key. */
  readonly claim: Claim | undefined;
  /** Undefined for an ordinary transaction. */
  readonly earlier: EarlierWrite | undefined;
}

type Verification = (view: PrivateView) => Steps<void>;

export class RequestTransaction implements Transaction {
  readonly claim: Claim | undefined;
  readonly earlier: EarlierWrite | undefined;
  readonly #options: RequestOptions;
  readonly #requests: RunRequest[] = [];
  /** By the number of requests before them. */
  #verifications: Map<number, Verification[]> | undefined;
  #first: FirstRun;
  /** Whether the present view lacks reads that were made before `refresh`. */
  #hasLeftReads = false;
  #keepsTime = false;
  #committed = false;

  constructor(options: RequestOptions) {
    this.#options = options;
    this.claim = options.claim;
    this.earlier = options.earlier;
    this.#first = options.open();
  }

  get view(): PrivateView {
    return this.#first.view;
  }

  /** Whether the first run can be committed as it is. */
  get isCurrent(): boolean {
    const { view } = this;
    return !this.#hasLeftReads && !view.basis.hasMissed && !view.basis.hasBuiltOn && this.#first.isCurrent();
  }

  /** The time that later runs show. @see Transaction.refresh */
  get firstTime(): Time | undefined {
    return this.#keepsTime ? this.view.time : undefined;
  }

  get results(): readonly RequestResult[] {
    return this.#requests.map(({ result }) => result);
  }

  get reader(): DocumentReader {
    return this.view;
  }

  get checks(): Checks {
    return this.view.checks;
  }

  verify(verification: Verification): void {
    this.#checkOpen();
    this.#verifications ??= new Map();
    this.#verifications.getOrInsert(this.#requests.length, []).push(verification);
  }

  refresh(): void {
    this.#checkOpen();
    this.#keepsTime = true;
    const former = this.#first;
    if (this.#requests.length > 0 || (former.isCurrent() && former.view.basis.buildsOnAll)) return;
    const first = this.#options.open(former.view);
    this.#hasLeftReads = this.#verifications !== undefined;
    // A query of the former view may have paused, so that view stays open.
    const close = () => {
      former.close();
      first.close();
    };
    this.#first = { ...first, close };
  }

  isFailureInDoubt(): boolean {
    return this.#first.isFailureInDoubt();
  }

  #checkOpen(): void {
    if (this.#committed) throw new Error('a transaction takes no more requests once it is committed');
  }

  request<Result extends RequestResult>(run: Request<Result>): Result {
    return atOnce(this.requestInSteps((writer, newId) => done(run(writer, newId))));
  }

  *requestInSteps<Result extends RequestResult>(run: RequestInSteps<Result>): Steps<Result> {
    this.#checkOpen();
    const ids: string[] = [];
    const result = yield* run(this.view, () => this.#newId(ids));
    this.#requests.push({ run, ids, result });
    return result;
  }

  *requestMany<Item extends StoredDocument | string>(
    collection: string,
    filterIn: FilterOfMany<DocumentWriter>,
    run: RequestOfMany<Item>,
  ): Steps<readonly Item[]> {
    const first = this.view;
    const filter = yield* filterIn(first, undefined);
    const ids = yield* idsMatching(first, collection, filter);
    const result = yield* run(first, ids);
    function* again(view: PrivateView): Steps<readonly Item[]> {
      const changedIds = (collection: string) => [...first.changedIds(collection), ...view.changedIds(collection)];
      const filterNow = yield* filterIn(view, changedIds);
      const idsNow = yield* sameFilter(filter, filterNow)
        ? idsMatchingAmong(new Set([...ids, ...changedIds(collection)]), view, collection, filter)
        : idsMatching(view, collection, filterNow);
      return yield* run(view, idsNow);
    }
    this.#requests.push({ run: again, ids: [], result });
    return result;
  }

  /** The ids that its requests have generated. */
  get generatedIds(): ReadonlySet<string> {
    return new Set(this.#requests.flatMap(({ ids }) => ids));
  }

  /** From now on, `request` throws. */
  seal(): void {
    this.#committed = true;
  }

  /** Runs all requests over another view. @returns their results, and whether they equal those of the first run */
  *runAgain(view: PrivateView): Steps<{ readonly results: readonly RequestResult[]; readonly same: boolean }> {
    let same = true;
    const results: RequestResult[] = [];
    for (const { run, ids, result } of this.#requests) {
      if (this.#verifications) yield* this.#verified(view, results.length);
      let given = 0;
      const again = yield* run(view, () => ids[given++] ?? this.#newId(ids));
      same &&= isMany(result) && isMany(again) ? yield* sameMembers(result, again) : sameSingle(result, again);
      results.push(again);
    }
    if (this.#verifications) yield* this.#verified(view, results.length);
    return { results, same };
  }

  *#verified(view: PrivateView, requests: number): Steps<void> {
    for (const verification of this.#verifications?.get(requests) ?? []) yield* verification(view);
  }

  close(): void {
    this.#first.close();
    // Other requests with the key wait until the commit is answered.
    if (!this.#committed) this.claim?.release();
  }

  #newId(ids: string[]): string {
    const id = this.#options.makeId();
    ids.push(id);
    return id;
  }
}

export interface Run {
  readonly results: readonly RequestResult[];
  /** Undefined if the results are those of the first run. */
  readonly again: Transaction | undefined;
}

export const firstRunOf = ({ results }: RequestTransaction): Run => ({ results, again: undefined });

/** @param base the view of staging beneath `view` @throws {TransactionConflictError} */
export function* runAgain(transaction: RequestTransaction, view: PrivateView, base: OpenView): Steps<Run> {
  try {
    const { results, same } = yield* transaction.runAgain(view);
    return { results, again: same ? undefined : new RecordedTransaction(view, inOrder(results), () => base.close()) };
  } catch (error) {
    if (!(error instanceof TidelineError) || error instanceof StoreUnavailableError) throw error;
    // A conditional write gets the error of the run on the newer state, such as a value that is taken (C2).
    if (view.basis.isConditional || view.hasReads || transaction.view.basis.isConditional) throw error;
    throw new TransactionConflictError(
      `what this operation read has changed meanwhile (${error.message}): send it again`,
      { cause: error },
    );
  }
}

function inOrder(results: readonly RequestResult[]): () => RequestResult {
  let given = 0;
  return () => {
    const result = results[given++];
    invariant(result !== undefined, 'an operation that is executed again makes the same requests');
    return result;
  };
}

/** The ids are sorted, so that each run does the same. @throws {PayloadTooLargeError} */
function* idsMatching(view: PrivateView, collection: string, filter: Filter | undefined): Steps<readonly string[]> {
  const found: string[] = [];
  for (const matches of matching(view, collection, filter)) {
    for (const { id } of matches) found.push(id);
    checkDocumentCount(found.length);
    yield;
  }
  return yield* sorted(found, compareStrings);
}

/** Like `idsMatching`, but looks only at some documents. */
function* idsMatchingAmong(
  candidates: Iterable<string>,
  view: PrivateView,
  collection: string,
  filter: Filter | undefined,
): Steps<readonly string[]> {
  const isMatch = compileFilter(filter);
  const found: string[] = [];
  const keepIfMatch = (id: string) => {
    const document = view.get(collection, id);
    if (document !== undefined && isMatch(document)) found.push(id);
  };
  yield* each(candidates, keepIfMatch, comparedAtOnce);
  checkDocumentCount(found.length);
  return yield* sorted(found, compareStrings);
}

type Members = readonly (StoredDocument | string)[];

function* sameMembers(some: Members, others: Members): Steps<boolean> {
  if (some.length !== others.length) return false;
  for (const [index, member] of some.entries()) {
    if (!sameMember(member, others[index])) return false;
    if (index % comparedAtOnce === comparedAtOnce - 1) yield;
  }
  return true;
}

const sameSingle = (a: RequestResult, b: RequestResult): boolean => !isMany(a) && !isMany(b) && sameMember(a, b);

const isMany = (result: RequestResult): result is Members => Array.isArray(result);

function sameMember(a: StoredDocument | string, b: StoredDocument | string | undefined): boolean {
  if (typeof a === 'string' || typeof b === 'string' || b === undefined) return a === b;
  return a.collection === b.collection && a.id === b.id && showsSame(a.state, b.state);
}

/** Runs each mutation in one transaction, and commits it: once for all requests with the same idempotency key. */

import { authorOf } from '../../access/author.ts';
import { erasedError } from '../../access/erasure.ts';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { replayedTransaction } from '../../access/replayed-transaction.ts';
import { taggedFor } from '../../access/token-tags.ts';
import { IdempotencyExpiredError, IdempotencyMismatchError, StoreUnavailableError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { StagingObserver } from '../../replica/environment/write-observer.ts';
import { eventIdOf } from '../../replica/names/event-id.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { forwardingReader } from '../../replica/query/indexes/forwarding-reader.ts';
import type { Committed, IdempotencyKey, Replay } from '../../replica/replica.ts';
import { isSkipped } from '../../replica/skip-mark.ts';
import type { EarlierWrite, Transaction } from '../../replica/transaction.ts';
import type { Context } from '../../resolvers/context.ts';
import { effectCheckOf } from '../../resolvers/effect-check.ts';
import { commitCheck } from '../../resolvers/typed/commit-check.ts';
import type { CallingContext, ResolverCalls } from '../../resolvers/typed/resolver-call.ts';
import type { Warnings } from '../../resolvers/warnings.ts';
import { isFromDevice } from '../operation/device.ts';
import { clientError } from '../operation/graphql-errors.ts';
import { idempotencyKeyOf } from '../operation/idempotency.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { isDryRun, type MutationChain, type OperationRequest } from '../operation/request.ts';
import { asSkipped, type Causality, type Result, wrote } from '../operation/result.ts';
import { IndexPatience, MissedIndexes } from './index-patience.ts';
import { upsertsOnly } from './only-erased.ts';
import { requireRoles } from './present-roles.ts';
import { checkEffects, withRefusedResult } from './queued-effects.ts';
import { finalExtensions, isOnlyAssumedTemporary, RepeatedRefusals } from './repeated-refusals.ts';
import type { Runner, RunnerOptions } from './runner.ts';
import { referredToHub } from './site-holdings.ts';
import { mayStrandFiles, runMarkingFiles } from './stranded-files.ts';

/** What stays the same if a mutation runs again. */
interface Mutation {
  readonly operation: Operation;
  readonly request: OperationRequest;
  readonly earlier: EarlierWrite | undefined;
  readonly patience: IndexPatience | undefined;
  /** Undefined unless the operation runs code that only the server has. */
  readonly resolverCalls: ResolverCalls | undefined;
}

type MutationsOptions = RunnerOptions & { readonly elapsed: () => number };

export class Mutations {
  readonly #options: MutationsOptions;
  readonly #runner: Runner;
  readonly #missedIndexes = new MissedIndexes();
  readonly #refusals: RepeatedRefusals;

  constructor(options: MutationsOptions, runner: Runner) {
    this.#options = options;
    this.#runner = runner;
    this.#refusals = new RepeatedRefusals(options.elapsed);
  }

  /**
   * Not async: while the commit is awaited, this keeps nothing alive that most mutations no longer need.
   * @throws {BadUserInputError} the idempotency key is not one @throws {StoreUnavailableError}
   */
  run(operation: Operation, request: OperationRequest, earlier: EarlierWrite | undefined): Promise<Result> {
    const { replica } = this.#options;
    const isQueued = earlier !== undefined && (request.mustRemove || isFromDevice(request));
    if (!isQueued) return this.#run(operation, request, earlier);
    const run = (write: EarlierWrite) => this.#runQueued(operation, request, write);
    return mayStrandFiles(replica, request) ? runMarkingFiles(replica, request, earlier, run) : run(earlier);
  }

  /** Whatever refuses a write to an erased document, its client must learn to delete the values. */
  async #runQueued(operation: Operation, request: OperationRequest, earlier: EarlierWrite): Promise<Result> {
    let erased: DocumentName | undefined;
    const onErased = (name: DocumentName) => {
      erased ??= name;
    };
    const ran = await this.#run(operation, request, { ...earlier, onErased });
    const result = isOnlyAssumedTemporary(ran.errors ?? []) ? await this.#judged(ran, request) : ran;
    const { errors } = result;
    if (erased === undefined || errors === undefined || result.extensions?.causality) return result;
    if (errors.some(({ extensions }) => extensions.retry !== 'never')) return result;
    const [first] = errors;
    // Clients look for this flag in the first error.
    if (first && upsertsOnly(erased, operation, request)) first.extensions.onlyErased = true;
    const { collection, id } = erased;
    const isTold = errors.some(({ extensions }) => extensions.collection === collection && extensions.id === id);
    if (isTold) return result;
    return { ...result, errors: [...errors, ...this.#runner.failed([erasedError(erased)]).errors] };
  }

  /**
   * Makes a repeated refusal final if a custom resolver has thrown a temporary code. Such an error cannot affect other
   * mutations, so no control request is needed. With plugins, the error may be theirs, and `QueuedWrites` judges it.
   */
  async #judged(result: Result, request: OperationRequest): Promise<Result> {
    if (request.ofPlugins !== undefined || result.extensions?.causality) return result;
    const verdict = await this.#refusals.judge(request, async () => true);
    if (verdict.kind === 'temporary') return result;
    const errors = (result.errors ?? []).map((error) => {
      const { message, nodes, path } = error;
      return clientError(message, { nodes, path, extensions: finalExtensions(error) });
    });
    return { ...result, errors };
  }

  #run(operation: Operation, request: OperationRequest, earlier: EarlierWrite | undefined): Promise<Result> {
    if (!operation.runsServerCode) {
      const patience = new IndexPatience(this.#options);
      return this.#attempt({ operation, request, earlier, patience, resolverCalls: undefined });
    }
    const mutation = { operation, request, earlier, patience: undefined, resolverCalls: new Map() };
    const indexed = this.#missedIndexes.waitOf(operation);
    return indexed ? this.#attemptAfter(indexed, mutation) : this.#attempt(mutation);
  }

  #attempt(mutation: Mutation): Promise<Result> {
    const { operation, request, earlier } = mutation;
    const { replica } = this.#options;
    // A dry run leaves its idempotency key unused.
    if (isDryRun(request)) return this.#runIn(replica.begin(earlier), mutation);
    const key = idempotencyKeyOf(request);
    if (key !== undefined) return this.#runOnce(key, mutation);
    if (!operation.repetition.isPlanned || isFromDevice(request)) return this.#runIn(replica.begin(earlier), mutation);
    return this.#runByPlan(mutation);
  }

  /** Leaves the mutation to graphql-js if its plan fails. */
  #runByPlan(mutation: Mutation): Promise<Result> {
    const { operation, request, earlier, patience } = mutation;
    const { replica } = this.#options;
    const transaction = replica.begin(earlier);
    const context = this.#contextOf(mutation, transaction.reader, transaction);
    patience?.begin(transaction.reader);
    const data = operation.repetition.execute(request.variables, context, undefined);
    invariant(!(data instanceof Promise), 'plans leave mutations with promises to graphql-js');
    const indexed = patience?.end();
    if (data !== undefined && indexed === undefined && !context.memory.refusal)
      return this.#commit(transaction, { data }, mutation, context);
    // Unlike a query, a mutation cannot start over in the same context: the failed plan has written.
    transaction.close();
    return indexed ? this.#attemptAfter(indexed, mutation) : this.#runIn(replica.begin(earlier), mutation);
  }

  #attemptAfter(indexed: Promise<void>, mutation: Mutation): Promise<Result> {
    const { request } = mutation;
    request.touched?.clear();
    return indexed.then(() => this.#runner.metered(request, () => this.#attempt(mutation)));
  }

  async #runOnce(key: IdempotencyKey, mutation: Mutation): Promise<Result> {
    try {
      const begun = await this.#options.replica.beginOnce(key, mutation.earlier);
      if ('token' in begun) return await this.#answer(begun, {}, mutation, undefined);
      return await this.#runIn(begun, mutation);
    } catch (error) {
      return this.#undone(error);
    }
  }

  async #runIn(transaction: Transaction, mutation: Mutation): Promise<Result> {
    const { operation, request, patience, resolverCalls } = mutation;
    try {
      // A resolver of the server may move the transaction to a later version, after it has awaited something.
      const reader = resolverCalls ? forwardingReader(() => transaction.reader) : transaction.reader;
      const context = this.#contextOf(mutation, reader, transaction);
      using sharing = context.memory.share();
      effectCheckOf(context.device)?.begin(context.reader);
      patience?.begin(reader);
      const executed = this.#runner.executeWithoutPlan(operation, request, context);
      // Only a mutation that pauses keeps its drafts while others make theirs.
      if (!(executed instanceof Promise)) sharing[Symbol.dispose]();
      const first = executed instanceof Promise ? await executed : executed;
      if (resolverCalls) this.#missedIndexes.note(operation, transaction.reader);
      const indexed = patience?.end();
      // Not awaited here, so that the transaction and its idempotency key are given up during the wait.
      if (indexed !== undefined) return this.#attemptAfter(indexed, mutation);
      if (first.errors !== undefined) {
        if (transaction.isFailureInDoubt()) await this.#confirmFailure(transaction);
        return 'data' in first ? { errors: first.errors, data: null } : first;
      }
      const checked = checkEffects(context, operation, first);
      if (checked instanceof Promise) await checked;
      if (!isDryRun(request)) return await this.#commit(transaction, first, mutation, context);
      await context.turns.run(this.#options.replica.rehearse(transaction, commitCheck(context, request.principal)));
      return wrote(undefined, first, context.warnings);
    } catch (error) {
      return this.#undone(error);
    } finally {
      transaction.close();
    }
  }

  /**
   * A commit repeats what the resolvers have read and failed at, until no undecided write is among it. This one stops
   * before its end.
   * @throws {TransactionConflictError} the resolvers would not fail now
   */
  async #confirmFailure(transaction: Transaction): Promise<void> {
    // A write that caused the failure may be void, and about to run again. In between, the resolvers would not fail.
    await this.#options.replica.decided();
    const confirmed = new Error('the resolvers would fail again');
    transaction.verify(() => {
      throw confirmed;
    });
    await this.#options.replica.commit(transaction).catch((error: unknown) => {
      if (error !== confirmed) throw error;
    });
  }

  #contextOf({ request, resolverCalls }: Mutation, reader: DocumentReader, transaction: Transaction): CallingContext {
    requireRoles(this.#options.definitions, transaction, request.principal);
    const context = this.#runner.contextOf(request, reader, transaction);
    return resolverCalls ? { ...context, resolverCalls } : context;
  }

  /** @param first the result of the operation before the commit */
  #commit(transaction: Transaction, first: Result, mutation: Mutation, context: Context): Promise<Result> {
    const { request } = mutation;
    const { principal, trace, chain } = request;
    const { warnings } = context;
    const check = commitCheck(context, principal);
    if (chain) this.#follow(chain, transaction);
    const commit = (observer?: StagingObserver) =>
      this.#options.replica.commit(
        transaction,
        authorOf(principal),
        check,
        principal.subject,
        chain ? this.#observerOf(chain, observer) : observer,
      );
    return (trace ? trace.commit(commit) : commit()).then(
      (committed) => this.#answer(committed, first, mutation, warnings),
      (error: unknown) => this.#undone(referredToHub(error, request)),
    );
  }

  /**
   * Refuses the commit if an earlier mutation of the batch may have been rolled back, because this one may build on it
   * (V5).
   */
  #follow({ withdrawn }: MutationChain, transaction: Transaction): void {
    if (withdrawn === undefined) return;
    const check = () => {
      if (withdrawn !== this.#options.replica.withdrawnCount)
        throw new StoreUnavailableError('an earlier write of this batch may have failed');
    };
    transaction.request((writer) => {
      writer.atCommit(check);
      return [];
    });
  }

  #observerOf(chain: MutationChain, traced: StagingObserver | undefined): StagingObserver {
    return (write) => {
      traced?.(write);
      if (write.conditions !== undefined) return;
      chain.withdrawn ??= this.#options.replica.withdrawnCount;
      chain.staged();
    };
  }

  #answer(committed: Committed, first: Result, mutation: Mutation, warnings: Warnings | undefined) {
    const answer = this.#resultOf(committed, first, mutation, warnings);
    return isSkipped(committed.made?.idempotency) ? Promise.resolve(answer).then(asSkipped) : answer;
  }

  #resultOf(
    { token, write, again, replay, made }: Committed,
    first: Result,
    mutation: Mutation,
    warnings: Warnings | undefined,
  ): Result | Promise<Result> {
    const { rightsOf, definitions } = this.#options;
    const shown = taggedFor(rightsOf(mutation.request.principal), token);
    let causality: Causality = write === undefined ? { token: shown } : { token: shown, write };
    if (definitions.history && write && made) causality = { token: shown, write, transaction: eventIdOf(made) };
    if (replay !== undefined) return this.#replay(replay, causality, mutation);
    return again === undefined
      ? wrote(causality, first, warnings)
      : this.#executeAgain(again, causality, first, mutation);
  }

  /**
   * Selects the response from the results of the committed run. The resolvers of that selection may fail now, but the
   * mutation is committed: its client must not send it again, so it gets the first result.
   */
  async #executeAgain(again: Transaction, causality: Causality, first: Result, mutation: Mutation): Promise<Result> {
    try {
      const context = this.#contextOf(mutation, again.reader, again);
      const shown = await this.#runner.executeWithoutPlan(mutation.operation, mutation.request, context);
      return wrote(causality, shown.errors === undefined ? shown : first, context.warnings);
    } finally {
      again.close();
    }
  }

  /** Answers a mutation that counted before. */
  async #replay({ view, results }: Replay, causality: Causality, mutation: Mutation): Promise<Result> {
    using _ = view;
    const { operation, request } = mutation;
    const { principal } = request;
    const reader = new GuardedReader(view, this.#options.rightsOf(principal), principal.subject);
    const context = this.#contextOf(mutation, view, replayedTransaction({ view, results }, reader));
    return wrote(causality, await this.#runner.executeWithoutPlan(operation, request, context), context.warnings, true);
  }

  /**
   * The result of a failed mutation.
   * @throws {IdempotencyMismatchError} @throws {IdempotencyExpiredError} they have a status of their own, as nothing
   * was run
   */
  #undone(error: unknown): Result {
    if (error instanceof IdempotencyMismatchError || error instanceof IdempotencyExpiredError) throw error;
    return withRefusedResult({ ...this.#runner.failed([error]), data: null }, error);
  }
}

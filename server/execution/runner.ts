/** What queries, mutations and the events of subscriptions share: the context of their resolvers, and its execution. */

import { type ExecutionResult, execute, type GraphQLError, type GraphQLSchema } from 'graphql';
import { withFormerClaims } from '../../access/former-claims.ts';
import { GuardedReader, TransactionReader } from '../../access/guarded-reader.ts';
import { GuardedTransaction } from '../../access/guarded-transaction.ts';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { ServerBusyError } from '../../common/errors.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { chained, type MaybePromise, mapped, type Turns } from '../../replica/environment/turns.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Requests } from '../../replica/transaction.ts';
import { type Constrain, constraining } from '../../resolvers/constraints/constrained-writer.ts';
import type { Context, SubscriptionRoom } from '../../resolvers/context.ts';
import { CountReport } from '../../resolvers/count-report.ts';
import type { Inspection } from '../../resolvers/inspection.ts';
import { OperationTurns } from '../../resolvers/operation-turns.ts';
import { RequestMemory } from '../../resolvers/request-memory.ts';
import { Warnings } from '../../resolvers/warnings.ts';
import { openSourceStream } from '../../schema/graphql-versions.ts';
import type { Attachments } from '../../uploads/records/attachments.ts';
import { Asker } from '../deciders/asker.ts';
import { isOfAdapter } from '../operation/adapter-documents.ts';
import { deviceOperationOf } from '../operation/device.ts';
import { publicError } from '../operation/graphql-errors.ts';
import { resultSealOf } from '../operation/idempotency.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { actsAsAdmin, isDryRun, isRoaming, localCollectionsOf, type OperationRequest } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import { holdingsOf, OtherSiteError } from './site-holdings.ts';
import type { Spending } from './spending.ts';

export interface RunnerOptions {
  readonly schema: GraphQLSchema;
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly attachments: Attachments;
  readonly logger: Logger;
  /** Undefined if operations cost nothing. */
  readonly spending?: Spending | undefined;
  readonly rightsOf: (principal: Principal) => Rights;
  /** Whether everybody may read the schema; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  readonly turns: Turns;
  /** Whether responses list names that do not exist, and large scans, in `extensions.warnings`. */
  readonly warns: boolean;
  /** A function, as an inspection reads the execution that has this runner. */
  readonly inspection?: () => Inspection;
  readonly documents?: Context['documents'];
  readonly sealClaims?: Context['sealClaims'];
  readonly heap?: SubscriptionRoom | undefined;
}

/** The parts of a request that an execution needs: an open subscription keeps only these. */
type RunRequest = Pick<
  OperationRequest,
  | 'operationName'
  | 'principal'
  | 'extensions'
  | 'variables'
  | 'client'
  | 'touched'
  | 'profile'
  | 'trace'
  | 'mustRemove'
  | 'formerClaims'
  | 'idempotencyKey'
  | 'ofPlugins'
> & { readonly query?: string };

/** An operation that selects only the schema needs no more of a context. */
type SchemaContext = Pick<Context, 'turns' | 'memory' | 'countReport'>;

/** Errors that are made public in one step: a millisecond. */
const errorsAtOnce = 64;

export class Runner {
  readonly #options: RunnerOptions;
  readonly #constrained: Constrain;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#constrained = constraining(options.definitions, new Asker(options.replica, options.definitions));
  }

  /** Charges the client for the time of work in this turn. Its context charges for the later turns. */
  metered<Value>(request: RunRequest, work: () => Value): Value {
    const meter = this.#options.spending?.meter(request);
    const begun = meter?.begin() ?? 0;
    const value = work();
    meter?.took(begun);
    return value;
  }

  contextOf(
    request: RunRequest,
    reader: DocumentReader,
    transaction?: Requests,
    device = transaction && deviceOperationOf(request, this.#options),
  ): Context {
    const { touched, trace } = request;
    const { replica, definitions, attachments, rightsOf, warns } = this.#options;
    const rights = rightsOf(request.principal);
    const principal = actsAsAdmin(request, rights) ? { ...request.principal, isAdmin: true } : request.principal;
    const shown = new (transaction ? TransactionReader : GuardedReader)(reader, rights, principal.subject);
    const local = localCollectionsOf(request);
    const holdings = local && holdingsOf({ replica, rights, local, asked: transaction ? 'write' : 'read' });
    shown.holdings = holdings;
    return {
      principal: withFormerClaims(principal, transaction && request.formerClaims),
      replica: new GuardedReplica(replica, rights, holdings),
      definitions,
      attachments,
      reader: shown,
      turns: this.#turnsOf(request),
      memory: new RequestMemory(),
      transaction:
        transaction &&
        new GuardedTransaction(
          this.#constrained(transaction, device),
          rights,
          principal.subject,
          touched,
          trace,
          holdings,
        ),
      device,
      resultSeal: transaction && resultSealOf(request),
      mustRemove: request.mustRemove || device !== undefined,
      ignoresCollations: request.query !== undefined && isOfAdapter(request.query),
      isDryRun: isDryRun(request),
      isRoaming: isRoaming(request),
      inspection: this.#options.inspection,
      documents: this.#options.documents,
      sealClaims: this.#options.sealClaims,
      heap: this.#options.heap,
      ofPlugins: request.ofPlugins,
      warnings: warns ? new Warnings(shown, definitions) : undefined,
      countReport: transaction ? undefined : new CountReport(),
      asAdmin: () => {
        const raised = this.contextOf(
          { ...request, principal: { ...principal, isAdmin: true } },
          reader,
          transaction,
          device,
        );
        if (raised.transaction && (definitions.history || raised.replica.isSpoke)) raised.transaction.isRaised = true;
        return raised;
      },
    };
  }

  /** For an operation that reads no documents. */
  schemaContextOf(request: RunRequest): SchemaContext {
    return { turns: this.#turnsOf(request), memory: new RequestMemory() };
  }

  #turnsOf(request: RunRequest): OperationTurns {
    return new OperationTurns(this.#options.turns, this.#options.spending?.meter(request), request.profile);
  }

  /**
   * Executes an operation by its plan; by graphql-js if it has none, or if the plan fails. Returns a promise only if a
   * resolver does, so that a transaction can start, run and commit in one turn.
   * @param root the event, for a subscription
   */
  execute(operation: Operation, request: RunRequest, context: SchemaContext, root?: unknown): MaybePromise<Result> {
    const planned = operation.repetition.execute(request.variables, context, root);
    const orWithoutPlan = (data: Result['data']) =>
      data && !context.memory.refusal ? { data } : this.executeWithoutPlan(operation, request, context, root);
    if (!(planned instanceof Promise)) return orWithoutPlan(planned);
    context.memory.retainUntil(planned);
    return planned.then(orWithoutPlan);
  }

  /** Like `execute`, but waits for room in memory: a subscriber cannot ask for an event again. */
  executeEvent(
    operation: Operation,
    request: RunRequest,
    context: SchemaContext,
    event: unknown,
  ): MaybePromise<Result> {
    const { memory } = context;
    const execute = () => this.execute(operation, request, context, event);
    return chained(execute(), (result) => (memory.refusal instanceof ServerBusyError ? memory.again(execute) : result));
  }

  /** Executes an operation by graphql-js, which calls no resolver twice. */
  executeWithoutPlan(
    operation: Operation,
    request: RunRequest,
    context: SchemaContext,
    root?: unknown,
  ): MaybePromise<Result> {
    const counts = operation.isIdentified && context.countReport;
    counts?.begin();
    const executed = execute(this.#argumentsOf(operation, request, context, root));
    operation.repetition.learn(executed);
    const { memory } = context;
    const finish = (result: ExecutionResult) => {
      const { refusal } = memory;
      // The answer waits until the memory is free, so that the client's next request has room.
      if (refusal) return chained(memory.released(), () => ({ ...this.failed([refusal]), data: null }));
      return this.#resultOf(counts && result.data ? { ...result, data: counts.addTo(result.data) } : result);
    };
    if (!(executed instanceof Promise)) return finish(executed);
    memory.retainUntil(executed);
    return executed.then(finish);
  }

  /** Calls the resolver that opens the source of a subscription's events. */
  openSource(operation: Operation, request: RunRequest, context: Context, root: unknown) {
    return openSourceStream(this.#argumentsOf(operation, request, context, root));
  }

  /** The result of an operation that failed as a whole. */
  failed(errors: readonly unknown[]): { readonly errors: readonly GraphQLError[] } {
    return { errors: errors.map((error) => publicError(error, this.#options.logger)) };
  }

  #argumentsOf({ schema, document }: Operation, request: RunRequest, contextValue: SchemaContext, rootValue: unknown) {
    const { isSchemaPublic } = this.#options;
    const { operationName, variables: variableValues } = request;
    const hideSuggestions = !isSchemaPublic;
    return { schema, document, operationName, variableValues, contextValue, rootValue, hideSuggestions };
  }

  #resultOf({ data, errors }: ExecutionResult): MaybePromise<Result> {
    if (errors === undefined) return { data };
    // The other site answers the whole operation, so a client must not take the rest for a result.
    const elsewhere = errors.find(({ originalError }) => originalError instanceof OtherSiteError);
    if (elsewhere) return this.failed([elsewhere.originalError]);
    const { turns, logger } = this.#options;
    const resultWith = (shown: readonly GraphQLError[]) =>
      data === undefined ? { errors: shown } : { errors: shown, data };
    // Each field of each document may have failed.
    const shown = turns.run(mapped(errors, (error) => publicError(error, logger), errorsAtOnce));
    return shown instanceof Promise ? shown.then(resultWith) : resultWith(shown);
  }
}

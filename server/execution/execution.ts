/**
 * Executes GraphQL operations of every transport: waits for the request's tokens, opens one view or transaction,
 * commits the writes, and answers with the token of the version shown.
 */

import { createSourceEventStream, type ExecutionResult, execute, type GraphQLError, type GraphQLSchema } from 'graphql';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedReplica } from '../../access/guarded-replica.ts';
import { GuardedTransaction } from '../../access/guarded-writer.ts';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { ForbiddenError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { limits } from '../../common/limits.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { type MaybePromise, type Meter, mapped, type Turns } from '../../replica/environment/turns.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Requests } from '../../replica/transaction.ts';
import type { Context } from '../../resolvers/context.ts';
import { executeEvent } from '../../resolvers/live-selection.ts';
import { OperationTurns } from '../../resolvers/operation-turns.ts';
import { RequestMemory } from '../../resolvers/request-memory.ts';
import { Source } from '../../resolvers/streams.ts';
import { Warnings } from '../../resolvers/warnings.ts';
import type { Attachments } from '../../uploads/records/attachments.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import { isTokenAsked, tokensOf } from '../operation/causality.ts';
import { withExactVariables } from '../operation/exact-variables.ts';
import { publicError, requestError } from '../operation/graphql-errors.ts';
import { type Operation, Operations } from '../operation/operation-cache.ts';
import type { PersistedDocuments } from '../operation/persisted-documents.ts';
import { type OperationKind, type OperationRequest, Prepared } from '../operation/request.ts';
import { type Answer, answerTo, codeOf, type Result, shows } from '../operation/result.ts';
import { TouchedDocuments } from '../operation/touched-documents.ts';
import { Payload } from '../subscriptions/payload.ts';
import { sharingKey } from '../subscriptions/sharing-key.ts';
import type { Subscription } from '../subscriptions/subscription.ts';
import { type Reader, Subscriptions } from '../subscriptions/subscriptions.ts';
import { jsonText } from '../traffic/json-pieces.ts';
import { Mutations } from './mutations.ts';
import { Runs } from './runs.ts';
import type { Spending } from './spending.ts';

/** The parts of a request that the execution needs: an open subscription keeps only these. */
type RunWith = Pick<OperationRequest, 'operationName' | 'principal' | 'variables' | 'touched'>;

interface ShowWith extends RunWith {
  readonly isTokenAsked: boolean;
  /** The warnings of the subscription, repeated with each event. */
  readonly warnings: Warnings | undefined;
}

/** Observes executions, for metrics. */
export interface ExecutionObserver {
  /** @param code the code of the first error, if there is one */
  finished(kind: OperationKind | 'invalid', code: string | undefined, milliseconds: number): void;
  /** @param change 1 when a subscription starts, -1 when it ends */
  subscriptions(change: 1 | -1): void;
}

export interface ExecutionOptions {
  readonly schema: GraphQLSchema;
  readonly documents: PersistedDocuments;
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly attachments: Attachments;
  readonly logger: Logger;
  readonly observer: ExecutionObserver;
  readonly audit?: AuditLog | undefined;
  /** Undefined if operations cost nothing. */
  readonly spending?: Spending | undefined;
  readonly rightsOf: (principal: Principal) => Rights;
  /** Whether everybody may read the schema; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  readonly turns: Turns;
  /** Whether responses list names that do not exist, in `extensions.warnings`. */
  readonly warns: boolean;
}

/** Errors that are made public in one step: a millisecond. */
const errorsAtOnce = 64;

export class Execution {
  readonly #options: ExecutionOptions;
  readonly #operations: Operations;
  readonly #subscriptions: Subscriptions;
  readonly #mutations: Mutations;
  readonly #runs: Runs;

  constructor(options: ExecutionOptions) {
    this.#options = options;
    this.#operations = new Operations(options.schema, { hideSuggestions: !options.isSchemaPublic });
    this.#subscriptions = new Subscriptions({
      token: () => options.replica.token,
      publicError: (error) => this.#publicError(error),
      changed: (change) => options.observer.subscriptions(change),
    });
    this.#mutations = new Mutations(options, {
      repeat: (operation, request, context) => {
        const repeated = this.#repeat(operation, request, context);
        invariant(!(repeated instanceof Promise), 'plans leave mutations with promises to graphql-js');
        return repeated;
      },
      execute: (operation, request, context) => this.#execute(operation, request, context),
      contextOf: (request, reader, transaction) =>
        this.#context(request, reader, options.spending?.meter(request), transaction),
      failed: (error) => this.#failed([error]),
    });
    this.#runs = new Runs({
      elapsed: options.elapsed,
      finished: options.observer.finished,
      failed: (error) => this.#failed([error]),
    });
  }

  /** Resolves once nothing but subscriptions is running. */
  settled(): Promise<void> {
    return this.#runs.settled();
  }

  /** Whether two principals have the same rights, so that one may take the other's place in open subscriptions. */
  isAlike(one: Principal, other: Principal): boolean {
    const { rightsOf } = this.#options;
    return one === other || rightsOf(one).key === rightsOf(other).key;
  }

  /** The prepared operation, or the errors in the request. Never throws. */
  prepare(asked: OperationRequest): Prepared | readonly GraphQLError[] {
    // Some clients send an empty name for no name.
    const request = asked.operationName === '' ? { ...asked, operationName: undefined } : asked;
    const meter = this.#options.spending?.meter(request);
    const begun = meter?.begin() ?? 0;
    const found = this.#find(request);
    meter?.took(begun);
    if (found instanceof Prepared) return found;
    const errors = found.map((error) => this.#publicError(error));
    this.#options.observer.finished('invalid', codeOf({ errors }), 0);
    this.#options.audit?.operation(undefined, request, { errors });
    return errors;
  }

  /** Runs a query or a mutation. Never rejects: errors are part of the answer. */
  run({ operation, request: asked }: Prepared): Promise<Answer> {
    const { audit } = this.#options;
    const request = audit === undefined ? asked : { ...asked, touched: new TouchedDocuments() };
    return this.#runs.run(
      operation.definition.operation,
      () => this.#run(operation, request),
      (shown) => {
        audit?.operation(operation, request, shown);
        return answerTo(request, shown, operation.definition.operation === 'mutation');
      },
    );
  }

  /**
   * Opens a subscription, whose events are then sent over the reader's connection. Returns the error if that fails.
   * Never rejects.
   */
  subscribe({ operation, request }: Prepared, reader: Reader): Promise<Result | Subscription> {
    return this.#runs.run(
      operation.definition.operation,
      () => this.#subscribe(operation, request, reader),
      (opened) => {
        if ('errors' in opened) this.#options.audit?.operation(operation, request, opened);
        return opened;
      },
    );
  }

  #find(request: OperationRequest): Prepared | readonly unknown[] {
    try {
      const query = this.#options.documents.textOf(request);
      const operation = this.#operations.find(query, request.operationName ?? undefined);
      if (!('definition' in operation)) return operation;
      if (operation.readsSchema && !this.#options.isSchemaPublic && !request.principal.isAdmin) {
        throw new ForbiddenError('the schema is for the admin only: send ADMIN_SECRET, or set INTROSPECTION=everyone');
      }
      const exact = withExactVariables(request, operation.definition, this.#options.schema);
      return new Prepared(operation, query === request.query ? exact : { ...exact, query });
    } catch (error) {
      return [error];
    }
  }

  /** Not async: each async function delays the response by turns of its own. */
  #run(operation: Operation, request: OperationRequest): Result | Promise<Result> {
    if (operation.definition.operation === 'mutation' && !request.mayWrite) {
      throw requestError('a mutation must be sent by POST, not by GET', 'METHOD_NOT_ALLOWED');
    }
    this.#options.spending?.admit(operation, request);
    const tokens = operation.isIntrospection ? [] : tokensOf(request);
    return tokens.length > 0 ? this.#runAfter(tokens, operation, request) : this.#runNow(operation, request);
  }

  async #runAfter(tokens: readonly string[], operation: Operation, request: OperationRequest): Promise<Result> {
    const { replica } = this.#options;
    for (const token of tokens) await replica.waitFor(token, limits.tokenWaitMilliseconds);
    return await this.#runNow(operation, request);
  }

  #runNow(operation: Operation, request: OperationRequest): Result | Promise<Result> {
    const meter = this.#options.spending?.meter(request);
    const begun = meter?.begin() ?? 0;
    const running = this.#start(operation, request, meter);
    meter?.took(begun);
    return running;
  }

  #start(operation: Operation, request: OperationRequest, meter: Meter | undefined): Result | Promise<Result> {
    if (operation.isIntrospection) {
      const context = { turns: new OperationTurns(this.#options.turns, meter) };
      return this.#repeat(operation, request, context) ?? this.#execute(operation, request, context);
    }
    const isMutation = operation.definition.operation === 'mutation';
    return isMutation ? this.#mutations.run(operation, request) : this.#query(operation, request, meter);
  }

  async #query(operation: Operation, request: OperationRequest, meter: Meter | undefined): Promise<Result> {
    using view = this.#options.replica.read();
    const context = this.#context(request, view, meter);
    const executed = this.#repeat(operation, request, context) ?? this.#execute(operation, request, context);
    const shown = executed instanceof Promise ? await executed : executed;
    return shows(context.replica.tokenFor(view.token), shown, context.warnings);
  }

  async #subscribe(operation: Operation, request: OperationRequest, reader: Reader): Promise<Result | Subscription> {
    const { replica, schema, isSchemaPublic, spending } = this.#options;
    spending?.admit(operation, request);
    const key = sharingKey(operation, request, this.#options.rightsOf(request.principal));
    this.#subscriptions.check(key, reader.connection);
    for (const token of tokensOf(request)) await replica.waitFor(token, limits.tokenWaitMilliseconds);
    const meter = spending?.meter(request);
    const begun = meter?.begin() ?? 0;
    using view = replica.read();
    const contextValue = this.#context(request, view, meter);
    const opening = createSourceEventStream({
      schema,
      document: operation.document,
      operationName: request.operationName,
      variableValues: request.variables,
      contextValue,
      hideSuggestions: !isSchemaPublic,
    });
    meter?.took(begun);
    const source = await opening;
    if (!(source instanceof Source)) return this.#failed('errors' in source ? (source.errors ?? []) : []);
    using _ = source;
    if (!reader.isWaiting()) return {};
    // Kept as long as the subscription is open; the query itself is kept by the operation.
    const { operationName, principal, variables } = request;
    const { warnings } = contextValue;
    const runWith = { operationName, principal, variables, isTokenAsked: isTokenAsked(request), warnings };
    const execute = (event: unknown) => this.#render(operation, runWith, event);
    const goneOn = meter?.begin() ?? 0;
    const subscription = this.#subscriptions.open({ key, source, execute }, reader);
    meter?.took(goneOn);
    return subscription;
  }

  /** Events that take several turns, as there are many or large ones, get their JSON in steps, too. */
  #render(operation: Operation, request: ShowWith, event: unknown): Result | Promise<Payload> {
    const { turns } = this.#options;
    const show = () => this.#show(operation, request, event);
    const shown = turns.isOver ? turns.later().then(show) : show();
    if (!(shown instanceof Promise)) return shown;
    return shown.then(async (result) => {
      return new Payload(result, await turns.run(jsonText(result, limits.answerPieceCharacters)));
    });
  }

  /**
   * The result of an event: it shows at least the event's version, and has the event's own token if there is one. Never
   * fails.
   */
  #show(operation: Operation, request: ShowWith, event: unknown): Result | Promise<Result> {
    try {
      const view = this.#options.replica.read();
      const context = this.#context(request, view);
      const token = request.isTokenAsked ? (tokenOf(event) ?? context.replica.tokenFor(view.token)) : undefined;
      const shownAs = (result: Result) => shows(token, result, request.warnings);
      const run = (given: Context, root: unknown) =>
        this.#repeat(operation, request, given, root) ?? this.#execute(operation, request, given, root);
      const shown = executeEvent(event, { view, context, rightsOf: this.#options.rightsOf, run });
      if (shown instanceof Promise) {
        return shown
          .then(shownAs)
          .catch((error: unknown) => this.#failed([error]))
          .finally(() => view.close());
      }
      view.close();
      return shownAs(shown);
    } catch (error) {
      return this.#failed([error]);
    }
  }

  /** Executes a repeated operation by its plan; undefined if graphql-js must execute it from the start. */
  #repeat(
    operation: Operation,
    request: RunWith,
    contextValue: Pick<Context, 'turns'>,
    rootValue?: unknown,
  ): Result | Promise<Result> | undefined {
    const data = operation.repetition.execute(request.variables, contextValue, rootValue);
    if (!(data instanceof Promise)) return data && { data };
    return data.then((come) => (come ? { data: come } : this.#execute(operation, request, contextValue, rootValue)));
  }

  /** Returns a promise only if a resolver does, so that a transaction can start, run and commit in one turn. */
  #execute(
    { document, repetition }: Operation,
    { operationName, variables }: RunWith,
    contextValue: Pick<Context, 'turns'>,
    rootValue?: unknown,
  ): Result | Promise<Result> {
    const { schema, isSchemaPublic } = this.#options;
    const args = {
      schema,
      document,
      operationName,
      variableValues: variables,
      contextValue,
      rootValue,
      hideSuggestions: !isSchemaPublic,
    };
    const executed = execute(args);
    repetition.learn(executed);
    return executed instanceof Promise ? executed.then((result) => this.#resultOf(result)) : this.#resultOf(executed);
  }

  #resultOf({ data, errors }: ExecutionResult): MaybePromise<Result> {
    if (errors === undefined) return { data };
    const resultWith = (shown: readonly GraphQLError[]) =>
      data === undefined ? { errors: shown } : { errors: shown, data };
    // Each field of each document may have failed.
    const shown = this.#options.turns.run(mapped(errors, (error) => this.#publicError(error), errorsAtOnce));
    return shown instanceof Promise ? shown.then(resultWith) : resultWith(shown);
  }

  /** @param meter of the client's time; undefined for events, which several clients may share */
  #context(request: RunWith, reader: DocumentReader, meter?: Meter, transaction?: Requests): Context {
    const { principal, touched } = request;
    const { replica, definitions, attachments, turns, warns } = this.#options;
    const rights = this.#options.rightsOf(principal);
    const shown = new GuardedReader(reader, rights, principal.subject);
    return {
      principal,
      replica: new GuardedReplica(replica, rights),
      definitions,
      attachments,
      reader: shown,
      turns: new OperationTurns(turns, meter),
      memory: new RequestMemory(),
      transaction: transaction && new GuardedTransaction(transaction, rights, principal.subject, touched),
      warnings: warns ? new Warnings(shown, definitions) : undefined,
      asAdmin: () =>
        this.#context({ ...request, principal: { ...principal, isAdmin: true } }, reader, meter, transaction),
    };
  }

  #failed(errors: readonly unknown[]): Result {
    return { errors: errors.map((error) => this.#publicError(error)) };
  }

  #publicError(error: unknown): GraphQLError {
    return publicError(error, this.#options.logger);
  }
}

/** Events of live queries and of the log carry the token of the version that they show. */
function tokenOf(event: unknown): string | undefined {
  return typeof event === 'object' && event !== null && 'token' in event && typeof event.token === 'string'
    ? event.token
    : undefined;
}

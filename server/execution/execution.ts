/**
 * The entrance for the GraphQL operations of every transport. It finds the operation, admits it, waits for the
 * request's tokens, runs it as a query, a mutation or a subscription, and reports how it ended.
 */

import type { GraphQLError } from 'graphql';
import type { FormerClaims } from '../../access/former-claims.ts';
import type { Principal } from '../../access/principal.ts';
import { explainRefusal, type Refusal } from '../../access/refusals.ts';
import { seen } from '../../access/sight.ts';
import { StoreUnavailableError } from '../../common/errors.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { Presence } from '../../replica/presence/presence.ts';
import type { EarlierWrite, ReplacedValues } from '../../replica/transaction.ts';
import type { SlowOperation } from '../../resolvers/inspection.ts';
import type { Secrets } from '../compression/secrets.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import { tokensOf } from '../operation/causality.ts';
import { isFromDevice } from '../operation/device.ts';
import { replacedValuesIn } from '../operation/device-replaced.ts';
import { type EarlierRequest, earlierIn, earlierWriteOf, formerClaimsOf } from '../operation/earlier.ts';
import type { FailedRequests } from '../operation/failed-requests.ts';
import { publicError, requestError } from '../operation/graphql-errors.ts';
import { withLastContact } from '../operation/last-contact.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { PersistedDocuments } from '../operation/persisted-documents.ts';
import { asksToCatchUp, type OperationKind, type OperationRequest, Prepared } from '../operation/request.ts';
import { type Answer, answerTo, codeOf, type Result, shows } from '../operation/result.ts';
import { TouchedDocuments } from '../operation/touched-documents.ts';
import type { OperationTrace } from '../operation/trace.ts';
import type { Admissions } from '../subscriptions/admissions.ts';
import { Subscription } from '../subscriptions/subscription.ts';
import { type Reader, Subscriptions, type SubscriptionsOptions } from '../subscriptions/subscriptions.ts';
import { ClaimSeals, type ClaimSealsOptions } from './claim-seals.ts';
import { asksForExplain, Explainer, type ExplainerOptions } from './explainer.ts';
import { IndexPatience } from './index-patience.ts';
import type { LogEnd } from './log-end.ts';
import { Mutations } from './mutations.ts';
import { runAfterOwnWrites } from './own-writes.ts';
import { Preparer } from './preparer.ts';
import { PresenceOperations } from './presence-operations.ts';
import { type PresentRoles, presentRoles } from './present-roles.ts';
import { runBased, waitForTokens } from './roaming.ts';
import { Runner, type RunnerOptions } from './runner.ts';
import { SubscriptionStarter } from './subscription-starter.ts';
import { shownAsTried, type TrialOptions } from './trials.ts';
import { WatchedQueries } from './watched-queries.ts';

/** Observes executions, for metrics. */
export interface ExecutionObserver {
  /** @param code the code of the first error, if there is one */
  finished(kind: OperationKind | 'presence' | 'invalid', code: string | undefined, milliseconds: number): void;
  /** @param change 1 when a subscription starts, -1 when it ends */
  subscriptions(change: 1 | -1): void;
}

export interface OperationTracer {
  /** @param operation undefined if the request has no valid one @returns undefined if there is nothing to record */
  begin(operation: Operation | undefined, request: OperationRequest): OperationTrace | undefined;
}

export interface ExecutionOptions extends RunnerOptions, ClaimSealsOptions, ExplainerOptions, TrialOptions {
  readonly documents: PersistedDocuments;
  readonly presence: Presence;
  readonly observer: ExecutionObserver;
  /** Counts the deprecated fields that a request names. */
  readonly deprecations?: { count(operation: Operation, request: OperationRequest): void };
  readonly audit?: AuditLog | undefined;
  readonly failures?: FailedRequests;
  /** Whether the log takes debug lines, which say why rules have refused a write. */
  readonly logsRefusals?: boolean;
  /** Undefined if tracing is off. */
  readonly tracer?: OperationTracer | undefined;
  readonly deliveries?: SubscriptionsOptions['deliveries'];
  readonly heap?: SubscriptionsOptions['heap'];
  readonly admissions?: Admissions;
  /** Undefined if no other replica can be ahead of this one. */
  readonly logEnd?: LogEnd | undefined;
  /** Undefined if nothing is compressed. */
  readonly secrets?: Secrets | undefined;
  /** Throws while the server takes no mutations, although its replica does. */
  readonly checkWritable?: () => void;
  /** Why a new spoke serves nothing yet, although its replica is ready. */
  readonly awaited?: () => string | undefined;
  /** Undefined without MAX_CUT_OFF_SECONDS. */
  readonly cutOff?: { readonly problem: string | undefined } | undefined;
}

export class Execution {
  readonly roles: PresentRoles;
  readonly #options: ExecutionOptions;
  readonly #preparer: Preparer;
  readonly #claimSeals: ClaimSeals;
  readonly #runner: Runner;
  readonly #mutations: Mutations;
  readonly #presence: PresenceOperations;
  readonly #explainer: Explainer;
  readonly #subscriptions: Subscriptions;
  readonly #starter: SubscriptionStarter;
  #running = 0;
  /** Resolves the callers that wait until nothing is running. */
  readonly #settled: (() => void)[] = [];

  constructor(options: ExecutionOptions) {
    this.#options = options;
    this.roles = presentRoles(options.definitions, options.replica);
    this.#preparer = new Preparer(options);
    this.#claimSeals = new ClaimSeals(options);
    this.#runner = new Runner({ ...options, sealClaims: (principal) => this.#claimSeals.seal(principal) });
    this.#mutations = new Mutations(options, this.#runner);
    this.#presence = new PresenceOperations(options, this.#runner);
    this.#explainer = new Explainer(options);
    this.#subscriptions = new Subscriptions({
      replica: options.replica,
      token: () => options.replica.token,
      publicError: (error) => publicError(error, options.logger),
      changed: (change) => options.observer.subscriptions(change),
      deliveries: options.deliveries,
      heap: options.heap,
      turns: options.turns,
    });
    this.#starter = new SubscriptionStarter({
      ...options,
      runner: this.#runner,
      explainer: this.#explainer,
      subscriptions: this.#subscriptions,
      watched: new WatchedQueries({ ...options, runner: this.#runner }, this.#explainer),
      rooms: this.#presence,
      roles: this.roles,
      reach: ({ request }) => this.reach(request),
      secretsFor: (prepared) => this.#secretsFor(prepared),
    });
  }

  get subscriptions(): Pick<Subscriptions, 'topics' | 'offeredEvents'> {
    return this.#subscriptions;
  }

  get slowOperations(): readonly SlowOperation[] {
    return this.#explainer.slowest.list();
  }

  /** False while the replica starts, or a new spoke waits for its documents. */
  get isServing(): boolean {
    return this.#options.replica.status.ready && this.#options.awaited?.() === undefined;
  }

  /** The error for everybody but the admin, while the server has been cut off for too long. */
  cutOffErrorFor({ isAdmin, viewed }: Principal): StoreUnavailableError | undefined {
    const problem = this.#options.cutOff?.problem;
    return problem === undefined || isAdmin || viewed ? undefined : new StoreUnavailableError(problem);
  }

  /** Between the operations of a batch. @see Turns.pause */
  pause(): MaybePromise<void> {
    return this.#options.turns.pause('requests');
  }

  /** Resolves once nothing but subscriptions is running. */
  settled(): Promise<void> {
    return this.#running === 0 ? Promise.resolve() : new Promise((resolve) => this.#settled.push(resolve));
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
    const found = this.#runner.metered(request, () => this.#preparer.prepare(request));
    if (found instanceof Prepared) return found;
    const result = this.#runner.failed(found);
    this.unexecuted(request, result);
    return result.errors;
  }

  /** Reports a request that is invalid, or that a plugin has answered in the place of an execution. */
  unexecuted(request: OperationRequest, result: Result): void {
    this.#options.observer.finished(result.errors ? 'invalid' : 'query', codeOf(result), 0);
    this.#options.tracer?.begin(undefined, request)?.end(codeOf(result));
    this.#options.audit?.operation(undefined, request, result);
    this.#options.failures?.operation(undefined, request, result);
  }

  /** Runs a query or a mutation. Never rejects: errors are part of the answer. */
  run(prepared: Prepared): Promise<Answer> {
    const { operation, request: asked } = prepared;
    if (this.#presence.has(operation)) return this.#setPresence(operation, asked);
    const profile = this.#explainer.begin(asked);
    const isMutation = operation.definition.operation === 'mutation';
    const touched = isMutation ? new TouchedDocuments(this.#options.audit !== undefined) : undefined;
    const trace = this.#options.tracer?.begin(operation, asked);
    const request = { ...asked, profile, trace, touched };
    return this.#observed(
      operation,
      request,
      () => this.#run(operation, request),
      (result) => {
        const shown = this.#explainer.shown(result, profile, asksForExplain(request));
        return answerTo(request, shownAsTried(shown, request, this.#options), isMutation, this.#secretsFor(prepared));
      },
    );
  }

  /**
   * Opens a subscription or a watched query, whose events are then sent over the reader's connection. Returns the error
   * if that fails. Never rejects.
   */
  subscribe({ operation, request: asked }: Prepared, reader: Reader): Promise<Result | Subscription> {
    const trace = this.#options.tracer?.begin(operation, asked);
    const request = { profile: this.#explainer.begin(asked), trace, ...asked };
    return this.#observed(
      operation,
      request,
      () => this.#subscribe(new Prepared(operation, request), reader),
      (opened) => opened,
    );
  }

  /**
   * Every prepared operation passes here: it is counted for the shutdown, timed, audited, and logged if slow.
   * @param give converts the outcome, which saves the caller a promise
   */
  #observed<Outcome extends Result | Subscription, Given>(
    operation: Operation,
    request: OperationRequest,
    work: () => MaybePromise<Outcome>,
    give: (outcome: Outcome | Result) => Given,
  ): Promise<Given> {
    const { elapsed, observer, audit, failures } = this.#options;
    const begun = elapsed();
    this.#running += 1;
    const finished = (outcome: Outcome | Result): Given => {
      this.#running -= 1;
      if (this.#running === 0) for (const resolve of this.#settled.splice(0)) resolve();
      const result: Result = outcome instanceof Subscription ? {} : outcome;
      const milliseconds = elapsed() - begun;
      observer.finished(operation.definition.operation, codeOf(result), milliseconds);
      audit?.operation(operation, request, result);
      failures?.operation(operation, request, result);
      if (request.touched?.refusal) this.#logRefusal(request, request.touched.refusal);
      if (request.profile) this.#explainer.finished(operation, request.profile, milliseconds);
      request.trace?.end(codeOf(result), request.profile);
      return give(outcome);
    };
    const failed = (error: unknown) => finished(this.#runner.failed([error]));
    let outcome: MaybePromise<Outcome>;
    try {
      this.#options.deprecations?.count(operation, request);
      outcome = request.trace ? request.trace.during(work) : work();
    } catch (error) {
      return Promise.resolve(failed(error));
    }
    return outcome instanceof Promise ? outcome.then(finished, failed) : Promise.resolve(finished(outcome));
  }

  /** L81. Undefined if no result of the operation may be compressed. */
  #secretsFor(prepared: Prepared): Secrets | undefined {
    const { secrets } = this.#options;
    return secrets?.mayBeAskedBy(prepared) ? undefined : secrets;
  }

  #logRefusal({ principal }: OperationRequest, refusal: Refusal): void {
    const { logger, logsRefusals } = this.#options;
    if (!logsRefusals || principal.viewed) return;
    const { collection, action, field } = refusal.members;
    const reasons = explainRefusal(refusal);
    logger.debug?.(
      { subject: principal.subject, action, collection, id: refusal.id, field, reasons },
      'the rules refused a write',
    );
  }

  /** Not async: each async function delays the response by turns of its own. */
  #run(operation: Operation, request: OperationRequest): MaybePromise<Result> {
    const isMutation = operation.definition.operation === 'mutation';
    if (isMutation && !request.mayWrite) {
      throw requestError('a mutation must be sent by POST, not by GET', 'METHOD_NOT_ALLOWED');
    }
    this.#checkCutOff(request);
    this.#checkServing(operation);
    if (isMutation) this.#options.checkWritable?.();
    const earlier = isMutation ? earlierIn(request.extensions?.causality, 'extensions.causality') : undefined;
    this.#options.spending?.admit(operation, request);
    const judged = earlier && withLastContact(earlier, request, this.#options.now());
    const write = judged && this.#writeOf(judged, request);
    const claims = judged && formerClaimsOf(judged, request.principal);
    const workAs = (made: EarlierWrite | undefined) => {
      const run = () =>
        this.#runner.metered(request, () =>
          isMutation ? this.#mutate(operation, request, made, claims) : this.#query(operation, request),
        );
      return this.roles.ready(request.principal)?.then(run) ?? run();
    };
    const work = () => workAs(write);
    const mutate = (isBaseToCome: boolean) => workAs(write && { ...write, isBaseToCome });
    const based =
      earlier?.basedOn || earlier?.after ? () => runBased(this.#options.replica, earlier, request, mutate) : work;
    const tokens = operation.isIntrospection ? undefined : this.#awaitedBy(request);
    const waited = () => (tokens?.length ? this.#waitFor(tokens, request).then(based) : based());
    const { replica, logEnd } = this.#options;
    if (logEnd === undefined) return waited();
    if (!isMutation && asksToCatchUp(request)) return logEnd.reach().then(waited);
    // A device says what it has seen, and its mutations must keep their order.
    if (tokens?.length !== 0 || earlier !== undefined || isFromDevice(request)) return waited();
    return runAfterOwnWrites({ replica, logEnd }, operation, request, work);
  }

  #mutate(
    operation: Operation,
    request: OperationRequest,
    write: EarlierWrite | undefined,
    claims: FormerClaims | undefined,
  ): Promise<Result> {
    actAs(request, this.roles.ofWriter(request.principal));
    // The replica now has the version that the device has seen, and so the key of its claims.
    if (claims) request.formerClaims = this.#claimSeals.formerClaimsIn(claims, request.principal);
    return this.#mutations.run(operation, request, write);
  }

  #writeOf(earlier: EarlierRequest, request: OperationRequest): EarlierWrite {
    const { spokes, hub } = this.#options.replica;
    const isAtLinkedSite = spokes.collections !== undefined || hub.status !== undefined;
    return earlierWriteOf({ ...earlier, isAtLinkedSite }, request.principal, this.#replacedBy(request));
  }

  #replacedBy(request: OperationRequest): ReplacedValues | undefined {
    const { rightsOf, replica } = this.#options;
    const byRow = replacedValuesIn(request);
    if (byRow === undefined) return undefined;
    return { byRow, visiblePartOf: (document) => seen(rightsOf(request.principal), document, replica.watches.reader) };
  }

  /** The transports refuse users too, but a slow request may have passed them before the server passed its limit. */
  #checkCutOff({ principal }: OperationRequest): void {
    const error = this.cutOffErrorFor(principal);
    if (error !== undefined) throw error;
  }

  /** The schema and the status of the replica need no documents. */
  #checkServing({ definition, isIntrospection }: Operation): void {
    const problem = this.#options.awaited?.();
    if (problem === undefined || isIntrospection) return;
    if (definition.selectionSet.selections.every((one) => one.kind === 'Field' && one.name.value === 'replica')) return;
    throw new StoreUnavailableError(problem, {}, definition.operation === 'mutation' ? 'write' : 'read');
  }

  /** `setPresence` is not a write: it has no transaction and no cost, but its time is metered. */
  async #setPresence(operation: Operation, request: OperationRequest): Promise<Answer> {
    const { elapsed, observer, audit, failures } = this.#options;
    const begun = elapsed();
    let result: Result;
    try {
      const tokens = tokensOf(request);
      if (tokens.length > 0) await this.#waitFor(tokens, request);
      const indexed = this.roles.ready(request.principal);
      if (indexed !== undefined) await indexed;
      actAs(request, this.roles.of(request.principal));
      result = await this.#runner.metered(request, () => this.#presence.set(operation, request));
    } catch (error) {
      result = this.#runner.failed([error]);
    }
    observer.finished('presence', codeOf(result), elapsed() - begun);
    if (result.errors !== undefined) audit?.operation(operation, request, result);
    failures?.operation(operation, request, result);
    return { result, token: undefined };
  }

  /** Halfway through a large refresh, a spoke has parts of transactions. */
  #awaitedBy(request: OperationRequest): readonly string[] {
    const { replica } = this.#options;
    const tokens = tokensOf(request);
    return replica.isWhole ? tokens : [...tokens, replica.token];
  }

  #waitFor(tokens: readonly string[], request: OperationRequest): Promise<void> {
    return waitForTokens(this.#options.replica, tokens, request);
  }

  async #query(
    operation: Operation,
    request: OperationRequest,
    patience = new IndexPatience(this.#options),
  ): Promise<Result> {
    const runner = this.#runner;
    // It reads no documents, so it is answered before the replica is ready, too.
    if (operation.isIntrospection) return await runner.execute(operation, request, runner.schemaContextOf(request));
    using view = this.#options.replica.read();
    actAs(request, this.roles.of(request.principal));
    const context = runner.contextOf(request, view);
    patience.begin(view);
    const executed = runner.execute(operation, request, context);
    const shown = executed instanceof Promise ? await executed : executed;
    // A resolver may have waited for a token in its arguments, and then read a later version.
    const hasOtherRoles = executed instanceof Promise && this.roles.of(request.principal) !== request.principal;
    const indexed = patience.end() ?? (hasOtherRoles ? this.#options.turns.later() : undefined);
    if (indexed === undefined) return shows(context.replica.tokenFor(view.token), shown, context.warnings);
    return indexed.then(() => runner.metered(request, () => this.#query(operation, request, patience)));
  }

  #subscribe(prepared: Prepared, reader: Reader): Promise<Result | Subscription> {
    const { operation, request } = prepared;
    this.#checkCutOff(request);
    this.#checkServing(operation);
    this.#options.spending?.admit(operation, request);
    return this.#starter.start(prepared, reader);
  }

  /** Resolves once the replica shows what the request's tokens show, and can look up its roles. */
  reach(request: OperationRequest): Promise<void> | undefined {
    const tokens = this.#awaitedBy(request);
    const ready = () => this.roles.ready(request.principal);
    return tokens.length === 0 ? ready() : this.#waitFor(tokens, request).then(ready);
  }
}

/** Changes the request itself, so that its reports and the decisions of `viewAs` have the roles that it ran with. */
function actAs(request: OperationRequest, principal: Principal): void {
  if (principal !== request.principal) Object.assign(request, { principal });
}

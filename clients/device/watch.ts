/** A query or a subscription that runs again when what it has read changes. */
import type { FormattedExecutionResult } from 'graphql';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { selectedFields } from '../../resolvers/selection.ts';
import { ResolverFailedError, reportFailures } from './app-code.ts';
import type { LocalAnswer, LocalRequest, Uncovered } from './engine-types.ts';
import { editLists, type LiveEvent, LiveState } from './events.ts';
import { Execution, errorAt, isRefusal, Memory, type PlacedDocument } from './execution.ts';
import { entryOf } from './keyed.ts';
import { Paused } from './pace.ts';
import { Plan, type PlannedField } from './plan.ts';
import type { Ground, LocalReader, Shortage } from './reader.ts';
import { type Changes, Reads } from './reads.ts';
import { patchedResult } from './result-patch.ts';
import { needsServer, notSynced, sameJson, uncovered } from './results.ts';
import { QueryExecution } from './values/query-execution.ts';
import { QueryReader } from './values/query-reader.ts';
import { Selection } from './values/selection.ts';

/** The answer of a run that has lacked only rows beyond the edges of windows. */
function shortAnswer(result: FormattedExecutionResult, shortages: readonly Shortage[]): Uncovered {
  const growths = shortages.flatMap(({ growth }) => growth ?? []);
  const isTold = shortages.every((one) => one.isTold);
  return { ...uncovered(isTold ? result : notSynced(shortages[0]?.error)), ...(growths.length > 0 && { growths }) };
}

/** What `next` must do. A patch can follow only one round of changes. */
type Due = { readonly kind: 'nothing' | 'run' } | { readonly kind: 'patch'; readonly changes: Changes };

export class Watch {
  reads = new Reads();
  readonly #plan: Plan | FormattedExecutionResult;
  #request: LocalRequest;
  readonly #selection: Selection;
  readonly #memory = new Memory();
  #fields: readonly PlannedField[] | undefined;
  #round = 0;
  #due: Due = { kind: 'run' };
  /** Undefined unless the last run was that of a query, and had neither holes nor errors. */
  #documents: readonly PlacedDocument[] | undefined;
  #last: LocalAnswer | undefined;
  /** What the next event of a subscription is the difference from, and by id what that shows of each document. */
  #former: { readonly state: LiveState; readonly shown: ReadonlyMap<string, unknown> } | undefined;

  constructor(plan: Plan | FormattedExecutionResult, request: LocalRequest) {
    this.#request = request;
    this.#selection = Selection.of(request.document, request.operationName);
    this.#plan = plan;
  }

  /** Whether its plan has left fields to the server, or may yet. */
  get lacksResolvers(): boolean {
    const plan = this.#plan;
    return !(plan instanceof Plan) || this.#fields === undefined || plan.serverOnly.length > 0;
  }

  /** The last answer that `next` has given. */
  get last(): LocalAnswer | undefined {
    return this.#last;
  }

  get size(): number {
    return this.#memory.size;
  }

  /**
   * A subscription must begin with its whole state. A request with its own `urlOf` is a check, which nobody sees.
   * An app's resolver may have read more than documents, such as the clock, so it runs again for each new watch.
   */
  get isReusable(): boolean {
    if (this.#plan instanceof Plan && this.#plan.hasAppFields) return false;
    const isShownQuery = this.#selection.operation === 'query' && this.#request.urlOf === undefined;
    return isShownQuery && !this.lacksResolvers;
  }

  isOf({ document, operationName, variables, urlOf }: LocalRequest): boolean {
    const own = this.#request;
    const isSameOperation = document === own.document && operationName === own.operationName;
    return isSameOperation && urlOf === own.urlOf && sameJson(variables, own.variables);
  }

  /** Forgets what depends on the server's values, because the next request brings its own. */
  suspend(): void {
    this.#request = { ...this.#request, values: undefined };
    if (this.#last?.kind === 'answered') return;
    this.#last = undefined;
    this.#due = { kind: 'run' };
  }

  /** @param missed the changes since `suspend` */
  resume(request: LocalRequest, missed: Changes): void {
    this.#request = request;
    // The URL of a file may be revoked once no open watch shows it.
    missed.touchCollection(attachmentsCollection);
    this.notice(missed);
  }

  notice(changes: Changes): void {
    this.#round += 1;
    if (this.#due.kind !== 'nothing' || changes.touchesAll) this.#due = { kind: 'run' };
    else if (!this.reads.survives(changes, this.#round)) this.#due = { kind: 'patch', changes };
  }

  /** A further scope may fill a hole, but cannot make a complete answer wrong. */
  noticeScopes(): void {
    if (this.#last?.kind !== 'answered') this.#due = { kind: 'run' };
  }

  /** Undefined if there is nothing new. @throws {Paused} */
  next(ground: Ground): LocalAnswer | undefined {
    const due = this.#due;
    if (due.kind === 'nothing') return undefined;
    this.#due = { kind: 'run' };
    const patched = due.kind === 'patch' ? this.#patched(due.changes, ground) : undefined;
    const answer = patched ?? this.answer(ground);
    this.#due = { kind: 'nothing' };
    if (patched ? patched === this.#last : sameJson(answer, this.#last)) return undefined;
    this.#last = answer;
    return answer;
  }

  answer(ground: Ground): LocalAnswer {
    const plan = this.#plan;
    if (!(plan instanceof Plan)) return uncovered(plan);
    const reader = new QueryReader(this.#withOwnUrls(ground), this.#request.values);
    this.#documents = undefined;
    this.reads = new Reads(this.#round);
    reader.reads = this.reads;
    const answer = this.#run(plan, reader);
    if (reader.shortages.length === 0 || answer.kind === 'uncovered') return answer;
    this.#former = undefined;
    return shortAnswer(answer.result, reader.shortages);
  }

  #withOwnUrls(ground: Ground): Ground {
    const { urlOf } = this.#request;
    return urlOf ? { ...ground, urlOf } : ground;
  }

  #patched(changes: Changes, ground: Ground): LocalAnswer | undefined {
    const answer = this.#last;
    if (this.#documents === undefined || answer?.kind !== 'answered') return undefined;
    const former = { answer, documents: this.#documents, reads: this.reads };
    const options = { changes, round: this.#round, ground: this.#withOwnUrls(ground), memory: this.#memory };
    const present = patchedResult(former, options);
    this.#documents = present?.documents;
    this.reads = present?.reads ?? this.reads;
    return present?.answer;
  }

  #run(plan: Plan, reader: QueryReader): LocalAnswer {
    try {
      if (plan.root === 'Mutation') throw needsServer('a watched mutation');
      this.#fields ??= plan.fields.map((field) => plan.planned(field));
      const [field] = this.#fields;
      if (plan.root === 'Subscription' && field) return this.#event(field, reader);
      return this.#query(plan, this.#fields, reader);
    } catch (error) {
      const field = this.#fields?.[0];
      this.#former = undefined;
      if (error instanceof Paused) throw error;
      if (error instanceof ResolverFailedError && reader.shortages.length === 0) error.report();
      if (field && isRefusal(error))
        return { kind: 'answered', result: { errors: [errorAt(error, field, [field.key])] } };
      return uncovered(notSynced(error));
    }
  }

  #query(plan: Plan, fields: readonly PlannedField[], reader: QueryReader): LocalAnswer {
    const selection = this.#selection;
    const execution = new QueryExecution(reader, { request: this.#request, plan, selection, memory: this.#memory });
    const result = execution.run(fields);
    const { holes, shortages } = execution;
    if (holes.length + plan.serverOnly.length === 0) {
      if (result.errors === undefined) this.#documents = execution.documents;
      return { kind: 'answered', result };
    }
    if (!execution.hasGuessedRows) reportFailures(holes);
    const short = new Set(shortages.map(({ error }) => error));
    const miss = plan.serverOnly[0] ?? holes.find(({ reason }) => !short.has(reason))?.reason;
    // The holes at one place differ only in their ids.
    const reasonsByPlace = new Map(holes.map(({ path, reason }) => [selection.at(path), reason]));
    const reasons = new Set([...plan.serverOnly, ...reasonsByPlace.values()].map(({ message }) => message));
    const answer = miss ? uncovered(notSynced(miss)) : shortAnswer(result, shortages);
    return { ...answer, merged: execution.merged(result, fields), reasons: [...reasons] };
  }

  #event(field: PlannedField, reader: LocalReader): LocalAnswer {
    const state = field.args.after == null && field.resolve(undefined, field.args, reader.context, field.info);
    if (!(state instanceof LiveState)) throw needsServer('a subscription that resumes');
    const fieldsOf = (event: LiveEvent) => [{ ...field, resolve: () => event }];
    const [former, shown] = [this.#former, new Map<string, unknown[]>()];
    // An event with edits shows few documents, but all must be watched behind their references.
    const whole = new Execution(reader, this.#memory);
    whole.run(fieldsOf(state.everything()));
    for (const { typed, data } of whole.documents) entryOf(shown, typed.document.id, () => []).push(data);
    const differs = (id: string) => !sameJson(shown.get(id), former?.shown.get(id));
    const anyDiffers = () => shown.size !== former?.shown.size || [...shown.keys()].some(differs);
    const event = state.since(former?.state, (id) => (id === undefined ? anyDiffers() : differs(id)));
    this.#former = { state, shown };
    if (event === undefined) return this.#last ?? uncovered({});
    const selected = selectedFields(field.info, []);
    // Two equal edits, such as removals of the first document, are two events.
    if (editLists.some((list) => selected.has(list) && !sameJson(event[list], []))) this.#last = undefined;
    const result = new Execution(reader, this.#memory).run(fieldsOf(event));
    if (result.data === null) this.#former = undefined;
    return { kind: 'answered', result };
  }
}

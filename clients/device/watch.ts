/** V13. A query or a subscription that runs again when what it has read changes. */
import type { FormattedExecutionResult } from 'graphql';
import { selectedFields } from '../../resolvers/selection.ts';
import { ResolverFailedError, reportFailures } from './app-code.ts';
import type { LocalAnswer, LocalRequest, Uncovered } from './engine-types.ts';
import { editLists, type LiveEvent, LiveState } from './events.ts';
import { Execution, errorAt, isRefusal, type Memory } from './execution.ts';
import { entryOf } from './keyed.ts';
import { Paused } from './pace.ts';
import { Plan, type PlannedField } from './plan.ts';
import type { Ground, LocalReader, Shortage } from './reader.ts';
import { type Changes, Reads } from './reads.ts';
import { needsServer, notSynced, sameJson, uncovered } from './results.ts';
import { QueryExecution } from './values/query-execution.ts';
import { QueryReader } from './values/query-reader.ts';
import { Selection } from './values/selection.ts';

/** V17, V19. The answer of a run that has lacked only rows beyond the edges of windows. */
function shortAnswer(result: FormattedExecutionResult, shortages: readonly Shortage[]): Uncovered {
  const growths = shortages.flatMap(({ growth }) => growth ?? []);
  const isTold = shortages.every((one) => one.isTold);
  return { ...uncovered(isTold ? result : notSynced(shortages[0]?.error)), ...(growths.length > 0 && { growths }) };
}

export class Watch {
  reads = new Reads();
  readonly #plan: Plan | FormattedExecutionResult;
  readonly #request: LocalRequest;
  readonly #selection: Selection;
  readonly #memory: Memory = new Map();
  #fields: readonly PlannedField[] | undefined;
  #round = 0;
  #isStale = true;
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

  notice(changes: Changes): void {
    this.#round += 1;
    this.#isStale ||= changes.touchesAll || !this.reads.survives(changes, this.#round);
  }

  /** Undefined if there is nothing new. @throws {Paused} */
  next(ground: Ground): LocalAnswer | undefined {
    if (!this.#isStale) return undefined;
    const answer = this.answer(ground);
    this.#isStale = false;
    if (sameJson(answer, this.#last)) return undefined;
    this.#last = answer;
    return answer;
  }

  answer(ground: Ground): LocalAnswer {
    const plan = this.#plan;
    if (!(plan instanceof Plan)) return uncovered(plan);
    const { urlOf, values } = this.#request;
    const reader = new QueryReader(urlOf ? { ...ground, urlOf } : ground, values);
    this.reads = new Reads(this.#round);
    reader.reads = this.reads;
    const answer = this.#run(plan, reader);
    if (reader.shortages.length === 0 || answer.kind === 'uncovered') return answer;
    this.#former = undefined;
    return shortAnswer(answer.result, reader.shortages);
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
    if (holes.length + plan.serverOnly.length === 0) return { kind: 'answered', result };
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
    const run = (event: LiveEvent, onDocument?: Execution['onDocument']) => {
      const execution = new Execution(reader, this.#memory);
      execution.onDocument = onDocument;
      return execution.run([{ ...field, resolve: () => event }]);
    };
    const [former, shown] = [this.#former, new Map<string, unknown[]>()];
    // An event with edits shows few documents, but all must be watched behind their references.
    run(state.everything(), (id, data) => entryOf(shown, id, () => []).push(data));
    const event = state.since(former?.state, (id) => !sameJson(shown.get(id), former?.shown.get(id)));
    this.#former = { state, shown };
    if (event === undefined) return this.#last ?? uncovered({});
    const selected = selectedFields(field.info, []);
    // Two equal edits, such as removals of the first document, are two events.
    if (editLists.some((list) => selected.has(list) && !sameJson(event[list], []))) this.#last = undefined;
    const result = run(event);
    if (result.data === null) this.#former = undefined;
    return { kind: 'answered', result };
  }
}

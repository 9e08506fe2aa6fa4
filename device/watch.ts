/** V13. A query or a subscription that runs again when what it has read changes. */
import type { FormattedExecutionResult } from 'graphql';
import { selectedFields } from '../resolvers/selection.ts';
import type { LocalAnswer } from './engine-types.ts';
import { editLists, type LiveEvent, LiveState } from './events.ts';
import { Execution, errorAt, isRefusal, type Memory } from './execution.ts';
import { entryOf } from './keyed.ts';
import { Paused } from './pace.ts';
import { Plan, type PlannedField } from './plan.ts';
import { type Ground, LocalReader } from './reader.ts';
import { type Changes, Reads } from './reads.ts';
import { needsServer, notSynced, sameJson, uncovered } from './results.ts';

export class Watch {
  reads = new Reads();
  readonly #plan: Plan | FormattedExecutionResult;
  readonly #memory: Memory = new Map();
  #fields: readonly PlannedField[] | undefined;
  #round = 0;
  #isStale = true;
  #last: LocalAnswer | undefined;
  /** What the next event of a subscription is the difference from, and by id what that shows of each document. */
  #former: { readonly state: LiveState; readonly shown: ReadonlyMap<string, unknown> } | undefined;

  constructor(plan: Plan | FormattedExecutionResult) {
    this.#plan = plan;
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
    const reader = new LocalReader(ground);
    this.reads = new Reads(this.#round);
    reader.reads = this.reads;
    reader.shortages = [];
    const answer = this.#run(plan, reader);
    const [shortage] = reader.shortages;
    if (shortage === undefined || answer.kind === 'uncovered') return answer;
    this.#former = undefined;
    const growths = reader.shortages.flatMap(({ growth }) => growth ?? []);
    const isTold = reader.shortages.every((one) => one.isTold);
    return { ...uncovered(isTold ? answer.result : notSynced(shortage.error)), ...(growths.length > 0 && { growths }) };
  }

  #run(plan: Plan, reader: LocalReader): LocalAnswer {
    try {
      if (plan.root === 'Mutation') throw needsServer('a watched mutation');
      this.#fields ??= plan.fields.map((field) => plan.planned(field));
      if (plan.serverOnly[0]) throw plan.serverOnly[0];
      const [field] = this.#fields;
      if (plan.root === 'Subscription' && field) return this.#event(field, reader);
      return { kind: 'answered', result: new Execution(reader, this.#memory).run(this.#fields) };
    } catch (error) {
      const field = this.#fields?.[0];
      this.#former = undefined;
      if (error instanceof Paused) throw error;
      if (field && isRefusal(error))
        return { kind: 'answered', result: { errors: [errorAt(error, field, [field.key])] } };
      return uncovered(notSynced(error));
    }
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

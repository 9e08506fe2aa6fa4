/**
 * C60. Turns the checks of a run into conditions: one for each query, and one for the documents of a collection that
 * the run has read by id or written. The latter covers only the fields that were read or set, so a check of a post's
 * `isLocked` does not compete with its likes.
 */
import type { CheckedQuery } from '../checks.ts';
import type { DocumentOperations } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import {
  type LoggedFilter,
  type Measure,
  type QueryCondition,
  type SummarizedQuery,
  summaryMarkDigits,
} from '../crdt/query-conditions.ts';
import { atOnce } from '../environment/turns.ts';
import { idPath } from '../query/filters/fields.ts';
import { loggedFilterOf } from '../query/filters/logged-filter.ts';
import { selectionOf } from '../query/filters/selection.ts';
import { impliedAt } from '../query/implied-values.ts';
import { impliedFor, Summaries } from '../state/prefix/summaries.ts';
import type { ReplicaState } from '../state/state.ts';
import { isSystemCollection } from '../values/collections.ts';
import { type CollectionReads, noReads } from './run-checks.ts';

/** A run that has ended. */
export interface EndedRun {
  readonly reads: ReadonlyMap<string, CollectionReads>;
  readonly written: Iterable<DocumentOperations>;
  /** The documents that have changed in staging since the run began. */
  changedIds(collection: string): Iterable<string>;
  /** A document as the run's queries saw it, without the run's own writes. */
  stagedState(collection: string, id: string): DocumentState | undefined;
  /** Like `stagedState`, but with the undecided writes on which the run has built. */
  formerState(collection: string, id: string): DocumentState | undefined;
}

export interface CheckConditions {
  readonly conditions: readonly QueryCondition[];
  /** Whether an undecided write changes the matches of a query. The conditions would then fail, if that one counts. */
  readonly hasMissed: boolean;
}

export function conditionsOfChecks(run: EndedRun, state: ReplicaState, isRepeated: boolean): CheckConditions {
  const maker = new ConditionMaker(run, state, isRepeated);
  const written = Map.groupBy(run.written, ({ collection }) => collection);
  for (const collection of new Set([...run.reads.keys(), ...written.keys()])) {
    if (isSystemCollection(collection)) continue;
    const reads = run.reads.get(collection) ?? noReads();
    for (const query of reads.queries) maker.addQuery(query, reads.keys);
    maker.addDocuments(collection, reads, written.get(collection) ?? []);
  }
  return maker;
}

class ConditionMaker implements CheckConditions {
  readonly conditions: QueryCondition[] = [];
  hasMissed = false;
  readonly #run: EndedRun;
  readonly #state: ReplicaState;
  readonly #isRepeated: boolean;

  constructor(run: EndedRun, state: ReplicaState, isRepeated: boolean) {
    this.#run = run;
    this.#state = state;
    this.#isRepeated = isRepeated;
  }

  /** @param keys the fields that were read in the documents of the collection */
  addQuery({ collection, filter, reads }: CheckedQuery, keys: ReadonlySet<string>): void {
    const logged = loggedFilterOf(filter);
    // A logged filter that matches too much cannot tell the true matches, so the fields that decide must stay.
    const deciding = filter === undefined || logged === filter ? [] : selectionOf(filter, []).fields;
    let measure: Measure = { kind: 'documents' };
    if (reads === 'count' && deciding?.length === 0) measure = { kind: 'count' };
    else if (reads === 'count') measure = this.#fields(collection, deciding);
    else if (reads !== 'all') measure = this.#fields(collection, deciding, selectionOf(undefined, reads).fields, keys);
    this.#add(collection, logged, measure);
  }

  addDocuments(collection: string, { ids, keys, queries }: CollectionReads, written: readonly DocumentOperations[]) {
    if (ids.size + written.length === 0) return;
    // The run's queries have seen its own writes, so their results also depend on the other fields of these documents.
    const queried = written.length === 0 ? [] : queries.map(keysReadBy);
    const measure = this.#fields(collection, keys, ...queried, ...written.map(keysSetBy));
    const values = [...new Set([...ids, ...written.map(({ id }) => id)])];
    this.#add(collection, { kind: 'in', path: idPath, values }, measure);
  }

  /** @param lists of top-level keys; undefined stands for all */
  #fields(collection: string, ...lists: readonly (Iterable<string> | undefined)[]): Measure {
    if (lists.includes(undefined)) return { kind: 'documents' };
    const keys = lists.flatMap((list = []) => [...list]);
    const implied = impliedAt(this.#state.durable.implied.fieldsOf(collection), keys);
    return { kind: 'fields', keys: [...new Set([...keys, ...implied.flatMap(({ aliases }) => aliases)])] };
  }

  #add(collection: string, filter: LoggedFilter, measure: Measure): void {
    const { shownAt, durable } = this.#state;
    const implied = impliedFor(filter, collection, durable.implied);
    const query = { collection, filter, implied, measure, mark: shownAt.mark.slice(0, summaryMarkDigits) };
    const summaries = this.#summariesOf(query);
    this.conditions.push({ ...query, ...summaries, position: shownAt.position, isRepeated: this.#isRepeated });
  }

  /** The log's summary comes from the log's state itself, so a replica that computes it anew gets the same. */
  #summariesOf(query: SummarizedQuery): Pick<QueryCondition, 'logged' | 'expected'> {
    const { collection } = query;
    const { prefix, staging, undecided } = this.#state;
    const run = this.#run;
    const summaries = new Summaries(query);
    const named = summaries.ofNamed((id) => run.formerState(collection, id));
    if (named !== undefined) return { logged: 0, expected: named };
    const logged = atOnce(summaries.in(prefix.documents));
    const unlogged = [this.#state.journaledIds(collection), staging.pending.touched(collection)];
    let expected = logged;
    for (const id of new Set([...unlogged, run.changedIds(collection)].flatMap((ids) => [...ids]))) {
      const [before, after] = [prefix.state(collection, id), run.stagedState(collection, id)];
      expected = summaries.moved(expected, { id, before, after });
    }
    for (const id of undecided.idsIn(collection)) {
      const [before, after] = [run.stagedState(collection, id), undecided.outcome(collection, id)];
      this.hasMissed ||= summaries.moved(0, { id, before, after }) !== 0;
    }
    return { logged, expected };
  }
}

const keysReadBy = ({ filter, reads }: CheckedQuery): readonly string[] | undefined =>
  reads === 'all' ? undefined : selectionOf(filter, reads === 'count' ? [] : reads).fields;

/** Undefined for a removal. Increments add up, so they need no condition. */
function keysSetBy({ operations }: DocumentOperations): readonly string[] | undefined {
  if (operations.some(({ kind, path }) => kind === 'remove' && path.length === 0)) return undefined;
  return operations.flatMap(({ kind, path: [key] }) => (kind === 'increment' || key === undefined ? [] : key));
}

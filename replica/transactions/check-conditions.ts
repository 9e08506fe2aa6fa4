/**
 * C60. Turns the checks of a run into conditions: one for each query, and one for the documents of a collection that
 * the run has read by id or written. The latter covers only the fields that were read or set, so a check of a post's
 * `isLocked` does not compete with its likes.
 */
import { transactionLimits } from '../../common/limits/transactions.ts';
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
import type { Head } from '../crdt/version.ts';
import { atOnce } from '../environment/turns.ts';
import { idPath } from '../query/filters/fields.ts';
import type { Filter } from '../query/filters/filter.ts';
import { loggedFilterOf, withPresenceTests } from '../query/filters/logged-filter.ts';
import { selectionOf } from '../query/filters/selection.ts';
import { impliedAt } from '../query/implied-values.ts';
import { hasMisfits, impliedFor, Summaries } from '../state/prefix/summaries.ts';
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

interface Setting extends Pick<QueryCondition, 'isRepeated'> {
  readonly state: ReplicaState;
  /** How far the transaction has seen the log. Writes after that position count as unseen. */
  readonly seen: Head;
  /** The ids generated for new documents. No other transaction knows them, so these documents need no condition. */
  readonly generatedIds: ReadonlySet<string>;
}

export function conditionsOfChecks(run: EndedRun, setting: Setting): CheckConditions {
  const maker = new ConditionMaker(run, setting);
  const known = [...run.written].filter(({ id }) => !setting.generatedIds.has(id));
  const written = Map.groupBy(known, ({ collection }) => collection);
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
  readonly #setting: Setting;

  constructor(run: EndedRun, setting: Setting) {
    this.#run = run;
    this.#state = setting.state;
    this.#setting = setting;
  }

  /** @param keys the fields that were read in the documents of the collection */
  addQuery({ collection, filter, reads }: CheckedQuery, keys: ReadonlySet<string>): void {
    const read = reads === 'count' ? [] : [reads === 'all' ? undefined : selectionOf(undefined, reads).fields, keys];
    const exact = this.#exactFilter(collection, filter);
    if (exact === undefined) {
      // A logged filter that matches too much cannot tell the true matches, so the fields that decide must stay.
      const measure = this.#fields(collection, selectionOf(filter, []).fields, ...read);
      this.#addWidened(collection, loggedFilterOf(filter), measure);
      return;
    }
    const measure = reads === 'count' ? ({ kind: 'count' } as const) : this.#fields(collection, ...read);
    this.conditions.push(this.#conditionOf(collection, exact, measure, filter));
  }

  /** The filter in the form that the log stores. Undefined if that form would match more, as for a search. */
  #exactFilter(collection: string, filter: Filter | undefined): LoggedFilter | undefined {
    if (filter === undefined) return loggedFilterOf(filter);
    const present = withPresenceTests(filter);
    const logged = loggedFilterOf(present);
    if (logged !== present) return undefined;
    const isWider = present !== filter && atOnce(hasMisfits(this.#state.prefix.documents, collection, filter));
    return isWider ? undefined : logged;
  }

  /**
   * An index may have found one name among a million, and the commit must not read all the others. So if the logged
   * filter has many matches, none of them may change at all: none is unseen, and none is missing from their count.
   */
  #addWidened(collection: string, filter: LoggedFilter, measure: Measure): void {
    const count = this.#conditionOf(collection, filter, { kind: 'count' });
    if (count.logged <= transactionLimits.hashedNearMatches) {
      this.conditions.push(this.#conditionOf(collection, filter, measure));
      return;
    }
    const { position, mark } = this.#setting.seen;
    const unseen = { ...count, measure: { kind: 'unseen' }, mark: mark.slice(0, summaryMarkDigits) } as const;
    this.conditions.push(count, { ...unseen, position, logged: 0, expected: 0 });
    // The transaction covers its replica's earlier writes, whether the log takes them or not.
    const values = [...this.#unloggedIds(collection)];
    if (values.length > 0) this.#addNamed(collection, values, measure);
    const counting = summariesOf(count);
    const { undecided } = this.#state;
    for (const id of undecided.idsIn(collection))
      this.hasMissed ||= counting.moved(0, { id, before: undefined, after: undecided.outcome(collection, id) }) !== 0;
  }

  addDocuments(collection: string, { ids, keys, queries }: CollectionReads, written: readonly DocumentOperations[]) {
    if (ids.size + written.length === 0) return;
    // The run's queries have seen its own writes, so their results also depend on the other fields of these documents.
    const queried = written.length === 0 ? [] : queries.map(keysReadBy);
    const measure = this.#fields(collection, keys, ...queried, ...written.map(keysSetBy));
    this.#addNamed(collection, [...new Set([...ids, ...written.map(({ id }) => id)])], measure);
  }

  #addNamed(collection: string, values: readonly string[], measure: Measure): void {
    this.conditions.push(this.#conditionOf(collection, { kind: 'in', path: idPath, values }, measure));
  }

  /** @param lists of top-level keys; undefined stands for all */
  #fields(collection: string, ...lists: readonly (Iterable<string> | undefined)[]): Measure {
    if (lists.includes(undefined)) return { kind: 'documents' };
    const keys = lists.flatMap((list = []) => [...list]);
    const implied = impliedAt(this.#state.durable.implied.fieldsOf(collection), keys);
    return { kind: 'fields', keys: [...new Set([...keys, ...implied.flatMap(({ aliases }) => aliases)])] };
  }

  /** @param asked the filter that the run has used, for which the indexes are made */
  #conditionOf(collection: string, filter: LoggedFilter, measure: Measure, asked?: Filter): QueryCondition {
    const { shownAt, durable } = this.#state;
    const implied = impliedFor(filter, collection, durable.implied);
    const query = { collection, filter, implied, measure, mark: shownAt.mark.slice(0, summaryMarkDigits) };
    return {
      ...query,
      ...this.#sumsOf(query, asked),
      position: shownAt.position,
      isRepeated: this.#setting.isRepeated,
    };
  }

  /** The log's summary comes from the log's state itself, so a replica that computes it anew gets the same. */
  #sumsOf(query: SummarizedQuery, asked: Filter | undefined): Pick<QueryCondition, 'logged' | 'expected'> {
    const { collection } = query;
    const { prefix, undecided } = this.#state;
    const run = this.#run;
    const summaries = summariesOf(query);
    const named = summaries.ofNamed((id) => run.formerState(collection, id));
    if (named !== undefined) return { logged: 0, expected: named };
    const logged = atOnce(summaries.in(prefix.documents, asked));
    let expected = logged;
    for (const id of this.#unloggedIds(collection)) {
      const [before, after] = [prefix.state(collection, id), run.stagedState(collection, id)];
      expected = summaries.moved(expected, { id, before, after });
    }
    for (const id of undecided.idsIn(collection)) {
      const [before, after] = [run.stagedState(collection, id), undecided.outcome(collection, id)];
      this.hasMissed ||= summaries.moved(0, { id, before, after }) !== 0;
    }
    return { logged, expected };
  }

  /** The documents that the run may have seen otherwise than the log has them. */
  #unloggedIds(collection: string): ReadonlySet<string> {
    const state = this.#state;
    const lists = [state.journaledIds(collection), state.staging.pending.touched(collection)];
    return new Set([...lists, this.#run.changedIds(collection)].flatMap((ids) => [...ids]));
  }
}

/** A writer has seen all that it summarizes. */
const summariesOf = (query: SummarizedQuery): Summaries => new Summaries(query, () => false);

const keysReadBy = ({ filter, reads }: CheckedQuery): readonly string[] | undefined =>
  reads === 'all' ? undefined : selectionOf(filter, reads === 'count' ? [] : reads).fields;

/** Undefined for a removal. Increments add up, so they need no condition. */
function keysSetBy({ operations }: DocumentOperations): readonly string[] | undefined {
  if (operations.some(({ kind, path }) => kind === 'remove' && path.length === 0)) return undefined;
  return operations.flatMap(({ kind, path: [key] }) => (kind === 'increment' || key === undefined ? [] : key));
}

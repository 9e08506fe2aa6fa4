/**
 * C60. The summaries of queries, for the writer of a condition and for each replica that tests it. Both use this file,
 * because all must come to the same number.
 */
import { sha256Hex } from '../../../common/sha256.ts';
import { documentExists, stampsInNode, valueAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { type ImpliedField, stateWithImplied, storedState } from '../../crdt/implied.ts';
import { nodeAt } from '../../crdt/node.ts';
import { type SummarizedQuery, summaryModulus } from '../../crdt/query-conditions.ts';
import { isRemnant } from '../../crdt/unsettled.ts';
import type { Dot } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { isIdPath } from '../../query/filters/fields.ts';
import { compileFilter, type Filter, type Predicate } from '../../query/filters/filter.ts';
import { withPresenceTests } from '../../query/filters/logged-filter.ts';
import { everything, selectionOf } from '../../query/filters/selection.ts';
import { type ImpliedValues, impliedAt } from '../../query/implied-values.ts';
import type { DocumentReader } from '../../query/indexes/document-reader.ts';
import { allIn } from '../../query/indexes/scan.ts';
import { countMatches, matching } from '../../query/plans/matching.ts';
import { indexesOfExceptions } from '../../query/plans/settled-entries.ts';
import { canonicalJson } from '../../values/canonical-json.ts';
import { jsonFromValue } from '../../values/json.ts';
import type { Path } from '../../values/keypath.ts';
import { equalValues } from '../../values/value.ts';
import type { PrefixDocuments } from './prefix-documents.ts';
import { inRanges } from './states.ts';

/** A document in two versions. */
export interface Difference {
  readonly id: string;
  readonly before: DocumentState | undefined;
  readonly after: DocumentState | undefined;
}

/** The implied values on which a filter depends. */
export function impliedFor(filter: Filter, collection: string, values: ImpliedValues): readonly ImpliedField[] {
  const all = values.fieldsOf(collection);
  if (all.length === 0) return all;
  const { fields } = selectionOf(filter, []);
  return fields === undefined ? all : impliedAt(all, fields);
}

/** Whether a filter has fewer matches in the log's state than the same one `withPresenceTests`. */
export function* hasMisfits(documents: PrefixDocuments, collection: string, filter: Filter): Steps<boolean> {
  const reader = readerOf(documents);
  const listsNone = (path: Path) => {
    const index = reader.index(collection, path);
    return index !== undefined && (index.length === 0 || index.keyAt(index.length - 1) !== true);
  };
  if (indexesOfExceptions(filter).every(listsNone)) return false;
  const matches = yield* countMatches(reader, collection, filter);
  return matches !== (yield* countMatches(reader, collection, withPresenceTests(filter)));
}

export class Summaries {
  readonly #query: SummarizedQuery;
  readonly #isMatch: Predicate;
  readonly #isUnseen: (dot: Dot) => boolean;

  /** @param isUnseen for the measure `unseen` */
  constructor(query: SummarizedQuery, isUnseen: (dot: Dot) => boolean) {
    this.#query = query;
    this.#isMatch = compileFilter(query.filter);
    this.#isUnseen = isUnseen;
  }

  /** Undefined unless the filter is a list of ids, whose documents can be looked up in any state. */
  ofNamed(stateOf: (id: string) => DocumentState | undefined): number | undefined {
    const { filter } = this.#query;
    if (filter.kind !== 'in' || !isIdPath(filter.path)) return undefined;
    const ids = new Set(filter.values.filter((id) => typeof id === 'string'));
    return ids.values().reduce((summary, id) => added(summary, this.#termOf(id, stateOf(id))), 0);
  }

  /**
   * The summary of the log's state. It uses an index if there is one, which changes no answer (L21).
   * @param filter has the query's matches in this state
   */
  *in(documents: PrefixDocuments, filter: Filter = this.#query.filter): Steps<number> {
    const { collection, implied, measure } = this.#query;
    const reader = readerOf(documents);
    // Indexes have this replica's implied values, which differ from the writer's during some deploys.
    const isPlannable = sameImplied(implied, impliedFor(filter, collection, documents.implied));
    if (isPlannable && measure.kind === 'count') return yield* countMatches(reader, collection, filter);
    let summary = 0;
    for (const matches of matching(reader, collection, isPlannable ? filter : undefined)) {
      for (const { id, state } of matches) summary = added(summary, this.#termOf(id, state));
      yield;
    }
    return summary;
  }

  /** @returns the summary after a document has changed */
  moved(summary: number, { id, before, after }: Difference): number {
    if (before === after) return summary;
    return added(summary, summaryModulus + this.#termOf(id, after) - this.#termOf(id, before));
  }

  /** What a document adds to the summary: 0 unless it matches. */
  #termOf(id: string, state: DocumentState | undefined): number {
    if (!documentExists(state)) return 0;
    const { collection, implied, measure, mark } = this.#query;
    const stored = storedState(state);
    if (!this.#isMatch({ collection, id, state: stateWithImplied(stored, implied) })) return 0;
    if (measure.kind === 'count') return 1;
    if (measure.kind === 'unseen') return Number(this.#isUnseen(stored.lastStamp));
    const paths = measure.kind === 'fields' ? measure.keys.map((key) => [key]) : [[]];
    const text = canonicalJson([mark, id, isRemnant(stored), paths.map((path) => contentAt(stored, path))]);
    return Number.parseInt(sha256Hex(text).slice(0, 12), 16);
  }
}

const added = (summary: number, term: number): number => (summary + term) % summaryModulus;

/** The dots count too: an unseen write of the same value could still win against the transaction's own write. */
function contentAt(state: DocumentState, path: Path): readonly unknown[] {
  const node = nodeAt(state.root, path);
  const dots = node ? stampsInNode(node).map(({ origin, number }) => `${origin} ${number}`) : [];
  const value = valueAt(state, path);
  return value === undefined ? [dots.sort()] : [dots.sort(), jsonFromValue(value)];
}

const sameImplied = (some: readonly ImpliedField[], others: readonly ImpliedField[]): boolean =>
  some.length === others.length && some.every((one, index) => sameField(one, others[index]));

const sameField = (one: ImpliedField, other: ImpliedField | undefined): boolean =>
  one === other ||
  (one.key === other?.key &&
    one.isSet === other.isSet &&
    equalValues(one.aliases, other.aliases) &&
    equalValues(one.value, other.value) &&
    sameImplied(one.members, other.members));

/** Reads the log's state, with the documents that this replica has evicted. */
function readerOf(documents: PrefixDocuments): DocumentReader {
  const { indexes, implied } = documents;
  const selecting = {
    select: documents.select.bind(documents),
    scan: (collection: string, selection = everything) =>
      inRanges(collection, (range) => documents.range(range, selection)),
  };
  return {
    ...selecting,
    get: (collection, id) => implied.document(collection, id, documents.state(collection, id)),
    all: (collection) => allIn(selecting, collection),
    collections: () => documents.collections(),
    count: (collection) => indexes.countOf(collection),
    indexes: (collection) => indexes.shapesOf(collection),
    index: (collection, path) => indexes.get(collection, path),
    documentsWith: (attachment) => indexes.documentsWith(attachment),
    noteQuery() {},
  };
}

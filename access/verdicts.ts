/**
 * Evaluates rules for single documents, at one version. The result of a join for one id, its verdict, is cached. `some`
 * searches from the cheaper end: among the documents that refer to the judged one, or among those that match.
 */

import { liveLimits } from '../common/limits/live-queries.ts';
import { memoized } from '../common/memoized.ts';
import { refersTo } from '../definitions/reference-paths.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { compileFilter, type Filter, type Predicate } from '../replica/query/filters/filter.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/plans/matching.ts';
import { awaitIndexes } from '../replica/query/plans/needed-index.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { unsettled } from './judgement.ts';
import {
  isPlain,
  type Join,
  joinedIds,
  joinsOf,
  pathOfJoin,
  type RuleFilter,
  type Some,
  withoutJoins,
} from './rule-filter.ts';
import { textOf } from './text.ts';

/** The version in which a rule follows references. Whoever judges many documents in it keeps one `Verdicts`. */
export type Referred = DocumentReader | Verdicts;

export type RulePredicate = (document: StoredDocument, referred: Referred) => boolean;

export function compileRule(rule: RuleFilter): RulePredicate {
  if (isPlain(rule)) return compileFilter(rule);
  return (document, referred) =>
    (referred instanceof Verdicts ? referred : new Verdicts(referred)).allows(rule, document);
}

/** A document that has just been written. */
export interface Written {
  readonly before: StoredDocument | undefined;
  /**
   * The outcome that is being judged. For a backdated write, it may differ from the merged document that the reader
   * has.
   */
  readonly after: StoredDocument;
}

/** Equal for joins that ask the same, as the rules of several collections do. */
export const nameOf = memoized((join: Join) => textOf(join));

const readsIn = (join: Join, collection: string): boolean =>
  join.collection === collection || joinsOf(join.filter).some((behind) => readsIn(behind, collection));

/**
 * The filter for the documents that may refer to an id. An index lists a document with two concurrent creators only
 * under one creator's reference (R2).
 */
export const mayReferTo = ({ reference, countsDoubtful }: Some, id: string): Filter =>
  countsDoubtful ? { kind: 'or', filters: [refersTo(reference, id), unsettled] } : refersTo(reference, id);

/** The lookups of all ids read the same index. */
const anyId = 'any';

export class Verdicts {
  readonly #reader: DocumentReader;
  readonly #predicates = new Map<RuleFilter, Predicate>();
  readonly #byName = new Map<string, { readonly join: Join; readonly byId: Map<string, boolean> }>();
  #written: Written | undefined;

  constructor(reader: DocumentReader) {
    this.#reader = reader;
  }

  allows(rule: RuleFilter, document: StoredDocument): boolean {
    const holds = this.#predicates.get(rule) ?? compileFilter(this.#tested(rule));
    this.#predicates.set(rule, holds);
    return holds(document);
  }

  /** Whether a join holds for a reference with this id or, if it is `some`, for the document with this id. */
  holds(join: Join, id: string): boolean {
    const name = nameOf(join);
    const known = this.#byName.get(name) ?? { join, byId: new Map<string, boolean>() };
    let verdict = known.byId.get(id);
    if (verdict === undefined) {
      verdict = join.kind === 'some' ? this.hasSome(join, id) : this.#isMatch(join, id);
      if (known.byId.size === liveLimits.liveDocuments) known.byId.clear();
      known.byId.set(id, verdict);
      this.#byName.set(name, known);
    }
    return verdict;
  }

  /** The filter that asks for a verdict on each document that it tests. */
  testOf(join: Join): Filter {
    return { kind: 'passes', path: pathOfJoin(join), test: (id) => typeof id === 'string' && this.holds(join, id) };
  }

  /**
   * Waits for the unfinished indexes that a rule's `some` conditions use. Evaluating a rule and reading a subscriber's
   * memberships cannot pause, so a caller that can pause waits beforehand.
   */
  *awaitIndexes(rule: RuleFilter): Steps<void> {
    for (const join of joinsOf(rule)) {
      yield* this.awaitIndexes(join.filter);
      if (join.kind !== 'some') continue;
      yield* awaitIndexes(this.#reader, join.collection, this.#tested(join.filter));
      yield* awaitIndexes(this.#reader, join.collection, this.#matchesOf(join, anyId));
    }
  }

  /** To be called after a write to the collection. */
  forget(collection: string): void {
    for (const [name, { join }] of this.#byName) if (readsIn(join, collection)) this.#byName.delete(name);
  }

  /**
   * While `judge` runs, `some` and `none` see the written document as it was before the write. So a new membership
   * cannot grant the right to create itself.
   */
  afterWrite(written: Written, judge: () => void): void {
    this.forget(written.after.collection);
    this.#written = written;
    try {
      judge();
    } finally {
      this.#written = undefined;
      this.forget(written.after.collection);
    }
  }

  #matchesOf(some: Some, id: string): Filter {
    return { kind: 'and', filters: [mayReferTo(some, id), this.#tested(some.filter)] };
  }

  #tested(rule: RuleFilter): Filter {
    return withoutJoins(rule, (join) => this.testOf(join));
  }

  #isMatch({ collection, filter }: Join, id: string): boolean {
    const document = this.target(collection, id);
    return document !== undefined && this.allows(filter, document);
  }

  /** The document to which a reference leads. */
  target(collection: string, id: string): StoredDocument | undefined {
    const written = this.#written?.after;
    return written?.id === id && written.collection === collection ? written : this.#reader.get(collection, id);
  }

  /** Whether `some` holds for a document. @param except the ids of matches that do not count */
  hasSome(some: Some, id: string, except?: ReadonlySet<string>): boolean {
    const { collection, filter } = some;
    const counts = (match: StoredDocument) => !except?.has(match.id) && joinedIds(some, match).includes(id);
    const written = this.#written?.after.collection === collection ? this.#written : undefined;
    if (written?.before !== undefined && counts(written.before) && this.allows(filter, written.before)) return true;
    for (const matches of matching(this.#reader, collection, this.#matchesOf(some, id)))
      if (matches.some((match) => match.id !== written?.after.id && counts(match))) return true;
    return false;
  }
}

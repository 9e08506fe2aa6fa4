/**
 * Turns a rule that follows references into a filter for one query, at one version. Each join is evaluated in the
 * cheapest of three ways: for the ids that the query's filter gives, by listing all ids for which the join holds, or by
 * testing each document that the query reads. So a query's cost depends on what its user sees or asks for, and never on
 * the data of other tenants.
 */

import { liveLimits } from '../common/limits/live-queries.ts';
import { mapped, SharedSteps, type Steps } from '../replica/environment/turns.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { Page, PageRequest } from '../replica/query/pages/page-request.ts';
import { costOfMatching, matching, matchingIds } from '../replica/query/plans/matching.ts';
import { awaitIndexes, hasLateIndexes } from '../replica/query/plans/needed-index.ts';
import { everything, unsettled } from './judgement.ts';
import { namedIds, withNamedIds } from './narrowed-rule.ts';
import type { ReadFrom } from './rule-filter.ts';
import { type Join, joinedIds, joinsOf, pathOfJoin, type RuleFilter, withoutJoins } from './rule-filter.ts';
import { both } from './sight.ts';
import { nameOf, Verdicts } from './verdicts.ts';

/** A list of so many ids costs less than weighing it against the query. */
const shortList = 64;
/** About so many documents are read in a step of a query. */
const documentsInStep = 256;
/** A verdict may need a lookup, which costs as much as some documents. */
const verdictsInStep = 16;

/** What it would take to list the ids of a join. */
interface ListCost {
  readonly documents: number;
  /** Their share of their collection; 0 if no index tells how many match. */
  readonly share: number;
}

interface Plan {
  readonly filter: Filter;
  /** The cheapest list that could replace a test; undefined if there is none, or none is worth its cost. */
  readonly next: ListCost | undefined;
}

export class RulePlans {
  readonly verdicts: Verdicts;
  readonly #reader: DocumentReader;
  /** By the names of their joins. All fields of an operation share these searches. */
  readonly #lists = new Map<string, SharedSteps<readonly string[]>>();
  readonly #withShortLists = new Map<RuleFilter, SharedSteps<Plan>>();
  /** By collection. */
  readonly #isAllSettled = new Map<string, boolean>();

  constructor(reader: DocumentReader, verdicts = new Verdicts(reader)) {
    this.#reader = reader;
    this.verdicts = verdicts;
  }

  /** For a caller that reads all matches of the query. Undefined if the rule holds for all of them. */
  *filterFor(query: ReadFrom, rule: RuleFilter): Steps<Filter | undefined> {
    return (yield* this.#plan(query, rule, Number.POSITIVE_INFINITY))?.filter;
  }

  /**
   * Reads a page under a rule. For a user who sees much of a collection, it reads in the page's order and tests each
   * document. The matches may lie far apart, so it switches to the list of ids once it has cost as much as that list.
   * @param read reads the page with a filter for the rule
   */
  *page(request: PageRequest, rule: RuleFilter, read: (visible: Filter | undefined) => Steps<Page>): Steps<Page> {
    const { first, last, offset = 0 } = request;
    const plan = yield* this.#plan(request, rule, offset + (first ?? last ?? Number.POSITIVE_INFINITY) + 1);
    if (plan?.next === undefined) return yield* read(plan?.filter);
    const steps = plan.next.documents / documentsInStep;
    const listed = new SharedSteps(this.#listedPage(request, rule, read));
    const walked = yield* within(steps, read(plan.filter));
    if (walked === undefined) return yield* listed.all();
    return {
      ...walked,
      totalCount: () => answerOf(listed, (page) => page.totalCount()),
      hasNextPage: () => cheaperAnswer(steps, walked, listed, (page) => page.hasNextPage()),
      hasPreviousPage: () => cheaperAnswer(steps, walked, listed, (page) => page.hasPreviousPage()),
    };
  }

  *#listedPage(query: ReadFrom, rule: RuleFilter, read: (visible: Filter | undefined) => Steps<Page>): Steps<Page> {
    return yield* read(yield* this.filterFor(query, rule));
  }

  /** @param wanted so many matches will be read. If the plan has `next`, a walk for these should cost less. */
  *#plan(query: ReadFrom, whole: RuleFilter, wanted: number): Steps<Plan | undefined> {
    if (hasLateIndexes(this.#reader)) yield* this.verdicts.awaitIndexes(whole);
    const rule = yield* this.#narrowed(query, whole);
    if (rule === everything) return undefined;
    const first = this.#withShortLists.get(rule) ?? new SharedSteps(this.#withLists(rule, shortList));
    if (rule === whole) this.#withShortLists.set(rule, first);
    let plan = yield* first.all();
    while (plan.next !== undefined) {
      const { filter, next } = plan;
      const candidates = costOfMatching(this.#reader, query.collection, both(filter, query.filter)).documents;
      if (candidates <= next.documents || next.documents > liveLimits.liveDocuments) return { filter, next: undefined };
      if (wanted / next.share < next.documents) return plan;
      plan = yield* this.#withLists(rule, next.documents);
    }
    return plan;
  }

  /** Decides the joins whose ids the query names. The same rule if there is none. */
  *#narrowed(query: ReadFrom, rule: RuleFilter): Steps<RuleFilter> {
    const named = joinsOf(rule).flatMap((join) => {
      const ids = namedIds(query.filter, pathOfJoin(join));
      return ids === undefined ? [] : [{ join, ids }];
    });
    // The rule also tests the reference that a concurrent creator wrote, which may lead to another document (R2).
    if (named.length === 0 || (yield* this.#hasUnsettled(query))) return rule;
    const decided = new Map<Join, ReadonlyMap<string, boolean>>();
    for (const { join, ids } of named) {
      const verdictOn = (id: string) => [id, this.verdicts.holds(join, id)] as const;
      decided.set(join, new Map(yield* mapped(ids, verdictOn, verdictsInStep)));
    }
    return withNamedIds(rule, decided);
  }

  *#hasUnsettled({ collection, filter }: ReadFrom): Steps<boolean> {
    const isAllSettled =
      this.#isAllSettled.get(collection) ?? costOfMatching(this.#reader, collection, unsettled).documents === 0;
    this.#isAllSettled.set(collection, isAllSettled);
    if (isAllSettled) return false;
    for (const documents of matching(this.#reader, collection, both(unsettled, filter))) {
      if (documents.length > 0) return true;
      yield;
    }
    return false;
  }

  /** Lists the ids of each join that takes at most so many documents, and tests the others. */
  *#withLists(rule: RuleFilter, most: number): Steps<Plan> {
    const lists = new Map<Join, Filter>();
    const costs: ListCost[] = [];
    for (const join of joinsOf(rule)) {
      const { collection } = join;
      const behind = yield* this.#withLists(join.filter, most);
      if (hasLateIndexes(this.#reader, collection)) yield* awaitIndexes(this.#reader, collection, behind.filter);
      const { documents, isExact } = costOfMatching(this.#reader, collection, behind.filter);
      if (documents <= most) {
        const search = this.#lists.getOrInsertComputed(
          nameOf(join),
          () => new SharedSteps(this.#idsOf(join, behind.filter)),
        );
        lists.set(join, { kind: 'in', path: pathOfJoin(join), values: yield* search.all() });
      } else {
        const share = documents / this.#reader.count(collection);
        costs.push({ documents, share: share < 1 || isExact ? share : 0 });
        if (behind.next !== undefined) costs.push(behind.next);
      }
    }
    const [next] = costs.sort((one, other) => one.documents - other.documents);
    return { filter: withoutJoins(rule, (join) => lists.get(join) ?? this.verdicts.testOf(join)), next };
  }

  *#idsOf(join: Join, filter: Filter): Steps<readonly string[]> {
    const ids = new Set<string>();
    let isFirst = true;
    for (const found of this.#batchesOfIds(join, filter)) {
      // A short list does not pause, so that a small query ends in its turn.
      if (!isFirst) yield;
      isFirst = false;
      for (const id of found) ids.add(id);
    }
    return [...ids];
  }

  *#batchesOfIds(join: Join, filter: Filter): Generator<readonly string[], void, undefined> {
    if (join.kind === 'is') yield* matchingIds(this.#reader, join.collection, filter);
    else
      for (const matches of matching(this.#reader, join.collection, filter))
        yield matches.flatMap((match) => joinedIds(join, match));
  }
}

/** The result, if it takes no more than so many steps. */
function* within<Result>(most: number, steps: Steps<Result>): Steps<Result | undefined> {
  for (let taken = 0; taken <= most + 1; taken += 1) {
    const step = steps.next();
    if (step.done) return step.value;
    yield;
  }
  return undefined;
}

type Question<Answer> = (page: Page) => Steps<Answer>;

function* answerOf<Answer>(page: SharedSteps<Page>, question: Question<Answer>): Steps<Answer> {
  return yield* question(yield* page.all());
}

function* cheaperAnswer(steps: number, walked: Page, listed: SharedSteps<Page>, question: Question<boolean>) {
  return (yield* within(steps, question(walked))) ?? (yield* answerOf(listed, question));
}

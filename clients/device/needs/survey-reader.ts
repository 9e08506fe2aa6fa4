/**
 * Notes what each read needs, whether the device has it or not. A missing row reads as blank, and a missing page
 * as empty, so that one run finds all needs of one depth. Nobody sees the result.
 */
import { checkQuery } from '../../../access/sight.ts';
import { autoSyncLimits, syncLimits } from '../../../common/limits/devices.ts';
import { atOnce, done, type Steps } from '../../../replica/environment/turns.ts';
import { idPath } from '../../../replica/query/filters/fields.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import type { Page, PageCut, PageRequest } from '../../../replica/query/pages/page-request.ts';
import { type CountCall, keyOfCount } from '../../../resolvers/counts.ts';
import type { Sight } from '../../../resolvers/typed/filters.ts';
import type { Evidence } from '../coverage.ts';
import { type Ground, hasId, LocalReader } from '../reader.ts';
import { NotSyncedError, needsServer } from '../results.ts';
import { ConfirmedRow, type Row } from '../row.ts';
import { countAnswers, countIn } from '../values/counts.ts';
import type { ServerValues } from '../values/server-values.ts';
import { SortedView } from '../views.ts';
import { edges, shortageOf, type WindowRead } from '../window.ts';
import { boundsOf } from './bounds.ts';
import { listContinuedBy } from './keyset.ts';
import { NeedEncoder, type NeededWindow, type TypedConditions } from './need-encoder.ts';
import type { Need } from './needs.ts';
import { Needs, needOfIds } from './planned-needs.ts';

/** So few values are likely constants of the query, such as the columns of a board. */
const fewMembers = 8;

/** Stands in until the server's number is stored. With 0, many resolvers would return before they read their page. */
const standInCount = 1;

export interface SurveyOptions {
  /** The query's stored values, whose counts may decide what a resolver reads. */
  readonly values?: ServerValues | undefined;
}

export class SurveyReader extends LocalReader {
  /** Whether some resolver has needed a count of the server. */
  dependsOnCounts = false;
  readonly #needs = new Needs();
  /** For each further read, the needs of which any one would serve it. */
  readonly #choices: (readonly Need[])[] = [];
  readonly #conditions: TypedConditions = new WeakMap();
  /** Hides the rows from proofs: a row may leave the device, and a generated id gets confirmed, so the need remains. */
  readonly #lasting: Evidence = {
    slot: (collection, id) => (collection === edges ? this.slot(collection, id) : undefined),
    confirmed: (collection, id) => this.confirmed(collection, id),
  };

  constructor(ground: Ground, { values }: SurveyOptions) {
    super(ground);
    this.shortages = [];
    const translated: Sight['translated'] = (filter, condition) => this.#conditions.set(filter, condition);
    Object.assign(this.context, { translated });
    countAnswers.set(this.context, (call) => this.#count(call, values));
  }

  /** A count needs no rows, and must not hide the reads that follow it. */
  #count(call: CountCall, values: ServerValues | undefined): number {
    try {
      return call.run();
    } catch (error) {
      if (!(error instanceof NotSyncedError)) throw error;
      this.dependsOnCounts = true;
      return countIn(values, keyOfCount(call)) ?? standInCount;
    }
  }

  /** Call it after the run. A read by two values, such as a post and a user, joins the family with many members. */
  needs(): Needs {
    const possible = new Needs();
    possible.addAll(this.#needs);
    for (const need of this.#choices.flat()) possible.add(need);
    const countOf = ({ family }: Need) => Math.max(possible.families.get(family)?.size ?? 0, fewMembers);
    for (const choices of this.#choices) {
      const [best] = [...choices].sort((a, b) => countOf(b) - countOf(a));
      if (best !== undefined) this.#needs.add(best);
    }
    return this.#needs;
  }

  override get(collection: string, id: string): Row | undefined {
    const slot = this.slot(collection, id);
    this.needRow(collection, id);
    if (slot !== undefined || this.ground.coverage.covers(collection, hasId(id), this)) return slot ?? undefined;
    return new ConfirmedRow(collection, id, { value: {} });
  }

  needRow(collection: string, id: string): void {
    const need = needOfIds(collection, [id]);
    if (this.#needs.has(need.family, id) || this.ground.api.definitions.get(collection) === undefined) return;
    const { coverage } = this.ground;
    const row = this.confirmed(collection, id);
    if (row ? coverage.declaresRow(row, this) : this.#isDeclared(collection, hasId(id))) return;
    this.#needs.add(need);
  }

  override page(request: PageRequest): Steps<Page> {
    const { collection, filter, order } = request;
    const page = atOnce(this.#page(request));
    const cut = this.cutOf(request);
    const isFull = Boolean(cut.first) && page.documents.length === cut.first;
    if (!isFull || boundsOf(filter).length === 0) return done(page);
    // The page of `gte: $now` moves on with time. So offline its spare rows show, with all that they refer to.
    const first = windowFor(order, { ...cut, offset: 0 }, [])?.size ?? cut.first;
    const { documents } = this.view(collection, SortedView, filter, order).page({ ...cut, first });
    return done({ ...page, documents });
  }

  #page(request: PageRequest): Steps<Page> {
    const { collection, filter, order } = request;
    const cut = this.cutOf(request);
    const isCount = (cut.first ?? cut.last) === 0;
    if (this.#isDeclared(collection, filter) || isCount) return super.page(request);
    const continued = this.#continued(request, cut);
    if (continued) return continued;
    const reads = [...this.windowReads(request, cut)].filter(({ hasAllMatches }) => hasAllMatches);
    const answering = reads.findLast((read) => shortageOf(read) === 0);
    if (answering?.edge.window.need) this.#needs.add(answering.edge.window.need);
    if (answering) return super.page(request);
    const isNeeded = this.#need(collection, filter, windowFor(order, cut, reads));
    if (!isNeeded || this.ground.coverage.covers(collection, filter, this)) return super.page(request);
    return done(standInPage(reads[0]?.page.documents ?? [], order));
  }

  override matching(collection: string, filter: Filter | undefined): Generator<readonly Row[], void, undefined> {
    checkQuery(this, { collection, filter });
    if (!this.#isDeclared(collection, filter)) this.#need(collection, filter);
    return super.matching(collection, filter);
  }

  /**
   * A page with a bound needs the window of its list, so it stays covered when the bound moves.
   * @returns undefined unless the device has that list up to the bound
   */
  #continued(request: PageRequest, cut: PageCut): Steps<Page> | undefined {
    const { collection, order } = request;
    const { first = 0, last, after, before } = cut;
    const list = (last ?? after ?? before) === undefined ? listContinuedBy(request) : undefined;
    if (list === undefined) return undefined;
    const reads = [...this.windowReads(request, cut)].sort((a, b) => b.edge.size - a.edge.size);
    const read = reads.find(({ edge }) => !edge.isOpposite && edge.window.isWithin(list.filter));
    if (read === undefined) {
      const window = windowFor(order, cut, []);
      const hasAll = window && this.ground.coverage.covers(collection, list.filter, this.#lasting);
      return hasAll && this.#need(collection, list.filter, window) ? super.page(request) : undefined;
    }
    const { edge } = read;
    const { need } = edge.window;
    const wanted = first + spareFor(first);
    const { documents } = this.view(collection, SortedView, request.filter, order).page({ ...cut, first: wanted });
    const present = documents.filter((document) => edge.follows(document)).length;
    const size = edge.size + wanted - present;
    if (need === undefined || present === 0 || size > syncLimits.windowRows) return undefined;
    this.#needs.add({ ...need, size: roundedSize(size) });
    return done(standInPage(read.page.documents, order));
  }

  #isDeclared(collection: string, filter: Filter | undefined): boolean {
    return this.ground.coverage.declares(collection, filter, this.#lasting);
  }

  /** @returns false if no scope can serve the read */
  #need(collection: string, filter: Filter | undefined, window?: NeededWindow): boolean {
    const choices = this.#encoderOf(collection).needsOf(filter, window);
    this.#choices.push(choices);
    return choices.length > 0;
  }

  #encoderOf(collection: string): NeedEncoder {
    const definition = this.ground.api.definitions.get(collection) ?? this.miss(needsServer(collection));
    return new NeedEncoder(this.ground.api, definition, this.#conditions);
  }
}

function standInPage(documents: Page['documents'], order: readonly OrderField[]): Page {
  const no = () => done(false);
  return { documents, order, hasNextPage: no, hasPreviousPage: no, totalCount: () => done(0) };
}

/** @param reads of the windows that are too short @returns undefined if the page needs all matches */
function windowFor(order: readonly OrderField[], cut: PageCut, reads: readonly WindowRead[]): NeededWindow | undefined {
  const isBackward = cut.first === undefined;
  const count = (cut.first ?? cut.last ?? 0) + cut.offset;
  if (count > syncLimits.windowRows) return undefined;
  const sizes = reads.map((read) => {
    const { size } = read.edge;
    const shortage = shortageOf(read);
    // Nothing tells how far beyond the edge a cursor is.
    if (shortage === undefined) return Math.max(size, Math.min(2 * size, autoSyncLimits.cursorRows));
    return size + shortage + spareFor(count);
  });
  return {
    order: isBackward ? reversed(order) : order,
    size: roundedSize(Math.max(count + spareFor(count), ...sizes)),
  };
}

/** A page stays full after some removals. */
const spareFor = (count: number): number => Math.ceil(count / 5);

/** One of 2, 3, 4, 6, 8, 12 and so on: windows of one size share a scope, and a long list grows in few steps. */
function roundedSize(rows: number): number {
  const power = 2 ** Math.ceil(Math.log2(rows));
  return Math.min(rows <= 0.75 * power ? 0.75 * power : power, syncLimits.windowRows);
}

function reversed(order: readonly OrderField[]): readonly OrderField[] {
  if (order.length === 0) return [{ path: idPath, direction: 'DESC' }];
  return order.map((field) => ({ ...field, direction: field.direction === 'ASC' ? 'DESC' : 'ASC' }));
}

/**
 * The pages of a scope for a device that has no rows. A load starts from the cached rows of a user with similar rights.
 * Each document in which the two may differ, through a write or a membership, is read again with this user's own
 * rights. So the device gets exactly what it would get alone.
 */
import type { LiveCopy } from '../../access/live/live-copy.ts';
import type { Outlook } from '../../access/returns/outlook.ts';
import { loadLimits } from '../../common/limits/loads.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { FirstPages } from '../../replica/changes-page.ts';
import { SharedSteps, type Steps } from '../../replica/environment/turns.ts';
import { compileFilter } from '../../replica/query/filters/filter.ts';
import { sorted } from '../../replica/values/merge-sort.ts';
import { KeptLoads, memoryOf } from './kept-loads.ts';
import { changedRuns, comparePlaces, type PlacedRow, Run, runsOf } from './row-runs.ts';
import { changedPages, type Page, type PagedScope, type Pages } from './scope-pages.ts';
import { placedRow } from './unsent-rows.ts';

/** The edits that follow the pages. */
export interface LaterEdits {
  /** The pages show the present version, so the edits until now are in them. */
  dropEdits(): void;
  isEdited(id: string): boolean;
  readonly editCount: number;
}

interface Found {
  readonly number: number;
  /** Of the version of its rows. */
  readonly tokens: FirstPages;
}

const keptLoadsOf = memoized((_keys: object) => new KeptLoads());

/** A row depends on its definition. */
let definitions = 0;
const numberOf = memoized((_: CollectionDefinition) => ++definitions);

export class FirstLoad {
  readonly #scope: PagedScope;
  readonly #definition: CollectionDefinition;
  readonly #copy: LiveCopy;
  readonly #edits: LaterEdits;
  readonly #kept: KeptLoads;
  /** Null if the rows are read page by page. */
  #found: Found | null | undefined;

  constructor(scope: PagedScope, definition: CollectionDefinition, copy: LiveCopy, edits: LaterEdits) {
    this.#scope = scope;
    this.#definition = definition;
    this.#copy = copy;
    this.#edits = edits;
    this.#kept = keptLoadsOf(scope.replica.keys);
  }

  *count(): Steps<number> {
    this.#found = (yield* this.#find()) ?? null;
    const runs = this.#runs;
    return runs?.reduce((sum, { rows }) => sum + rows.length, 0) ?? (yield* this.#scope.replica.count(this.#scope));
  }

  *pages(): Pages {
    if (this.#found === undefined) this.#found = (yield* this.#find()) ?? null;
    let place: string | undefined;
    for (let at = 0; ; at += 1) {
      const page = this.#pageAt(at);
      if (page === undefined) return yield* changedPages(this.#scope, place, true);
      if (page.place === this.#found?.tokens.last) return page;
      place = page.place;
      yield page;
    }
  }

  get #runs(): readonly Run[] | undefined {
    return this.#found ? this.#kept.get(this.#found.number)?.runs : undefined;
  }

  /** Undefined if the rows are no longer kept. */
  #pageAt(at: number): Page | undefined {
    const runs = this.#runs;
    const tokens = this.#found?.tokens;
    if (runs === undefined || tokens === undefined) return undefined;
    const run = runs[at];
    const end = at + 1 < runs.length ? run?.rows.at(-1) : undefined;
    const place = end === undefined ? tokens.last : tokens.upTo(end);
    return { note: at === 0 ? { initial: true } : {}, rows: new Map(), run: run && this.#unedited(run), place };
  }

  /** The user may no longer read an edited row, and otherwise gets it after the pages. */
  #unedited(run: Run): Run {
    if (this.#edits.editCount === 0) return run;
    const rows = run.rows.filter(({ id }) => !this.#edits.isEdited(id));
    return rows.length === run.rows.length ? run : new Run(rows);
  }

  get #outlook(): Outlook | undefined {
    const outlook = this.#copy.outlook();
    return outlook && { ...outlook, kind: `${numberOf(this.#definition)} ${outlook.kind}` };
  }

  *#find(): Steps<Found | undefined> {
    const outlook = this.#outlook;
    if (outlook === undefined || this.#kept.isTooLarge(outlook)) return undefined;
    const reading = this.#kept.readingFor(outlook);
    if (reading !== undefined) yield* reading.all();
    const nearest = this.#kept.nearest(outlook);
    const token = nearest === undefined ? undefined : this.#kept.get(nearest)?.outlook.token;
    if (nearest === undefined || token === undefined) return yield* this.#readAnew();
    yield* this.#copy.missedSince(token).prepare();
    return this.#adapted(nearest) ?? (yield* this.#readAnew());
  }

  /** Undefined if too much may differ. */
  #adapted(number: number): Found | undefined {
    const { replica, collection, filter } = this.#scope;
    const base = this.#kept.get(number);
    const outlook = this.#outlook;
    const tokens = replica.firstPages(collection);
    if (base === undefined || outlook === undefined || tokens === undefined) return undefined;
    const ids = this.#copy.idsApartFrom(base.outlook, loadLimits.adaptedRows);
    if (ids === undefined) return undefined;
    const isMatch = compileFilter(filter);
    const changed = new Map<string, PlacedRow | undefined>(Array.from(ids, (id) => [id, undefined]));
    for (const document of ids.size === 0 ? [] : replica.documents(collection, ids))
      if (isMatch(document))
        changed.set(document.id, placedRow(document, this.#definition, tokens.positionOf(document)));
    const runs = changedRuns(base.runs, changed);
    this.#edits.dropEdits();
    if (runs !== base.runs) return { number: this.#kept.keep({ outlook, runs }), tokens };
    if (JSON.stringify(outlook.grants) === JSON.stringify(base.outlook.grants)) base.outlook = outlook;
    return { number, tokens };
  }

  *#readAnew(): Steps<Found | undefined> {
    const outlook = this.#outlook;
    const tokens = this.#scope.replica.firstPages(this.#scope.collection);
    if (outlook === undefined || tokens === undefined || this.#kept.isTooLarge(outlook)) return undefined;
    this.#edits.dropEdits();
    const reading = new SharedSteps(this.#read(outlook, tokens));
    this.#kept.setReading(outlook, reading);
    const number = yield* reading.all();
    return number === undefined ? undefined : { number, tokens };
  }

  /** Its first step opens the version. @returns undefined if the rows take too much memory */
  *#read(outlook: Outlook, tokens: FirstPages): Steps<number | undefined> {
    const kept = this.#kept;
    const rows: PlacedRow[] = [];
    let bytes = 0;
    try {
      for (const documents of this.#scope.replica.batches(this.#scope)) {
        const batch = documents.map((document) => placedRow(document, this.#definition, tokens.positionOf(document)));
        const more = memoryOf(batch);
        rows.push(...batch);
        bytes += more;
        kept.readingBytes += more;
        if (bytes > loadLimits.keptLoadBytes / 2) kept.noteTooLarge(outlook);
        if (bytes > loadLimits.keptLoadBytes / 2 || kept.readingBytes > loadLimits.keptLoadBytes) return undefined;
        yield;
      }
      return kept.keep({ outlook, runs: runsOf(yield* sorted(rows, comparePlaces)) });
    } finally {
      kept.readingBytes -= bytes;
      kept.setReading(outlook, undefined);
    }
  }
}

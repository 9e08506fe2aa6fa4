/**
 * A window is a scope with only the first rows of an order. The device lacks only the matches at or beyond its edge. So
 * a window covers a page only if no such match can enter or shift that page, and never covers `totalCount`.
 */
import { syncLimits } from '../../common/limits/devices.ts';
import { done, type Steps } from '../../replica/environment/turns.ts';
import { idPath, isIdPath } from '../../replica/query/filters/fields.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { implies } from '../../replica/query/filters/implication.ts';
import { compileKeys, type OrderField, type OrderKeys } from '../../replica/query/filters/order.ts';
import { type Cursor, compileCursorOrder, decodeCursor } from '../../replica/query/pages/cursor.ts';
import type { Page, PageCut } from '../../replica/query/pages/page-request.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { equalValues } from '../../replica/values/value.ts';
import { splitEach } from '../../resolvers/sync/each.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import type { LoadedScope, RowUpdate } from './engine-types.ts';
import type { Member, Need } from './needs/needs.ts';
import { sameJson } from './results.ts';
import type { Slot } from './row.ts';

/** Edges are the rows of a collection without a name. So a moving edge runs again only what has read it. */
export const edges = '';

/** @param place of the scope among all */
export const edgeIdOf = ({ key }: LoadedScope, place: number, member: Member = ''): string =>
  `edge ${key ?? place} ${member}`;

function edgesIn(scopes: readonly LoadedScope[], others: readonly LoadedScope[]): Map<string, SyncRow> {
  const rows = new Map<string, SyncRow>();
  for (const [place, scope] of scopes.entries()) {
    if (scope === others[place]) continue;
    const size = scope.size ?? scope.first ?? 0;
    if (scope.edge !== undefined) rows.set(edgeIdOf(scope, place), { value: { edge: scope.edge, size } });
    const { each } = splitEach(scope.where);
    for (const [at, edge] of Object.entries(scope.edges ?? {}))
      rows.set(edgeIdOf(scope, place, each?.values[Number(at)]), { value: { edge, size } });
  }
  return rows;
}

export function* changedEdges(former: readonly LoadedScope[], scopes: readonly LoadedScope[]): Generator<RowUpdate> {
  const left = edgesIn(former, scopes);
  for (const [id, row] of edgesIn(scopes, former)) {
    if (!sameJson(row, left.get(id))) yield [edges, id, row];
    left.delete(id);
  }
  for (const id of left.keys()) yield [edges, id, undefined];
}

/** The order, with the `_id` that breaks ties (L8). */
const completed = (order: readonly OrderField[]): readonly OrderField[] => [
  ...order,
  { path: idPath, direction: 'ASC' },
];

/** A window that lacks some of its matches. */
export class Window {
  readonly scope: LoadedScope;
  readonly filter: Filter | undefined;
  readonly order: readonly OrderField[];
  readonly edgeId: string;
  /** Set for a member of a family. Such a window does not grow: a larger window replaces it. */
  readonly need: Need | undefined;

  constructor(
    scope: LoadedScope,
    edgeId: string,
    filter: Filter | undefined,
    order: readonly OrderField[],
    need?: Need,
  ) {
    this.scope = scope;
    this.filter = filter;
    this.order = order;
    this.edgeId = edgeId;
    this.need = need;
  }

  /** The first fields of its order that another order has too, all in the same direction or all in the opposite. */
  sharedWith(order: readonly OrderField[]): { readonly fields: readonly OrderField[]; readonly isOpposite: boolean } {
    const [own, other] = [completed(this.order), completed(order)];
    const isOpposite = own[0]?.direction !== other[0]?.direction;
    const differing = own.findIndex(({ path, direction }, at) => {
      const field = other[at];
      return !field || !equalValues(path, field.path) || (direction !== field.direction) !== isOpposite;
    });
    return { fields: differing < 0 ? own : own.slice(0, differing), isOpposite };
  }

  /** Whether each of its matches is one of the filter. */
  isWithin(filter: Filter | undefined): boolean {
    return !filter || implies(this.filter, [filter], { hasAll: () => false, passes: () => undefined });
  }
}

/** The edge of a window, as a read in some order sees it. */
export class Edge {
  readonly window: Window;
  readonly size: number;
  /** The first match that the window lacks. */
  readonly id: string;
  readonly isOpposite: boolean;
  readonly #isTotal: boolean;
  readonly #keysOf: (document: StoredDocument) => OrderKeys;
  readonly #compare: (keys: OrderKeys) => number;

  constructor(window: Window, row: Slot, order: readonly OrderField[]) {
    const { fields, isOpposite } = window.sharedWith(order);
    const { id, keys } = decodeCursor(String(row?.fields.edge), window.order, 'edge');
    const cursor: Cursor = { id: '', keys: [...keys, { shortened: undefined, value: id }].slice(0, fields.length) };
    const compare = compileCursorOrder(fields);
    this.window = window;
    this.size = Number(row?.fields.size);
    this.id = id;
    this.isOpposite = isOpposite;
    this.#isTotal = fields.some(({ path }) => isIdPath(path));
    this.#keysOf = compileKeys(fields);
    this.#compare = (keys) => compare({ document: cursor, keys }, cursor) ?? 1;
  }

  follows(document: StoredDocument): boolean {
    return this.#compare(this.#keysOf(document)) < 0;
  }

  /** @param mayBeAt whether the cursor of the edge itself counts */
  followsCursor({ id, keys }: Cursor, mayBeAt: boolean): boolean {
    if (keys.some(({ shortened }) => shortened)) return false;
    const compared = this.#compare([...keys.map(({ value }) => value), id]);
    return compared < 0 || (compared === 0 && mayBeAt && this.#isTotal);
  }
}

export interface WindowRead {
  readonly edge: Edge;
  readonly cut: PageCut;
  /** Made of the rows that the device has. */
  readonly page: Page;
  /** Whether each match of the window is one of the read. */
  readonly hasAllMatches: boolean;
  /** Whether the device has the document at the edge, through another scope or a queued write. */
  readonly hasEdge: boolean;
}

/** @returns how many more rows the window needs for the page's documents; undefined if it should not grow for them */
export function shortageOf({ edge, cut, page, hasAllMatches }: WindowRead): number | undefined {
  const { near, far, count, otherCount } = endsOf(edge, cut);
  if (near && !edge.followsCursor(near, true)) return undefined;
  // A new row has just pushed the end of the former page out of the window.
  const skipped = near && !edge.followsCursor(near, false) ? 1 : 0;
  if (far && !skipped && edge.followsCursor(far, true)) return 0;
  if (!count || otherCount !== undefined) return undefined;
  const missing = skipped + count - page.documents.filter((document) => edge.follows(document)).length;
  if (missing === 0) return 0;
  // The rows between the edge and a distant offset would travel for nothing.
  if (!hasAllMatches || (cut.offset > 0 && missing >= count)) return undefined;
  const more = far ? Math.min(missing, edge.size) : missing;
  return edge.size + more <= syncLimits.windowRows ? more : undefined;
}

/** For a page without a shortage. @param miss is called for what only the server knows */
export function provenPage({ edge, cut, page, hasAllMatches, hasEdge }: WindowRead, miss: () => never): Page {
  const { far, count } = endsOf(edge, cut);
  const isBounded = far !== undefined && edge.followsCursor(far, true);
  const outward = edge.isOpposite ? 'hasPreviousPage' : 'hasNextPage';
  function* hasMore(): Steps<boolean> {
    if (yield* page[outward]()) return true;
    if (isBounded && count !== undefined) return false;
    return (hasAllMatches && !hasEdge && (isBounded || far === undefined)) || miss();
  }
  return { ...page, [outward]: hasMore, totalCount: () => done(miss()) };
}

/**
 * For a first page that the window would cover but for unsent writes: its rows up to the edge.
 * @param told is called if the reader asks whether more follow
 */
export function shortPage(
  { edge, cut, page, hasEdge }: WindowRead,
  miss: () => never,
  told: () => void,
): Page | undefined {
  const { near, far, count = Number.POSITIVE_INFINITY } = endsOf(edge, cut);
  if (near || far || cut.offset > 0 || count > edge.size || hasEdge) return undefined;
  const hasMore = () => {
    told();
    return done(true);
  };
  const documents = page.documents.filter((document) => edge.follows(document));
  const outward = edge.isOpposite ? 'hasPreviousPage' : 'hasNextPage';
  return { ...page, documents, [outward]: hasMore, totalCount: () => done(miss()) };
}

/** `near` is the cursor on the side of the window's start, and `count` counts from there. */
const endsOf = ({ isOpposite }: Edge, { first, last, after, before }: PageCut) =>
  isOpposite
    ? { near: before, far: after, count: last, otherCount: first }
    : { near: after, far: before, count: first, otherCount: last };

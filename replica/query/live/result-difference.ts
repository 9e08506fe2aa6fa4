/**
 * Computes the difference between two results, as the schema documents it: inserted, updated, removed and moved.
 *
 * The difference is minimal, so that a client redraws as little as possible. `updated` has only documents that look
 * different, and `moved` the fewest that must move. If either of two could move, the written one does.
 *
 * Unwritten documents form long segments in both results, and a segment moves or stays as a whole. So the cost depends
 * on the number of written documents, not on the distances between them.
 */
import { showsSame } from '../../crdt/document.ts';
import type { StoredDocument } from '../stored-document.ts';
import { longestIncreasing } from '../structures/longest-increasing.ts';
import type { DocumentList } from './document-list.ts';
import type { RemovalReason } from './removal-reason.ts';
import type { ResultChange } from './result-change.ts';
import { walkSideBySide } from './side-by-side.ts';

/**
 * A run of documents that are in both results in the same order; `from` and `to` are the first one's indexes before and
 * after.
 */
interface Segment {
  readonly from: number;
  readonly to: number;
  count: number;
  readonly isTouched: boolean;
}

/**
 * @param touched whether a document may have been changed, added or removed; the others are the same objects in the
 * same order
 */
export function differenceOf(
  before: DocumentList,
  after: DocumentList,
  touched: (id: string) => boolean,
  reasonOf: (id: string) => RemovalReason,
): ResultChange | undefined {
  /** The documents of `before` that the walk did not pair. */
  const former = new Map<string, { readonly index: number; readonly document: StoredDocument }>();
  const untouched: Segment[] = [];
  const unmet: { readonly index: number; readonly document: StoredDocument }[] = [];
  walkSideBySide(before, after, touched, {
    same: (from, to, count) => addUntouched(untouched, from, to, count),
    before: (index, document) => former.set(document.id, { index, document }),
    after: (index, document) => unmet.push({ index, document }),
  });

  const inserted: ResultChange['inserted'][number][] = [];
  const updated: ResultChange['updated'][number][] = [];
  const touchedOnes: Segment[] = [];
  for (const placed of unmet) {
    const { index, document } = placed;
    const was = former.get(document.id);
    if (was === undefined) {
      inserted.push(placed);
      continue;
    }
    former.delete(document.id);
    touchedOnes.push({ from: was.index, to: index, count: 1, isTouched: true });
    if (!showsSame(was.document.state, document.state)) updated.push(placed);
  }
  const removed: ResultChange['removed'][number][] = [];
  for (const [id, { index }] of former) removed.push({ index, id, reason: reasonOf(id) });
  // Paired documents kept their order.
  const moved = touchedOnes.length > 0 ? movesAmong(after, inOrder([...untouched, ...touchedOnes])) : [];
  if (inserted.length + updated.length + removed.length + moved.length === 0) return undefined;
  return { before, after, inserted, updated, removed, moved };
}

/** Extends the last segment if the documents directly follow it in both results. */
function addUntouched(segments: Segment[], from: number, to: number, count: number): void {
  const last = segments.at(-1);
  if (last !== undefined && last.from + last.count === from && last.to + last.count === to) last.count += count;
  else segments.push({ from, to, count, isTouched: false });
}

const inOrder = (segments: Segment[]): readonly Segment[] => segments.sort((a, b) => a.to - b.to);

/** @param segments all documents that are in both results, in their order in `after` */
function movesAmong(after: DocumentList, segments: readonly Segment[]): ResultChange['moved'][number][] {
  if (isRising(segments)) return [];
  let members = 0;
  for (const { count } of segments) members += count;
  // Keeping more documents in place always outweighs keeping untouched ones in place.
  const weights = Float64Array.from(segments, ({ count, isTouched }) => count * (members + (isTouched ? 1 : 2)));
  const froms = Int32Array.from(segments, ({ from }) => from);
  const moved: ResultChange['moved'][number][] = [];
  longestIncreasing(froms, weights).forEach((stays, index) => {
    const segment = segments[index];
    if (stays === 1 || segment === undefined) return;
    for (let member = 0; member < segment.count; member += 1) {
      const to = segment.to + member;
      const document = after.at(to);
      if (document !== undefined) moved.push({ id: document.id, from: segment.from + member, to });
    }
  });
  return moved;
}

/** Whether all segments have kept their order. */
const isRising = (segments: readonly Segment[]): boolean =>
  segments.every(({ from }, at) => from < (segments[at + 1]?.from ?? Number.POSITIVE_INFINITY));

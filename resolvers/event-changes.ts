/** The changes in a live list's events, including the documents whose nested data has changed (L64). */
import { memoized } from '../common/memoized.ts';
import { compilePrecedes, type OrderField } from '../replica/query/filters/order.ts';
import { DocumentList } from '../replica/query/live/document-list.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LiveEvent } from '../replica/replica.ts';
import { partitionPoint } from '../replica/values/binary-search.ts';

type Update = ResultChange['updated'][number];

/** In the place of missed events that left the documents of the result as they were. */
export const unchangedSince = (missed: LiveEvent, { token, writes, change }: LiveEvent): LiveEvent => ({
  initial: false,
  token,
  writes: { after: missed.writes.after, upTo: writes.upTo },
  change: { before: missed.change.before, after: change.after, inserted: [], updated: [], removed: [], moved: [] },
});

/** The event with further documents of its result in `updated`. */
export function withUpdated(
  event: LiveEvent,
  parts: readonly { readonly document: StoredDocument | undefined }[],
  order: readonly OrderField[] = [],
): LiveEvent {
  if (parts.length === 0) return event;
  const { after, inserted } = event.change;
  const updated = [...event.change.updated];
  const listed = new Set([...inserted, ...updated].map(({ document }) => document.id));
  for (const { document } of parts)
    if (document !== undefined && !listed.has(document.id)) updated.push(placeIn(after, order, document));
  return { ...event, change: { ...event.change, updated: updated.sort((a, b) => a.index - b.index) } };
}

export const swapped = (change: ResultChange): ResultChange => ({
  ...change,
  after: DocumentList.of([]),
  inserted: change.updated,
  updated: change.inserted,
});

/** By result and document. All readers of a result look for the same documents. */
const indexesIn = memoized((_: DocumentList) => new Map<string, Update>());

function placeIn(result: DocumentList, order: readonly OrderField[], sought: StoredDocument): Update {
  let found = indexesIn(result).get(sought.id);
  if (found === undefined) {
    const isBefore = compilePrecedes(order)(sought);
    const index = partitionPoint(0, result.length, (at) => isBefore(result.at(at) ?? sought));
    found = { index, document: result.at(index) ?? sought };
    indexesIn(result).set(sought.id, found);
  }
  return found;
}

/** What a transaction changes, known before it is applied. Most of the work on a large one is done in earlier turns. */
import { showsSame } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Position } from '../../crdt/version.ts';
import type { DocumentRecord } from '../../log/log.ts';
import type { ImpliedValues } from '../../query/implied-values.ts';
import type { DocumentChange } from '../../query/live/result-change.ts';
import type { IndexDraft } from '../indexes/index-draft.ts';

/** A document that a transaction changes. */
export interface ChangedRecord extends DocumentRecord {
  readonly before: DocumentState | undefined;
  /** The position of its removal, if it is a removed document afterwards. */
  readonly removedAt: Position | undefined;
  /** See retainedBytes. */
  readonly bytes: number;
  /** Whether the document left the scope of this spoke. */
  readonly hasLeft?: boolean;
  /** Whether the transaction erases the document, which may have been removed before. */
  readonly isErased?: boolean;
  /** Whether the write is skipped, because it had not seen the document's erasure (X3). */
  readonly isLate?: boolean;
}

/** The effects of a transaction besides its documents. */
export interface ChangesAhead {
  readonly indexes: IndexDraft;
  /** For readers who see the log's states. */
  readonly changes: readonly DocumentChange[];
}

/** What readers of the log's states see of the changes. */
export function shownChanges(records: readonly ChangedRecord[], implied: ImpliedValues): readonly DocumentChange[] {
  const changes: DocumentChange[] = [];
  for (const { collection, id, before, state, hasLeft = false } of records) {
    const former = implied.document(collection, id, before);
    const after = implied.document(collection, id, state);
    if (former === undefined && after === undefined) continue;
    if (former && after && showsSame(former.state, after.state)) continue;
    changes.push({ collection, id, before: former, after, evicted: hasLeft });
  }
  return changes;
}

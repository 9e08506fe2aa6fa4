/** The difference between a former state of the log and what readers see now. */

import { documentExists, showsSame } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { DocumentKey, DocumentReader } from '../query/indexes/document-reader.ts';
import type { DocumentChange } from '../query/live/result-change.ts';
import type { Evictions } from './evictions.ts';
import type { Overlay } from './prefix/overlay.ts';
import type { Prefix } from './prefix/prefix.ts';
import type { Formers } from './prefix/recent-history.ts';
import type { SpokeState } from './spoke-state.ts';

export interface Present {
  readonly prefix: Prefix;
  readonly journaled: Overlay;
  readonly evictions: Evictions;
  readonly spoke: Pick<SpokeState, 'hasLeft'>;
  readonly durable: Pick<DocumentReader, 'get'>;
}

export function changesFrom(
  { prefix, journaled, evictions, spoke, durable }: Present,
  collection: string,
  formers: Formers,
): readonly DocumentChange[] {
  const changes: DocumentChange[] = [];
  /** @param states in the log, oldest first */
  const compare = (id: string, states: readonly (DocumentState | undefined)[]) => {
    const [before, ...between] = states.map((state) => prefix.documents.implied.document(collection, id, state));
    const after = durable.get(collection, id);
    if (showsSame(before?.state, after?.state)) return;
    const evicted =
      after === undefined && (documentExists(journaled.state(collection, id)) || spoke.hasLeft(collection, id));
    changes.push({ collection, id, before, between, after, evicted });
  };
  for (const [id, known] of formers) compare(id, [...known.map(({ state }) => state), prefix.state(collection, id)]);
  // The token's holder saw the log's states, without journaled writes and with the documents that are evicted here.
  const shownOtherwise = new Set([...journaled.touched(collection), ...evictions.ofCollection(collection)]);
  for (const id of shownOtherwise) {
    if (!formers.has(id)) compare(id, [prefix.state(collection, id)]);
  }
  return changes;
}

/** The changes from the log's present state to what readers see. @param keys at least all documents that differ */
export function changesOverLog(
  { prefix, journaled, durable }: Omit<Present, 'evictions' | 'spoke'>,
  keys: readonly DocumentKey[],
): readonly DocumentChange[] {
  return keys.flatMap(({ collection, id }) => {
    const before = prefix.documents.implied.document(collection, id, prefix.state(collection, id));
    const after = durable.get(collection, id);
    const evicted = after === undefined && documentExists(journaled.state(collection, id));
    return before?.state === after?.state && !evicted ? [] : { collection, id, before, after, evicted };
  });
}

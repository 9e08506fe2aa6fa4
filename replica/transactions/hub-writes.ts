/** S60. What a commit records at a hub. */
import { millisecondsOf } from '../crdt/clock.ts';
import type { DocumentName, DocumentOperations, Idempotency } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import { withoutErased } from '../erasure/tombstones.ts';
import { asStored } from '../query/stored-document.ts';
import { departuresOf } from '../sites/departures.ts';
import { notesOfWrite, type OrderedWrite } from '../sites/requests/client-writes.ts';
import { recordOfRequest } from '../sites/requests/request-records.ts';
import type { HubCollections } from '../sites.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { EarlierWrite } from '../transaction.ts';
import { notesOfMovedWrite } from './moved-records.ts';
import type { PrivateView } from './private-view.ts';

/** What a hub notes about the request behind a transaction. */
export interface Requested {
  readonly idempotency: Idempotency | undefined;
  readonly ordered: OrderedWrite | undefined;
  readonly earlier: EarlierWrite | undefined;
}

export function* withHubNotes(
  collections: HubCollections,
  logged: Prefix,
  view: Pick<PrivateView, 'origin' | 'number' | 'time' | 'formerOf' | 'stored'>,
  written: readonly DocumentOperations[],
  { idempotency, ordered, earlier }: Requested,
): Steps<readonly DocumentOperations[]> {
  const transitionOf = ({ collection, id }: DocumentName) => {
    const document = view.stored(collection, id);
    return { former: view.formerOf(collection, id), state: document && asStored(document).state };
  };
  const { implied } = logged.documents;
  const now = millisecondsOf(view.time);
  const kept = withoutErased(written);
  const notes = [...(yield* departuresOf(collections, implied, logged, kept, transitionOf, now))];
  const recording = { collections, implied, now, transitionOf };
  if (idempotency) notes.push(...(yield* recordOfRequest(recording, idempotency, kept)));
  if (earlier) notes.push(...(yield* notesOfMovedWrite(earlier, kept, logged, view)));
  for (const touched of kept) {
    if (ordered === undefined || !collections.sharedPaths.has(touched.collection)) continue;
    if (touched !== kept[0]) yield;
    const former = view.formerOf(touched.collection, touched.id);
    notes.push(...notesOfWrite(logged, ordered, { ...touched, former }, now));
  }
  return notes.length === 0 ? written : [...written, ...notes];
}

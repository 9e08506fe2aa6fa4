/** S33. What a commit records at a hub. */
import { millisecondsOf } from '../crdt/clock.ts';
import type { DocumentName, DocumentOperations } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import { withoutErased } from '../erasure/tombstones.ts';
import { asStored } from '../query/stored-document.ts';
import { departuresOf } from '../sites/departures.ts';
import type { HubCollections } from '../sites.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { PrivateView } from './private-view.ts';

export function* withDepartures(
  collections: HubCollections,
  logged: Prefix,
  view: Pick<PrivateView, 'time' | 'formerOf' | 'stored'>,
  written: readonly DocumentOperations[],
): Steps<readonly DocumentOperations[]> {
  const transitionOf = ({ collection, id }: DocumentName) => {
    const document = view.stored(collection, id);
    return { former: view.formerOf(collection, id), state: document && asStored(document).state };
  };
  const departures = yield* departuresOf(
    collections,
    logged.documents.implied,
    logged,
    withoutErased(written),
    transitionOf,
    millisecondsOf(view.time),
  );
  return departures.length === 0 ? written : [...written, ...departures];
}

/** S3. What a commit checks and records at a spoke. */

import { StoreUnavailableError } from '../../common/errors.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { OutsideScopeError } from '../../common/outside-scope-error.ts';
import type { DocumentOperations, Numbers } from '../crdt/delta.ts';
import { applyOperations, documentExists } from '../crdt/document.ts';
import type { Origin } from '../crdt/version.ts';
import { ObservingWriter } from '../crdt/writers.ts';
import type { Steps } from '../environment/turns.ts';
import { withoutErased } from '../erasure/tombstones.ts';
import { spokeOf } from '../names/spoke-names.ts';
import { storedDocument } from '../query/stored-document.ts';
import { filterOf } from '../sites/filters.ts';
import type { HubRecords, StateReader } from '../sites/records.ts';
import { shadowsOf } from '../values/collections.ts';
import type { PrivateView } from './private-view.ts';

/**
 * A collection may be shared by the time at which the transaction enters the log, so all documents count.
 * @throws {OutsideScopeError} @throws {StoreUnavailableError}
 */
export function* observedAtSpoke(
  logged: StateReader & { readonly hub: HubRecords },
  view: Pick<PrivateView, 'origin' | 'number' | 'time' | 'formerOf'>,
  operations: readonly DocumentOperations[],
  isEarlier: boolean,
): Steps<Numbers> {
  const { hub } = logged;
  const { shared, writable } = hub.settings;
  const { origin, number, time } = view;
  const judgedOperations = withoutErased(operations);
  const written = judgedOperations.filter(({ collection }) => shared.includes(collection));
  const readOnly = written.find(({ collection }) => !writable.includes(collection));
  if (readOnly)
    throw new OutsideScopeError(
      `the hub shares ${readOnly.collection} with this site for reading: write to it at the hub`,
    );
  if (written.length > 0) checkRoom(hub, origin, written);
  const writer = new ObservingWriter(origin, number, time);
  for (const touched of judgedOperations) {
    const former = view.formerOf(touched.collection, touched.id);
    // The document's last write is recorded as seen even if it left no entry to drop, as undos need that (H35). The
    // client of a backdated write may not have seen it.
    if (documentExists(former) && !isEarlier) writer.covers(former.lastStamp);
    const filter = filterOf(hub.settings, touched.collection);
    const state = former || filter ? applyOperations(former, touched.operations, writer) : undefined;
    // A write that the hub would refuse (S7) is rejected here at once.
    const judged = filter && storedDocument(touched.collection, touched.id, documentExists(former) ? former : state);
    // A shadow shows that the hub has this id outside the scope.
    const isTaken = () =>
      !documentExists(former) && documentExists(logged.state(shadowsOf(touched.collection), touched.id));
    if (judged && (!filter.isMatch(judged) || isTaken()))
      throw new OutsideScopeError(
        `document ${JSON.stringify(judged.id)} of ${judged.collection} is outside the part that the hub shares with this site: write to it at the hub`,
      );
    yield;
  }
  return writer.observed;
}

function checkRoom(hub: HubRecords, origin: Origin, written: readonly DocumentOperations[]): void {
  const { name, adopting } = hub.settings;
  if (spokeOf(origin) !== name)
    throw new StoreUnavailableError(`this site is the spoke ${name}, but this replica does not run as one of it`);
  // The backlog shrinks only after the adoption, so a limit would stop it for good.
  if (written.every(({ collection }) => adopting.includes(collection))) return;
  if (hub.unsettledBytes > siteLimits.backlogBytes || hub.newest - hub.settled >= siteLimits.backlogTransactions)
    throw new StoreUnavailableError('too many writes wait for the hub', { retry: 'same' });
}

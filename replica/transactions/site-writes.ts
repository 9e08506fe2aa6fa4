/** From the operations of a run to those of its delta: what erasures take away, and what links between sites add. */
import type { Delta } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { OwnersOf } from '../erasure/tombstones.ts';
import type { HubCollections } from '../sites.ts';
import type { ReplicaState } from '../state/state.ts';
import type { EarlierWrite } from '../transaction.ts';
import { ClientSight, type TokenPlacer } from './client-sight.ts';
import { ErasedWrites } from './erased-writes.ts';
import { withDepartures } from './hub-writes.ts';
import type { PrivateView } from './private-view.ts';
import { observedAtSpoke } from './spoke-writes.ts';

export interface WritingSite {
  readonly state: ReplicaState;
  readonly standing: TokenPlacer;
  readonly hubCollections: () => HubCollections | undefined;
  readonly ownersOf?: OwnersOf | undefined;
}

/** @throws {PayloadTooLargeError} @throws {ForbiddenError} @throws {StoreUnavailableError} */
export function* writesOf(
  { state, standing, hubCollections, ownersOf }: WritingSite,
  view: PrivateView,
  earlier: EarlierWrite | undefined,
): Steps<Pick<Delta, 'operations' | 'observed'>> {
  const { prefix } = state;
  let written = yield* view.checkedOperations();
  const erased = prefix.documents.hasErasures ? new ErasedWrites(state, view, ownersOf) : undefined;
  if (erased) yield* erased.awaitErasures(written);
  if (erased && earlier) written = yield* erased.withoutLate(written, new ClientSight(earlier, prefix, standing));
  const shared = hubCollections();
  const operations = shared ? yield* withDepartures(shared, prefix, view, written) : written;
  const observed = yield* observedAtSpoke(prefix, view, operations);
  return { operations, observed: erased && observed ? yield* erased.withSeenTombstones(written, observed) : observed };
}

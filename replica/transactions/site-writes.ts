/** From the operations of a run to those of its delta: what erasures take away, and what links between sites add. */

import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta, DocumentOperations, Numbers } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { OwnersOf } from '../erasure/tombstones.ts';
import type { HubCollections } from '../sites.ts';
import type { ReplicaState } from '../state/state.ts';
import type { EarlierWrite } from '../transaction.ts';
import { recordOfToken } from '../undo/recorded-token.ts';
import { isSystemCollection } from '../values/collections.ts';
import { historySink } from '../versions.ts';
import { ClientSight, type TokenPlacer } from './client-sight.ts';
import { ErasedWrites } from './erased-writes.ts';
import { withDepartures } from './hub-writes.ts';
import type { PrivateView } from './private-view.ts';
import { observedAtSpoke } from './spoke-writes.ts';

export interface WritingSite {
  readonly state: ReplicaState;
  readonly standing: TokenPlacer;
  readonly order: { readonly isCutOff: boolean };
  readonly hubCollections: () => HubCollections | undefined;
  readonly ownersOf?: OwnersOf | undefined;
}

/** @throws {PayloadTooLargeError} @throws {ForbiddenError} @throws {StoreUnavailableError} */
export function* writesOf(
  { state, standing, order, hubCollections, ownersOf }: WritingSite,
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
  const observed = yield* observedAtSpoke(prefix, view, operations, earlier !== undefined);
  if (!observed && earlier) return { operations, observed: tokenForUndos({ state, standing }, view, earlier, written) };
  // H43. Only a delta with such numbers leaves its causal context in its versions.
  if (!observed && order.isCutOff && prefix.events.sinks.has(historySink))
    return { operations, observed: recordOfToken(prefix.head) };
  return { operations, observed: erased && observed ? yield* erased.withSeenTombstones(written, observed) : observed };
}

/** H43. Undefined if the write's time shows that its client saw all its documents, or if no position tells. */
function tokenForUndos(
  { state, standing }: Pick<WritingSite, 'state' | 'standing'>,
  view: PrivateView,
  { basedOn: token, collections }: EarlierWrite,
  written: readonly DocumentOperations[],
): Numbers | undefined {
  if (!token || !view.isEarlier || !state.prefix.events.sinks.has(historySink)) return undefined;
  if (token.progress?.place || token.journaled.size > 0 || !standing.places(token)) return undefined;
  const writtenAt = millisecondsOf(view.earlier?.time ?? view.time);
  const crossed = written.filter(({ collection, id }) => {
    const last = isSystemCollection(collection) ? undefined : view.formerOf(collection, id)?.lastStamp;
    return last && (last.log !== token.log || last.position > token.position || millisecondsOf(last.time) > writtenAt);
  });
  const isBased = crossed.every(({ collection }) => collections?.includes(collection) ?? true);
  return crossed.length > 0 && isBased ? recordOfToken(token) : undefined;
}

/** From the operations of a run to those of its delta: what erasures take away, and what links between sites add. */

import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta, DocumentOperations, Idempotency, Numbers } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { OwnersOf } from '../erasure/tombstones.ts';
import { spokeOf } from '../names/spoke-names.ts';
import { type OrderedWrite, withOrder } from '../sites/requests/client-writes.ts';
import type { HubCollections } from '../sites.ts';
import type { ReplicaState } from '../state/state.ts';
import type { EarlierWrite } from '../transaction.ts';
import { recordOfHead, recordOfToken } from '../undo/recorded-token.ts';
import { isSystemCollection } from '../values/collections.ts';
import { historySink } from '../versions.ts';
import { ClientSight } from './client-sight.ts';
import { ErasedWrites } from './erased-writes.ts';
import { type Requested, withHubNotes } from './hub-writes.ts';
import { observedElsewhere } from './moved-records.ts';
import type { TokenPlacer } from './moved-sight.ts';
import type { PrivateView } from './private-view.ts';
import { observedAtSpoke } from './spoke-writes.ts';
import { documentTokenOf } from './write-basis.ts';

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
  idempotency: Idempotency | undefined,
): Steps<Pick<Delta, 'operations' | 'observed'>> {
  const { prefix } = state;
  let written = yield* view.checkedOperations();
  const erased = prefix.documents.hasErasures ? new ErasedWrites(state, view, ownersOf) : undefined;
  if (erased) yield* erased.awaitErasures(written);
  if (erased && earlier) written = yield* erased.withoutLate(written, new ClientSight(earlier, prefix, standing));
  const shared = hubCollections();
  const ordered = orderedWriteOf(earlier, view);
  const requested = { idempotency, ordered, earlier: view.isEarlier ? earlier : undefined };
  const operations = shared ? yield* withHubNotes(shared, prefix, view, written, requested) : written;
  const isSpoke = prefix.hub.settings.name !== '';
  const atSpoke = isSpoke ? yield* observedAtSpoke(prefix, view, operations, earlier !== undefined) : undefined;
  const token = earlier && tokenForUndos({ state, standing, order }, view, earlier, written);
  if (atSpoke) {
    const seen = erased ? yield* erased.withSeenTombstones(written, atSpoke) : atSpoke;
    return { operations, observed: forIntake(seen, token, requested, written, prefix) };
  }
  // A disconnected replica records its head in `observed`, because only then does the history keep the write's causal
  // context for undos.
  const recordsHead = !earlier && order.isCutOff && prefix.events.sinks.has(historySink);
  return { operations, observed: recordsHead ? recordOfHead(view.origin, prefix.head) : token };
}

/** Adds to a spoke's `observed` numbers what the hub needs if the device has also written at another site. */
function forIntake(
  seen: Numbers,
  undoToken: Numbers | undefined,
  { ordered, earlier }: Requested,
  written: readonly DocumentOperations[],
  prefix: ReplicaState['prefix'],
): Numbers {
  const observed = ordered ? withOrder(seen, prefix.hub.settings.name, ordered.order) : seen;
  // The token for undos is one that this site can place, so a write has at most one of the two.
  const basis = undoToken ?? (earlier && observedElsewhere(earlier, written, prefix));
  return basis ? new Map([...observed, ...basis]) : observed;
}

/**
 * The place of a write in its client's queue, for the hub. An undo needs none: it lists the entries that it drops by
 * itself.
 */
function orderedWriteOf(earlier: EarlierWrite | undefined, view: PrivateView): OrderedWrite | undefined {
  const { client, order } = earlier ?? {};
  if (client === undefined || order === undefined || view.undoes !== undefined) return undefined;
  return { client, order };
}

/**
 * The token that a backdated write records, so that an undo can tell what its client had seen. Undefined if the write's
 * time shows that the client saw all its documents, or if no position tells.
 */
function tokenForUndos(
  { state, standing, order }: Pick<WritingSite, 'state' | 'standing' | 'order'>,
  view: PrivateView,
  earlier: EarlierWrite,
  written: readonly DocumentOperations[],
): Numbers | undefined {
  if (!view.isEarlier) return undefined;
  const isAtSpoke = spokeOf(view.origin) !== undefined;
  const edited = written.filter(
    ({ collection, id }) => !isSystemCollection(collection) && view.formerOf(collection, id),
  );
  const tokenOf = ({ collection, id }: DocumentOperations) => documentTokenOf(earlier, collection, id);
  // A delta records one token. A device's write to documents with different tokens records the first.
  const token = edited.map(tokenOf).find((one) => one !== undefined);
  if (!token || token.progress?.place || !standing.places(token)) return undefined;
  const removes = edited.some(({ operations }) => operations.some(({ kind }) => kind === 'remove'));
  // H35. A hub also completes the removals of a spoke that keeps no history.
  if (!state.prefix.events.sinks.has(historySink) && !(isAtSpoke && removes)) return undefined;
  const writtenAt = millisecondsOf(view.earlier?.time ?? view.time);
  const crossed = edited.filter(({ collection, id }) => {
    const last = view.formerOf(collection, id)?.lastStamp;
    return last && (last.log !== token.log || last.position > token.position || millisecondsOf(last.time) > writtenAt);
  });
  const isBased = (document: DocumentOperations) => tokenOf(document) === token;
  // The write may cross a mistake or an undo that this replica lacks.
  const mayCross = isAtSpoke || order.isCutOff || removes;
  if (!(mayCross || crossed.length > 0) || !crossed.every(isBased)) return undefined;
  // The token of a subscription's event may name more of the hub's state than it shows (S19). Tokens of `changes` and
  // of devices are exact.
  const isExactAtHub = token.progress !== undefined || earlier.collections !== undefined || crossed.length === 0;
  return recordOfToken(view.origin, isExactAtHub ? token : { ...token, spoke: undefined });
}

/** X10. Takes late writes to erased documents out of a spoke's transaction, so that the hub's log never has them. */
import type { Delta, DocumentName, DocumentOperations } from '../../crdt/delta.ts';
import { each, type Steps } from '../../environment/turns.ts';
import { hubTombstonesCollection, isWhole, tombstoneOf } from '../../erasure/tombstones.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { StateReader } from '../records.ts';
import type { Horizons } from './horizons.ts';
import type { Scope } from './scope.ts';
import { beginsLikeCreation } from './write-rights.ts';

interface Sifter {
  readonly prefix: Prefix;
  readonly scope: Scope;
  readonly horizons?: Horizons | undefined;
}

interface Sifted {
  readonly delta: Delta;
  /** The dropped documents that may have been new. */
  readonly doubtful: readonly DocumentName[];
}

/**
 * An upsert of nothing but the `_id` drops a dot if the spoke still had the document. `observed` does not say which
 * document a dot was of, so only a transaction that dropped none proves a creation.
 */
const isCreation = (touched: DocumentOperations, { observed }: Delta): boolean =>
  beginsLikeCreation(touched) && !observed?.size;

export function* withoutLateWrites(sifter: Sifter, drafts: StateReader, delta: Delta): Steps<Sifted> {
  const { prefix, scope, horizons } = sifter;
  const doubtful: DocumentName[] = [];
  if (!prefix.documents.hasErasures) return { delta, doubtful };
  const observed = new Map(delta.observed);
  const operations: DocumentOperations[] = [];
  yield* each(delta.operations, (touched) => {
    const { dot, time = 0 } = tombstoneOf(prefix, touched) ?? {};
    if (dot && dot.number > (delta.observed?.get(dot.origin) ?? 0)) {
      const state = drafts.state(touched.collection, touched.id);
      // A released spoke gets no tombstones, so its clock has to tell a new document from the erased one.
      const isNew = isCreation(touched, delta) || isWhole(state);
      if (scope.get(hubTombstonesCollection) || !isNew || (delta.earlier ?? delta).time <= time) {
        if (beginsLikeCreation(touched)) doubtful.push(touched);
        return;
      }
      const isOwn = state?.root.map?.presence.some(({ origin }) => spokeOf(origin) === scope.spoke);
      // X16. A spoke needs no refresh to edit what it has created.
      if (!isOwn && !isCreation(touched, delta) && horizons?.hides(dot, delta)) {
        doubtful.push(touched);
        return;
      }
      observed.set(dot.origin, Math.max(dot.number, observed.get(dot.origin) ?? 0));
    }
    operations.push(touched);
  });
  return { delta: { ...delta, operations, observed }, doubtful };
}

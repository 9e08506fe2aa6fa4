/** Takes late writes to erased documents out of a spoke's transaction, so that the hub's log never has them. */
import type { Delta, DocumentName, DocumentOperations } from '../../crdt/delta.ts';
import { each, type Steps } from '../../environment/turns.ts';
import { tombstoneOf } from '../../erasure/tombstones.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { beginsLikeCreation } from './write-rights.ts';

interface Sifted {
  readonly delta: Delta;
  /** The dropped documents that may have been new. */
  readonly doubtful: readonly DocumentName[];
}

export function* withoutLateWrites(prefix: Prefix, delta: Delta): Steps<Sifted> {
  const doubtful: DocumentName[] = [];
  if (!prefix.documents.hasErasures) return { delta, doubtful };
  const operations: DocumentOperations[] = [];
  yield* each(delta.operations, (touched) => {
    const dot = tombstoneOf(prefix, touched)?.dot;
    const isLate = dot !== undefined && dot.number > (delta.observed?.get(dot.origin) ?? 0);
    if (!isLate) operations.push(touched);
    else if (beginsLikeCreation(touched)) doubtful.push(touched);
  });
  return { delta: { ...delta, operations }, doubtful };
}

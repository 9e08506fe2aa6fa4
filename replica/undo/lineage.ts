/**
 * A transaction, its undos and their undos form a lineage. In a document, the last of them says whether the first
 * is in effect.
 */

import type { DocumentName } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { DocumentVersion, Versions } from '../versions.ts';

/** Each undo writes this document, on condition that no other has. So the undos of a site run one after another. */
export const lastUndo = { collection: '__undo', id: 'last' } as const;
/** By their ids, the undone transactions whose cascades the hub has yet to undo. */
export const undoneRemovalsCollection = '__undoneRemovals';
/**
 * The hub's recent undos of increments, each under the member of its lineage that it followed. A spoke's undo requires
 * its claim to be absent, so no increment is taken back twice.
 */
export const undoClaimsCollection = '__undoClaims';

type Member = Pick<DocumentVersion, 'transaction' | 'undoes'>;

export interface Descent {
  /** The transaction with which the lineage begins, as far as the history has it. */
  readonly root: string;
  /** Whether the member takes the root back. */
  readonly isInverse: boolean;
}

export class Lineages {
  readonly versions: Versions;
  readonly #known = new Map<string, Descent>();
  /** By transaction and document, the number of a version. */
  readonly #undos = new Map<string, Map<string, number>>();

  constructor(versions: Versions) {
    this.versions = versions;
  }

  *descentOf(member: Member): Steps<Descent> {
    const undos = new Set<string>();
    let { transaction, undoes } = member;
    while (undoes !== undefined && !this.#known.has(transaction) && !undos.has(transaction)) {
      undos.add(transaction);
      const [undone] = this.versions.ofTransaction(undoes) ?? [];
      [transaction, undoes] = [undoes, undone?.undoes];
      yield;
    }
    let descent = this.#known.get(transaction) ?? { root: transaction, isInverse: false };
    for (const undo of [...undos].reverse()) {
      descent = { root: descent.root, isInverse: !descent.isInverse };
      this.#known.set(undo, descent);
    }
    return descent;
  }

  /** Whether the newest member of the lineage is the opposite of this member. */
  *isUndone(member: Member): Steps<boolean> {
    const { root, isInverse } = yield* this.descentOf(member);
    const newest = yield* this.#newestUndo(root);
    return newest !== undefined && (yield* this.descentOf(newest)).isInverse !== isInverse;
  }

  /** The claim that the hub's next undo of a lineage writes. */
  *nextClaim(member: Member): Steps<DocumentName> {
    const { root } = yield* this.descentOf(member);
    return { collection: undoClaimsCollection, id: (yield* this.#newestUndo(root))?.transaction ?? root };
  }

  /** The version that took a version back, if their lineage has no third member. */
  *onlyUndoOf({ transaction, undoes, collection, id }: DocumentVersion): Steps<DocumentVersion | undefined> {
    const [undo, second] = undoes === undefined ? this.versions.undosOf(transaction) : [];
    if (undo === undefined || second !== undefined) return undefined;
    let byDocument = this.#undos.get(undo);
    if (byDocument === undefined) {
      const [redo] = this.versions.undosOf(undo);
      byDocument = new Map();
      for (const version of (redo === undefined && this.versions.ofTransaction(undo)) || []) {
        byDocument.set(JSON.stringify([version.collection, version.id]), version.number);
        yield;
      }
      this.#undos.set(undo, byDocument);
    }
    const number = byDocument.get(JSON.stringify([collection, id]));
    const [found] = number === undefined ? [] : this.versions.ofDocument({ collection, id }, number + 1);
    return found;
  }

  *#newestUndo(root: string): Steps<DocumentVersion | undefined> {
    const undos = new Set(this.versions.undosOf(root));
    let newest: DocumentVersion | undefined;
    for (const undo of undos) {
      const [first] = this.versions.ofTransaction(undo) ?? [];
      if (first && first.number > (newest?.number ?? 0)) newest = first;
      for (const next of this.versions.undosOf(undo)) undos.add(next);
      yield;
    }
    return newest;
  }
}

/** @param members oldest first @returns the roots of the lineages whose members do not cancel each other */
export function rootsInEffect(members: readonly Descent[]): ReadonlySet<string> {
  const firsts = new Map<string, boolean>();
  const roots = new Set<string>();
  for (const { root, isInverse } of members) {
    if (!firsts.has(root)) firsts.set(root, isInverse);
    if (firsts.get(root) === isInverse) roots.add(root);
    else roots.delete(root);
  }
  return roots;
}

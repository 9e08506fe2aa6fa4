/**
 * H21. A transaction, its undos and their undos form a lineage. In a document, the last of them says whether the first
 * is in effect. docs/internals/undo.md
 */
import type { Steps } from '../environment/turns.ts';
import type { DocumentVersion, Versions } from '../versions.ts';

/** H25. Each undo writes this document, on condition that no other undo has. */
export const lastUndo = { collection: '__undo', id: 'last' } as const;
/** H32. By their ids, the undone transactions whose cascades the hub has yet to undo. */
export const undoneRemovalsCollection = '__undoneRemovals';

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

  /** Whether the transaction's newest undo is in effect. */
  *isUndone(transaction: string): Steps<boolean> {
    const undos = new Set<string>();
    for (
      let [undo] = this.versions.undosOf(transaction);
      undo && !undos.has(undo);
      [undo] = this.versions.undosOf(undo)
    ) {
      undos.add(undo);
      yield;
    }
    return undos.size % 2 === 1;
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

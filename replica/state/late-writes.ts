/** X6. Notices the transactions of the log that bring values of an erased document, or a new dependent. */
import { namedAttachments } from '../crdt/attachments.ts';
import { applyOperations } from '../crdt/document.ts';
import { DeltaWriter } from '../crdt/writers.ts';
import { type StoredDocument, storedDocument } from '../query/stored-document.ts';
import { anyTombstoneOf, type ErasureSupport, type OwnersOf, tombstoneAt, withoutErased } from '../tombstones.ts';
import { isSystemCollection } from '../values/collections.ts';
import type { PreparedTransaction } from './prefix/prefix.ts';
import type { StateWatcher } from './roles.ts';
import type { ReplicaState } from './state.ts';

export class LateWrites implements StateWatcher, ErasureSupport {
  readonly lateWrites = new Map<string, Set<string>>();
  onLateWrite: (() => void) | undefined;
  readonly #state: ReplicaState;
  readonly #ownersOf: OwnersOf;

  constructor(state: ReplicaState, ownersOf: OwnersOf = () => []) {
    this.#state = state;
    this.#ownersOf = ownersOf;
    state.watch(this);
  }

  *evicted(): Iterable<StoredDocument> {
    for (const [collection, id] of [...this.#state.evictions.keys()]) {
      const document = storedDocument(collection, id, this.#state.prefix.state(collection, id));
      if (document) yield document;
    }
  }

  applied({ delta }: PreparedTransaction): void {
    const { prefix } = this.#state;
    if (!prefix.documents.hasErasures || delta.refresh) return;
    const writer = new DeltaWriter(delta, prefix.ancestry, undefined);
    for (const { collection, id, operations } of withoutErased(delta.operations)) {
      if (isSystemCollection(collection)) continue;
      const document = storedDocument(collection, id, prefix.state(collection, id));
      const above = (document ? this.#ownersOf(document) : []).map((owner) => tombstoneAt(prefix, owner, delta.time));
      const missed = [anyTombstoneOf(prefix, { collection, id }), ...above].find(
        (one) => one && !writer.covers(one.dot),
      );
      if (missed === undefined) continue;
      const files = this.lateWrites.get(missed.erasure) ?? new Set();
      const written = applyOperations(undefined, operations, writer);
      for (const file of written ? namedAttachments(written) : []) files.add(file);
      this.lateWrites.set(missed.erasure, files);
      this.onLateWrite?.();
    }
  }
}

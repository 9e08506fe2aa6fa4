/**
 * Notices the log's transactions that bring values of an erased document, a new dependent, or an erased file.
 *
 * Replicas skip such a write (X3), but its bytes are in the log, so the erasure needs another round.
 */

import { namedAttachments } from '../crdt/attachments.ts';
import { applyOperations } from '../crdt/document.ts';
import { DeltaWriter } from '../crdt/writers.ts';
import { each, type Steps } from '../environment/turns.ts';
import {
  anyTombstoneOf,
  type ErasureSupport,
  type OwnersOf,
  type Tombstone,
  tombstoneAt,
  tombstoneOf,
  withoutErased,
} from '../erasure/tombstones.ts';
import { attachmentOfNote } from '../hub-records/owed-attachments.ts';
import { deltasOf } from '../log/entry.ts';
import { type StoredDocument, storedDocument } from '../query/stored-document.ts';
import { recordDocument, recordIn } from '../sites/records.ts';
import {
  attachmentsCollection,
  isSystemCollection,
  lateWritesCollection,
  uploadsCollection,
} from '../values/collections.ts';
import type { PreparedTransaction } from './prefix/prefix.ts';
import type { StateWatcher } from './roles.ts';
import type { ReplicaState } from './state.ts';

export class LateWrites implements StateWatcher, ErasureSupport {
  readonly lateWrites: Map<string, readonly string[]>;
  onLateWrite: (() => void) | undefined;
  readonly #state: ReplicaState;
  readonly #ownersOf: OwnersOf;

  constructor(state: ReplicaState, ownersOf: OwnersOf = () => []) {
    this.#state = state;
    this.#ownersOf = ownersOf;
    const stored = state.prefix.documents.hasErasures && recordIn(state.prefix.state(lateWritesCollection, 'all'));
    this.lateWrites = new Map(stored ? JSON.parse(String(stored)) : []);
    state.watch(this);
  }

  save(): void {
    const record = this.lateWrites.size > 0 ? recordDocument(JSON.stringify([...this.lateWrites])) : undefined;
    this.#state.prefix.documents.set(lateWritesCollection, 'all', record);
  }

  *recover(): Steps<void> {
    for (const entry of this.#state.prefix.kept.after(0))
      yield* each(deltasOf(entry).entries(), ([index, delta]) =>
        this.applied({ delta, position: entry.first + index }),
      );
  }

  *evicted(): Iterable<StoredDocument> {
    for (const [collection, id] of [...this.#state.evictions.keys()]) {
      const document = storedDocument(collection, id, this.#state.prefix.state(collection, id));
      if (document) yield document;
    }
  }

  applied({ delta, position }: Pick<PreparedTransaction, 'delta' | 'position'>): void {
    const { prefix } = this.#state;
    if (!prefix.documents.hasErasures || delta.refresh) return;
    const writer = new DeltaWriter(delta, prefix.ancestry, undefined);
    const isMissed = (one: Tombstone | undefined) =>
      one && !writer.covers(one.dot) && (one.arrival.log !== prefix.head.log || one.arrival.position < position);
    for (const { collection, id, operations } of withoutErased(delta.operations)) {
      if (collection === attachmentsCollection || collection === uploadsCollection) {
        const file = attachmentOfNote(id);
        const erased = tombstoneOf(prefix, { collection: attachmentsCollection, id: file });
        if (erased && isMissed(erased) && operations.some(({ kind }) => kind !== 'remove')) this.#note(erased, [file]);
      }
      if (isSystemCollection(collection)) continue;
      const document = storedDocument(collection, id, prefix.state(collection, id));
      const above = (document ? this.#ownersOf(document) : []).map((owner) => tombstoneAt(prefix, owner, delta.time));
      const missed = [anyTombstoneOf(prefix, { collection, id }), ...above].find(isMissed);
      if (missed === undefined) continue;
      const written = applyOperations(undefined, operations, writer);
      this.#note(missed, written ? namedAttachments(written) : []);
    }
  }

  #note({ erasure }: Tombstone, files: readonly string[]): void {
    this.lateWrites.set(erasure, [...new Set([...(this.lateWrites.get(erasure) ?? []), ...files])]);
    this.save();
    this.onLateWrite?.();
  }
}

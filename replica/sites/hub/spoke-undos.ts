/**
 * Adjusts a spoke's undo to the writes that the hub has and the spoke had not seen. It drops what is undone already,
 * and the undo of a creation that somebody has edited. An instance serves the writes of one message.
 */
import { type Delta, type DocumentName, type DocumentOperations, keyOf } from '../../crdt/delta.ts';
import { documentExists } from '../../crdt/document.ts';
import type { Writer } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { StoredVersions } from '../../events/stored-versions.ts';
import { eventIdOf } from '../../names/event-id.ts';
import type { HubCollections } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { LaterWrites } from '../../undo/later-writes.ts';
import { Lineages, lastUndo, undoneRemovalsCollection } from '../../undo/lineage.ts';
import { removalOf } from '../../undo/restoration.ts';
import { assigning } from '../records.ts';
import type { IntakeDrafts } from './intake-drafts.ts';

export class SpokeUndos {
  readonly #lineages: Lineages;
  readonly #drafts: IntakeDrafts;
  readonly #collections: HubCollections | undefined;
  /** By root and document: whether the message's last member of the lineage is an inverse. */
  readonly #taken = new Map<string, boolean>();
  readonly #roots = new Set<string>();

  constructor(prefix: Prefix, drafts: IntakeDrafts, collections: HubCollections | undefined) {
    this.#collections = collections;
    this.#lineages = new Lineages(new StoredVersions({ prefix }));
    this.#drafts = drafts;
  }

  /** Leaves out what would count twice, and the undo of a creation if others have edited the document. */
  *narrowed(delta: Delta, writer: Writer): Steps<Delta> {
    const { undoes } = delta;
    if (undoes === undefined) return delta;
    const hasHistory = this.#lineages.versions.status() !== undefined;
    const descent = hasHistory && (yield* this.#lineages.descentOf({ transaction: eventIdOf(delta), undoes }));
    // The hub's own undo may enter the log between this verdict and its append.
    const claim = descent && (yield* this.#lineages.nextClaim({ transaction: descent.root, undoes: undefined }));
    const isRedo = descent && !descent.isInverse;
    const operations: DocumentOperations[] = [];
    for (const sent of delta.operations) {
      yield;
      const isRemoval = sent.operations.every(({ kind, path }) => kind === 'remove' && path.length === 0);
      const touched = isRemoval && !isRedo ? yield* this.#wholeRemoval(sent, writer, undoes) : sent;
      if (touched === undefined) continue;
      if (descent) {
        const key = `${descent.root} ${keyOf(touched)}`;
        const isInverse = this.#taken.get(key) ?? (yield* this.#isUndone(descent.root, touched));
        if (isInverse === descent.isInverse && !mayRepeat(touched)) continue;
        this.#taken.set(key, descent.isInverse);
      }
      operations.push(touched);
    }
    if (!descent || !claim || this.#roots.has(descent.root) || operations.every(mayRepeat))
      return { ...delta, operations };
    this.#roots.add(descent.root);
    return { ...delta, operations, conditions: [{ ...claim, seen: undefined }] };
  }

  /** Whether an undo is a redo: the undo of an undo. Without its history, the hub cannot tell. */
  *isRedo(delta: Delta): Steps<boolean> {
    const member = { transaction: eventIdOf(delta), undoes: delta.undoes };
    const hasHistory = this.#lineages.versions.status() !== undefined;
    return hasHistory && !(yield* this.#lineages.descentOf(member)).isInverse;
  }

  /** @param mayHaveCascaded whether the undo writes a document that may have dependents */
  notesOf(undoes: string, mayHaveCascaded: boolean): readonly DocumentOperations[] {
    if (this.#lineages.versions.status() === undefined) return [];
    const names = [lastUndo, ...(mayHaveCascaded ? [{ collection: undoneRemovalsCollection, id: undoes }] : [])];
    return names.map((name) => ({ ...name, operations: assigning([['undoes', undoes]]) }));
  }

  /**
   * Extends the undo of a creation to what the hub's sinks and migrations have added. Undefined if a person has written
   * to the document.
   */
  *#wholeRemoval(removal: DocumentOperations, writer: Writer, undoes: string): Steps<DocumentOperations | undefined> {
    const { former, state } = this.#drafts.transitionBy(removal, writer);
    if (!documentExists(state)) return removal;
    for (const version of this.#lineages.versions.ofDocument(removal)) {
      yield;
      if (version.transaction !== undoes) continue;
      const server = version.kind === 'created' && this.#collections?.serverWritesSince?.(version);
      if (!server || (yield* LaterWrites.since(version, this.#lineages, server)).isEdited) return undefined;
      return former && { ...removal, operations: [removalOf([], former.root)] };
    }
    return undefined;
  }

  /** Undefined if the history of the document lacks the lineage. */
  *#isUndone(root: string, document: DocumentName): Steps<boolean | undefined> {
    for (const version of this.#lineages.versions.ofDocument(document)) {
      const descent = yield* this.#lineages.descentOf(version);
      if (descent.root === root) return descent.isInverse;
      yield;
    }
    return undefined;
  }
}

/** A second undo may restore registers that the first had to skip, and equal registers merge into one value. */
const mayRepeat = ({ operations }: DocumentOperations): boolean =>
  operations.every(
    (one) => one.path.length > 0 && ('floors' in one ? one.floors.length === 0 : one.kind === 'makeMap'),
  );

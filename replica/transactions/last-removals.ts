/** What a replica still knows of the last removal of a document. Serves one run of a transaction. */
import type { DocumentName } from '../crdt/delta.ts';
import { documentExists } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Dot, Time } from '../crdt/version.ts';
import { StoredVersions } from '../events/stored-versions.ts';
import type { FormersById } from '../state/indexes/field-histories.ts';
import type { Overlay } from '../state/prefix/overlay.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { Formers } from '../state/prefix/recent-history.ts';
import type { EarlierWrite } from '../transaction.ts';

export interface LastRemoval {
  /** The state that the removal took. */
  readonly state: DocumentState | undefined;
  /** Whether the client of a write has made the removal itself. */
  isOwn(write: EarlierWrite, subject: string | undefined): boolean;
}

export class LastRemovals {
  readonly #prefix: Prefix;
  readonly #staged: Overlay;
  readonly #formersByCollection = new Map<string, Formers>();
  readonly #formersByRemoval = new Map<string, FormersById>();

  constructor(prefix: Prefix, staged: Overlay) {
    this.#prefix = prefix;
    this.#staged = staged;
  }

  /** Undefined if the document exists, never did, or was removed too long ago. */
  stampOf({ collection, id }: DocumentName): (Dot & { readonly time: Time }) | undefined {
    if (documentExists(this.#staged.state(collection, id))) return undefined;
    const unlogged = this.#staged.lastRemoval(collection, id);
    if (unlogged) return unlogged.writer;
    const { head, removed } = this.#prefix;
    const logged = removed.get(collection, id);
    return logged && { log: head.log, position: logged.position, origin: '-', number: 1, time: logged.time };
  }

  /** @param name of a missing document @throws {StoreUnavailableError} */
  of(name: DocumentName): LastRemoval | undefined {
    const unlogged = this.#staged.lastRemoval(name.collection, name.id);
    if (unlogged) return { state: unlogged.state, isOwn: ({ client }) => client === unlogged.writer.earlier?.client };
    return this.#inRecentHistory(name) ?? this.#inVersions(name);
  }

  /**
   * V30. Some top-level fields of a removed document, from the history of the fields that rules read. That
   * history outlasts a restart. Undefined if it lacks the removal, or one of the fields.
   */
  fieldsOf({ collection, id }: DocumentName, fields: readonly string[]): DocumentState | undefined {
    const { removed, documents } = this.#prefix;
    const position = removed.get(collection, id)?.position;
    if (position === undefined) return undefined;
    const key = JSON.stringify([collection, position, fields]);
    const formers =
      this.#formersByRemoval.get(key) ?? documents.indexes.histories.formersAt(collection, position, fields);
    this.#formersByRemoval.set(key, formers);
    return formers(id);
  }

  #inRecentHistory({ collection, id }: DocumentName): LastRemoval | undefined {
    const formers = this.#formersByCollection.getOrInsertComputed(collection, () =>
      this.#prefix.recent.known(collection),
    );
    const former = formers.get(id)?.findLast(({ state }) => documentExists(state));
    return former && { state: former.state, isOwn: ({ client }) => client === former.client };
  }

  /** A version names no client, so each earlier removal by the same user counts as the client's own. */
  #inVersions(name: DocumentName): LastRemoval | undefined {
    const [version] = new StoredVersions({ prefix: this.#prefix }).removalsOf(name);
    if (version === undefined) return undefined;
    return {
      state: version.stateBefore(),
      isOwn: ({ writtenAt = version.writtenAt }, subject) =>
        subject === version.subject && version.writtenAt <= writtenAt,
    };
  }
}

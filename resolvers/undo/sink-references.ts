/** The references that sinks have written to the documents of a transaction. */
import { authorsOfSinks } from '../../access/sink-authors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { keyOf } from '../../replica/crdt/delta.ts';
import { sameNode } from '../../replica/crdt/node.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { type StoredDocument, storedRoot } from '../../replica/query/stored-document.ts';
import { LaterWrites } from '../../replica/undo/later-writes.ts';
import type { Lineages } from '../../replica/undo/lineage.ts';
import type { DocumentVersion } from '../../replica/versions.ts';
import type { Link } from './links.ts';
import { serverWritesSince } from './server-writes.ts';

export class SinkReferences {
  readonly #first: DocumentVersion;
  readonly #lineages: Lineages;
  readonly #definitions: Definitions;
  /** A document's links are asked for in a row. `later` is undefined if the log lacks one of its writes. */
  #last: { readonly key: string; readonly later: LaterWrites | undefined } | undefined;

  /** @param first the first version of the undone transaction */
  constructor(first: DocumentVersion, lineages: Lineages, definitions: Definitions) {
    this.#first = first;
    this.#lineages = lineages;
    this.#definitions = definitions;
  }

  /** Whether only sinks have written a link, and all that its `onRemove` would take. */
  *has(referrer: StoredDocument, { reference, path }: Link): Steps<boolean> {
    if (authorsOfSinks(this.#definitions).size === 0) return false;
    const key = keyOf(referrer);
    if (this.#last?.key !== key) this.#last = { key, later: yield* this.#writesTo(referrer) };
    const { later } = this.#last;
    if (!later?.isOnlyOfSinks(path)) return false;
    return reference.onRemove !== 'removeDependents' || (later.isReplaced([]) && !later.isEdited);
  }

  *#writesTo(referrer: StoredDocument): Steps<LaterWrites | undefined> {
    const { collection, id } = referrer;
    // The transaction may have no version of this document, so the search begins at the transaction's end.
    const end = { ...this.#first, collection, id, number: this.#first.firstNumber + this.#first.documents - 1 };
    const later = yield* LaterWrites.since(end, this.#lineages, serverWritesSince(end, this.#definitions));
    return sameNode(storedRoot(referrer), later.logged) ? later : undefined;
  }
}

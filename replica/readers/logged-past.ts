/**
 * The past as a replica knows it: from recent history, which has whole documents, or else from the history of the
 * fields that rules read. It shows one version, however many turns its reader takes.
 */
import { touchPosition } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Head, Position } from '../crdt/version.ts';
import type { Steps } from '../environment/turns.ts';
import type { Past, Superseded } from '../query/past/timeline.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { FormerFields } from '../state/indexes/field-histories.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import type { OpenView } from '../state/views.ts';

type ById = ReadonlyMap<string, readonly FormerFields[]>;

interface OfCollection {
  /** Undefined if recent history does not reach back. */
  readonly recent: ById | undefined;
  formers: ById | undefined;
  /** The log's states of the documents with journaled writes. */
  readonly journaled: ReadonlyMap<string, DocumentState | undefined>;
  /** These, and the evicted documents. */
  readonly unlogged: ReadonlySet<string>;
}

export class LoggedPast implements Past, Disposable {
  readonly since: Position;
  readonly head: Position;
  readonly shown: OpenView;
  readonly prefix: Prefix;
  readonly #log: Head['log'];
  readonly #collections = new Map<string, OfCollection>();

  /** @param since not after the position that readers see */
  constructor(state: ReplicaState, collections: Iterable<string>, since: Position) {
    const { prefix, shownAt } = state;
    this.since = since;
    this.head = shownAt.position;
    this.#log = shownAt.log;
    this.prefix = prefix;
    this.shown = state.durableViews.open(state.token);
    for (const collection of collections) {
      const recent = prefix.recent.since(collection, since);
      const journaled = new Map(Array.from(state.journaledIds(collection), (id) => [id, prefix.state(collection, id)]));
      const unlogged = new Set([...journaled.keys(), ...state.evictions.addedSince(collection, 0)]);
      this.#collections.set(collection, { recent, formers: recent, journaled, unlogged });
    }
  }

  /** Whether the former versions are whole documents, one for each write. */
  isWhole(collection: string): boolean {
    return this.#collections.get(collection)?.recent !== undefined;
  }

  /** Whether a document of these collections has changed since the version that it shows. */
  get isOutdated(): boolean {
    return [...this.#collections.keys()].some((collection) => {
      const [first] = this.shown.changedIds(collection);
      return first !== undefined;
    });
  }

  /** Reads what recent history lacks from the histories at rest. @returns whether the past is known then */
  *complete(): Steps<boolean> {
    const { histories } = this.prefix.documents.indexes;
    for (const [collection, known] of this.#collections) {
      if (known.formers !== undefined) continue;
      const formers = yield* histories.between(collection, this.since, this.head);
      if (formers === undefined) return false;
      const byId = new Map<string, FormerFields[]>();
      for (const former of formers) if (!byId.get(former.id)?.push(former)) byId.set(former.id, [former]);
      known.formers = byId;
    }
    return true;
  }

  changedIds(collection: string): Iterable<string> {
    const { formers, unlogged = [] } = this.#collections.get(collection) ?? {};
    return new Set([...(formers?.keys() ?? []), ...unlogged]);
  }

  formersOf(collection: string, id: string): readonly Superseded[] {
    const known = this.#collections.get(collection);
    const formers = (known?.formers?.get(id) ?? []).map(({ position, state }) => {
      return { position, document: this.shown.implied.document(collection, id, state) };
    });
    if (known?.unlogged.has(id)) formers.push({ position: this.head + 1, document: this.logged(collection, id) });
    return formers;
  }

  /** A document in the log's state, even if it is evicted. */
  logged(collection: string, id: string): StoredDocument | undefined {
    return this.shown.implied.document(collection, id, this.#loggedState(collection, id));
  }

  /** The position of a document's last write. For a removal that a later write has undone, it is the log's head. */
  touchOf(collection: string, id: string): Position {
    const state = this.#loggedState(collection, id);
    if (state !== undefined) return touchPosition(state, this.#log);
    return Math.min(this.head, this.prefix.documents.removal(collection, id)?.position ?? this.head);
  }

  [Symbol.dispose](): void {
    this.shown.close();
  }

  #loggedState(collection: string, id: string): DocumentState | undefined {
    const journaled = this.#collections.get(collection)?.journaled;
    return journaled?.has(id) ? journaled.get(id) : this.shown.former(collection, id).state;
  }
}

/** Undefined if recent history does not reach back to the position. */
export function recentPast(
  state: ReplicaState,
  collections: readonly string[],
  since: Position,
): LoggedPast | undefined {
  const past = new LoggedPast(state, collections, since);
  if (collections.every((collection) => past.isWhole(collection))) return past;
  past[Symbol.dispose]();
  return undefined;
}

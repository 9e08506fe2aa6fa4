/** What a replica still knows of former documents, for a reader whose token names no position of this history. */
import type { DocumentName } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { FieldsRead, Recollection, RememberedRemoval } from '../query/past/timeline.ts';
import { Overlay } from '../state/prefix/overlay.ts';
import type { ReplicaState } from '../state/state.ts';
import { LastRemovals } from '../transactions/last-removals.ts';
import { LoggedPast } from './logged-past.ts';

export class ReplicaRecollection implements Recollection {
  readonly #state: ReplicaState;
  readonly #removals: LastRemovals;

  constructor(state: ReplicaState) {
    const { prefix } = state;
    this.#state = state;
    this.#removals = new LastRemovals(prefix, new Overlay(prefix.documents, prefix.ancestry));
  }

  removalOf(name: DocumentName): RememberedRemoval | undefined {
    const stamp = this.#removals.stampOf(name);
    if (stamp === undefined) return undefined;
    const { implied } = this.#state.prefix.documents;
    return { time: stamp.time, document: implied.document(name.collection, name.id, this.#removals.of(name)?.state) };
  }

  keep(fields: FieldsRead): void {
    const { documents, head } = this.#state.prefix;
    for (const [collection, names] of fields) documents.indexes.histories.keep(collection, names, head.position);
  }

  *longestPast(fields: FieldsRead): Steps<LoggedPast> {
    const { recent, documents } = this.#state.prefix;
    const { histories } = documents.indexes;
    this.keep(fields);
    const longest = this.#pastFrom(fields, (name) => Math.min(recent.startOf(name), histories.startOf(name)));
    let isKnown = false;
    try {
      isKnown = yield* longest.complete();
    } finally {
      if (!isKnown) longest[Symbol.dispose]();
    }
    return isKnown ? longest : this.#pastFrom(fields, (name) => this.#state.prefix.recent.startOf(name));
  }

  #pastFrom(fields: FieldsRead, startOf: (collection: string) => number): LoggedPast {
    const collections = [...fields.keys()];
    return new LoggedPast(this.#state, collections, Math.max(...collections.map(startOf)));
  }
}

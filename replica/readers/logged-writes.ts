/** The writes of the log: from recent history, and before that from the histories and the order of touches at rest. */
import type { FirstPages } from '../changes-page.ts';
import { touchPosition } from '../crdt/document.ts';
import type { Position } from '../crdt/version.ts';
import { mapped, type Steps } from '../environment/turns.ts';
import { decodeToken } from '../names/causality-token.ts';
import type { DocumentChange } from '../query/live/result-change.ts';
import { judgedAtOnce } from '../query/past/timeline.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { FormerFields } from '../state/indexes/field-histories.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Write, WrittenDocuments } from '../written-documents.ts';
import { endOf } from './change-listing.ts';
import type { Changes } from './changes.ts';

export class LoggedWrites implements WrittenDocuments {
  readonly history: Prefix;
  readonly #state: ReplicaState;
  readonly #changes: Changes;

  constructor({ state, changes }: { readonly state: ReplicaState; readonly changes: Changes }) {
    this.history = state.prefix;
    this.#state = state;
    this.#changes = changes;
  }

  get head(): Position {
    return this.#state.shownAt.position;
  }

  positionOf(text: string): Position | undefined {
    const token = decodeToken(text, 'after');
    const isLogged = token.journaled.size === 0 && !token.evicted && this.#state.evictions.size === 0;
    const isWhole = token.progress?.place === undefined;
    return isLogged && isWhole && this.#changes.reachBackTo(token) ? token.position : undefined;
  }

  firstPages(collection: string): FirstPages | undefined {
    return this.#changes.firstPages(collection);
  }

  recentStart(collection: string): Position {
    return this.history.recent.startOf(collection);
  }

  earliestStart(collection: string): Position {
    return Math.min(this.recentStart(collection), this.history.documents.indexes.histories.startOf(collection));
  }

  recentWrites(collection: string, since: Position, wanted: number): readonly Write[] {
    const { log } = this.history.head;
    return this.history.recent.next(collection, since, wanted).map((former) => ({
      ...this.#writeOf(collection, former),
      formerPosition: former.state && touchPosition(former.state, log),
    }));
  }

  *earlierWrites(collection: string, since: Position, upTo: Position): Steps<readonly Write[] | undefined> {
    const formers = yield* this.history.documents.indexes.histories.between(collection, since, upTo);
    return formers && (yield* mapped(formers, (former) => this.#writeOf(collection, former)));
  }

  *lastWrites(collection: string, since: Position, upTo: Position, most: number): Steps<readonly Write[] | undefined> {
    const { touches } = this.history.documents.indexes;
    const writes: Write[] = [];
    for (let last = endOf(since); writes.length <= most; yield) {
      if (!touches.buildSome(collection, this.history)) continue;
      const places = touches.after(collection, last, judgedAtOnce).filter(({ position }) => position <= upTo);
      for (const place of places) writes.push({ ...place, document: undefined });
      if (places.length < judgedAtOnce) return writes;
      last = places.at(-1) ?? last;
    }
    return undefined;
  }

  logged(collection: string, id: string): StoredDocument | undefined {
    return this.history.documents.implied.document(collection, id, this.history.state(collection, id));
  }

  journaledIds(collection: string): Iterable<string> {
    return this.#state.journaledIds(collection);
  }

  changesAmong(collection: string, since: Position, ids: Iterable<string>): readonly DocumentChange[] {
    const all = [...ids, ...this.journaledIds(collection)];
    return this.#state.changesBy(collection, this.history.recent.among(collection, since, all));
  }

  #writeOf(collection: string, { position, id, state }: FormerFields): Write {
    return { position, id, document: this.history.documents.implied.document(collection, id, state) };
  }
}

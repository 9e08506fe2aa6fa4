/** Documents just before and just after a transaction of the log, as far as recent history knows them. */
import { HistoryUnavailableError } from '../../common/errors.ts';
import type { Position } from '../crdt/version.ts';
import { type Write, writesBetween } from '../crdt/written-paths.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { Formers } from '../state/prefix/recent-history.ts';
import type { ReplicaState } from '../state/state.ts';

export interface Around {
  readonly before: StoredDocument | undefined;
  readonly after: StoredDocument | undefined;
}

/** The former states since a position. */
interface LookedUp {
  readonly from: Position;
  /** Undefined if they are not known any more. */
  readonly formers: Formers | undefined;
}

const unknown = () => new HistoryUnavailableError('what changed since the token is not known any more');

export class PastStates {
  readonly #state: ReplicaState;
  /** A stream that resumes asks for one position after the other, so each lookup serves the next questions, too. */
  readonly #last = new Map<string, LookedUp>();
  #upTo: Position = 0;

  constructor(state: ReplicaState) {
    this.#state = state;
  }

  /**
   * @param position of a transaction that touched the document
   * @throws {HistoryUnavailableError} the states are not known any more
   */
  around(collection: string, id: string, position: Position): Around {
    const formers = this.#formers(collection, position)?.get(id) ?? [];
    const index = formers.findIndex((former) => former.position === position);
    const former = formers[index];
    if (former === undefined) throw unknown();
    const next = formers[index + 1];
    const after = next === undefined ? this.#state.prefix.state(collection, id) : next.state;
    const { implied } = this.#state.durable;
    return { before: implied.document(collection, id, former.state), after: implied.document(collection, id, after) };
  }

  /** What the refresh at a position wrote; nothing if it was void. @throws as `around` does */
  writesAt(collection: string, id: string, position: Position): readonly Write[] {
    const formers = this.#formers(collection, position);
    if (formers === undefined) throw unknown();
    if (!formers.get(id)?.some((former) => former.position === position)) return [];
    const { before, after } = this.around(collection, id, position);
    return writesBetween(before?.state, after?.state);
  }

  #formers(collection: string, position: Position): Formers | undefined {
    const { head, recent } = this.#state.prefix;
    // A transaction that is being applied is not at the head yet.
    const upTo = Math.max(head.position, position);
    if (upTo !== this.#upTo) this.#last.clear();
    this.#upTo = upTo;
    const last = this.#last.get(collection);
    if (last?.formers && last.from < position) return last.formers;
    const formers = recent.since(collection, position - 1);
    this.#last.set(collection, { from: position - 1, formers });
    return formers;
  }
}

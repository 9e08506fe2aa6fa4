/** Documents just before and just after a transaction of the log, as far as recent history knows them. */
import { HistoryUnavailableError } from '../../common/errors.ts';
import type { Position } from '../crdt/version.ts';
import { type StoredDocument, storedDocument } from '../query/stored-document.ts';
import type { Formers } from '../state/prefix/recent-history.ts';
import type { ReplicaState } from '../state/state.ts';

export interface Around {
  readonly before: StoredDocument | undefined;
  readonly after: StoredDocument | undefined;
}

/** The former states since a position, up to another. */
interface LookedUp {
  readonly collection: string;
  readonly from: Position;
  readonly upTo: Position;
  readonly formers: Formers;
}

export class PastStates {
  readonly #state: ReplicaState;
  /** A stream that resumes asks for one position after the other, so each lookup serves the next questions, too. */
  #last: LookedUp | undefined;

  constructor(state: ReplicaState) {
    this.#state = state;
  }

  /**
   * @param position of a transaction that touched the document
   * @throws {HistoryUnavailableError} the states are not known any more
   */
  around(collection: string, id: string, position: Position): Around {
    const formers = this.#formers(collection, position).get(id) ?? [];
    const index = formers.findIndex((former) => former.position === position);
    const former = formers[index];
    if (former === undefined) throw new HistoryUnavailableError('what changed since the token is not known any more');
    const next = formers[index + 1];
    const after = next === undefined ? this.#state.prefix.state(collection, id) : next.state;
    return { before: storedDocument(collection, id, former.state), after: storedDocument(collection, id, after) };
  }

  #formers(collection: string, position: Position): Formers {
    const { head, recent } = this.#state.prefix;
    // A transaction that is being applied is not at the head yet.
    const upTo = Math.max(head.position, position);
    const last = this.#last;
    if (last?.collection === collection && last.upTo === upTo && last.from < position) return last.formers;
    const formers = recent.since(collection, position - 1) ?? new Map();
    this.#last = { collection, from: position - 1, upTo, formers };
    return formers;
  }
}

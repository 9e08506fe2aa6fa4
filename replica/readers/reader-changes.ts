/**
 * Decides what one reader gets of the documents that changed since a token.
 * L57. A reader that does not see every document gets a removal only if it could have seen the document since then, and
 * gets no change that it cannot see.
 */

import type { ChangesRequest } from '../changes-page.ts';
import { showsSame } from '../crdt/document.ts';
import { compileFilter, type Predicate } from '../query/filters/filter.ts';
import { withoutHidden } from '../query/hidden-fields.ts';
import { type StoredDocument, storedDocument } from '../query/stored-document.ts';
import type { Formers } from '../state/prefix/recent-history.ts';

export type VisibleChange = StoredDocument | 'REMOVED';

/** Versions of one document; undefined where it was not there. */
export type Versions = readonly (StoredDocument | undefined)[];

export class ReaderChanges {
  readonly #request: ChangesRequest;
  readonly #matches: Predicate;
  readonly #isVisible: Predicate;
  /** Undefined if the reader sees every document. */
  readonly #formers: Formers | undefined;
  readonly #hadAll: boolean;

  /**
   * @param formers the former states of the documents that changed since the token
   * @param hadAll whether the reader had everything at the token; false if it began with nothing
   */
  constructor(request: ChangesRequest, formers: Formers | undefined, hadAll: boolean) {
    this.#request = request;
    this.#matches = compileFilter(request.filter);
    this.#isVisible = compileFilter(request.visible);
    this.#formers = formers;
    this.#hadAll = hadAll;
  }

  /**
   * Undefined if the reader gets no change.
   * @param versions the document as the log has it, and in any other way in which the reader may have got it
   * @param present the document as it is shown
   * @param mayBeHeld whether the reader may have a copy, because the document changed after the reader began
   */
  of(
    id: string,
    versions: Versions,
    present: StoredDocument | undefined,
    mayBeHeld: boolean,
  ): VisibleChange | undefined {
    const shown = this.#shown(present);
    if (this.#formers === undefined) return shown ?? (mayBeHeld ? 'REMOVED' : undefined);
    const earlier = this.#earlier(id, versions);
    if (this.#hadAll && earlier.every((former) => isSame(this.#shown(former), shown))) return undefined;
    const couldSee = earlier.some((former) => former !== undefined && this.#isVisible(former));
    return shown ?? (mayBeHeld && couldSee ? 'REMOVED' : undefined);
  }

  /** The document as it was at each version since the token. */
  #earlier(id: string, versions: Versions): Versions {
    const { collection } = this.#request;
    const formers = this.#formers?.get(id) ?? [];
    return [...formers.map(({ state }) => storedDocument(collection, id, state)), ...versions];
  }

  #shown(document: StoredDocument | undefined): StoredDocument | undefined {
    return document !== undefined && this.#matches(document)
      ? withoutHidden(document, this.#request.hidden ?? [])
      : undefined;
  }
}

const isSame = (one: StoredDocument | undefined, other: StoredDocument | undefined): boolean =>
  (one === undefined) === (other === undefined) && showsSame(one?.state, other?.state);

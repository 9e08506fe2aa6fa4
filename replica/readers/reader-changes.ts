/**
 * Decides what one user gets of a document in `changes`, and at which position.
 *
 * A user under access rules gets a removal only if they could have had the document since their token, and gets no
 * change that they cannot see. A document that becomes visible or hidden through a write to other documents is listed
 * at the position of that transaction, as if it had been written there.
 */

import type { ChangesRequest, LoggedTimeline, ReadRule } from '../changes-page.ts';
import { showsSame } from '../crdt/document.ts';
import type { Position } from '../crdt/version.ts';
import { done } from '../environment/turns.ts';
import { compileFilter, compileMasks, type Predicate } from '../query/filters/filter.ts';
import { type Hidden, isPath, withoutHidden } from '../query/hidden-fields.ts';
import { fieldsOf, type Moment, momentsOf, now, type Timeline } from '../query/past/timeline.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { TouchPlace } from '../state/indexes/touch-indexes.ts';
import type { LoggedPast } from './logged-past.ts';

export type VisibleChange = StoredDocument | 'REMOVED';

/** Versions of one document; undefined where it was not there. */
export type Versions = readonly (StoredDocument | undefined)[];

/** What all pages from one complete copy to the next have in common. */
export interface Copy {
  readonly request: ChangesRequest;
  /** The client had everything up to this position; undefined if it began with nothing. */
  readonly since: Position | undefined;
  /** Of the documents up to this position, the client has only those that it was sent. */
  readonly begun: Position;
}

/** A document of which the reader gets a change. */
export interface Listed extends TouchPlace {
  readonly isRemoved: boolean;
}

/**
 * Whether rules keep documents or fields from the reader. A pattern does not count, as nearly every collection has one,
 * and the history that a restricted reader needs is costly. A write to its fields only lists a document again.
 */
export const isRestricted = ({ visible, rule, hidden = [], masks = [] }: ChangesRequest): boolean =>
  visible !== undefined || rule !== undefined || hidden.length > 0 || masks.some(({ paths }) => paths.some(isPath));

/** The request's rule, or its `visible` as one. */
export function ruleOf(request: ChangesRequest): ReadRule {
  const { collection, visible, rule } = request;
  if (rule !== undefined) return rule;
  // Clients can ask for any number of collections in which they may see nothing.
  const needsHistory = isRestricted(request) && !(visible?.kind === 'or' && visible.filters.length === 0);
  const timeline = (): LoggedTimeline => {
    return {
      holds: compileFilter(visible),
      maskedIn: () => [],
      turnsOf: () => [],
      turnedFrom: () => undefined,
      unlogged: undefined,
    };
  };
  return {
    key: '',
    fields: new Map(needsHistory ? [[collection, visible ? fieldsOf(visible) : []]] : []),
    unlogged: undefined,
    over: () => done(timeline()),
    restrict: (_, filter) => done(filter ?? visible),
  };
}

export class ReaderChanges {
  readonly copy: Copy;
  readonly past: LoggedPast;
  readonly timeline: Timeline;
  readonly #collection: string;
  readonly #matches: Predicate;
  readonly #masked: (document: StoredDocument) => StoredDocument;

  constructor(copy: Copy, past: LoggedPast, timeline: Timeline) {
    this.copy = copy;
    this.past = past;
    this.timeline = timeline;
    this.#collection = copy.request.collection;
    this.#matches = compileFilter(copy.request.filter);
    this.#masked = compileMasks(copy.request.masks, copy.request.hidden);
  }

  /** Undefined if the reader gets no change of the document as the log has it. */
  listed(id: string): Listed | undefined {
    const { past } = this;
    const { request, since, begun } = this.copy;
    const touched = past.touchOf(this.#collection, id);
    const shown = this.#shown(this.#logged(id));
    const isRemoved = shown === undefined;
    if (!isRestricted(request)) return isRemoved && touched <= begun ? undefined : { position: touched, id, isRemoved };
    const moments = this.#momentsOf(id);
    const position = placeOf(touched, moments);
    // Without its former contents, any write to a document in sight may have changed what the reader has.
    const isKnown = past.isWhole(this.#collection) || touched <= past.since;
    const earlier = moments.map(({ seen, masked }) => (isKnown ? seen && this.#part(seen, masked) : seen));
    if (since !== undefined && isKnown && earlier.every((former) => isSame(former, shown))) return undefined;
    return isRemoved && (position <= begun || !earlier.some(Boolean)) ? undefined : { position, id, isRemoved };
  }

  /** Undefined if the document has moved behind the head at which it was listed. */
  changeAt({ id, isRemoved }: Listed, head: Position): VisibleChange | undefined {
    const { past } = this;
    if (head < past.head && placeOf(past.touchOf(this.#collection, id), this.#momentsOf(id)) > head) return undefined;
    return isRemoved ? 'REMOVED' : this.#shown(this.#logged(id));
  }

  /**
   * The change from the log's version to the one that is shown; undefined if the reader gets none.
   * @param versions any others that the reader may have got
   */
  unloggedChangeOf(id: string, versions: Versions): VisibleChange | undefined {
    const { request, since } = this.copy;
    const shown = this.#shown(this.past.shown.get(this.#collection, id));
    if (!isRestricted(request)) return shown ?? 'REMOVED';
    const earlier = [this.past.logged(this.#collection, id), ...versions].map((version) => this.#shown(version));
    if (since !== undefined && earlier.every((former) => isSame(former, shown))) return undefined;
    return shown ?? (earlier.some(Boolean) ? 'REMOVED' : undefined);
  }

  /** False if the reader saw none of the document's former versions. This reads no document of the collection. */
  mayHaveSeen(id: string): boolean {
    const { past, timeline } = this;
    return past
      .formersOf(this.#collection, id)
      .some(({ document }) => document && (timeline.holds(document, now) || timeline.turnsOf(document).length > 0));
  }

  #momentsOf(id: string): readonly Moment[] {
    return momentsOf(this.past, this.timeline, this.#collection, id).filter(
      ({ position }) => position <= this.past.head,
    );
  }

  /** As the log has it; undefined if it is evicted. */
  #logged(id: string): StoredDocument | undefined {
    const { past } = this;
    return past.shown.former(this.#collection, id).hidden ? undefined : past.logged(this.#collection, id);
  }

  #shown(document: StoredDocument | undefined): StoredDocument | undefined {
    const part = document && this.#part(document, this.timeline.maskedIn(document, now));
    return document && part && this.timeline.holds(document, now) ? part : undefined;
  }

  /** What the reader has of a document in sight. @param masked by the rule */
  #part(document: StoredDocument, masked: readonly Hidden[]): StoredDocument | undefined {
    const part = withoutHidden(document, masked);
    return this.#matches(part) ? this.#masked(part) : undefined;
  }
}

const placeOf = (touched: Position, [, ...later]: readonly Moment[]): Position =>
  Math.max(touched, later.at(-1)?.position ?? 0);

const isSame = (one: StoredDocument | undefined, other: StoredDocument | undefined): boolean =>
  (one === undefined) === (other === undefined) && showsSame(one?.state, other?.state);

/**
 * The documents of some collections from a position of the log up to the version that readers see, and what a rule said
 * of them meanwhile. From this, `changes` and the subscription `transactions` find the documents that a user has gained
 * or lost through a write to other documents (A12).
 */
import type { DocumentName } from '../../crdt/delta.ts';
import type { Position, Time } from '../../crdt/version.ts';
import { asLongAs, each, type Steps } from '../../environment/turns.ts';
import { isIdPath } from '../filters/fields.ts';
import type { Filter } from '../filters/filter.ts';
import { mergeTestAt } from '../filters/merge-paths.ts';
import type { Hidden } from '../hidden-fields.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { matching } from '../plans/matching.ts';
import type { StoredDocument } from '../stored-document.ts';

/** A document as it was before the transaction at a position; undefined if it did not exist. */
export interface Superseded {
  readonly position: Position;
  readonly document: StoredDocument | undefined;
}

export interface Past {
  readonly since: Position;
  /** The log's last position. Journaled writes and evictions count as one transaction after it. */
  readonly head: Position;
  /** The version after all that. */
  readonly shown: DocumentReader;
  /** The documents that have former versions. */
  changedIds(collection: string): Iterable<string>;
  /** Oldest first. They have at least the fields that were asked for, and each change of these. */
  formersOf(collection: string, id: string): readonly Superseded[];
}

/** By collection: the top-level fields that a rule reads. */
export type FieldsRead = ReadonlyMap<string, readonly string[]>;

export interface RememberedRemoval {
  readonly time: Time;
  /** Undefined if the replica no longer has what was removed. */
  readonly document: StoredDocument | undefined;
}

export interface Recollection {
  /** The removal of a document. Undefined if the document exists, never did, or was removed too long ago. */
  removalOf(name: DocumentName): RememberedRemoval | undefined;
  /** Starts to store the earlier values of these fields on disk. */
  keep(fields: FieldsRead): void;
  /** The past of these fields, as far back as it is known. The caller must dispose of it. */
  longestPast(fields: FieldsRead): Steps<Past & Disposable>;
}

/** The top-level fields that a filter reads. */
export function fieldsOf(filter: Filter): readonly string[] {
  if ('filters' in filter) return filter.filters.flatMap(fieldsOf);
  if ('filter' in filter) return fieldsOf(filter.filter);
  return isIdPath(filter.path) || mergeTestAt(filter.path) ? [] : filter.path.slice(0, 1);
}

/** What a rule says of the documents of one collection at each position of a past. */
export interface Timeline {
  /** @param position that of the documents behind the rule's references */
  holds(document: StoredDocument, position: Position): boolean;
  /** The fields that masks hide in this version of a document. Equal lists have the same objects in the same order. */
  maskedIn(document: StoredDocument, position: Position): readonly Hidden[];
  /** The positions at which a verdict on this version may turn, because of other documents. */
  turnsOf(document: StoredDocument): readonly Position[];
  /** Matches at least the documents with a turn at or after a position; undefined if there is none. */
  turnedFrom(position: Position): Filter | undefined;
}

/** The position of the version that readers see. */
export const now: Position = Number.POSITIVE_INFINITY;

/** From a position on: the document if it exists and the rule holds for it. */
export interface Moment {
  readonly position: Position;
  readonly seen: StoredDocument | undefined;
  /** The fields of `seen` that masks hide. */
  readonly masked: readonly Hidden[];
}

/** The first moment is at `past.since`. Each later one differs from the one before. */
export function momentsOf(past: Past, timeline: Timeline, collection: string, id: string): readonly Moment[] {
  const moments: Moment[] = [];
  let from = past.since;
  const shown: Superseded = { position: now, document: past.shown.get(collection, id) };
  for (const { position: end, document } of [...past.formersOf(collection, id), shown]) {
    const turns = document ? timeline.turnsOf(document).filter((turn) => turn > from && turn < end) : [];
    for (const position of [from, ...turns.sort((one, other) => one - other)]) {
      const seen = document && timeline.holds(document, position) ? document : undefined;
      const masked = seen ? timeline.maskedIn(seen, position) : [];
      const last = moments.at(-1);
      if (last === undefined || last.seen !== seen || !isSameList(last.masked, masked))
        moments.push({ position, seen, masked });
    }
    from = end;
  }
  return moments;
}

const isSameList = (one: readonly Hidden[], other: readonly Hidden[]): boolean =>
  one.length === other.length && one.every((path, place) => path === other[place]);

/** Documents that are judged in one step: a millisecond, if they are at rest. */
export const judgedAtOnce = 128;

/**
 * The result of steps that find and judge documents; undefined once they have taken more than about so many.
 * @param most is asked only if there is more than one step
 */
export function upToJudged<Result>(most: () => number, steps: Steps<Result | undefined>): Steps<Result | undefined> {
  let left: number | undefined;
  // A document is found in one step, judged in another, and may have dependents.
  const goesOn = () => {
    left = (left ?? 3 * most()) - judgedAtOnce;
    return left > 0;
  };
  return asLongAs(goesOn, steps);
}

/** Takes the ids of all matches. It yields only between batches, so that a small search ends in its turn. */
export const addMatches = (
  ids: Set<string>,
  reader: DocumentReader,
  collection: string,
  filter?: Filter,
): Steps<void> =>
  each(matching(reader, collection, filter), (documents) => {
    for (const { id } of documents) ids.add(id);
  });

/** The documents that refer to one for which a condition of the rule turned, at or after a position. */
export function* dependentsOf(past: Past, timeline: Timeline, collection: string, from: Position): Steps<Set<string>> {
  const ids = new Set<string>();
  const turned = timeline.turnedFrom(from);
  if (turned !== undefined) yield* addMatches(ids, past.shown, collection, turned);
  return ids;
}

/** The writes of the log one by one, for an index that a reader keeps over them. */
import type { FirstPages } from './changes-page.ts';
import type { Position } from './crdt/version.ts';
import type { Steps } from './environment/turns.ts';
import type { DocumentChange } from './query/live/result-change.ts';
import type { Superseded } from './query/past/timeline.ts';
import type { StoredDocument } from './query/stored-document.ts';

export interface Write extends Superseded {
  readonly id: string;
  /** The position of the write that made the former version, if that is known. */
  readonly formerPosition?: Position | undefined;
}

export interface WrittenDocuments {
  /** Another object once the state has been replaced. Positions count within one. */
  readonly history: object;
  readonly head: Position;
  /**
   * The log position of a token, or undefined unless the writes after that position are all that the token's holder
   * lacks.
   */
  positionOf(token: string): Position | undefined;
  /** Undefined while readers see anything else than the log. */
  firstPages(collection: string): FirstPages | undefined;
  /** Recent history has whole former documents after this position. */
  recentStart(collection: string): Position;
  /** The history of the fields that rules read begins after this position. */
  earliestStart(collection: string): Position;
  /** The next writes of recent history, as whole transactions. @param since not before `recentStart` */
  recentWrites(collection: string, since: Position, wanted: number): readonly Write[];
  /** The writes that changed what rules read, with only these fields. Undefined if they are not known. */
  earlierWrites(collection: string, since: Position, upTo: Position): Steps<readonly Write[] | undefined>;
  /** The documents last written between two positions, without former versions. Undefined above `most`. */
  lastWrites(collection: string, since: Position, upTo: Position, most: number): Steps<readonly Write[] | undefined>;
  /** A document as the log has it. */
  logged(collection: string, id: string): StoredDocument | undefined;
  /** The documents that readers see otherwise than the log has them. */
  journaledIds(collection: string): Iterable<string>;
  /** Like `Replica.changesSince`, for these documents and the journaled ones. @param since not before `recentStart` */
  changesAmong(collection: string, since: Position, ids: Iterable<string>): readonly DocumentChange[];
}

/** The events that a site stores for its sinks, and how far each sink has got. */
import type { DocumentName } from './crdt/delta.ts';
import type { Stamp } from './crdt/stamp.ts';
import type { StoredDocument } from './query/stored-document.ts';

/** What the site stores for a sink. */
export interface SinkSelection {
  readonly name: string;
  /** Undefined: all but the system collections, which no sink selects. */
  readonly collections: readonly string[] | undefined;
  /** Whether changes have the document as it was before. */
  readonly before: boolean;
  /** Its readers keep their own cursors, so all events count as delivered. */
  readonly isPulled: boolean;
  /** How long delivered events stay; `eventLimits.keptMilliseconds` by default. */
  readonly keptMilliseconds?: number;
  /** The most bytes of stored events; `eventLimits.keptBytes` by default. */
  readonly keptBytes?: number;
}

/** A place between two events of a sink: opaque, safe in a URL, and the same at every replica. */
export type EventCursor = string;

/** How many events of its sink are before a cursor. @param cursor as the replica gave it */
export const countOf = (cursor: EventCursor): number => Number.parseInt(cursor, 10);

export interface EventChange {
  readonly collection: string;
  readonly id: string;
  readonly kind: 'created' | 'updated' | 'removed';
  /** The written keypaths, as text. */
  readonly paths: readonly string[];
  /** As the log had it just before the transaction, if the sink asks for that. */
  readonly before: StoredDocument | undefined;
  /** As the log had it just after the transaction. */
  readonly after: StoredDocument | undefined;
  /** The event is too large, so this change lacks `before` and `after`, and may lack its paths. */
  readonly valuesLeftOut: boolean;
  /** The values are left out because the document was erased, by this change or since. */
  readonly isErased?: true;
}

/** What one transaction did to the collections of a sink. */
export interface ChangeEvent {
  readonly kind: 'changes';
  /** 32 hex digits. */
  readonly id: string;
  /** Of the commit, in milliseconds since 1970. */
  readonly time: number;
  /** A hash of the principal, as `Replica.commit` got it. */
  readonly author: string | undefined;
  readonly subject: string | undefined;
  /** The id of the event whose transaction this one takes back. */
  readonly undoes?: string | undefined;
  readonly changes: readonly EventChange[];
  /** The place after it. */
  readonly cursor: EventCursor;
}

/** Stands for events that are not stored any more. */
export interface GapEvent extends Pick<ChangeEvent, 'id' | 'time' | 'cursor'> {
  readonly kind: 'gap';
  /** How many. `time` is that of the last one. */
  readonly missed: number;
}

export type SinkEvent = ChangeEvent | GapEvent;

/** A read ends once it has reached either number. It has at least one event, if there is one. */
export interface EventLimit {
  readonly events: number;
  readonly bytes: number;
}

export interface SinkStatus {
  /** The site has noted that all events before it are delivered. */
  readonly cursor: EventCursor;
  /** The places before the oldest stored event, and after the newest. */
  readonly oldest: EventCursor;
  readonly newest: EventCursor;
  /** The number of stored events after `cursor`, and the time of the first one. */
  readonly waiting: number;
  readonly waitingSince: number | undefined;
  readonly storedEvents: number;
  readonly storedBytes: number;
}

/**
 * The place of whoever delivers a sink's events. It begins at the sink's cursor, and returns there by itself after a
 * replay, and when the replica has loaded its state anew.
 */
export interface EventConsumer {
  /** The events after its place. Does not move. */
  peek(limit: EventLimit): readonly SinkEvent[];
  /** Moves past an event of the last `peek`, unless the sink was set back meanwhile. */
  pass(event: SinkEvent): void;
  /** Moves the sink's cursor to its place, by a transaction, unless it is there. @throws as `Replica.commit` does */
  save(): Promise<void>;
}

/** Only for a replica that is ready. */
export interface Events {
  /**
   * Says which sinks this process has. Call it once, also with none: the replica keeps these registered until it
   * closes, and drops those that no replica has had for a day.
   * @returns resolves once all later writes of this replica make events for these sinks, or it closes. Waits while the
   * site cannot take the registration
   */
  declare(selections: readonly SinkSelection[]): Promise<void>;
  /** The names of all sinks that the site has. */
  sinks(): readonly string[];
  /** Undefined if the site has no such sink. */
  status(sink: string): SinkStatus | undefined;
  /**
   * The events after a cursor, in the order of the log; first a gap, if some of them are not stored any more. While the
   * definitions change, they may have more than this process has selected.
   * @returns undefined if this replica has not reached the cursor, or the site has no such sink
   * @throws {BadUserInputError} it is not a cursor
   * @throws {HistoryUnavailableError} it is of another sink, or of a log that was lost
   */
  read(sink: string, after: EventCursor, limit: EventLimit): readonly SinkEvent[] | undefined;
  /** A place before all stored events from a time on; undefined if the site has no such sink. */
  cursorAt(sink: string, milliseconds: number): EventCursor | undefined;
  /** A document as the newest event left it, so without the writes that are only in the journal. */
  document(name: DocumentName): StoredDocument | undefined;
  /** Since when a sink stores the changes of a collection: from its start, from a transaction on, or not yet. */
  selectedSince(sink: string, collection: string): Stamp | 'always' | 'never';
  consumer(sink: string): EventConsumer;
  /**
   * Sets the sink's cursor, back or forth. Consumers at all replicas continue there.
   * @throws as `read` and `Replica.commit` do; {HistoryUnavailableError} also if the events after it are not stored
   */
  replay(sink: string, from: EventCursor): Promise<void>;
  /** Calls `changed` soon after the sink has got events or another cursor, never while a transaction is applied. */
  watch(sink: string, changed: () => void): Disposable;
}

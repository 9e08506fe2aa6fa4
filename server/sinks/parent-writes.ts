/**
 * O35. A sink under rules also stores the changes of the parents whose fields these rules test. This index of them, in
 *      memory, tells how a parent was at an event. It reads each event once, and keeps only the tested fields.
 */
import type { FormerParents } from '../../access/former-parents.ts';
import { HistoryUnavailableError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { keyOf } from '../../replica/crdt/delta.ts';
import type { Stamp } from '../../replica/crdt/stamp.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { countOf, type EventChange, type EventCursor, type SinkEvent } from '../../replica/events.ts';
import { withoutHidden } from '../../replica/query/hidden-fields.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';

/** An update of tested fields, or a removal. Neither side is known if the event was too large (O12). */
interface ParentWrite extends Pick<EventChange, 'before' | 'after'> {
  /** The place of the event in the sink. */
  readonly count: number;
}

/** The index of an unbroken run of events. */
interface Run {
  firstCount: number;
  end: EventCursor;
  /** By parent, oldest write first. The parent that was noted last comes last. */
  readonly writes: Map<string, ParentWrite[]>;
}

const writesBefore = (writes: readonly ParentWrite[], count: number): number =>
  partitionPoint(0, writes.length, (place) => (writes[place]?.count ?? count) < count);

export class ParentWrites {
  readonly #replica: Pick<Replica, 'events'>;
  readonly #sink: string;
  readonly #tested: ReadonlyMap<string, ReadonlySet<string>>;
  #run: Run | undefined;

  /** @param tested by collection, the fields that the sink's rules test in parents */
  constructor(replica: Pick<Replica, 'events'>, sink: string, tested: ReadonlyMap<string, ReadonlySet<string>>) {
    this.#replica = replica;
    this.#sink = sink;
    this.#tested = tested;
  }

  get collections(): Iterable<string> {
    return this.#tested.keys();
  }

  /** Indexes all events from this event on. Several readers may call it at once. @throws {HistoryUnavailableError} */
  *cover(first: SinkEvent): Steps<void> {
    if (this.#tested.size === 0) return;
    const count = countOf(first.cursor);
    const run = this.#currentRun() ?? { firstCount: count + 1, end: first.cursor, writes: new Map() };
    this.#run = run;
    for (let earlier: readonly SinkEvent[] = [first]; count < run.firstCount; yield) {
      const end = this.#note(run, earlier);
      if (end === undefined || countOf(end) + 1 >= run.firstCount) run.firstCount = count;
      else earlier = this.#read(end) ?? [];
    }
    for (; ; yield) {
      const end = this.#note(run, this.#read(run.end) ?? []);
      if (end === undefined) return;
      run.end = end;
    }
  }

  /** @param event must be covered @param present is not newer than the covered events */
  at(event: SinkEvent, change: EventChange, present: DocumentReader): FormerParents {
    return (parent, side) => {
      const writes = this.#run?.writes.get(keyOf(parent)) ?? [];
      const place = writesBefore(writes, countOf(event.cursor) + (side === 'after' ? 1 : 0));
      const written = writes[place - 1]?.after;
      if (written !== undefined) return written;
      const next = writes[place];
      const document = next ? next.before : present.get(parent.collection, parent.id);
      if (document === undefined) return next && 'unknown';
      // The sink lacks the writes that are only in the journal, and those from before it selected the parents.
      return this.#stampsIn(document).some((stamp) => isLater(stamp, event, change)) ? 'unknown' : document;
    };
  }

  /** Undefined if the replica has loaded another log since. */
  #currentRun(): Run | undefined {
    try {
      return this.#run && this.#read(this.#run.end, 1) && this.#run;
    } catch (error) {
      if (error instanceof HistoryUnavailableError) return undefined;
      throw error;
    }
  }

  #read(after: EventCursor, events: number = limits.sinks.usualBatch): readonly SinkEvent[] | undefined {
    return this.#replica.events.read(this.#sink, after, { events, bytes: limits.sinks.batchBytes });
  }

  /** Also forgets the writes whose events the sink has dropped. @returns the cursor after the events */
  #note({ writes }: Run, events: readonly SinkEvent[]): EventCursor | undefined {
    const status = this.#replica.events.status(this.#sink);
    const dropped = status ? countOf(status.oldest) : 0;
    for (const [key, ofParent] of writes) {
      if (writesBefore(ofParent, dropped) < ofParent.length) break;
      writes.delete(key);
    }
    for (const event of events) {
      const count = countOf(event.cursor);
      const changes = event.kind === 'changes' ? event.changes : [];
      for (const change of changes.filter((change) => this.#writesTested(change))) {
        const ofParent = writes.get(keyOf(change)) ?? [];
        writes.delete(keyOf(change));
        if (change.isErased) continue;
        const place = writesBefore(ofParent, count);
        const write = { count, before: this.#testedPart(change.before), after: this.#testedPart(change.after) };
        if (ofParent[place]?.count !== count) ofParent.splice(place, 0, write);
        ofParent.splice(0, writesBefore(ofParent, dropped));
        writes.set(keyOf(change), ofParent);
      }
    }
    return events.at(-1)?.cursor;
  }

  #writesTested({ collection, kind, paths }: EventChange): boolean {
    const tested = this.#tested.get(collection);
    if (tested === undefined || kind === 'created') return false;
    return (
      kind === 'removed' || paths.length === 0 || paths.some((path) => tested.has(parseKeypath(path, 'path')[0] ?? ''))
    );
  }

  #testedPart(document: StoredDocument | undefined): StoredDocument | undefined {
    if (document === undefined) return undefined;
    const tested = this.#tested.get(document.collection);
    const keys = [...(document.state.root.map?.keys() ?? [])];
    const others = keys.filter((key) => !tested?.has(key)).map((key) => [key]);
    return withoutHidden(document, others);
  }

  #stampsIn({ collection, state }: StoredDocument): readonly Stamp[] {
    const fields = [...(this.#tested.get(collection) ?? [])].flatMap((key) => state.root.map?.get(key) ?? []);
    return fields.flatMap(({ registers, map }) => [...registers.map(({ stamp }) => stamp), ...(map?.presence ?? [])]);
  }
}

/** A replica that was cut off logs its changes late, so the time alone does not tell. */
function isLater(stamp: Stamp, { time }: SinkEvent, { before, after }: EventChange): boolean {
  const last = (after ?? before)?.state.lastStamp;
  const isLoggedEarlier = last !== undefined && stamp.log === last.log && stamp.position <= last.position;
  return !isLoggedEarlier && millisecondsOf(stamp.time) > time;
}

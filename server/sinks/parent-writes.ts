/**
 * A sink under rules also stores the changes of the parents whose fields these rules test. This index of them, in
 * memory, tells how a parent was at an event. It reads each event once, and keeps only the tested fields.
 */
import type { FormerParents } from '../../access/former-parents.ts';
import { HistoryUnavailableError } from '../../common/errors.ts';
import { sinkLimits } from '../../common/limits/sinks.ts';
import { keyOf } from '../../replica/crdt/delta.ts';
import type { Stamp } from '../../replica/crdt/stamp.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { countOf, type EventChange, type EventCursor, type SinkEvent } from '../../replica/events.ts';
import { withoutHidden } from '../../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { readKeypath } from '../../replica/values/keypath.ts';
import { isUnchanged, precedes } from './unstored-writes.ts';

/** An update of tested fields, or a removal. Neither side is known if the event was too large, or is erased. */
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
    while (this.#extend(run)) yield;
  }

  /** @param event must be covered @throws {HistoryUnavailableError} */
  at(event: SinkEvent, change: EventChange): FormerParents {
    const { events } = this.#replica;
    return (parent, side, testedKeys) => {
      // The log may have moved the parent since `cover`.
      while (this.#run && this.#extend(this.#run));
      const writes = this.#run?.writes.get(keyOf(parent)) ?? [];
      const place = writesBefore(writes, countOf(event.cursor) + (side === 'after' ? 1 : 0));
      const next = writes[place];
      const document = next ? next.before : events.document(parent);
      const isEarlier = (stamp: Stamp) => precedes(stamp, event, change, side);
      const since = events.selectedSince(this.#sink, parent.collection);
      if (since === 'never' || (since !== 'always' && !isEarlier(since)))
        return document && isUnchanged(document, testedKeys, isEarlier) ? document : 'unknown';
      if (next === undefined) return document;
      return document ?? writes[place - 1]?.after ?? 'unknown';
    };
  }

  /** @returns false if the run already reaches the newest event */
  #extend(run: Run): boolean {
    const end = this.#note(run, this.#read(run.end) ?? []);
    run.end = end ?? run.end;
    return end !== undefined;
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

  #read(after: EventCursor, events: number = sinkLimits.usualBatch): readonly SinkEvent[] | undefined {
    return this.#replica.events.read(this.#sink, after, { events, bytes: sinkLimits.batchBytes });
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
        const place = writesBefore(ofParent, count);
        const write = { count, before: this.#testedPart(change.before), after: this.#testedPart(change.after) };
        if (ofParent[place]?.count !== count) ofParent.splice(place, 0, write);
        ofParent.splice(0, change.isErased ? place : writesBefore(ofParent, dropped));
        writes.set(keyOf(change), ofParent);
      }
    }
    return events.at(-1)?.cursor;
  }

  #writesTested({ collection, kind, paths }: EventChange): boolean {
    const tested = this.#tested.get(collection);
    if (tested === undefined || kind === 'created') return false;
    return kind === 'removed' || paths.length === 0 || paths.some((path) => tested.has(readKeypath(path)[0] ?? ''));
  }

  #testedPart(document: StoredDocument | undefined): StoredDocument | undefined {
    if (document === undefined) return undefined;
    const tested = this.#tested.get(document.collection);
    const keys = [...(document.state.root.map?.keys() ?? [])];
    const others = keys.filter((key) => !tested?.has(key)).map((key) => [key]);
    const part = withoutHidden(document, others);
    if (part !== document) part.state.root.map?.setLastWriter(document.state.lastStamp);
    return part;
  }
}

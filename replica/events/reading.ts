/** Reads the stored events of a sink. The cost depends on what is returned, not on what is stored. */

import type { EventLimit, SinkEvent, SinkStatus } from '../events.ts';
import { hashedId } from '../names/event-id.ts';
import { partitionPoint } from '../values/binary-search.ts';
import { decodeEvent, withDocuments } from './event-codec.ts';
import { bytesOf } from './event-records.ts';
import { cursorOf, type Place } from './place.ts';
import { type SinkState, storedCount } from './sink-state.ts';
import type { StoredEvents } from './stored-events.ts';

/** @param after a place of the sink @throws {MalformedBytesError} an event is damaged */
export function eventsAfter(stored: StoredEvents, sink: SinkState, after: Place, limit: EventLimit): SinkEvent[] {
  const { oldest, newest } = sink;
  const events = after.count < oldest.count ? [gapAfter(sink, after)] : [];
  let bytes = 0;
  const isEnough = () => events.length > 0 && (events.length >= limit.events || bytes >= limit.bytes);
  for (let count = Math.max(after.count, oldest.count) + 1; count <= newest.count && !isEnough(); count += 1) {
    const record = stored.event(sink, count);
    const [event, cursor] = [decodeEvent(record.text), cursorOf({ count, chain: record.chain })];
    const changes = event.changes.map((change) => withDocuments(change, stored.implied));
    events.push({ kind: 'changes', ...event, changes, cursor });
    bytes += bytesOf(record);
  }
  return events;
}

/** The item that tells a receiver how many events were dropped before it got them. */
function gapAfter({ oldest, droppedUpTo }: SinkState, after: Place): SinkEvent {
  const cursor = cursorOf(oldest);
  const id = hashedId(`${cursorOf(after)} ${cursor}`);
  return { kind: 'gap', id, time: droppedUpTo, missed: oldest.count - after.count, cursor };
}

/** The place before the first event that was stored at a time or later. */
export function placeAt(stored: StoredEvents, sink: SinkState, milliseconds: number): Place {
  const { oldest } = sink;
  const isEarlier = (index: number) => stored.event(sink, oldest.count + index + 1).storedAt < milliseconds;
  const count = oldest.count + partitionPoint(0, storedCount(sink), isEarlier);
  return count === oldest.count ? oldest : { count, chain: stored.event(sink, count).chain };
}

export function statusOf(stored: StoredEvents, sink: SinkState): SinkStatus {
  const { cursor, oldest, newest, bytes } = sink;
  const delivered = Math.max(cursor.count, oldest.count);
  return {
    ...{ cursor: cursorOf(cursor), oldest: cursorOf(oldest), newest: cursorOf(newest) },
    waiting: newest.count - delivered,
    waitingSince: delivered < newest.count ? stored.event(sink, delivered + 1).storedAt : undefined,
    storedEvents: storedCount(sink),
    storedBytes: bytes,
  };
}

/** The order in which a hub has refused writes. */
import type { Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { matching } from '../../replica/query/plans/matching.ts';
import { refusedCollection } from '../../replica/values/collections.ts';
import { time } from '../../resolvers/refused-writes.ts';

/**
 * Positions decide, as many writes share a millisecond, and a clock may go back. Times only order the logs of a hub
 * that was healed or restored.
 * @returns the ids of the records, the oldest first
 */
export function* refusedInOrder(reader: DocumentReader, filter: Filter): Steps<readonly string[]> {
  const logs = new Map<string | undefined, { since: number; readonly records: { id: string; position: number }[] }>();
  for (const documents of matching(reader, refusedCollection, filter)) {
    for (const document of documents) {
      const { log, position } = document.state.lastStamp;
      const ofLog = logs.getOrInsertComputed(log, () => ({ since: Number.POSITIVE_INFINITY, records: [] }));
      ofLog.since = Math.min(ofLog.since, time(document, 'refusedAt'));
      ofLog.records.push({ id: document.id, position });
    }
    yield;
  }
  return [...logs.values()]
    .sort((a, b) => a.since - b.since)
    .flatMap(({ records }) => records.sort((a, b) => a.position - b.position).map(({ id }) => id));
}

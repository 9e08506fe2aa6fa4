/** Counts the stored documents, versions and events that lack a value on which access may depend. */
import { StoreUnavailableError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { sinkLimits } from '../../../common/limits/sinks.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { SinkDefinition } from '../../../definitions/sinks.ts';
import { valueAt } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { storedState } from '../../../replica/crdt/implied.ts';
import { rivalStates } from '../../../replica/crdt/unsettled.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { equalValues } from '../../../replica/values/value.ts';
import { isComplete } from '../../../resolvers/complete.ts';
import { recordPages } from '../../../uploads/records/record-pages.ts';
import type { ReadCollection } from './own-code.ts';
import { type Tally, talliesByCollection } from './question.ts';
import type { TestedField } from './tested-fields.ts';

export interface Counting {
  readonly replica: Replica;
  readonly sinks: readonly SinkDefinition[];
  /** Waits, and rejects if the server closes meanwhile. */
  pause(milliseconds: number): Promise<void>;
}

/** Reads each concerned collection once, in short turns. */
export async function countMissing(fields: readonly TestedField[], counting: Counting): Promise<readonly Tally[]> {
  const byCollection = talliesByCollection(fields);
  for (const [collection, tallies] of byCollection) {
    for await (const documents of documentPages(collection, counting))
      for (const tally of tallies) tally.documents += documents.filter((one) => readsDefault(one, tally.path)).length;
    const inVersions = tallies.filter(({ isTestedInVersions }) => isTestedInVersions);
    if (inVersions.length > 0) await countInVersions(collection, inVersions, counting);
  }
  const all = [...byCollection.values()].flat();
  const inEvents = all.filter(({ isTestedInVersions }) => isTestedInVersions);
  // The other sinks have the rights of the admin.
  const ruled = counting.sinks.filter(({ read, role }) => read !== undefined || role !== undefined);
  if (inEvents.length > 0) for (const { name } of ruled) await countInEvents(name, inEvents, counting);
  return all;
}

/** @returns by collection, how many documents are incomplete or read a default */
export async function countChanged(
  collections: readonly ReadCollection[],
  counting: Counting,
): Promise<ReadonlyMap<string, number>> {
  const changed = new Map<string, number>();
  for (const { definition, defaulted } of collections) {
    const isChanged = (document: StoredDocument) =>
      !isComplete({ definition, document }) || defaulted.some((path) => readsDefault(document, path));
    let count = 0;
    for await (const documents of documentPages(definition.name, counting)) count += documents.filter(isChanged).length;
    changed.set(definition.name, count);
  }
  return changed;
}

export async function* documentPages(
  collection: string,
  { replica, pause }: Counting,
): AsyncGenerator<readonly StoredDocument[]> {
  // Without the index on `_id`, which comes first, each page would read the whole collection.
  while (replica.indexStatuses(collection)[0]?.entries === undefined) await pause(logLimits.heartbeatMilliseconds);
  for await (const { ids, view } of recordPages(replica, collection)) {
    yield ids.flatMap((id) => view.get(collection, id) ?? []);
    await pause(0);
  }
}

async function countInVersions(collection: string, tallies: readonly Tally[], { replica, pause }: Counting) {
  let below: number | undefined;
  /** @returns whether there may be more */
  const countSome = (): boolean => {
    let counted = 0;
    for (const version of replica.versions.ofCollection(collection, undefined, below)) {
      const sides = [version.before(), version.after()];
      for (const tally of tallies) if (sides.some((side) => readsDefault(side, tally.path))) tally.versions += 1;
      below = version.number;
      counted += 1;
      if (counted === snapshotLimits.chunkDocuments) return true;
    }
    return false;
  };
  for (;;) {
    try {
      if (!countSome()) return;
      await pause(0);
    } catch (error) {
      // The index of the history is being built.
      if (!(error instanceof StoreUnavailableError)) throw error;
      await pause(logLimits.heartbeatMilliseconds);
    }
  }
}

async function countInEvents(sink: string, tallies: readonly Tally[], { replica, pause }: Counting) {
  const limit = { events: snapshotLimits.chunkDocuments, bytes: sinkLimits.batchBytes };
  let cursor = replica.events.status(sink)?.oldest;
  while (cursor !== undefined) {
    const events = replica.events.read(sink, cursor, limit) ?? [];
    for (const { collection, before, after } of events.flatMap((event) =>
      event.kind === 'gap' ? [] : event.changes,
    )) {
      for (const tally of tallies.filter(({ definition }) => definition.name === collection))
        if (readsDefault(before, tally.path) || readsDefault(after, tally.path)) tally.events += 1;
    }
    cursor = events.at(-1)?.cursor;
    await pause(0);
  }
}

function readsDefault(document: StoredDocument | undefined, path: Path): boolean {
  if (document === undefined) return false;
  const stored = storedState(document.state);
  if (stored === document.state) return false;
  // R2. A rule also judges what each of two creators wrote, and one of them may have left the field out.
  const lacksValue = (rival: DocumentState) => valueAt(rival, path) == null;
  return !equalValues(valueAt(stored, path), valueAt(document.state, path)) || rivalStates(stored).some(lacksValue);
}

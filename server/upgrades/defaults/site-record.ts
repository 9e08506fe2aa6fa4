/** How a site knows that its rules judge documents with their defaults, so that these open nothing that is closed. */
import { valueAt } from '../../../replica/crdt/document.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { ValueObject } from '../../../replica/values/value.ts';
import { writeEach } from '../../deciders/records.ts';

const collection = '__defaults';
const id = 'site';

/**
 * Release 0.4.0 wrote `areRead`, but left it true when an app turned `api.nonNull` off. Later releases keep it up to
 * date, and say so with `isCurrent`.
 */
function recordAt({ watches }: Replica) {
  const state = watches.reader.get(collection, id)?.state;
  const holds = (key: string) => state !== undefined && valueAt(state, [key]) === true;
  return { areRead: holds('areRead'), isNonNull: holds('isNonNull'), isCurrent: holds('isCurrent') };
}

/**
 * Whether the site's last server is known to have read defaults. For releases without a current record, the proof is a
 * stored index over defaults: a server that reads none drops it.
 * @param statesNonNull the app passes `nonNull: true`, with which 0.4.0 trusted its own record too
 */
export function hasReadDefaults(replica: Replica, statesNonNull = false): boolean {
  const { areRead, isCurrent } = recordAt(replica);
  if (isCurrent) return areRead;
  const releases = replica.releasesWithDefaults;
  // A start that 0.4.0 stopped has built its indexes too, so they count only beside its record.
  return releases.has('0.3.0') || (areRead && (statesNonNull || releases.has('0.4.0')));
}

/** Whether the site's last server is known to have had `api.nonNull`, without which it reads no defaults. */
export const hasBeenNonNull = (replica: Replica): boolean => recordAt(replica).isNonNull || hasReadDefaults(replica);

interface Reading {
  readonly areRead: boolean;
  readonly isNonNull: boolean;
}

/** A system document to write. */
export interface SiteRecord {
  readonly collection: string;
  readonly id: string;
  readonly fields: ValueObject;
}

/** @param others are written in the same transaction */
export async function record(replica: Replica, reading: Reading, others: readonly SiteRecord[] = []): Promise<void> {
  await writeEach(replica, [...changedReading(replica, reading), ...others], (writer, one) =>
    writer.upsert(one.collection, one.id, one.fields, 'MERGE', () => false),
  );
}

function changedReading(replica: Replica, { areRead, isNonNull }: Reading): readonly SiteRecord[] {
  const recorded = recordAt(replica);
  if (recorded.areRead === areRead && recorded.isNonNull === isNonNull && (recorded.isCurrent || !areRead)) return [];
  return [{ collection, id, fields: { areRead, isNonNull, isCurrent: true } }];
}

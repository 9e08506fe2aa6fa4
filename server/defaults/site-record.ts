/** D52. How a site knows that its rules have judged documents with their defaults before. docs/internals/defaults.md */
import { guardedFieldsCollection } from '../../access/guarded-fields.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { PeerStatus } from '../../replica/status.ts';
import { writeEach } from '../deciders/records.ts';

const collection = '__defaults';
const id = 'site';

/** Whether the site reads defaults, as its servers have recorded it. Undefined if none has. */
export function recordedAt({ watches }: Replica): boolean | undefined {
  const record = watches.reader.get(collection, id);
  return record && valueAt(record.state, ['areRead']) === true;
}

export async function record(replica: Replica, areRead: boolean): Promise<void> {
  if (recordedAt(replica) === areRead) return;
  await writeEach(replica, [{ areRead }], (writer, fields) =>
    writer.upsert(collection, id, fields, 'MERGE', () => false),
  );
}

/**
 * Release 0.3.0 read defaults and recorded nothing, so only its traces tell that it has served a site. Later releases
 * leave none of them before they have written the record.
 */
export function hasTracesOfDefaults(replica: Replica): boolean {
  const hasGuardedFields = replica.watches.reader.count(guardedFieldsCollection) > 0;
  return hasGuardedFields || replica.hasUncheckedDefaults || replica.status.peers.some(servesUnchecked);
}

const servesUnchecked = ({ release, checksDefaults, version }: PeerStatus): boolean =>
  release === '0.3.0' && checksDefaults !== true && version.length > 0;

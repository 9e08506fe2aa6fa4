/** Marks the uploads of a device's mutation that has met an erased document. */
import { documentLimits } from '../../common/limits/documents.ts';
import { timeAt } from '../../replica/crdt/clock.ts';
import {
  erasureAt,
  erasuresCollection,
  hubErasuresCollection,
  hubTombstonesCollection,
  statesOf,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import type { Replica } from '../../replica/replica.ts';
import type { EarlierWrite } from '../../replica/transaction.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import { attachmentIdsIn } from '../../uploads/records/attachments.ts';
import { markStranded } from '../../uploads/stranded.ts';
import { writeEach } from '../deciders/records.ts';
import { isFromDevice } from '../operation/device.ts';
import { isDryRun, type OperationRequest } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';

const signsOfErasure = [erasuresCollection, tombstonesCollection, hubErasuresCollection, hubTombstonesCollection];

/** Only a device has a copy of its files, and uploads it again if a later write needs it. */
export function mayStrandFiles({ watches: { reader } }: Replica, request: OperationRequest): boolean {
  if (!isFromDevice(request) || isDryRun(request)) return false;
  return signsOfErasure.some((collection) => reader.count(collection) > 0);
}

/** @throws {StoreUnavailableError} the marks are not stored, so the device must send the mutation again */
export async function runMarkingFiles(
  replica: Replica,
  { query, variables, principal }: OperationRequest,
  earlier: EarlierWrite,
  run: (earlier: EarlierWrite) => Promise<Result>,
): Promise<Result> {
  const files = attachmentIdsIn(JSON.stringify([query, variables])).slice(0, documentLimits.transactionDocuments);
  if (files.length === 0) return await run(earlier);
  const states = statesOf(replica.watches.reader);
  const time = earlier.writtenAt === undefined ? Number.POSITIVE_INFINITY : timeAt(earlier.writtenAt);
  const erasures = new Set<string>();
  // The refusal of a rule or of a custom resolver does not name the document that it has missed.
  function onRead(collection: string, id: string): void {
    if (erasures.size > 0 || isSystemCollection(collection)) return;
    const mark = erasureAt(states, { collection, id }, time);
    if (mark) erasures.add(mark.erasure);
  }
  const result = await run({ ...earlier, onRead });
  const [erasure] = erasures;
  // A write by filter succeeds without its document. The job unmarks the files that a document has taken.
  if (erasure !== undefined)
    await writeEach(replica, files, (writer, file) => markStranded(writer, file, principal.subject, erasure));
  return result;
}
